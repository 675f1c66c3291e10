/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include <jansson.h>
#include <string.h>

#include "repair/backup_manifest.h"

static void ignore(const char *text)
{
    (void)text;
}

static void load(const uint8_t *bytes, size_t count)
{
    static struct fuzz_file file;
    struct cr_backup backup = {0};
    bool is_damaged;
    (void)fuzz_file_set(&file, bytes, count);
    struct cr_backup_job job = {.io = &cr_files_system,
                                .folder = fuzz_folder_with(&file, "manifest.json"),
                                .report = ignore};
    const enum cr_err err = cr_backup_manifest_load(&job, 0, &backup, &is_damaged);
    for (uint32_t i = 0; err == CR_OK && i < backup.files_count; i++) {
        const char *name = backup.files[i].name;
        CR_ASSERT(name[0] != '/' && strstr(name, "../") == NULL);
    }
    cr_backup_free(&backup);
}

/* Loads the input as a backup manifest, unchanged and with a corrected digest. An accepted manifest
 * names no file outside the data folder. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    load(bytes, bytes_count);
    json_t *json = json_loadb((const char *)bytes, bytes_count, 0, NULL);
    if (json == NULL) return 0;
    (void)json_object_del(json, "digest");
    char *text = json_dumps(json, JSON_COMPACT | JSON_SORT_KEYS);
    const struct cr_hash digest = cr_hash_of(text, strlen(text));
    free(text);
    (void)json_object_set_new(json, "digest", json_string(cr_chunk_name(&digest).text));
    text = json_dumps(json, 0);
    load((const uint8_t *)text, strlen(text));
    free(text);
    json_decref(json);
    return 0;
}
