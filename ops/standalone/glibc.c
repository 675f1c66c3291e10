/* SPDX-License-Identifier: Apache-2.0 */
/* glibc.c: keeps a statically linked glibc away from the modules of the system.
 *
 * Even a static glibc loads shared modules, for name services and for character encodings. Modules
 * of another version can crash it. So names are looked up only by the built-in services, and
 * encodings and the locale come from ../lib/creto, which tools/standalone fills. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <gnu/lib-names.h>
#include <iconv.h>
#include <libgen.h>
#include <limits.h>
#include <locale.h>
#include <nss.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <strings.h>
#include <unistd.h>

/* The linker's option --wrap sends the calls of the program to cr_*; glibc_* are the originals. */
iconv_t cr_iconv_open(const char *to, const char *from) __asm__("__wrap_iconv_open");
iconv_t glibc_iconv_open(const char *to, const char *from) __asm__("__real_iconv_open");
locale_t cr_newlocale(int mask, const char *name, locale_t base) __asm__("__wrap_newlocale");
locale_t glibc_newlocale(int mask, const char *name, locale_t base) __asm__("__real_newlocale");

#define NO_CONVERTER ((iconv_t)-1) /* NOLINT(performance-no-int-to-ptr): as POSIX defines it */

static pthread_once_t once = PTHREAD_ONCE_INIT;
static int folder = -1; /* lib/creto; it stays open */

/* glibc takes these two paths only from the environment. They are in it only during a call, because
 * child processes use the glibc of the system. Unlike setenv, an exchange of `environ` frees
 * nothing that another thread may be reading. */
static char encodings[64], locales[64];
static char *own_environment[] = {encodings, locales, NULL};

__attribute__((constructor)) static void choose_name_services(void)
{
    /* These fail only if /etc/nsswitch.conf cannot be parsed, and then every lookup fails. */
    (void)__nss_configure_lookup("hosts", "files dns");
    (void)__nss_configure_lookup("passwd", "files");
    (void)__nss_configure_lookup("services", "files");
}

/* The folder is named by its descriptor, because glibc would split its path at a colon. */
static void open_folder(void)
{
    char program[PATH_MAX] = "", path[PATH_MAX + 16];
    if (readlink("/proc/self/exe", program, sizeof program - 1) > 0) {
        (void)snprintf(path, sizeof path, "%s/../lib/creto", dirname(program));
        folder = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    }
    (void)snprintf(encodings, sizeof encodings, "GCONV_PATH=/proc/self/fd/%d/gconv", folder);
    (void)snprintf(locales, sizeof locales, "LOCPATH=/proc/self/fd/%d/locale", folder);

    /* glibc reads its list of encodings once, for the first converter. */
    char **inherited = environ;
    environ = own_environment;
    iconv_t first = glibc_iconv_open("UTF-8", "UTF-8");
    environ = inherited;
    if (first != NO_CONVERTER) (void)iconv_close(first);
}

static bool load_library(const char *name)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d/%s", folder, name);
    return dlopen(path, RTLD_NOW) != NULL;
}

/* A module needs a shared glibc, and takes the one that is already loaded. UTF-8 is built in. */
iconv_t cr_iconv_open(const char *to, const char *from)
{
    (void)pthread_once(&once, open_folder);
    const bool is_built_in = strcasecmp(to, "UTF-8") == 0 && strcasecmp(from, "UTF-8") == 0;
    if (is_built_in || (load_library(LD_SO) && load_library(LIBC_SO)))
        return glibc_iconv_open(to, from);
    (void)fputs(
        "creto: encodings need the folder ../lib/creto of the download beside this program; "
        "link to the program instead of copying it\n",
        stderr);
    errno = EINVAL;
    return NO_CONVERTER;
}

locale_t cr_newlocale(int mask, const char *name, locale_t base)
{
    (void)pthread_once(&once, open_folder);
    char **inherited = environ;
    environ = own_environment;
    locale_t locale = glibc_newlocale(mask, name, base);
    environ = inherited;
    return locale;
}
