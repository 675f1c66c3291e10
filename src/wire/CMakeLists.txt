# SPDX-License-Identifier: Apache-2.0
cr_layer(wire
    SOURCES applied.c bar_message.c commit.c commit_record.c cursor.c draft.c epoch_cert.c evidence.c features.c message.c op_form.c
        payload.c profile.c ref.c state_message.c trace.c tx.c vertex.c
    TESTS applied_test.c bar_message_test.c commit_record_test.c commit_test.c cursor_test.c epoch_cert_test.c evidence_test.c
        message_test.c op_form_test.c payload_test.c trace_test.c tx_test.c vertex_test.c wire_doc_test.c
    USES base crypto)
target_compile_definitions(wire_doc_test PRIVATE CR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
