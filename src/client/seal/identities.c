/* SPDX-License-Identifier: Apache-2.0 */
#include "client/seal/identities.h"

#include <errno.h>
#include <sys/stat.h>

#include "client/credentials.h"
#include "config/path.h"
#include "config/text_file.h"
#include "crypto/new_file.h"

static enum cr_err read_lines(const char *path, const struct cr_text_file *file,
                              struct cr_identities *out, char why[CR_WHY_BYTES])
{
    unsigned number = 1;
    for (const char *line = file->text; *line != 0; number++) {
        line += strspn(line, " \t");
        const size_t count = line[0] == '#' ? 0 : strcspn(line, " \t\n");
        if (count > 0 && out->count == CR_IDENTITIES_MAX)
            return cr_client_fail(why, CR_ERR_CONFIG, "%s has more than %d identities", path,
                                  CR_IDENTITIES_MAX);
        if (count > 0 && !cr_age_identity_read(line, count, &out->list[out->count++])) {
            return cr_client_fail(why, CR_ERR_CONFIG,
                                  "%s: line %u is no post-quantum identity of age; 'creto seal "
                                  "key' makes such a file",
                                  path, number);
        }
        line += strcspn(line, "\n");
        line += *line != 0;
    }
    return out->count > 0 ? CR_OK : cr_client_fail(why, CR_ERR_CONFIG, "%s has no identity", path);
}

/* No message has the path of a file that is missing: it may be the secret, given by mistake. */
enum cr_err cr_identities_load(const char *path, struct cr_identities *out, char why[CR_WHY_BYTES])
{
    struct cr_text_file file;
    struct stat status;
    if (stat(path, &status) != 0 || !cr_text_file_open(path, 1 << 20, &file))
        return cr_client_fail(why, CR_ERR_CONFIG, "cannot read the identity file: %s",
                              strerror(errno));
    enum cr_err err = read_lines(path, &file, out, why);
    if (err == CR_OK && S_ISREG(status.st_mode) && (status.st_mode & S_IRWXO))
        err = cr_client_fail(why, CR_ERR_PERMISSION,
                             "%s: other users have access to it; restrict it with chmod o=", path);
    cr_text_file_free(&file);
    return err;
}

void cr_identities_free(struct cr_identities *identities)
{
    while (identities->count > 0)
        cr_age_identity_free(&identities->list[--identities->count]);
}

static bool make_file(const char *path)
{
    char secret[CR_AGE_IDENTITY_TEXT_BYTES], public[CR_AGE_RECIPIENT_TEXT_BYTES];
    char text[sizeof secret + sizeof public + 32];
    struct cr_age_identity identity;
    cr_age_identity_new(&identity);
    cr_age_identity_write(&identity, secret);
    cr_age_recipient_write(&identity.recipient, public);
    cr_age_identity_free(&identity);
    (void)snprintf(text, sizeof text, "# public key: %s\n%s\n", public, secret);
    const bool is_made = cr_new_file(path, text, strlen(text), CR_READERS_OWNER);
    cr_cipher_wipe(secret, sizeof secret);
    cr_cipher_wipe(text, sizeof text);
    return is_made;
}

enum cr_err cr_identities_provide(const char *path, struct cr_age_recipient *out,
                                  char why[CR_WHY_BYTES])
{
    struct cr_identities identities = {0};
    if (stat(path, &(struct stat){0}) != 0 && !make_file(path))
        return cr_client_fail(why, cr_path_error(errno), "cannot write %s: %s", path,
                              strerror(errno));
    const enum cr_err err = cr_identities_load(path, &identities, why);
    if (err == CR_OK) *out = identities.list[identities.count - 1].recipient;
    cr_identities_free(&identities);
    return err;
}

struct cr_seal_key cr_reader_key_record(const struct cr_hash *account,
                                        const struct cr_hash *key_hash)
{
    char id[2 * CR_HASH_BYTES + 1], name[CR_KEY_NAME_BYTES];
    struct cr_seal_key key;
    cr_hex_encode(account->bytes, CR_HASH_BYTES, id);
    (void)snprintf(key.text, sizeof key.text, "readers/%s/%s", id,
                   key_hash != NULL ? cr_seal_key_name(key_hash, name) : "");
    return key;
}

json_t *cr_reader_key_put(const struct cr_hash *account, const struct cr_age_recipient *recipient)
{
    char text[CR_AGE_RECIPIENT_TEXT_BYTES];
    const struct cr_hash key_hash = cr_seal_key_hash(recipient);
    cr_age_recipient_write(recipient, text);
    return json_pack("{s:s, s:s, s:s}", "op", "put", "key",
                     cr_reader_key_record(account, &key_hash).text, "value", text);
}
