/* SPDX-License-Identifier: Apache-2.0 */
#include "node/mounts.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "os/report.h"
#include "store/files.h"

static const char *const below_data[] = {"",         "/log",         "/state", "/state/history",
                                         "/history", "/history/ids", "/index"};

enum { FOLDERS = 1 + CR_COUNT_OF(below_data) }; /* the keys come first */

/* Absolute. */
struct path {
    char text[PATH_MAX];
};

/* A line for each mount point. Lines are only compared, so a damaged one matches nothing. */
struct list {
    char text[FOLDERS * PATH_MAX + 1];
};

static struct path path_of(const char *folder, const char *rest)
{
    struct path path;
    (void)snprintf(path.text, sizeof path.text, "%s%s", folder, rest);
    return path;
}

static struct path folder_of(const struct cr_config *config, uint32_t index)
{
    return index == 0 ? path_of(config->keys, "") : path_of(config->data, below_data[index - 1]);
}

/* False: the parent is the root, which is always mounted. */
static bool go_up(struct path *path)
{
    char *slash = strrchr(path->text, '/');
    if (slash == NULL || slash == path->text) return false;
    *slash = 0;
    return true;
}

/* The longest beginning of the path that exists, without links. */
static struct path resolve(struct path path)
{
    struct path real;
    while (realpath(path.text, real.text) == NULL)
        if (!go_up(&path)) return path_of("/", "");
    return real;
}

/* 0: not known. Devices, not mounts, because systemd and containers bind bare folders, too. */
static dev_t device_of(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 ? status.st_dev : 0;
}

static bool is_mount_point(const struct path *path)
{
    struct path parent = *path;
    return device_of(path->text) != device_of(go_up(&parent) ? parent.text : "/");
}

static void read_list(const struct cr_config *config, struct list *list)
{
    const int file = open(path_of(config->home, "/mounts").text, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    const ssize_t count = file < 0 ? 0 : read(file, list->text, sizeof list->text - 1);
    list->text[count > 0 ? count : 0] = 0;
    if (file >= 0) (void)close(file);
}

static bool is_listed(const struct list *list, const struct path *path)
{
    for (const char *line = list->text; *line != 0; line += *line == '\n') {
        const size_t count = strcspn(line, "\n");
        if (count == strlen(path->text) && memcmp(line, path->text, count) == 0) return true;
        line += count;
    }
    return false;
}

/* Whether the system should mount a disk here. A bound folder may have the device of its parent.
 * Names are only compared, because a look at a dead network disk would hang. */
static bool is_in_fstab(const struct path *path)
{
    FILE *table = setmntent("/etc/fstab", "r");
    struct mntent entry;
    struct path line;
    const size_t count = strlen(path->text);
    bool is_found = false;
    if (table == NULL) return false;
    while (!is_found && getmntent_r(table, &entry, line.text, sizeof line.text) != NULL) {
        if (hasmntopt(&entry, "noauto")) continue;
        if (hasmntopt(&entry, "bind") || hasmntopt(&entry, "rbind")) continue;
        if (strncmp(entry.mnt_dir, path->text, count) != 0) continue;
        is_found = entry.mnt_dir[count] == 0 || strcmp(entry.mnt_dir + count, "/") == 0;
    }
    (void)endmntent(table); /* it was only read */
    return is_found;
}

bool cr_folder_is_bare(const char *path)
{
    DIR *folder = opendir(path);
    bool is_bare = true;
    if (folder == NULL) return true;
    for (const struct dirent *entry; is_bare && (entry = readdir(folder)) != NULL;) {
        struct stat status;
        is_bare = strcmp(entry->d_name, "lock") == 0 ||
                  fstatat(dirfd(folder), entry->d_name, &status, 0) != 0 ||
                  !S_ISREG(status.st_mode);
    }
    (void)closedir(folder); /* it was only read */
    return is_bare;
}

struct cr_mounted cr_mounted_at(const char *path)
{
    const struct path real = resolve(path_of(path, ""));
    struct cr_mounted mounted = {.device = device_of(real.text)};
    FILE *table = setmntent("/proc/self/mounts", "r");
    struct mntent entry;
    struct path line;
    if (table == NULL) return mounted;
    while (getmntent_r(table, &entry, line.text, sizeof line.text) != NULL) {
        const size_t count = strlen(entry.mnt_dir);
        mounted.count += strncmp(entry.mnt_dir, real.text, count) == 0 &&
                         (real.text[count] == '/' || real.text[count] == 0);
    }
    (void)endmntent(table); /* it was only read */
    return mounted;
}

static bool check_links(struct path path, struct cr_config_failure *failure)
{
    struct stat status;
    while (lstat(path.text, &status) != 0)
        if (!go_up(&path)) return true;
    if (stat(path.text, &status) == 0 || errno != ENOENT) return true;
    (void)snprintf(failure->text, sizeof failure->text,
                   "the link '%.200s' leads nowhere: is its disk mounted? If the disk is "
                   "new, make the folder that the link names",
                   path.text);
    return false;
}

/* Whether an operator has moved the node's files from a disk into its former mount point. */
static bool has_files_below(const struct cr_config *config, const struct path *point)
{
    for (uint32_t i = 0; i < FOLDERS; i++) {
        const struct path folder = folder_of(config, i);
        struct path above = resolve(folder);
        if (cr_folder_is_bare(folder.text) || device_of(folder.text) != device_of(point->text))
            continue;
        do {
            if (strcmp(above.text, point->text) == 0) return true;
        } while (go_up(&above));
    }
    return false;
}

static bool check_mounted(const struct cr_config *config, const struct list *list,
                          struct path folder, struct cr_config_failure *failure)
{
    struct path point = resolve(folder);
    while (!is_listed(list, &point) || is_mount_point(&point))
        if (!go_up(&point)) return true;
    if (has_files_below(config, &point)) return true;
    (void)snprintf(failure->text, sizeof failure->text,
                   "no disk is mounted at '%.160s', as one was at the last start: mount it, "
                   "or a new one. To do without it, delete its line in '%.160s/mounts'",
                   point.text, config->home);
    return false;
}

static bool check_fstab(const struct cr_config *config, struct path folder,
                        struct cr_config_failure *failure)
{
    struct path point = resolve(folder);
    if (!cr_folder_is_bare(folder.text) || strcmp(point.text, "/") == 0) return true;
    while (!is_mount_point(&point) && !is_in_fstab(&point))
        if (!go_up(&point)) return true;
    if (is_mount_point(&point) || has_files_below(config, &point)) return true;
    (void)snprintf(failure->text, sizeof failure->text,
                   "no disk is mounted at '%.160s', but /etc/fstab has one for it: mount it. "
                   "To do without it, give it the option 'noauto' there",
                   point.text);
    return false;
}

bool cr_mounts_check_listed(const struct cr_config *config, struct cr_config_failure *failure)
{
    struct list list;
    read_list(config, &list);
    for (uint32_t i = 0; list.text[0] != 0 && i < FOLDERS; i++)
        if (!check_mounted(config, &list, folder_of(config, i), failure)) return false;
    for (uint32_t i = 0; i < FOLDERS; i++)
        if (!check_fstab(config, folder_of(config, i), failure)) return false;
    return true;
}

bool cr_mounts_check(const struct cr_config *config, struct cr_config_failure *failure)
{
    for (uint32_t i = 0; i < FOLDERS; i++)
        if (!check_links(folder_of(config, i), failure)) return false;
    return cr_mounts_check_listed(config, failure);
}

/* The disk of the home needs no line: the list itself is on it. */
static void add_mount_point(const struct cr_config *config, struct path folder, struct list *list)
{
    struct path point = resolve(folder);
    const size_t used = strlen(list->text);
    while (!is_mount_point(&point))
        if (!go_up(&point)) return;
    if (device_of(point.text) == device_of(config->home) || is_listed(list, &point)) return;
    (void)snprintf(list->text + used, sizeof list->text - used, "%s\n", point.text);
}

void cr_mounts_remember(const struct cr_config *config)
{
    struct list old, list = {""};
    const struct path path = path_of(config->home, "/mounts"),
                      temporary = path_of(config->home, "/mounts.new");
    if (cr_folder_is_bare(config->keys) || cr_folder_is_bare(config->home)) return;
    read_list(config, &old);
    for (uint32_t i = 0; i < FOLDERS; i++)
        add_mount_point(config, folder_of(config, i), &list);
    if (strcmp(old.text, list.text) == 0) return;
    (void)unlink(temporary.text); /* of a start that was killed */
    if (cr_files_replace(&cr_files_system, path.text, temporary.text, list.text, strlen(list.text),
                         false))
        return;
    cr_report(CR_LOG_LEVEL_WARN, "node", "mounts-not-saved",
              "text=\"cannot write 'mounts' in the home folder (%s), so a start may not "
              "notice a missing disk\"",
              strerror(errno));
}
