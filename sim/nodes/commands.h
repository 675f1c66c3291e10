/* SPDX-License-Identifier: Apache-2.0 */
/* commands.h: runs the commands `repair`, `backup`, `guard`, `recover` and `signer` of the program
 * on a simulated machine. */
#ifndef CR_SIM_NODES_COMMANDS_H
#define CR_SIM_NODES_COMMANDS_H

#include "machine.h"

struct cr_output {
    int code;        /* or CR_KILLED */
    char text[8192]; /* stdout, stderr, and the log line of a failure */
};

/* Takes the words after "creto". Only `backup new`, `backup verify` and `signer allow` may run
 * beside a process, which must not end meanwhile. */
struct cr_output cr_creto(struct cr_machine *machine, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

#endif
