# SPDX-License-Identifier: Apache-2.0
cr_layer(wire SOURCES cursor.c ref.c vertex.c payload.c evidence.c profile.c epoch_cert.c tx.c commit.c commit_record.c message.c
        state_message.c
    TESTS cursor_test.c vertex_test.c payload_test.c evidence_test.c epoch_cert_test.c tx_test.c commit_test.c commit_record_test.c message_test.c
        wire_doc_test.c
    USES base crypto)
if(TARGET wire_doc_test)
    target_compile_definitions(wire_doc_test PRIVATE CR_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
endif()
