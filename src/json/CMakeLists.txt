# SPDX-License-Identifier: Apache-2.0
cr_layer(json SOURCES event_id.c group.c members.c movements.c op_read.c op_write.c parse.c plain_put.c
        print.c stream.c terms.c trace.c tx.c tx_file.c value.c
    TESTS json_stream_test.c libraries_golden_test.c op_json_test.c op_traits_test.c tx_file_test.c tx_json_test.c value_test.c
    USES base crypto wire ledger os LIBS cr_dep_jansson)
