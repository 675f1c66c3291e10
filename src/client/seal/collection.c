/* SPDX-License-Identifier: Apache-2.0 */
#include "client/seal/collection.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "config/path.h"
#include "crypto/new_file.h"
#include "json/members.h"
#include "json/parse.h"

#define FORMAT "creto-seal-1"

/* ---- its file ---- */

enum cr_err cr_seal_pin_name(struct cr_seal_pin *pin, const char *name, char why[CR_WHY_BYTES])
{
    const size_t count = strlen(name);
    size_t visible = 0;
    for (size_t bytes; (bytes = cr_text_visible(name + visible)) > 0;)
        visible += bytes;
    if (count == 0 || count > CR_SEAL_NAME_BYTES_MAX || visible < count || name[count - 1] == '/') {
        return cr_client_fail(why, CR_ERR_CONFIG,
                              "the name of a collection has 1 to %d bytes of visible text, and no "
                              "slash at its end",
                              CR_SEAL_NAME_BYTES_MAX);
    }
    memcpy(pin->name, name, count + 1);
    return CR_OK;
}

static json_t *pin_json(const struct cr_seal_pin *pin)
{
    return json_pack("{s:s, s:o, s:s, s:o}", "format", FORMAT, "genesis_id",
                     cr_json_id(&pin->genesis_id), "name", pin->name, "manager",
                     cr_json_id(&pin->manager));
}

static bool read_pin(const json_t *json, struct cr_seal_pin *out, char why[CR_WHY_BYTES])
{
    const char *name = cr_json_word(json_object_get(json, "name"));
    return strcmp(cr_client_text(json, "format"), FORMAT) == 0 && name != NULL &&
           cr_seal_pin_name(out, name, why) == CR_OK &&
           cr_json_read_hex(json_object_get(json, "genesis_id"), out->genesis_id.bytes,
                            CR_HASH_BYTES) &&
           cr_json_read_hex(json_object_get(json, "manager"), out->manager.bytes, CR_HASH_BYTES);
}

static bool is_pin(const json_t *json, const struct cr_seal_pin *pin)
{
    char why[CR_WHY_BYTES];
    struct cr_seal_pin other;
    return read_pin(json, &other, why) && strcmp(other.name, pin->name) == 0 &&
           cr_hash_equal(&other.genesis_id, &pin->genesis_id) &&
           cr_hash_equal(&other.manager, &pin->manager);
}

/* NULL: errno says why, or is 0 if the file is no JSON. That may be a secret, so it is not
 * quoted. */
static json_t *load_json(const char *path)
{
    char fault[CR_JSON_WHY_BYTES];
    struct cr_text_file file;
    if (!cr_text_file_open(path, 1 << 20, &file)) return NULL;
    json_t *json = cr_json_parse(file.text, file.count, 0, fault);
    cr_text_file_free(&file);
    errno = 0;
    return json;
}

enum cr_err cr_seal_pin_load(const char *path, struct cr_seal_pin *out, char why[CR_WHY_BYTES])
{
    json_t *json = load_json(path);
    if (errno != 0) return cr_client_fail(why, CR_ERR_CONFIG, "%s: %s", path, strerror(errno));
    const bool is_valid = read_pin(json, out, why);
    json_decref(json);
    if (is_valid) return CR_OK;
    return cr_client_fail(why, CR_ERR_CONFIG,
                          "%s is not the file of a collection; 'creto seal new' makes one", path);
}

enum cr_err cr_seal_pin_save(const char *path, const struct cr_seal_pin *pin,
                             char why[CR_WHY_BYTES])
{
    char text[4 * CR_SEAL_NAME_BYTES_MAX + 512];
    json_t *earlier = load_json(path), *json = pin_json(pin);
    const bool is_there = is_pin(earlier, pin);
    const size_t count = json_dumpb(json, text, sizeof text - 1, JSON_INDENT(1));
    json_decref(earlier);
    json_decref(json);
    CR_ASSERT(count < sizeof text);
    text[count] = '\n';
    if (is_there || cr_new_file(path, text, count + 1, CR_READERS_ALL)) return CR_OK;
    return cr_client_fail(why, cr_path_error(errno), "cannot write %s: %s", path, strerror(errno));
}

/* ---- its memory: the same members, and the last proven head ---- */

/* It replaces only a file that it has made. */
static enum cr_err recall(struct cr_collection *c, char why[CR_WHY_BYTES])
{
    uint8_t bytes[CR_SEAL_HEAD_BYTES_MAX];
    size_t count;
    json_t *json = load_json(c->memory_path);
    const bool is_missing = errno == ENOENT;
    const json_t *head = json_object_get(json, "head");
    const bool is_ours = head != NULL && strcmp(cr_client_text(json, "format"), FORMAT) == 0;
    if (is_pin(json, &c->pin) && cr_json_read_bytes(head, bytes, sizeof bytes, &count) &&
        cr_seal_head_decode(bytes, count, &c->remembered.head)) {
        c->remembered.version = cr_client_number(json, "version");
        c->remembered.timestamp_ms = cr_client_number(json, "timestamp_ms");
    }
    json_decref(json);
    if (is_ours || is_missing) return CR_OK;
    return cr_client_fail(why, CR_ERR_CONFIG, "%s cannot be read as the memory of a collection",
                          c->memory_path);
}

/* Without its memory a client proves more, so a failure to write it is no error. */
void cr_seal_remember(struct cr_collection *c)
{
    char next_path[CR_PATH_BYTES_MAX + 8];
    uint8_t bytes[CR_SEAL_HEAD_BYTES_MAX];
    c->remembered = c->current;
    if (c->memory_path == NULL) return;
    (void)snprintf(next_path, sizeof next_path, "%s.XXXXXX", c->memory_path);
    const int fd = mkostemp(next_path, O_CLOEXEC);
    if (fd < 0) return;
    json_t *json = pin_json(&c->pin);
    const size_t count = cr_seal_head_encode(&c->current.head, bytes);
    json_object_set_new(json, "head", json_pack("{s:o}", "hex", cr_json_hex(bytes, count)));
    json_object_set_new(json, "version", cr_json_number(c->current.version));
    json_object_set_new(json, "timestamp_ms", cr_json_number(c->current.timestamp_ms));
    char *text = json_dumps(json, JSON_COMPACT);
    const bool is_written =
        text != NULL && write(fd, text, strlen(text)) == (ssize_t)strlen(text) && fsync(fd) == 0;
    if (close(fd) != 0 || !is_written || rename(next_path, c->memory_path) != 0)
        (void)unlink(next_path);
    free(text);
    json_decref(json);
}

/* ---- the object ---- */

enum cr_err cr_seal_open(struct cr_client *client, const struct cr_trust *trust,
                         const struct cr_seal_pin *pin, const struct cr_collection_options *options,
                         struct cr_collection **out, char why[CR_WHY_BYTES])
{
    *out = NULL;
    if (trust->chain != NULL && !cr_hash_equal(&trust->genesis_id, &pin->genesis_id))
        return cr_client_fail(why, CR_ERR_CONFIG,
                              "the collection and the trust file are of different chains");
    struct cr_collection *c = calloc(1, sizeof *c);
    if (c == NULL) return cr_client_fail(why, CR_ERR_FULL, "out of memory");
    c->pin = *pin;
    c->is_unproven = options->is_unproven;
    c->prover.client = client;
    c->prover.trust = trust;
    enum cr_err err = CR_OK;
    if (options->memory_file != NULL) {
        c->memory_path = strdup(options->memory_file);
        err = c->memory_path ? recall(c, why) : cr_client_fail(why, CR_ERR_FULL, "out of memory");
    }
    if (err == CR_OK && options->identity_file != NULL)
        err = cr_identities_load(options->identity_file, &c->identities, why);
    if (err == CR_OK)
        *out = c;
    else
        cr_collection_close(c);
    return err;
}

void cr_seal_forget_generations(struct cr_collection *c)
{
    for (uint32_t i = 0; i < c->generations_count; i++) {
        if (c->generations[i].identity != NULL) cr_age_identity_free(c->generations[i].identity);
        free(c->generations[i].identity);
    }
    free(c->generations);
    c->generations = NULL;
    c->generations_count = 0;
}

void cr_collection_close(struct cr_collection *c)
{
    if (c == NULL) return;
    cr_seal_forget_generations(c);
    cr_identities_free(&c->identities);
    cr_write_cache_close(&c->prover.cache);
    free(c->memory_path);
    free(c);
}

/* ---- its keys ---- */

struct cr_seal_key cr_seal_key_of(const struct cr_collection *c, const char *format, ...)
{
    struct cr_seal_key key;
    va_list list;
    char *end = key.text + snprintf(key.text, sizeof key.text, "%s/", c->pin.name);
    va_start(list, format);
    (void)vsnprintf(end, (size_t)(key.text + sizeof key.text - end), format, list);
    va_end(list);
    return key;
}

enum cr_seal_place cr_seal_place_of(const struct cr_seal_pin *pin, struct cr_state_value key)
{
    const size_t count = strlen(pin->name);
    if (key.count <= count || memcmp(key.bytes, pin->name, count) != 0 || key.bytes[count] != '/')
        return CR_SEAL_OUTSIDE;
    return key.count > count + 1 && key.bytes[count + 1] == '.' ? CR_SEAL_RESERVED : CR_SEAL_VALUE;
}
