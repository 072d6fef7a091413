/* The file with the key that seals the secrets in the data directory. */
#include "node/disk/key_file.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/paste.h"
#include "base/text.h"
#include "node/disk/path.h"

#define FILE_SIZE_MAX 512u /* bytes */
#define DIGIT_COUNT ((size_t)2 * KEY_FILE_KEY_SIZE)
#define TEXT_SIZE (DIGIT_COUNT + 1) /* bytes: the digits and a newline */
#define REMEDY "put only the whole key into it, as `openssl rand -hex 32` prints one"

/* ---- who can read the file ---- */

#define READERS_WHO_ROOM 128u
#define ENTRIES_MAX 32u  /* of an ACL */
#define TEXT_ROOM 16384u /* bytes for the strings of one user or group */

/* The attribute system.posix_acl_access, in little-endian byte order. */
struct acl {
    struct posix_acl_xattr_header header;
    struct posix_acl_xattr_entry entries[ENTRIES_MAX];
};

/* Always returns false. */
static __attribute__((format(printf, 2, 3))) bool distrust(char *ret_who, const char *format, ...)
{
    TEXT_FORMAT(ret_who, READERS_WHO_ROOM, format);
    return false;
}

static bool is_root_or_self(uid_t user)
{
    return user == 0 || user == geteuid();
}

static bool check_user(uid_t user, char *ret_who)
{
    return is_root_or_self(user) || distrust(ret_who, "user %u", (unsigned)user);
}

/* A group without an entry has no members. A container often has no entry for its groups. */
static bool check_members(gid_t id, char *ret_who)
{
    char group_text[TEXT_ROOM], user_text[TEXT_ROOM];
    struct group entry, *group = NULL;
    int error = getgrgid_r(id, &entry, group_text, sizeof group_text, &group);

    if (error != 0 && error != ENOENT) {
        return distrust(ret_who, "group %u, whose members cannot be listed", (unsigned)id);
    }
    for (size_t i = 0; group != NULL && group->gr_mem[i] != NULL; i++) {
        struct passwd member, *user = NULL;

        (void)getpwnam_r(group->gr_mem[i], &member, user_text, sizeof user_text, &user);
        if (user == NULL || !is_root_or_self(user->pw_uid)) {
            return distrust(ret_who, "user %s of group %u", group->gr_mem[i], (unsigned)id);
        }
    }
    return true;
}

/* This reads the file, because getpwent(3) is not thread-safe and may list a whole directory. */
static bool check_primary_members(gid_t id, char *ret_who)
{
    FILE *file = fopen("/etc/passwd", "re");
    int error = file == NULL ? errno : 0;
    char text[TEXT_ROOM];
    struct passwd entry, *user;
    bool trusted = true;

    while (trusted && error == 0) {
        error = fgetpwent_r(file, &entry, text, sizeof text, &user);
        if (error == 0 && user->pw_gid == id && !is_root_or_self(user->pw_uid)) {
            trusted = distrust(ret_who, "user %s of group %u", user->pw_name, (unsigned)id);
        }
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return trusted && (error == ENOENT ||
                       distrust(ret_who, "group %u, whose members cannot be listed", (unsigned)id));
}

static bool check_group(gid_t id, char *ret_who)
{
    if (id != 0 && id != getegid() && !group_member(id)) {
        return distrust(ret_who, "group %u", (unsigned)id);
    }
    return check_members(id, ret_who) && check_primary_members(id, ret_who);
}

/* In a file with an ACL, the group bits of the mode are the mask of these entries (acl(5)). */
static bool check_entry(const struct posix_acl_xattr_entry *entry, const struct stat *status,
                        char *ret_who)
{
    if ((le16toh(entry->e_perm) & (status->st_mode & S_IRWXG) >> 3) == 0) {
        return true;
    }
    switch (le16toh(entry->e_tag)) {
    case ACL_USER:
        return check_user(le32toh(entry->e_id), ret_who);
    case ACL_GROUP:
        return check_group(le32toh(entry->e_id), ret_who);
    case ACL_GROUP_OBJ:
        return check_group(status->st_gid, ret_who);
    default:
        return true; /* the mode has the other entries */
    }
}

static bool check_group_class(int fd, const struct stat *status, char *ret_who)
{
    struct acl acl;
    ssize_t size = fgetxattr(fd, "system.posix_acl_access", &acl, sizeof acl);

    if (size < 0 && (errno == ENODATA || errno == ENOTSUP)) {
        return check_group(status->st_gid, ret_who);
    }
    if (size < (ssize_t)sizeof acl.header ||
        le32toh(acl.header.a_version) != POSIX_ACL_XATTR_VERSION) {
        return distrust(ret_who, "the users of an ACL that is too long or cannot be read");
    }
    for (size_t i = 0; i < ((size_t)size - sizeof acl.header) / sizeof acl.entries[0]; i++) {
        if (!check_entry(&acl.entries[i], status, ret_who)) {
            return false;
        }
    }
    return true;
}

/* If another user has access to the open file @fd, or if that cannot be ruled out, this returns
 * false, and @ret_who says who: for example "user 33" or "user anna of group 4". The owner of a
 * file that gives nobody else access may be any user. */
static bool readers_are_trusted(int fd, const struct stat *status, char ret_who[READERS_WHO_ROOM])
{
    if ((status->st_mode & S_IRWXO) != 0) {
        return distrust(ret_who, "all users");
    }
    return (status->st_mode & S_IRWXG) == 0 ||
           (check_user(status->st_uid, ret_who) && check_group_class(fd, status, ret_who));
}

/* ---- the key ---- */

static QH_RESULT parse(struct bytes text, const char *path, struct secret **ret_key)
{
    SECRET_SCOPED struct secret *bytes = NULL;
    enum qh_err err = secret_new(FILE_SIZE_MAX, &bytes);
    size_t count;

    if (err != QH_OK) {
        return err;
    }
    count = paste_hex(text, secret_bytes(bytes), FILE_SIZE_MAX);
    if (count == DIGIT_COUNT) {
        return secret_from(secret_view(bytes), KEY_FILE_KEY_SIZE, ret_key);
    }
    if (count > 0) {
        log_error("the key file has %zu hex digits instead of 64: file=%s; " REMEDY, count, path);
    } else {
        log_error("the key file %s: file=%s; " REMEDY,
                  text.size == 0 ? "is empty" : "has something other than 64 hex digits", path);
    }
    return QH_EMALFORMED;
}

/* A key that other users can read protects nothing. */
static QH_RESULT check_file(int fd, const char *path)
{
    char who[READERS_WHO_ROOM];
    struct stat status;

    if (fstat(fd, &status) != 0) {
        return err_from_errno(errno);
    }
    if (!S_ISREG(status.st_mode)) {
        log_error("the key file is not a regular file: file=%s; name the file that has the key",
                  path);
        return QH_EMALFORMED;
    }
    if (!readers_are_trusted(fd, &status, who)) {
        log_error("the key file is open to others: %s file=%s mode=%o; give it to the node's user, "
                  "and make it private: chmod 0400, or defaultMode: 0440 and fsGroup for a Secret",
                  who, path, (unsigned)(status.st_mode & 07777));
        return QH_EPERM;
    }
    return QH_OK;
}

static QH_RESULT read_key(int fd, const char *path, struct secret **ret_key)
{
    SECRET_SCOPED struct secret *text = NULL;
    size_t size = 0;
    enum qh_err err = secret_new(FILE_SIZE_MAX + 1, &text);

    if (err == QH_OK) {
        err = file_read_full(fd, secret_bytes(text), FILE_SIZE_MAX + 1, &size);
    }
    if (err != QH_OK) {
        return err;
    }
    if (size > FILE_SIZE_MAX) {
        log_error("the key file has more than %u bytes: file=%s; " REMEDY, FILE_SIZE_MAX, path);
        return QH_EMALFORMED;
    }
    return parse((struct bytes){secret_view(text), size}, path, ret_key);
}

/* The file is there in a listing, so the plain error would mislead. */
static void explain_link(const char *path, int errnum)
{
    char target[PATH_MAX];
    ssize_t length = readlink(path, target, sizeof target);

    if (length > 0) {
        log_error("the key file is a symbolic link whose target cannot be opened: %s file=%s "
                  "target=%.*s; provide the target, or correct the link",
                  strerror(errnum), path, (int)length, target);
    }
}

/* All checks use the descriptor, because a link may point elsewhere a moment later. */
QH_RESULT key_file_read(const char *path, struct secret **ret_key)
{
    FD_SCOPED int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    enum qh_err err;

    if (fd < 0) {
        err = err_from_errno(errno);
        explain_link(path, errno);
        return err;
    }
    err = check_file(fd, path);
    return err == QH_OK ? read_key(fd, path, ret_key) : err;
}

static QH_RESULT write_key(const char *path)
{
    char text[TEXT_SIZE + 1];
    uint8_t key[KEY_FILE_KEY_SIZE];
    enum qh_err err;

    randombytes_buf(key, sizeof key);
    (void)sodium_bin2hex(text, TEXT_SIZE, key, sizeof key);
    text[TEXT_SIZE - 1] = '\n';
    err = file_create(path, S_IRUSR, (struct bytes){(const uint8_t *)text, TEXT_SIZE});
    sodium_memzero(key, sizeof key);
    sodium_memzero(text, sizeof text);
    return err;
}

/* The file gets its final name only after the key is completely on disk. link() fails if the name
 * is taken, so two processes that make the same file use the same key. */
static QH_RESULT make(const char *path)
{
    char *temporary;
    enum qh_err err;

    if (asprintf(&temporary, "%s.tmp", path) < 0) {
        return QH_ENOMEM;
    }
    (void)unlink(temporary); /* a crash may have left this file */
    err = file_exists(path) ? QH_EEXIST : write_key(temporary);
    if (err == QH_OK && link(temporary, path) != 0) {
        err = err_from_errno(errno);
    }
    (void)unlink(temporary);
    free(temporary);
    return err;
}

QH_RESULT key_file_obtain(const char *path, struct secret **ret_key)
{
    enum qh_err err = make(path);

    if (err == QH_OK) {
        err = path_sync_name(path);
    } else if (err == QH_EEXIST) {
        /* The process that made the file may have crashed before a sync. */
        err = path_sync_name(path) == QH_EIO ? QH_EIO : QH_OK;
    }
    return err == QH_OK ? key_file_read(path, ret_key) : err;
}
