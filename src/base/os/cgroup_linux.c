/* Control groups on Linux. proc(5) describes the lines of "cgroup" and "mountinfo". */
#include "base/os/cgroup.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file.h"

/* ---- finding the group's folder ---- */

/* Copy the field @index of a line of "mountinfo". The kernel writes blanks and backslashes as three
 * octal digits, such as \040. */
static bool copy_field(const char *line, unsigned index, char ret_field[PATH_MAX])
{
    size_t length = 0;

    for (; index > 0 && *line != '\0'; line++) {
        index -= *line == ' ';
    }
    while (*line != '\0' && *line != ' ' && *line != '\n' && length < PATH_MAX) {
        if (line[0] == '\\' && strspn(line + 1, "01234567") >= 3) {
            ret_field[length++] = (char)((line[1] & 3) << 6 | (line[2] & 7) << 3 | (line[3] & 7));
            line += 4;
        } else {
            ret_field[length++] = *line++;
        }
    }
    if (length == 0 || length == PATH_MAX) {
        return false;
    }
    ret_field[length] = '\0';
    return true;
}

/* @list has names between commas, and ends at a colon or with the string. */
static bool has_cpu(const char *list)
{
    for (;; list++) {
        size_t length = strcspn(list, ",:");

        if (length == 3 && strncmp(list, "cpu", 3) == 0) {
            return true;
        }
        list += length;
        if (*list != ',') {
            return false;
        }
    }
}

/* The type of the file system, its source and its options follow the field "-". */
static bool has_hierarchy(const char *mount, bool unified)
{
    const char *rest = strstr(mount, " - ");
    char field[PATH_MAX];

    if (rest == NULL || !copy_field(rest, 2, field) ||
        strcmp(field, unified ? "cgroup2" : "cgroup") != 0) {
        return false;
    }
    return unified || (copy_field(rest, 4, field) && has_cpu(field));
}

/* Return what follows @root in @path, or NULL if the path is not below it. The path of a group
 * outside the process's cgroup namespace begins with "/..". */
static const char *find_below(const char *path, const char *root)
{
    size_t length = strcmp(root, "/") == 0 ? 0 : strlen(root);
    const char *rest = strncmp(path, root, length) == 0 ? path + length : NULL;

    if (rest == NULL || strcspn(rest, "/\n") != 0 ||
        (strncmp(rest, "/..", 3) == 0 && strcspn(rest + 3, "/\n") == 0)) {
        return NULL;
    }
    return rest;
}

bool cgroup_locate(const char *group, const char *mount, struct cgroup_place *ret_place)
{
    const char *controllers = strchr(group, ':');
    const char *path = controllers != NULL ? strchr(controllers + 1, ':') : NULL;
    struct cgroup_place place = {.unified = strncmp(group, "0::", 3) == 0};
    char root[PATH_MAX];
    size_t length;

    if (path == NULL || !(place.unified || has_cpu(controllers + 1)) ||
        !has_hierarchy(mount, place.unified) || !copy_field(mount, 3, root) ||
        !copy_field(mount, 4, place.folder)) {
        return false;
    }
    path = find_below(path + 1, root);
    place.top_length = strlen(place.folder);
    if (path == NULL || place.top_length + strcspn(path, "\n") >= sizeof place.folder) {
        return false;
    }
    length = strcspn(path, "\n");
    memcpy(place.folder + place.top_length, path, length);
    place.folder[place.top_length + length] = '\0';
    *ret_place = place;
    return true;
}

/* ---- reading quotas ---- */

/* The number @index of a file's first line. The result is 0 if the file is missing or says "max",
 * and version 1 says -1 for no quota. */
static long long read_number(const char *folder, const char *name, unsigned index)
{
    char path[PATH_MAX + 32], line[64];
    char *next = line;
    long long number = 0;

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    (void)file_read_line(path, line, sizeof line);
    for (unsigned i = 0; i <= index; i++) {
        number = strtoll(next, &next, 10);
    }
    return number;
}

static unsigned read_quota(const struct cgroup_place *place)
{
    long long quota_us =
        read_number(place->folder, place->unified ? "cpu.max" : "cpu.cfs_quota_us", 0);
    long long period_us = place->unified ? read_number(place->folder, "cpu.max", 1)
                                         : read_number(place->folder, "cpu.cfs_period_us", 0);

    if (quota_us <= 0 || period_us <= 0 || quota_us / period_us >= CGROUP_NO_QUOTA) {
        return CGROUP_NO_QUOTA;
    }
    return (unsigned)((quota_us - 1) / period_us + 1);
}

/* Lower *count to the quotas from the group up to the mount point. This shortens the folder. */
static void apply_quotas(struct cgroup_place *place, unsigned *count)
{
    for (;;) {
        unsigned quota = read_quota(place);
        char *slash = strrchr(place->folder + place->top_length, '/');

        *count = quota < *count ? quota : *count;
        if (slash == NULL) {
            return;
        }
        *slash = '\0';
    }
}

/* Returns NULL if the file cannot be read. Owns: free(). */
static char *read_text(const char *folder, const char *name)
{
    char path[PATH_MAX];
    char *text = NULL;
    size_t room = 0, size = 0;
    FILE *file;

    (void)snprintf(path, sizeof path, "%s/%s", folder, name);
    file = fopen(path, "re");
    if (file == NULL) {
        return NULL;
    }
    /* libc must not allocate the text (own_heap_linux.c). */
    while (size == room) {
        char *larger = realloc(text, 2 * room + BUFSIZ);

        if (larger == NULL) {
            break;
        }
        text = larger;
        room = 2 * room + BUFSIZ;
        size += fread(text + size, 1, room - size, file);
    }
    if (size == 0 || size == room) {
        free(text);
        text = NULL;
    } else {
        text[size] = '\0';
    }
    (void)fclose(file);
    return text;
}

unsigned cgroup_count_processors(const char *proc)
{
    char *groups = read_text(proc, "cgroup"), *mounts = read_text(proc, "mountinfo");
    unsigned count = CGROUP_NO_QUOTA;
    struct cgroup_place place;

    for (char *rest = mounts; rest != NULL && groups != NULL;) {
        const char *mount = strsep(&rest, "\n");

        for (const char *group = groups; *group != '\0';) {
            if (cgroup_locate(group, mount, &place)) {
                apply_quotas(&place, &count);
            }
            group += strcspn(group, "\n");
            group += *group == '\n';
        }
    }
    free(groups);
    free(mounts);
    return count;
}
