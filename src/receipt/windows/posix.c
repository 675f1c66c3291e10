/* SPDX-License-Identifier: Apache-2.0 */
#include "receipt/windows/posix.h"

#include <errno.h>
#include <fcntl.h>
#include <windows.h>

#include "base/base.h"
#include "os/exit.h"

enum { OUTPUT_BUFFER_BYTES = 16 * 1024 };

int wmain(int count, wchar_t **wide_words);

/* The sender of a receipt chooses its name, so the C library must not expand wildcards: a file
 * could become an option. */
int _dowildcard = 0;

static UINT former_code_page;

/* Exits if the text is not Unicode, because a substitute character could name another file. */
static char *to_utf8(const wchar_t *wide)
{
    const int bytes = 3 * (int)wcslen(wide) + 1;
    char *text = malloc((size_t)bytes);
    CR_ASSERT(text != NULL);
    if (WideCharToMultiByte(CP_UTF8, WC_ERR_INVALID_CHARS, wide, -1, text, bytes, NULL, NULL) > 0)
        return text;
    fputs("creto-verify: an argument or variable is not valid Unicode; rename its file\n", stderr);
    exit(CR_EXIT_USAGE);
}

static wchar_t *to_utf16(const char *text)
{
    const int count = (int)strlen(text) + 1;
    wchar_t *wide = calloc((size_t)count, sizeof *wide);
    CR_ASSERT(wide != NULL);
    CR_ASSERT(MultiByteToWideChar(CP_UTF8, 0, text, -1, wide, count) > 0);
    return wide;
}

FILE *cr_windows_fopen(const char *path, const char *mode)
{
    CR_ASSERT(mode[0] == 'r');
    wchar_t *wide = to_utf16(path);
    FILE *stream = _wfopen(wide, L"rb");
    const int error = errno;
    const DWORD kind = stream ? 0 : GetFileAttributesW(wide);
    free(wide);
    errno = kind != INVALID_FILE_ATTRIBUTES && (kind & FILE_ATTRIBUTE_DIRECTORY) ? EISDIR : error;
    return stream;
}

char *cr_windows_getenv(const char *name)
{
    wchar_t *wide = to_utf16(name);
    const wchar_t *value = _wgetenv(wide);
    free(wide);
    return value ? to_utf8(value) : NULL;
}

/* The code page belongs to the console, which outlives this program. */
static void restore_console(void)
{
    (void)fflush(stderr);
    (void)fflush(stdout);
    if (former_code_page != 0) (void)SetConsoleOutputCP(former_code_page);
}

/* Streams carry the same bytes as on Linux. Without a buffer, a console would get the bytes of a
 * character one by one. */
static void prepare_output(FILE *stream)
{
    (void)_setmode(_fileno(stream), _O_BINARY);
    if (!_isatty(_fileno(stream))) return;
    (void)setvbuf(stream, NULL, _IOFBF, OUTPUT_BUFFER_BYTES);
    if (former_code_page == 0) former_code_page = GetConsoleOutputCP();
    (void)SetConsoleOutputCP(CP_UTF8);
}

int wmain(int count, wchar_t **wide_words)
{
    CR_ASSERT(atexit(restore_console) == 0);
    (void)_setmode(_fileno(stdin), _O_BINARY);
    prepare_output(stdout);
    prepare_output(stderr);
    char **words = calloc((size_t)count + 1, sizeof *words);
    CR_ASSERT(words != NULL);
    for (int i = 0; i < count; i++)
        words[i] = to_utf8(wide_words[i]);
    return cr_windows_main(count, words);
}
