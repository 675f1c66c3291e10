/* SPDX-License-Identifier: Apache-2.0 */
/* whole_list.h: keeps a part of a list from passing for the whole. The next program in a pipe sees
 * no exit code, so standard output itself must tell. After a failure, its last line says so. A
 * killed command can say nothing, so until the list is complete, each write ends within a row. A
 * complete list has no mark. */
#ifndef CR_CLI_QUERY_WHOLE_LIST_H
#define CR_CLI_QUERY_WHOLE_LIST_H

#define CR_LIST_INCOMPLETE "this list is incomplete"

enum cr_list_form { CR_LIST_TEXT, CR_LIST_JSON, CR_LIST_CSV };

/* Comes before the first row. It replaces `stdout` until the end. */
void cr_list_begin(enum cr_list_form form);
/* Ends the open list, if any. cr_cli_finish calls it with the exit code of the command. */
void cr_list_end(int code);

#endif
