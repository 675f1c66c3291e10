/* SPDX-License-Identifier: Apache-2.0 */
/* exit.h: the exit codes of all `creto` commands. Scripts and service managers rely on them. */
#ifndef CR_OS_EXIT_H
#define CR_OS_EXIT_H

enum cr_exit {
    CR_EXIT_OK = 0,
    CR_EXIT_FAILED = 1,
    CR_EXIT_USAGE = 2, /* wrong usage or configuration */
    CR_EXIT_NOT_FOUND = 3,
    CR_EXIT_VERIFICATION = 4,
    CR_EXIT_UNKNOWN = 5, /* unavailable or timed out: outcome unknown, retrying is safe */
    CR_EXIT_AUTH = 6,
    CR_EXIT_CONFLICT = 7,
    CR_EXIT_HALT = 8,     /* safety halt */
    CR_EXIT_PROTOCOL = 9, /* an epoch has rules that this program does not know */
    CR_EXIT_TWIN = 77,    /* another process signs with the same key */
    CR_EXIT_IO = 74,      /* the disk has failed: check it before a restart */
};

#endif
