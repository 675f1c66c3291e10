/* SPDX-License-Identifier: Apache-2.0 */
/* read_file.c: opens the file of an import, and finds its format and encoding. */
#include <errno.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "base/text.h"
#include "cli/table/source.h"

enum { HEAD_BYTES = 8192 };

static int fail_to_read(const struct cr_source *source)
{
    const int number = errno;
    return cr_cli_fail(cr_cli_exit_of(cr_path_error(number)), "%s: cannot read: %s", source->name,
                       strerror(number));
}

/* Its beginning is read several times, so a pipe is copied first. */
static int open_file(struct cr_source *source, FILE **out)
{
    static char block[64 * 1024];
    const bool is_input = strcmp(source->path, "-") == 0;
    struct stat status;
    source->name = is_input ? "standard input" : source->path;
    FILE *file = *out = is_input ? stdin : fopen(source->path, "re");
    if (file == NULL || fstat(fileno(file), &status) != 0) return fail_to_read(source);
    if (S_ISREG(status.st_mode) && !is_input) return CR_EXIT_OK;
    *out = cr_cli_temporary_file();
    int code = *out != NULL ? CR_EXIT_OK : CR_EXIT_FAILED;
    for (size_t count; code == CR_EXIT_OK && (count = fread(block, 1, sizeof block, file)) > 0;) {
        if (fwrite(block, 1, count, *out) != count || fflush(*out) != 0)
            code = cr_cli_fail(CR_EXIT_FAILED, "cannot copy %s: %s; TMPDIR names another folder",
                               source->name, strerror(errno));
        if (memcmp(block, (char[4]){0}, cr_min(count, 4)) == 0 && count >= 4) break; /* no text */
    }
    if (code == CR_EXIT_OK && ferror(file)) code = fail_to_read(source);
    if (!is_input) (void)fclose(file);
    if (code != CR_EXIT_OK && *out != NULL) (void)fclose(*out);
    return code;
}

static bool is_json(const char *text)
{
    text += strspn(text, " \t\n");
    if (text[0] == '[') text += 1 + strspn(text + 1, " \t\n");
    return text[0] == '{' && text[1 + strspn(text + 1, " \t\n")] == '"';
}

/* The line in which JSON begins, after those that are skipped and after comments; 0: it is none. */
static size_t find_json(const struct cr_source *source, const char *text)
{
    size_t line = 1;
    for (; line < source->first_line || text[0] == '#' || strncmp(text, "//", 2) == 0; line++) {
        text = strchr(text, '\n');
        if (text == NULL) return 0;
        text++;
    }
    return is_json(text) && source->delimiter == 0 ? line : 0;
}

static int refuse_packed(const struct cr_source *source, const uint8_t *head)
{
    static const char *const packers[][2] = {{"\x1f\x8b", "gzip"},
                                             {"BZh91AY", "bzip2"},
                                             {"\3757zXZ", "xz"},
                                             {"\x28\xb5\x2f\xfd", "zstd"}};
    for (size_t i = 0; i < CR_COUNT_OF(packers); i++) {
        if (memcmp(head, packers[i][0], strlen(packers[i][0])) != 0) continue;
        return cr_cli_fail(CR_EXIT_USAGE, "%s is packed; run: %s -dc FILE | creto import - ...",
                           source->name, packers[i][1]);
    }
    if (memcmp(head, "PK\3\4", 4) != 0 && memcmp(head, "\xd0\xcf\x11\xe0", 4) != 0)
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE, "%s is the file of a spreadsheet, or packed: save it as CSV",
                       source->name);
}

/* Without its header, a saved table would pass for any file, also if its values were sealed. */
static int refuse_skipped_header(const struct cr_source *source, const char *text)
{
    if (!source->has_no_header && source->first_line <= 1) return CR_EXIT_OK;
    if (memmem(text, strcspn(text, "\n"), CR_SAVED_COLUMN, strlen(CR_SAVED_COLUMN)) == NULL)
        return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_USAGE,
                       "%s was saved for editing, so leave out --no-header and --first-line",
                       source->name);
}

static const char *encoding_of(const uint8_t head[2])
{
    if ((head[0] == 0xff && head[1] == 0xfe) || (head[0] != 0 && head[1] == 0)) return "UTF-16LE";
    if ((head[0] == 0xfe && head[1] == 0xff) || (head[0] == 0 && head[1] != 0)) return "UTF-16BE";
    return "UTF-8";
}

static int read_file(struct cr_source *source, FILE *file)
{
    uint8_t head[HEAD_BYTES] = "  ";
    char text[CR_TEXT_PLAIN_BYTES(HEAD_BYTES) + 1];
    rewind(file);
    const size_t count = fread(head, 1, sizeof head, file);
    text[cr_text_plain(head, count, text)] = 0;
    rewind(file);
    int code = refuse_packed(source, head);
    if (code == CR_EXIT_OK) code = refuse_skipped_header(source, text);
    if (code != CR_EXIT_OK) {
        (void)fclose(file);
        return code;
    }
    const size_t json_line = find_json(source, text);
    if (json_line > 0) {
        source->first_line = json_line;
        cr_options_warn_unused("encoding reformatted retype no-header ragged", "on a file of JSON");
        return cr_source_read_json(source, file);
    }
    /* A byte order mark is more reliable than an option that a script has for all files. */
    const bool is_marked = head[0] >= 0xfe || memcmp(head, "\xef\xbb\xbf", 3) == 0;
    if (is_marked) cr_options_warn_unused("encoding", "on a file with a byte order mark");
    return cr_source_read_csv(source, file,
                              source->encoding != NULL && !is_marked ? source->encoding
                                                                     : encoding_of(head));
}

int cr_source_read(struct cr_source *source)
{
    FILE *file;
    int code = open_file(source, &file);
    if (code == CR_EXIT_OK) code = read_file(source, file);
    if (code == CR_EXIT_OK) code = cr_source_judge(source);
    if (code == CR_EXIT_OK && source->left_out > 0) {
        (void)cr_cli_fail(
            code, "%s: left out %" PRIu64 " rows or operations that write no record%s%s",
            source->name, source->left_out, source->prefix[0] ? " below " : "", source->prefix);
    }
    if (code != CR_EXIT_OK || source->rows.count > 0) return code;
    return cr_cli_fail(CR_EXIT_USAGE, "%s has no rows to import", source->name);
}
