/* SPDX-License-Identifier: Apache-2.0 */
#include "holes.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "advice.h"
#include "disk.h"
#include "network.h"
#include "payers.h"
#include "store/log/record.h"
#include "wire/commit_record.h"

enum { RECORDS_MAX = 16 * 1024, NEWEST_RECORDS = 60, HOLES_MAX = 3, SECTORS_MAX = 24 };

static struct log {
    uint32_t count;
    struct record {
        char path[32];
        size_t at, end;
        enum cr_log_kind kind;
        struct cr_hash hash; /* of the body, without a scan position */
    } records[RECORDS_MAX];
} before, after;

uint64_t cr_holes_network(uint64_t number)
{
    return number / 2 * 16 + number % 2 * 13;
}

static void list_segment(uint32_t machine, const char *path, struct log *out)
{
    const struct cr_contents file = cr_disk_read(cr_machine(machine)->disk, path);
    struct cr_record_header header;
    for (size_t at = CR_SEGMENT_HEADER_BYTES;
         at + CR_RECORD_HEADER_BYTES <= file.count && cr_record_decode(file.bytes + at, &header);) {
        uint8_t *body = file.bytes + at + CR_RECORD_HEADER_BYTES;
        struct cr_commit_record commit;
        struct cr_commit_view view;
        if (header.kind == CR_LOG_COMMIT &&
            cr_commit_record_open(body, header.bytes, &commit, &view) == CR_OK)
            memset(body + (view.bytes - body) - sizeof commit.scan, 0, sizeof commit.scan);
        CR_ASSERT(out->count < RECORDS_MAX);
        struct record *record = &out->records[out->count++];
        *record = (struct record){.at = at,
                                  .end = at + CR_RECORD_HEADER_BYTES + header.bytes,
                                  .kind = header.kind,
                                  .hash = cr_hash_of(body, header.bytes)};
        snprintf(record->path, sizeof record->path, "%s", path);
        at = record->end;
    }
    free(file.bytes);
}

static void list_log(uint32_t machine, struct log *out)
{
    out->count = 0;
    json_t *paths = cr_disk_find(cr_machine(machine)->disk, "data/log/*.seg");
    for (size_t i = 0; i < json_array_size(paths); i++)
        list_segment(machine, json_string_value(json_array_get(paths, i)), out);
    json_decref(paths);
}

static bool has_record(const struct log *log, const struct record *record)
{
    for (uint32_t i = 0; i < log->count; i++)
        if (cr_hash_equal(&log->records[i].hash, &record->hash)) return true;
    return false;
}

/* The last vertex may not have left the node before its stop. */
static bool stop_with_copies(void)
{
    cr_threads_sleep(cr_draw(300 * CR_MS));
    cr_machine_stop(cr_machine(0));
    cr_threads_sleep(100 * CR_MS);
    list_log(0, &before);
    list_log(2, &after);
    for (uint32_t i = before.count - cr_world.machines; i < before.count; i++)
        if (!has_record(&after, &before.records[i])) return false;
    return true;
}

static void make_hole(void)
{
    const uint32_t number = before.count - 1 - cr_draw(1 + cr_draw(NEWEST_RECORDS));
    const struct record *record = &before.records[number];
    const struct cr_contents file = cr_disk_read(cr_machine(0)->disk, record->path);
    const size_t at = record->at + cr_draw(record->end - record->at);
    const size_t count = cr_min(
        file.count - at, cr_draw(2) ? 2 : 1 + cr_draw((uint64_t)SECTORS_MAX * CR_SECTOR_BYTES));
    cr_world_note(0, "--- HOLE of %zu bytes from record %u of %u on", count, number + 1,
                  before.count);
    memset(file.bytes + at, 0xee, count);
    cr_disk_write(cr_machine(0)->disk, record->path, file.bytes, file.count);
    free(file.bytes);
}

static void run_until_payment(void)
{
    const uint64_t end_us = cr_world.now_us + 120 * CR_SECOND;
    cr_machine_start(cr_machine(0));
    while (!cr_advice_attend() || !cr_payers_pay_at(0)) {
        if (cr_world.now_us > end_us) cr_world_fail("STUCK: %s", cr_advice_complaint());
        cr_threads_sleep(500 * CR_MS);
    }
    if (cr_advice.effort > CR_EFFORT_NONE) cr_world_fail("PERSON: holes have needed the operator");
}

/* The last records may have been cut off as a torn tail. */
static void judge_records(void)
{
    list_log(0, &after);
    for (uint32_t i = before.count - NEWEST_RECORDS; i + 3 * cr_world.machines < before.count;
         i++) {
        if (after.records[i].kind != CR_LOG_BLANK && !has_record(&before, &after.records[i]))
            cr_world_fail("FORGED: record %u was never in this log", i + 1);
    }
}

void cr_holes_run(void)
{
    struct cr_machine *machine = cr_machine(0);
    for (uint32_t i = cr_draw(4); i > 0; i--)
        (void)cr_payers_pay_at(cr_draw(cr_world.machines));
    while (!stop_with_copies())
        run_until_payment();
    machine->may_be_damaged = true;
    cr_advice.free_bytes = UINT32_MAX;
    for (uint32_t i = 1 + cr_draw(HOLES_MAX); i > 0; i--)
        make_hole();
    if (cr_draw(2) == 0) cr_memory_disk_remove_folder(machine->disk, "data/state");
    if (cr_world.machines > 3)
        cr_network_set_provider(cr_draw(2) ? CR_PROVIDER_FLIPS
                                           : (enum cr_provider)cr_draw(CR_PROVIDERS));
    machine->calls_left = cr_draw(4) == 0 ? 1 + cr_draw(100) : 0;
    run_until_payment();
    /* Without a state, a start needs every record. */
    cr_machine_stop(machine);
    cr_memory_disk_remove_folder(machine->disk, "data/state");
    run_until_payment();
    judge_records();
}
