/* SPDX-License-Identifier: Apache-2.0 */
/* list_file.h: reads a file with a JSON list, one item at a time. So the list may be as long as a
 * chain is old, and a wrong file is still refused after a bounded read. */
#ifndef CR_JSON_LIST_FILE_H
#define CR_JSON_LIST_FILE_H

#include "json/value.h"

/* The certificate of an epoch with 128 seats, their keys and their signatures takes 2 MB. */
enum { CR_LIST_ITEM_MIB_MAX = 4 };

/* Returns why the item is refused; NULL: it is taken. The item is borrowed. */
typedef const char *cr_list_file_each(void *context, const json_t *item);

/* A file with one object counts as a list of that object. False: `why` explains it. */
CR_MUST_CHECK bool cr_list_file_read(const char *path, cr_list_file_each *each, void *context,
                                     char why[CR_JSON_WHY_BYTES]);

#endif
