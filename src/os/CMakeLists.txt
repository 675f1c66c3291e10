# SPDX-License-Identifier: Apache-2.0
find_package(Threads REQUIRED)
cr_layer(os SOURCES heap.c log_lines.c loop.c machine.c newest_protocol.c protocol.c report.c supervisor.c thread.c
    TESTS clock_test.c heap_test.c log_lines_test.c loop_test.c machine_test.c report_test.c thread_test.c
    USES base wire LIBS Threads::Threads)
