/* Finds the users who have access to a file, from its mode, its ACL and the user database. */
#include "node/disk/readers.h"

#include <endian.h>
#include <errno.h>
#include <grp.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/text.h"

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

bool readers_are_trusted(int fd, char ret_who[READERS_WHO_ROOM])
{
    struct stat status;

    if (fstat(fd, &status) != 0) {
        return distrust(ret_who, "unknown users");
    }
    if ((status.st_mode & S_IRWXO) != 0) {
        return distrust(ret_who, "all users");
    }
    return (status.st_mode & S_IRWXG) == 0 ||
           (check_user(status.st_uid, ret_who) && check_group_class(fd, &status, ret_who));
}
