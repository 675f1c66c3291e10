# SPDX-License-Identifier: Apache-2.0
cr_layer(api
    SOURCES access.c answer.c api.c dry_run.c shares.c moment.c news.c paging.c params.c prefer.c reader.c refusals.c search.c serve.c text.c
        tokens.c turns.c upload.c wait.c work.c
        routes/account_txs.c routes/accounts.c routes/committees.c routes/contracts.c routes/epochs.c routes/groups.c routes/history.c
        routes/ids.c routes/latest.c routes/may_stop.c routes/statement.c
        routes/node.c routes/offences.c routes/proof.c routes/protocol.c routes/read.c routes/records.c
        routes/seals.c routes/service.c routes/settings.c routes/submit.c routes/transactions.c routes/trial.c
        routes/event_filter.c routes/events.c routes/page.c routes/receipts.c routes/tlog.c routes/validators.c
        server/listener.c server/server.c
    TESTS api_test.c gather_test.c governance_test.c health_test.c prefer_test.c turns_test.c wait_test.c work_test.c
    USES base crypto wasm wire consensus ledger peer os json receipt store http config
    LIBS cr_dep_jansson)
foreach(name api governance health)
    cr_test(unit.api.http3.${name} COMMAND ${name}_test)
    set_property(TEST unit.api.http3.${name} APPEND PROPERTY ENVIRONMENT CR_TEST_HTTP3=1)
endforeach()

# The live page, which routes/page.c takes into the program.
set(js ${CMAKE_SOURCE_DIR}/clients/js)
set(page ${CMAKE_CURRENT_BINARY_DIR}/page)
find_program(CR_ESBUILD esbuild)
file(GLOB modules CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/.deps/page/node_modules/@noble/post-quantum)
file(GLOB page_sources CONFIGURE_DEPENDS ${js}/page/* ${js}/src/* ${js}/package-lock.json)
if(CR_ESBUILD AND modules)
    add_custom_command(OUTPUT ${page}/page.js
        COMMAND ${CMAKE_COMMAND} -E env NODE_PATH=${CMAKE_SOURCE_DIR}/.deps/page/node_modules
            ${CR_ESBUILD} page.ts page.css --bundle --minify --format=esm --log-level=error --outdir=${page}
        COMMAND ${CMAKE_COMMAND} -E copy index.html icon.svg ${page}
        WORKING_DIRECTORY ${js}/page DEPENDS ${page_sources} VERBATIM)
    set_source_files_properties(routes/page.c PROPERTIES OBJECT_DEPENDS ${page}/page.js
        COMPILE_DEFINITIONS CR_PAGE_FOLDER="${page}")
endif()
