/* SPDX-License-Identifier: Apache-2.0 */
/* pages.c: leads from the name of a page in a message to the page. */
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/help/help.h"
#include "cli/shell.h"
#include "config/path.h"

struct manual {
    char root[PATH_MAX]; /* has the folder docs */
    const char *site;    /* below the root */
};

struct place {
    char page[NAME_MAX + 1];   /* below the root */
    char anchor[NAME_MAX + 1]; /* with its '#'; empty for the whole page */
};

static bool has_file(const struct manual *manual, const char *name)
{
    char path[CR_PATH_BYTES_MAX];
    return cr_path_join(path, manual->root, name) && access(path, F_OK) == 0;
}

/* Looks relative to the program, so that an installation can be moved. */
static bool find_manual(struct manual *out)
{
    static const struct {
        const char *root, *site;
    } places[] = {
        {"../share/doc/creto", "html/index.html"},
        {"../../..", "build/site/html/index.html"}, /* a checkout */
    };
    char folder[CR_PATH_BYTES_MAX] = "", root[CR_PATH_BYTES_MAX];
    (void)!readlink("/proc/self/exe", folder, sizeof folder - 1);
    char *slash = strrchr(folder, '/');
    if (slash == NULL) return false;
    *slash = 0;
    for (size_t i = 0; i < CR_COUNT_OF(places); i++) {
        out->site = places[i].site;
        if (cr_path_join(root, folder, places[i].root) && realpath(root, out->root) != NULL &&
            has_file(out, "docs/guides/runbooks.md"))
            return true;
    }
    return false;
}

static void print_places(const struct manual *manual)
{
    if (has_file(manual, manual->site))
        printf("site   %s/%s\n", manual->root, manual->site);
    else
        puts("site   not built; 'make docs' in the sources builds it");
    printf("pages  %s/docs\n\n", manual->root);
    printf("To print a page, such as the index: %s help docs/README.md\n", cr_shell_program());
}

/* An anchor is its heading in lower case, with hyphens for spaces, and without punctuation. */
static bool has_anchor(const char *heading, const char *anchor)
{
    for (const char *at = heading; *at != 0; at++) {
        if (!isalnum((unsigned char)*at) && strchr(" -_", *at) == NULL) continue;
        if (strncasecmp(anchor++, *at == ' ' ? "-" : at, 1) != 0) return false;
    }
    return *anchor == 0;
}

/* Prints the section with its subsections, or the whole page if `anchor` is NULL. Returns whether
 * the section exists. */
static bool print_section(FILE *page, const char *anchor)
{
    char *line = NULL;
    size_t capacity = 0, section_level = 0;
    bool is_found = anchor == NULL, is_code = false;
    while (getline(&line, &capacity, page) > 0) {
        const size_t level = strspn(line, "#");
        if (strncmp(line + strspn(line, " "), "```", 3) == 0) is_code = !is_code;
        const bool is_heading = !is_code && level > 0 && line[level] == ' ';
        if (is_heading && level <= section_level) break;
        if (is_heading && !is_found && has_anchor(line + level + 1, anchor)) {
            is_found = true;
            section_level = level;
        }
        if (is_found) fputs(line, stdout);
    }
    free(line);
    return is_found;
}

static int fail_to_read(const char *path, int error)
{
    if (error == ENOENT || error == EISDIR || error == ENOTDIR || error == ENAMETOOLONG) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "no page '%.300s'; this lists all: %s help docs/README.md", path,
                           cr_shell_program());
    }
    return cr_cli_fail(CR_EXIT_FAILED, "cannot read '%s': %s", path, strerror(error));
}

/* A name that is copied from a sentence may end with its punctuation. False: it is too long. */
static bool parse_place(const char *name, struct place *out)
{
    size_t count = strlen(name);
    while (count > 0 && strchr(".,;:)", name[count - 1]) != NULL)
        count--;
    if (count >= sizeof out->page) return false;
    const size_t page_count = strcspn(name, "#") < count ? strcspn(name, "#") : count;
    (void)snprintf(out->page, sizeof out->page, "%.*s", (int)page_count, name);
    (void)snprintf(out->anchor, sizeof out->anchor, "%.*s", (int)(count - page_count),
                   name + page_count);
    return true;
}

/* Looks for the line "OLD NEW" in the table of moved pages. */
static bool find_move(const struct manual *manual, const char *page, const char *anchor,
                      struct place *out)
{
    char path[CR_PATH_BYTES_MAX], line[2 * sizeof out->page], old[2 * sizeof out->page + 1];
    FILE *table = cr_path_join(path, manual->root, "docs/moved.txt") ? fopen(path, "re") : NULL;
    if (table == NULL) return false;
    const size_t count = (size_t)snprintf(old, sizeof old, "%s%s ", page, anchor);
    bool is_found = false;
    while (!is_found && fgets(line, sizeof line, table) != NULL) {
        line[strcspn(line, "\n")] = 0;
        is_found = strncasecmp(line, old, count) == 0 && parse_place(line + count, out);
    }
    (void)fclose(table);
    return is_found;
}

/* A section without a line of its own has moved with its page. */
static struct place present_place(const struct manual *manual, const struct place *old)
{
    struct place moved;
    if (find_move(manual, old->page, old->anchor, &moved)) return moved;
    if (!find_move(manual, old->page, "", &moved)) return *old;
    if (moved.anchor[0] == 0) memcpy(moved.anchor, old->anchor, sizeof moved.anchor);
    return moved;
}

static int print_page(const struct manual *manual, const char *name)
{
    char path[CR_PATH_BYTES_MAX];
    struct place place;
    if (!parse_place(name, &place)) return fail_to_read(name, ENAMETOOLONG);
    place = present_place(manual, &place);
    if (!cr_path_join(path, manual->root, place.page)) return fail_to_read(name, ENAMETOOLONG);

    FILE *page = fopen(path, "re");
    if (page == NULL) return fail_to_read(path, errno);
    const bool is_found = print_section(page, place.anchor[0] != 0 ? place.anchor + 1 : NULL);
    const int error = ferror(page) ? errno : 0;
    (void)fclose(page);
    if (error != 0) return fail_to_read(path, error);
    if (is_found) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_NOT_FOUND,
                       "'%s' has no section '%s'; leave that out for the whole page", path,
                       place.anchor);
}

bool cr_help_find_page(const char *word, char *out)
{
    /* If several pages have the name, a newcomer needs the guide. */
    static const char *const folders[] = {
        "docs/", "docs/guides/", "docs/reference/", "docs/spec/", "docs/internals/", "",
    };
    struct manual manual;
    struct place given, moved;
    char name[CR_PATH_BYTES_MAX];
    if (!parse_place(word, &given) || !find_manual(&manual)) return false;
    int count = (int)strlen(given.page);
    if (count > 3 && strcmp(given.page + count - 3, ".md") == 0) count -= 3;
    for (size_t i = 0; i < CR_COUNT_OF(folders); i++) {
        (void)snprintf(name, sizeof name, "%s%.*s.md", folders[i], count, given.page);
        if (has_file(&manual, name) || find_move(&manual, name, "", &moved))
            return snprintf(out, CR_PATH_BYTES_MAX, "%s%s", name, given.anchor) < CR_PATH_BYTES_MAX;
    }
    return false;
}

int cr_help_page(const char *name)
{
    struct manual manual;
    if (!find_manual(&manual)) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "the manual is not in ../share/doc/creto beside this program; "
                           "the download and the sources have it");
    }
    if (strcmp(name, "docs") != 0 && strcmp(name, "docs/") != 0) return print_page(&manual, name);
    print_places(&manual);
    return CR_EXIT_OK;
}
