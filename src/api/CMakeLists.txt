# SPDX-License-Identifier: Apache-2.0
cr_layer(api
    SOURCES access.c answer.c api.c params.c prefer.c reader.c refusals.c search.c serve.c text.c
        tokens.c upload.c wait.c work.c
        routes/account_txs.c routes/accounts.c routes/epochs.c routes/groups.c routes/history.c
        routes/node.c routes/offences.c routes/proof.c routes/protocol.c routes/read.c routes/records.c
        routes/service.c routes/settings.c routes/submit.c routes/transactions.c routes/trial.c
        routes/validators.c
        server/listener.c server/server.c
    TESTS api_test.c governance_test.c health_test.c prefer_test.c wait_test.c work_test.c
    USES base crypto wire consensus ledger peer os json store http config
    LIBS cr_dep_jansson)
foreach(name api governance health)
    cr_test(unit.api.http3.${name} COMMAND ${name}_test)
    set_property(TEST unit.api.http3.${name} APPEND PROPERTY ENVIRONMENT CR_TEST_HTTP3=1)
endforeach()
