/* Names the backups in a folder, and removes older ones. */
#include "cli/backup/keep.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/file.h"
#include "base/text.h"
#include "cli/core/cli.h"

#define SUFFIX ".qhbackup"

/* ---- names ---- */

static void plain_cluster(const char *cluster, char *ret_name, size_t room)
{
    (void)snprintf(ret_name, room, "%s", cluster);
    for (char *at = ret_name; *at != '\0'; at++) {
        *at = (char)(text_is_alnum(*at, "-_") ? *at : '_');
    }
}

void backup_keep_name(const char *cluster, uint64_t unix_s, char ret_name[BACKUP_KEEP_NAME_ROOM])
{
    char plain[BACKUP_FILE_NAME_ROOM], time[sizeof "YYYYMMDDTHHMMSSZ"];

    plain_cluster(cluster, plain, sizeof plain);
    (void)snprintf(ret_name, BACKUP_KEEP_NAME_ROOM, "%s-%s" SUFFIX, plain,
                   text_time(unix_s, "%Y%m%dT%H%M%SZ", time, sizeof time));
}

bool backup_keep_is_name(const char *name, const char *cluster)
{
    static const char form[] = "-00000000T000000Z" SUFFIX;
    char plain[BACKUP_FILE_NAME_ROOM];
    size_t length;

    plain_cluster(cluster, plain, sizeof plain);
    length = strlen(plain);
    if (strncmp(name, plain, length) != 0 || strlen(name) != length + sizeof form - 1) {
        return false;
    }
    for (size_t i = 0; i < sizeof form - 1; i++) {
        char found = name[length + i];

        if (form[i] == '0' ? found < '0' || found > '9' : found != form[i]) {
            return false;
        }
    }
    return true;
}

/* ---- older files ---- */

/* The newest comes first, and names with a later date than @newest come last. */
static int compare_names(const void *left, const void *right, void *newest)
{
    const char *one = (*(struct dirent *const *)left)->d_name;
    const char *other = (*(struct dirent *const *)right)->d_name;
    int later = (strcmp(one, newest) > 0) - (strcmp(other, newest) > 0);

    return later != 0 ? later : strcmp(other, one);
}

/* A reader calls this once for the head. */
static enum qh_err read_start(void *path, uint8_t *base, size_t size, size_t *ret_size)
{
    return file_read_into(path, base, size, ret_size);
}

/* A new cluster can have the name of a lost one. A restore or recovery keeps the id, but may lose
 * keys that only the backups of the earlier generation have. Another user's copy in a shared folder
 * must not displace a backup. */
static bool is_own(const char *folder, const char *name, const struct backup_file_head *own,
                   uint64_t *ret_revision)
{
    MEMORY_SCOPED char *path = cli_path(folder, name);
    struct backup_reader *reader = NULL;
    struct stat status;
    bool same =
        path != NULL && !file_is_foreign(path) && stat(path, &status) == 0 &&
        S_ISREG(status.st_mode) && backup_reader_new(read_start, path, &reader) == QH_OK &&
        memcmp(backup_reader_head(reader)->cluster, own->cluster, sizeof own->cluster) == 0 &&
        backup_reader_head(reader)->generation == own->generation;

    *ret_revision = same ? backup_reader_head(reader)->revision : *ret_revision;
    backup_reader_free(reader);
    return same;
}

static bool remove_one(const struct output *output, const char *folder, const char *name)
{
    MEMORY_SCOPED char *path = cli_path(folder, name);
    bool removed = path != NULL && unlink(path) == 0;

    if (path != NULL && !removed) {
        (void)fprintf(output->err, "quadhsm: warning: cannot remove %s: %s\n", path,
                      strerror(errno));
    }
    return removed;
}

json_t *backup_keep_newest(const struct output *output, const char *folder,
                           const struct backup_file_head *own, const char *newest, unsigned keep)
{
    json_t *removed = json_array();
    MEMORY_SCOPED struct dirent **entries = NULL;
    int count = scandir(folder, &entries, NULL, NULL);
    uint64_t lowest = own->revision; /* among the @keep newest files */
    unsigned found = 0;

    if (count > 0) {
        qsort_r(entries, (size_t)count, sizeof(struct dirent *), compare_names,
                (void *)(uintptr_t)newest);
    }
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        bool named = backup_keep_is_name(name, own->cluster_name);
        uint64_t revision = own->revision;

        if (named && strcmp(name, newest) != 0 && !is_own(folder, name, own, &revision)) {
            output_say(output, "kept %s: unreadable, or of another cluster, generation or user",
                       name);
        } else if (named && ++found <= keep) {
            lowest = revision < lowest ? revision : lowest;
        } else if (named && revision > lowest) {
            output_say(output, "kept %s: a newer file has an older revision", name);
        } else if (named && remove_one(output, folder, name)) {
            (void)json_array_append_new(removed, cli_json_text(name));
            output_say(output,
                       strcmp(name, newest) > 0
                           ? "removed %s, which is dated in the future: --keep is %u"
                           : "removed %s: --keep is %u",
                       name, keep);
        }
        free(entries[i]);
    }
    return removed;
}
