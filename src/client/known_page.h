/* SPDX-License-Identifier: Apache-2.0 */
/* known_page.h: the records that one node has listed. Further nodes get their hash, and leave them
 * out if they have the same (docs/spec/sealed.md, Lists). */
#ifndef CR_CLIENT_KNOWN_PAGE_H
#define CR_CLIENT_KNOWN_PAGE_H

#include "client/call.h"

struct cr_known_page {
    json_t *records; /* owned; NULL: no node has sent any */
    char parameter[sizeof "&known=" + (size_t)2 * CR_HASH_BYTES]; /* empty until then */
};

/* Takes a checked page, whose JSON is `page`. It keeps the records of the first one, and puts them
 * into each that has left them out. False: out of memory. */
CR_MUST_CHECK bool cr_known_page_complete(struct cr_known_page *known, struct cr_pool_reply *reply,
                                          json_t *page);

#endif
