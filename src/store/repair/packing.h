/* SPDX-License-Identifier: Apache-2.0 */
/* packing.h: distributes records over holes of a log so that each hole gets exactly its number of
 * records and its bytes. Blanks take what is left. Pure. */
#ifndef CR_STORE_REPAIR_PACKING_H
#define CR_STORE_REPAIR_PACKING_H

#include "store/log/hole.h"

struct cr_packed_hole {
    struct cr_log_hole hole;
    bool takes_blanks;
    uint64_t records_left, bytes_left; /* results: for blanks */
};

struct cr_packed_record {
    struct cr_log_patch patch;
    uint64_t from, before; /* its hole must begin in this range of sequence numbers */
    bool is_optional;
    uint32_t hole; /* result; the number of holes if it is left out */
};

/* Holes are ascending. Records keep their order within a hole, a commit follows all records before
 * it in the list, and optional records come last. False: no way was found in bounded time. */
bool cr_pack_records(struct cr_packed_hole *holes, uint32_t holes_count,
                     struct cr_packed_record *records, uint32_t records_count);

#endif
