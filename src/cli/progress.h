/* SPDX-License-Identifier: Apache-2.0 */
/* progress.h: one line on the terminal that says what a slow command does, and for how long. It
 * appears after a second without output, and is erased before any other output. */
#ifndef CR_CLI_PROGRESS_H
#define CR_CLI_PROGRESS_H

/* Sets the text; cheap enough for a loop. Call it only when standard input has been read. Nothing
 * is shown if standard error is no terminal, or if output goes to a program such as a pager. */
void cr_progress(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Erases the line for good. */
void cr_progress_end(void);

#endif
