/* SPDX-License-Identifier: Apache-2.0 */
#include "file.h"

#include <string.h>

#include "cli/cli.h"
#include "cli/commands.h"

/* The file of `creto proof verify`. If it is accepted with the digest of the seed "record", it
 * names the commit of that seed, and an entry belongs to its key. */
int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t bytes_count)
{
    static struct fuzz_file file;
    static char option[] = "--effects";
    static char digest[] = "9263becdf8d8c72bcf35857ff9a03815f5d68f46cc665b3c35728c3ef6881e84";
    char *words[] = {file.path, option, digest};
    FILE *const out = stdout, *const said = stderr;
    (void)fuzz_file_set(&file, bytes, bytes_count);
    stdout = stderr = fuzz_nowhere();
    const struct cr_command *verify = cr_command_find("proof", "verify");
    int code = verify->run(verify, 3, words);
    stdout = out;
    stderr = said;
    if (code != CR_EXIT_OK) return 0;
    json_t *json = cr_cli_load_json(file.path, &code);
    const json_t *key = json_object_get(json, "key");
    CR_ASSERT(json_integer_value(json_object_get(json, "commit_index")) == 3);
    if (json_is_string(json_object_get(json, "entry")))
        CR_ASSERT(json_is_object(key) ||
                  (json_string_length(key) == 1 && strcmp(json_string_value(key), "k") == 0));
    json_decref(json);
    return 0;
}
