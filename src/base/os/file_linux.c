/* Whole files on Linux. */
#include "base/os/file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/explain.h"
#include "base/os/memory.h"
#include "base/scoped.h"
#include "base/text.h"

#define LINKS_MAX 40u       /* in one path, as in the kernel */
#define OVERFLOW_UID 65534u /* stands for all users that a user namespace does not map */

static enum qh_err fail(int errnum)
{
    errno = errnum;
    return err_from_errno(errnum);
}

enum qh_err file_close_after(int fd, enum qh_err err)
{
    int errnum = errno;

    (void)close(fd);
    errno = errnum;
    return err;
}

/* ---- names ---- */

bool file_is_absolute(const char *path)
{
    return path[0] == '/';
}

size_t file_name_offset(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash != NULL ? (size_t)(slash - path) + 1 : 0;
}

bool file_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

bool file_is_readable(const char *path)
{
    return faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) == 0;
}

/* Returns NULL after an error. libc must not allocate the text (own_heap_linux.c). Owns: free(). */
static char *current_folder(void)
{
    char *folder = malloc(PATH_MAX);

    if (folder != NULL && getcwd(folder, PATH_MAX) == NULL) {
        free(folder);
        return NULL;
    }
    return folder;
}

void file_make_absolute(char **path)
{
    char *folder = *path == NULL || file_is_absolute(*path) ? NULL : current_folder();
    char *joined;

    if (folder != NULL && asprintf(&joined, "%s/%s", folder, *path) >= 0) {
        free(*path);
        *path = joined;
    }
    free(folder);
}

char *file_folder(const char *path)
{
    const char *slash = strrchr(path, '/');

    return slash == NULL ? strdup(".") : strndup(path, slash == path ? 1 : (size_t)(slash - path));
}

static bool is_of_other_user(const struct stat *entry)
{
    return entry->st_uid != 0 && entry->st_uid != geteuid();
}

/* Could another user have put this entry into @folder? @entry is NULL if it does not exist. */
static bool is_foreign_entry(const char *folder, const struct stat *entry)
{
    struct stat parent;

    if (stat(folder, &parent) != 0 || (parent.st_mode & S_IWOTH) == 0) {
        return false;
    }
    if (entry == NULL) {
        return true; /* Anybody can still make it. */
    }
    return is_of_other_user(entry) &&
           (entry->st_uid != parent.st_uid || entry->st_uid == OVERFLOW_UID);
}

/* Resolves a path one name at a time, as the kernel does (path_resolution(7)). */
struct walk {
    char folder[PATH_MAX]; /* the resolved part, which has no links; empty, or ends with a slash */
    char entry[PATH_MAX];  /* @folder and the current name */
    char rest[PATH_MAX];   /* the names that follow */
    char target[PATH_MAX]; /* of the current link */
    bool only_links;       /* Other foreign entries do not end the walk. */
    bool foreign;          /* The walk has passed a foreign entry. */
};

/* Continue with @path. Each of these steps returns false if a path does not fit. */
static bool walk_set_rest(struct walk *walk, const char *path)
{
    if (file_is_absolute(path)) {
        memcpy(walk->folder, "/", sizeof "/");
    }
    walk->rest[0] = '\0';
    return text_append(walk->rest, PATH_MAX, "%s", path + strspn(path, "/"));
}

static bool walk_take_name(struct walk *walk)
{
    size_t length = strcspn(walk->rest, "/");
    const char *next = walk->rest + length + strspn(walk->rest + length, "/");

    walk->entry[0] = '\0';
    if (!text_append(walk->entry, PATH_MAX, "%s%.*s", walk->folder, (int)length, walk->rest)) {
        return false;
    }
    memmove(walk->rest, next, strlen(next) + 1);
    return true;
}

static bool walk_enter(struct walk *walk)
{
    walk->folder[0] = '\0';
    return text_append(walk->folder, PATH_MAX, "%s/", walk->entry);
}

static bool walk_follow_link(struct walk *walk)
{
    ssize_t length = readlink(walk->entry, walk->target, PATH_MAX - 1);

    if (length <= 0) {
        return false;
    }
    walk->target[length] = '\0';
    return text_append(walk->target, PATH_MAX, "/%s", walk->rest) &&
           walk_set_rest(walk, walk->target);
}

/* Returns false at the first entry that is foreign, or that cannot be followed. */
static bool walk_is_safe(struct walk *walk, const char *path)
{
    unsigned links = 0;

    walk->folder[0] = walk->entry[0] = '\0';
    if (!walk_set_rest(walk, path)) {
        return false;
    }
    while (walk->rest[0] != '\0') {
        const char *folder = walk->folder[0] != '\0' ? walk->folder : ".";
        const char *name = walk->entry + strlen(walk->folder);
        struct stat entry;

        if (!walk_take_name(walk)) {
            return false;
        }
        if (lstat(walk->entry, &entry) != 0) {
            return walk->only_links || !is_foreign_entry(folder, NULL);
        }
        if (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && is_foreign_entry(folder, &entry)) {
            walk->foreign = true;
        }
        if (walk->foreign &&
            (!walk->only_links || (S_ISLNK(entry.st_mode) && is_of_other_user(&entry)))) {
            return false;
        }
        if (S_ISLNK(entry.st_mode)) {
            if (++links > LINKS_MAX || !walk_follow_link(walk)) {
                return false;
            }
        } else if (!walk_enter(walk)) {
            return false;
        }
    }
    return true;
}

/* The way to the current directory is walked separately, because a relative path also works if this
 * user may not search the folders above. */
static bool find_foreign(const char *path, bool only_links, char *ret_part, size_t room)
{
    MEMORY_SCOPED struct walk *walk = malloc(sizeof *walk);
    MEMORY_SCOPED char *current = file_is_absolute(path) ? strdup("/") : current_folder();
    const char *part = path;

    if (walk != NULL && current != NULL) {
        walk->only_links = only_links;
        walk->foreign = false;
        if (walk_is_safe(walk, current) && walk_is_safe(walk, path)) {
            return false;
        }
        part = walk->entry[0] != '\0' ? walk->entry : path;
    }
    if (ret_part != NULL) {
        (void)snprintf(ret_part, room, "%s", part);
    }
    return true;
}

bool file_find_foreign(const char *path, char *ret_part, size_t room)
{
    return find_foreign(path, false, ret_part, room);
}

bool file_find_foreign_link(const char *path, char *ret_part, size_t room)
{
    return find_foreign(path, true, ret_part, room);
}

bool file_is_foreign(const char *path)
{
    return file_find_foreign(path, NULL, 0);
}

/* If root makes @fd for the name @path, give it to the owner of the file that has this name, or
 * else of the folder. Other users make no system call, which a service's filter might forbid. */
static void keep_owner(int fd, const char *path)
{
    MEMORY_SCOPED char *folder = geteuid() == 0 ? file_folder(path) : NULL;
    struct stat old;

    if (folder != NULL && ((!file_is_foreign(path) && lstat(path, &old) == 0 && old.st_uid != 0) ||
                           (stat(folder, &old) == 0 && old.st_uid != 0))) {
        (void)!fchown(fd, old.st_uid, old.st_gid);
    }
}

void file_make_folder(const char *path)
{
    char *folder = file_folder(path);
    int fd = folder != NULL && mkdir(folder, 0700) == 0
                 ? open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
                 : -1;

    if (fd >= 0) {
        keep_owner(fd, folder);
        (void)close(fd);
    }
    free(folder);
}

bool file_has_changed(const char *path, struct file_stamp *stamp)
{
    struct file_stamp before = *stamp;
    struct stat info;

    if (stat(path, &info) != 0) {
        return false;
    }
    stamp->id = info.st_ino;
    stamp->changed_ns =
        (uint64_t)info.st_mtim.tv_sec * 1000000000u + (uint64_t)info.st_mtim.tv_nsec;
    return stamp->id != before.id || stamp->changed_ns != before.changed_ns;
}

/* ---- descriptors ---- */

/* A read or write has failed. Returns true, after any wait for @events, if it may be repeated. */
static bool may_repeat(int fd, short events)
{
    struct pollfd polled = {.fd = fd, .events = events};

    if (errno != EAGAIN) {
        return errno == EINTR;
    }
    (void)poll(&polled, 1, -1);
    return true;
}

QH_RESULT file_read_full(int fd, void *base, size_t room, size_t *ret_size)
{
    size_t size = 0;
    ssize_t count = 1;

    while (size < room && count != 0) {
        count = read(fd, (uint8_t *)base + size, room - size);
        if (count >= 0) {
            size += (size_t)count;
        } else if (!may_repeat(fd, POLLIN)) {
            return fail(errno);
        }
    }
    *ret_size = size;
    return QH_OK;
}

QH_RESULT file_write_all(int fd, struct bytes content)
{
    for (size_t done = 0; done < content.size;) {
        ssize_t count = write(fd, content.base + done, content.size - done);

        if (count >= 0) {
            done += (size_t)count;
        } else if (!may_repeat(fd, POLLOUT)) {
            return fail(errno);
        }
    }
    return QH_OK;
}

QH_RESULT file_write_at(int fd, struct bytes content, uint64_t offset)
{
    for (size_t done = 0; done < content.size;) {
        ssize_t count =
            pwrite(fd, content.base + done, content.size - done, (off_t)(offset + done));

        if (count > 0) {
            done += (size_t)count;
        } else if (count == 0 || errno != EINTR) {
            return fail(count == 0 ? EIO : errno);
        }
    }
    return QH_OK;
}

QH_RESULT file_overwrite(int fd, uint64_t size)
{
    static uint8_t zeroes[256u << 10]; /* not const, so that it takes no room in the program */

    for (uint64_t at = 0; at < size; at += sizeof zeroes) {
        size_t want = size - at < sizeof zeroes ? (size_t)(size - at) : sizeof zeroes;

        if (file_write_at(fd, (struct bytes){zeroes, want}, at) != QH_OK) {
            return fail(errno);
        }
    }
    return fdatasync(fd) == 0 ? QH_OK : fail(errno);
}

/* ---- reading ---- */

QH_RESULT file_read_open(int fd, uint64_t size_max, struct buffer *ret_content)
{
    struct buffer content;
    struct stat info;
    size_t size = 0;
    enum qh_err err;

    if (fstat(fd, &info) != 0) {
        return fail(errno);
    }
    if (!S_ISREG(info.st_mode)) {
        return fail(S_ISDIR(info.st_mode) ? EISDIR : ESPIPE);
    }
    if ((uint64_t)info.st_size > size_max) {
        errno = EFBIG;
        return explain_limit(
            NULL, "the file has more than the %zu bytes that such a file can have: check its name",
            size_max);
    }
    if (buffer_new((size_t)info.st_size, &content) != QH_OK) {
        return fail(ENOMEM);
    }
    memory_use_large_pages(content.base, content.size);
    err = file_read_full(fd, content.base, content.size, &size);
    if (err != QH_OK || size != content.size) {
        int errnum = err != QH_OK ? errno : EIO;

        buffer_free(&content);
        return fail(errnum);
    }
    *ret_content = content;
    return QH_OK;
}

QH_RESULT file_read(const char *path, uint64_t size_max, struct buffer *ret_content)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);

    return fd < 0 ? fail(errno) : file_close_after(fd, file_read_open(fd, size_max, ret_content));
}

QH_RESULT file_read_into(const char *path, void *base, size_t room, size_t *ret_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);

    return fd < 0 ? fail(errno) : file_close_after(fd, file_read_full(fd, base, room, ret_size));
}

bool file_read_line(const char *path, char *ret_line, size_t room)
{
    size_t size = 0;
    bool read = file_read_into(path, ret_line, room - 1, &size) == QH_OK && size > 0;

    ret_line[size] = '\0';
    ret_line[strcspn(ret_line, "\n")] = '\0';
    return read;
}

/* ---- writing ---- */

/* The file gets the owner and mode of @like, or the owner for its @later name, or neither. */
static QH_RESULT create(const char *path, unsigned mode, const struct stat *like, const char *later,
                        struct bytes content)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, (mode_t)mode);

    if (fd < 0) {
        return fail(errno);
    }
    if (like != NULL) {
        /* After a failure this user keeps the file, and could replace the old one anyway. */
        (void)!fchown(fd, like->st_uid, like->st_gid);
    } else if (later != NULL) {
        keep_owner(fd, later);
    }
    if (file_write_all(fd, content) != QH_OK || fsync(fd) != 0 ||
        (like != NULL && fchmod(fd, like->st_mode & 07777) != 0)) {
        return file_close_after(fd, QH_EIO);
    }
    return close(fd) == 0 ? QH_OK : QH_EIO;
}

QH_RESULT file_create(const char *path, unsigned mode, struct bytes content)
{
    return create(path, mode, NULL, NULL, content);
}

static QH_RESULT replace(const char *path, const struct stat *like, struct bytes content)
{
    char temporary[PATH_MAX];
    int length = snprintf(temporary, sizeof temporary, "%s.%ld", path, (long)getpid());
    struct rlimit limit;
    int errnum;

    if (length < 0 || (size_t)length >= sizeof temporary) {
        return fail(ENAMETOOLONG);
    }
    /* A write beyond the limit would raise SIGXFSZ, which ends the process. */
    if (getrlimit(RLIMIT_FSIZE, &limit) == 0 && content.size > limit.rlim_cur) {
        return fail(EFBIG);
    }
    (void)unlink(temporary); /* a dead process may have left it */
    if (create(temporary, 0600, like, path, content) == QH_OK && rename(temporary, path) == 0) {
        return QH_OK;
    }
    errnum = errno;
    (void)unlink(temporary);
    return fail(errnum);
}

QH_RESULT file_replace(const char *path, struct bytes content)
{
    return replace(path, NULL, content);
}

QH_RESULT file_rewrite(const char *path, struct bytes content)
{
    char real[PATH_MAX];
    struct stat before;

    if (realpath(path, real) == NULL || stat(real, &before) != 0) {
        return fail(errno);
    }
    return replace(real, &before, content);
}
