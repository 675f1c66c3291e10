# SPDX-License-Identifier: Apache-2.0
cr_layer(api
    SOURCES account_txs.c accounts.c answer.c api.c clients.c epochs.c groups.c history.c offences.c
        operations_json.c params.c prefer.c proof.c protocol.c read.c records.c refusals.c search.c serve.c
        service.c settings.c submit.c text.c trial.c tx_json.c upload.c validators.c wait.c work.c
    TESTS api_test.c clients_test.c governance_test.c health_test.c prefer_test.c tx_json_test.c wait_test.c work_test.c
    USES base crypto wire consensus ledger os store config
    LIBS cr_dep_mhd cr_dep_jansson)
cr_test_libs(tx_json_test cr_dep_jansson)
cr_test_libs(health_test cr_dep_mhd cr_dep_jansson)
cr_test_libs(api_test cr_dep_mhd cr_dep_jansson)
cr_test_libs(governance_test cr_dep_mhd cr_dep_jansson)
cr_test_libs(work_test cr_dep_mhd cr_dep_jansson)
