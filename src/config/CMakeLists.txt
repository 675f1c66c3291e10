# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(config
    SOURCES address.c config.c config_text.c path.c quantity.c text_file.c
        genesis/genesis_file.c genesis/genesis_governance.c genesis/genesis_groups.c
        genesis/genesis_organisations.c genesis/genesis_owners.c genesis/genesis_parameters.c
        genesis/genesis_profile.c
    TESTS config_test.c quantity_test.c
        genesis/genesis_file_test.c genesis/genesis_organisations_test.c genesis/settings_golden_test.c
    USES base crypto crypto_ossl wire ledger os json LIBS cr_dep_inih cr_dep_jansson Threads::Threads)
