/* SPDX-License-Identifier: Apache-2.0 */
/* Secret keys in files: PKCS#8 PEM. OpenSSL must never prompt for a passphrase itself. */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/text.h"
#include "crypto/keys.h"
#include "crypto/new_file.h"
#include "crypto/openssl.h"
#include "crypto/pinning.h"
#include "crypto/pkcs11_key.h"

/* An ML-DSA-87 key with seed and expanded form is 6.8 KiB of PEM. */
enum { FILE_BYTES_MAX = 16 * 1024 };

static enum cr_err err_of_errno(void)
{
    switch (errno) {
    case ENOENT: return CR_ERR_NOT_FOUND;
    case EEXIST: return CR_ERR_EXISTS;
    case EACCES:
    case EPERM: return CR_ERR_PERMISSION;
    case ENOSPC:
    case EDQUOT: return CR_ERR_NO_SPACE;
    }
    return CR_ERR_IO;
}

struct source {
    const char *path;
    cr_passphrase_source *ask; /* NULL: an encrypted file is malformed */
};

static PKCS8_PRIV_KEY_INFO *decrypt(const struct source *source, const uint8_t **der, long count,
                                    enum cr_err *err)
{
    X509_SIG *sealed = d2i_X509_SIG(NULL, der, count);
    if (!sealed) return NULL;
    const char *passphrase = source->ask(source->path);
    PKCS8_PRIV_KEY_INFO *info = passphrase
                                    ? PKCS8_decrypt_ex(sealed, passphrase, (int)strlen(passphrase),
                                                       cr_openssl_context(), NULL)
                                    : NULL;
    X509_SIG_free(sealed);
    *err = CR_ERR_SIGNATURE;
    return info;
}

/* `name` and `der` are what PEM_read_bio_ex gave. */
static enum cr_err parse_der(const struct source *source, const char *name, const uint8_t *der,
                             long count, struct cr_secret_key **out)
{
    const uint8_t *end = der;
    enum cr_err err = CR_ERR_MALFORMED;
    PKCS8_PRIV_KEY_INFO *info = NULL;
    if (strcmp(name, PEM_STRING_PKCS8INF) == 0) info = d2i_PKCS8_PRIV_KEY_INFO(NULL, &end, count);
    if (strcmp(name, PEM_STRING_PKCS8) == 0 && source->ask)
        info = decrypt(source, &end, count, &err);
    if (!info) return err;
    EVP_PKEY *key = NULL;
    if (end == der + count) key = EVP_PKCS82PKEY_ex(info, cr_openssl_context(), NULL);
    PKCS8_PRIV_KEY_INFO_free(info); /* also wipes the secret */
    return key ? cr_openssl_secret_key(key, out) : CR_ERR_MALFORMED;
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

/* Editors, mails and terminals add spaces and empty lines, which OpenSSL refuses in a PEM file.
 * Returns the length without them. */
static size_t strip_blanks(char *text, size_t count)
{
    size_t written = 0;
    for (size_t i = 0; i <= count; i++) {
        const bool line_begins = written == 0 || text[written - 1] == '\n';
        const bool line_ends = i == count || text[i] == '\n';
        if (line_begins && (line_ends || is_blank(text[i]))) continue;
        while (line_ends && is_blank(text[written - 1]))
            written--;
        if (i < count) text[written++] = text[i];
    }
    return written;
}

static enum cr_err parse_pem(const struct source *source, const char *text, size_t count,
                             struct cr_secret_key **out)
{
    if (!cr_openssl_context()) return CR_ERR_CRYPTO;
    BIO *bio = BIO_new_mem_buf(text, (int)count);
    if (!bio) return CR_ERR_CRYPTO;
    char *name = NULL;
    char *header = NULL;
    uint8_t *der = NULL;
    long der_count = 0;
    enum cr_err err = CR_ERR_MALFORMED;
    ERR_set_mark();
    if (PEM_read_bio_ex(bio, &name, &header, &der, &der_count, PEM_FLAG_SECURE) == 1) {
        if (header[0] == 0) err = parse_der(source, name, der, der_count, out);
        OPENSSL_secure_free(name);
        OPENSSL_secure_free(header);
        OPENSSL_secure_clear_free(der, (size_t)der_count);
    }
    ERR_pop_to_mark();
    BIO_free(bio);
    return err;
}

static enum cr_err parse_text(const struct source *source, char *text, size_t text_count,
                              struct cr_secret_key **out)
{
    struct cr_pkcs11_file file;
    const size_t count = strip_blanks(text, text_count);
    const enum cr_err err = cr_pkcs11_file_decode(text, count, &file);
    if (err == CR_ERR_MALFORMED) return parse_pem(source, text, count, out);
    return err == CR_OK ? cr_pkcs11_key_of(&file, out) : err;
}

/* As a shell makes it for <(COMMAND). A named one could block for ever. */
static bool is_unnamed_pipe(int fd)
{
    struct statfs system;
    return fstatfs(fd, &system) == 0 && system.f_type == PIPEFS_MAGIC;
}

/* Checks the file's type and owner, and that no other user may read or write it. Root may also give
 * it to a group, as Kubernetes does with a secret. */
static enum cr_err check_file(int fd)
{
    struct stat status;
    if (fstat(fd, &status) != 0) return err_of_errno();
    if (S_ISFIFO(status.st_mode) && is_unnamed_pipe(fd))
        return fcntl(fd, F_SETFL, 0) == 0 ? CR_OK : err_of_errno();
    const bool is_given = status.st_uid == 0 && geteuid() != 0;
    if (!S_ISREG(status.st_mode)) return CR_ERR_PERMISSION;
    if ((status.st_mode & 07777 & ~(mode_t)(is_given ? 0640 : 0600)) != 0) return CR_ERR_PERMISSION;
    if (status.st_uid != geteuid() && !is_given) return CR_ERR_PERMISSION;
    if (status.st_size > FILE_BYTES_MAX) return CR_ERR_MALFORMED;
    return CR_OK;
}

const char *cr_secret_key_other_user(const char *path, char out[CR_USER_NAME_BYTES])
{
    struct stat status;
    if (stat(path, &status) != 0 || status.st_uid == geteuid()) return NULL;
    const struct passwd *user = getpwuid(status.st_uid);
    if (user != NULL && strlen(user->pw_name) < CR_USER_NAME_BYTES)
        (void)snprintf(out, CR_USER_NAME_BYTES, "%s", user->pw_name);
    else
        (void)snprintf(out, CR_USER_NAME_BYTES, "#%ju", (uintmax_t)status.st_uid);
    return out;
}

/* Reads until the file ends or the buffer is full. */
static enum cr_err read_all(int fd, uint8_t *bytes, size_t bytes_max, size_t *count)
{
    *count = 0;
    while (*count < bytes_max) {
        const ssize_t got = read(fd, bytes + *count, bytes_max - *count);
        if (got == 0) return CR_OK;
        if (got > 0)
            *count += (size_t)got;
        else if (errno != EINTR)
            return err_of_errno();
    }
    return CR_OK;
}

static cr_passphrase_source *usual_source;

void cr_secret_key_unlock_by(cr_passphrase_source *ask)
{
    usual_source = ask;
}

enum cr_err cr_secret_key_load(const char *path, struct cr_secret_key **out)
{
    return cr_secret_key_unlock(path, usual_source, out);
}

enum cr_err cr_secret_key_unlock(const char *path, cr_passphrase_source *ask,
                                 struct cr_secret_key **out)
{
    /* With O_NONBLOCK a FIFO does not block here, so check_file can refuse it. */
    const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    if (fd < 0) return err_of_errno();
    uint8_t bytes[FILE_BYTES_MAX];
    char text[CR_TEXT_PLAIN_BYTES(FILE_BYTES_MAX)]; /* an editor may have changed its encoding */
    size_t count = 0, text_count = 0;
    enum cr_err err = check_file(fd);
    if (err == CR_OK) err = read_all(fd, bytes, sizeof bytes, &count);
    if (err == CR_OK) text_count = cr_text_plain(bytes, count, text);
    cr_pinning_begin();
    if (err == CR_OK) err = parse_text(&(struct source){path, ask}, text, text_count, out);
    cr_pinning_end();
    OPENSSL_cleanse(bytes, count);
    OPENSSL_cleanse(text, text_count);
    close(fd);
    return err;
}

/* N = 2^14 and r = 8 stay within the 32 MiB that OpenSSL allows by default. */
static int write_encrypted(BIO *bio, const EVP_PKEY *key, const char *passphrase)
{
    PKCS8_PRIV_KEY_INFO *info = EVP_PKEY2PKCS8(key);
    X509_ALGOR *scheme = PKCS5_pbe2_set_scrypt(EVP_aes_256_cbc(), NULL, 16, NULL, 1 << 14, 8, 5);
    X509_SIG *sealed = info && scheme ? PKCS8_set0_pbe_ex(passphrase, (int)strlen(passphrase), info,
                                                          scheme, cr_openssl_context(), NULL)
                                      : NULL;
    const int written = sealed ? PEM_write_bio_PKCS8(bio, sealed) : 0;
    if (!sealed) X509_ALGOR_free(scheme);
    X509_SIG_free(sealed);
    PKCS8_PRIV_KEY_INFO_free(info);
    return written;
}

enum cr_err cr_secret_key_save(const struct cr_secret_key *key, const char *path)
{
    return cr_secret_key_lock(key, path, NULL);
}

enum cr_err cr_secret_key_lock(const struct cr_secret_key *key, const char *path,
                               const char *passphrase)
{
    if (key->session) return CR_ERR_CRYPTO;
    BIO *bio = BIO_new(BIO_s_mem()); /* wipes its buffer on growth and on free */
    if (!bio) return CR_ERR_CRYPTO;
    enum cr_err err = CR_ERR_CRYPTO;
    ERR_set_mark();
    const int written =
        passphrase ? write_encrypted(bio, key->key, passphrase)
                   : PEM_write_bio_PKCS8PrivateKey(bio, key->key, NULL, NULL, 0, NULL, NULL);
    if (written == 1) {
        char *pem = NULL;
        const long count = BIO_get_mem_data(bio, &pem);
        if (count > 0 && count <= FILE_BYTES_MAX)
            err = cr_new_file(path, pem, (size_t)count, CR_READERS_OWNER) ? CR_OK : err_of_errno();
    }
    ERR_pop_to_mark();
    BIO_free(bio);
    return err;
}
