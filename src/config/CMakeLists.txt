# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(config
    SOURCES address.c config.c config_text.c genesis_file.c genesis_governance.c genesis_groups.c
        genesis_organisations.c genesis_parameters.c genesis_profile.c group_json.c json_members.c op_json.c
        path.c text_file.c
    TESTS config_test.c genesis_file_test.c genesis_organisations_test.c op_json_test.c
    USES base crypto wire ledger os LIBS cr_dep_inih cr_dep_jansson Threads::Threads)
