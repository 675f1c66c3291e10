# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(client
    SOURCES answers.c ask.c attempts.c call.c client.c credentials.c deliver.c deliver_outcomes.c deliver_requests.c
            follow.c follow_changes.c follow_rule.c fuel.c links.c
        pending.c pool.c proxy.c read.c record_key.c runs.c sign.c standing.c subject.c terms.c trace.c url.c verify.c
        fate.c likeness.c rule.c pay_once.c pending_ids.c routes.c shape.c submit_once.c
        contents.c once.c proven.c quorum.c vetted.c withdrawal.c write.c
        seal/collection.c seal/current.c seal/head.c seal/identities.c seal/library.c seal/manage.c seal/prover.c
        seal/facts.c seal/guard.c seal/guard_call.c seal/open.c seal/write.c
        seal/mark.c seal/write_cache.c known_page.c older.c prepare.c dry_run.c
        shared/bounds.c shared/records.c shared/writer.c
        context/files.c context/nodes.c context/tracker.c context/updater.c heights.c standing_rule.c
        trust/epochs.c trust/export.c trust/job.c trust/keys.c trust/public.c trust/update.c
    TESTS ask_test.c credentials_test.c deliver_test.c follow_test.c fuel_test.c pending_test.c pool_test.c proxy_test.c runs_test.c
        read_test.c shape_test.c shared_vectors_test.c url_test.c seal/seal_guard_test.c seal/prover_test.c
        seal/write_cache_test.c heights_test.c standing_rule_test.c prepare_test.c follow_rule_test.c
        event_loop_test.c patience_test.c pay_once_test.c rule_test.c submit_once_test.c shared/shared_writer_test.c
        client_quorum_test.c client_write_test.c
        vetted_test.c context/context_files_test.c context/tracker_test.c trust/trust_update_test.c
    USES base crypto wire ledger peer os json age receipt http config audit
    LIBS cr_dep_jansson Threads::Threads)
cr_test(unit.routes_golden COMMAND ${CMAKE_SOURCE_DIR}/tools/write_routes.py)
cr_test(unit.http_pages_golden COMMAND ${CMAKE_SOURCE_DIR}/tools/site/openapi.py)
cr_test(unit.operation_types_golden COMMAND ${CMAKE_SOURCE_DIR}/tools/write_operation_types.py)
set_tests_properties(unit.operation_types_golden PROPERTIES DEPENDS unit.json.libraries_golden)
# patience_test is the name server.
target_link_options(patience_test PRIVATE LINKER:--wrap=getaddrinfo)
# credentials_test is the clock.
target_link_options(credentials_test PRIVATE LINKER:--wrap=time)
