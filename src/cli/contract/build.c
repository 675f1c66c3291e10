/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/contract/build.h"

#include <dirent.h>
#include <errno.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/cli.h"

bool cr_is_module_name(const char *path)
{
    const char *ending = strrchr(path, '.');
    return ending != NULL && strcmp(ending, ".wasm") == 0;
}

/* Runs a program, whose output goes to stderr. */
static int run_program(const char *const words[])
{
    posix_spawn_file_actions_t actions;
    pid_t child = 0;
    int status = 0;
    char *const *list; /* posix_spawnp does not change the words */
    memcpy(&list, &words, sizeof list);
    if (posix_spawn_file_actions_init(&actions) != 0)
        return cr_cli_fail(CR_EXIT_FAILED, "out of memory");
    int number = posix_spawn_file_actions_adddup2(&actions, STDERR_FILENO, STDOUT_FILENO);
    if (number == 0) number = posix_spawnp(&child, words[0], &actions, NULL, list, environ);
    (void)posix_spawn_file_actions_destroy(&actions);
    while (number == 0 && waitpid(child, &status, 0) < 0)
        if (errno != EINTR) number = errno;
    if (number != 0)
        return cr_cli_fail(CR_EXIT_FAILED, "cannot run %s: %s", words[0], strerror(number));
    if (status == 0) return CR_EXIT_OK;
    return cr_cli_fail(CR_EXIT_FAILED, "%s has failed; see its messages above", words[0]);
}

static int is_module(const struct dirent *entry)
{
    return cr_is_module_name(entry->d_name);
}

static int is_source(const struct dirent *entry)
{
    static const char *const others[] = {".", "..", ".git", "target"};
    for (size_t i = 0; i < CR_COUNT_OF(others); i++)
        if (strcmp(entry->d_name, others[i]) == 0) return false;
    return !is_module(entry);
}

static int visit_entries(const char *folder, int (*filter)(const struct dirent *),
                         cr_built_visit *visit, void *context)
{
    struct dirent **entries;
    const int count = scandir(folder, &entries, filter, alphasort);
    if (count < 0)
        return cr_cli_fail(CR_EXIT_FAILED, "cannot read %s: %s", folder, strerror(errno));
    int code = CR_EXIT_OK;
    for (int i = 0; i < count; i++) {
        char path[CR_PATH_BYTES_MAX];
        if (code == CR_EXIT_OK && !cr_path_join(path, folder, entries[i]->d_name))
            code = cr_cli_fail(CR_EXIT_USAGE, "the path of %s is too long", folder);
        if (code == CR_EXIT_OK) code = visit(context, path);
        free(entries[i]);
    }
    free((void *)entries);
    return code;
}

static int copy_entry(void *copy, const char *path)
{
    return run_program((const char *[]){"cp", "-RL", "--", path, copy, NULL});
}

int cr_build_folder(const char *folder, cr_built_visit *visit, void *context)
{
    char makefile[CR_PATH_BYTES_MAX], builds[CR_PATH_BYTES_MAX], copy[CR_PATH_BYTES_MAX];
    if (!cr_path_join(makefile, folder, "Makefile") || access(makefile, R_OK) != 0) {
        return cr_cli_fail(CR_EXIT_NOT_FOUND,
                           "cannot read %s/Makefile; name a folder of 'creto contract new'",
                           folder);
    }
    /* Cargo reads options in all folders above, so a folder that all users share is unsafe. */
    if (!cr_cli_data_folder("builds", builds) || !cr_path_join(copy, builds, "XXXXXX"))
        return cr_cli_fail(CR_EXIT_USAGE, "the path of your home is too long");
    if (cr_cli_make_folder(builds) != CR_OK || mkdtemp(copy) == NULL)
        return cr_cli_fail(CR_EXIT_FAILED, "cannot make a folder in %s: %s", builds,
                           strerror(errno));

    int code = visit_entries(folder, is_source, copy_entry, copy);
    (void)run_program((const char *[]){"chmod", "-R", "u+w", copy, NULL});
    /* By itself, make would prefer a GNUmakefile to the Makefile that the user has reviewed. */
    if (code == CR_EXIT_OK)
        code = run_program((const char *[]){"make", "-s", "-C", copy, "-f", "Makefile", NULL});
    if (code == CR_EXIT_OK) code = visit_entries(copy, is_module, visit, context);
    (void)run_program((const char *[]){"rm", "-rf", "--", copy, NULL});
    return code;
}
