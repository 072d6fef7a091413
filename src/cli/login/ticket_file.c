/* Stores the tickets of `quadhsm login`. See ticket_file.h. A file contains, little-endian: "QHL1",
 * the owner, the partition, u8 role, two u64 times, and then the partition's name, the user and the
 * ticket, each after a u8 size. Commands lock the folder for each access to a file. */
#include "cli/login/ticket_file.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/system.h"

#define FOLDER_NAME "quadhsm-logins"
#define OWNER_TEXT_ROOM (2 * TICKET_FILE_OWNER_SIZE + 1)
#define NAME_ROOM (OWNER_TEXT_ROOM + 2 * PARTITION_ID_SIZE + 16)

static const uint8_t magic[] = {'Q', 'H', 'L', '1'};

/* ---- the content ---- */

static void write_sized(struct bytes_writer *writer, const void *base, size_t size)
{
    QH_ASSERT(size <= UINT8_MAX);
    bytes_write_u8(writer, (uint8_t)size);
    bytes_write_span(writer, base, size);
}

size_t ticket_file_encode(const struct ticket_file *file, uint8_t ret_bytes[TICKET_FILE_SIZE_MAX])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_bytes, TICKET_FILE_SIZE_MAX);
    bytes_write_span(&writer, magic, sizeof(magic));
    bytes_write_span(&writer, file->owner, sizeof(file->owner));
    bytes_write_span(&writer, file->partition, sizeof(file->partition));
    bytes_write_u8(&writer, (uint8_t)file->role);
    bytes_write_u64(&writer, file->ends_unix_ms);
    bytes_write_u64(&writer, file->accepted_until_unix_ms);
    write_sized(&writer, file->partition_name, strlen(file->partition_name));
    write_sized(&writer, file->user, strlen(file->user));
    write_sized(&writer, file->ticket, file->ticket_size);
    QH_ASSERT(!writer.failed);
    return writer.size;
}

static bool read_exactly(struct bytes_reader *reader, void *ret_base, size_t size)
{
    struct bytes span = bytes_read_span(reader, size);

    if (!reader->failed && size > 0) {
        memcpy(ret_base, span.base, size);
    }
    return !reader->failed;
}

/* @ret_text is all zero bytes. */
static bool read_text(struct bytes_reader *reader, char *ret_text, size_t room)
{
    size_t length = bytes_read_u8(reader);

    return length < room && read_exactly(reader, ret_text, length) && strlen(ret_text) == length;
}

static bool read_fields(struct bytes_reader *reader, struct ticket_file *file)
{
    uint8_t head[sizeof(magic)];
    uint8_t role;

    if (!read_exactly(reader, head, sizeof(head)) || memcmp(head, magic, sizeof(magic)) != 0 ||
        !read_exactly(reader, file->owner, sizeof(file->owner)) ||
        !read_exactly(reader, file->partition, sizeof(file->partition))) {
        return false;
    }
    role = bytes_read_u8(reader);
    file->ends_unix_ms = bytes_read_u64(reader);
    file->accepted_until_unix_ms = bytes_read_u64(reader);
    if (role == QUADHSM__ROLE__ROLE_NONE || role > QUADHSM__ROLE__ROLE_MONITOR ||
        !read_text(reader, file->partition_name, sizeof(file->partition_name)) ||
        !read_text(reader, file->user, sizeof(file->user))) {
        return false;
    }
    file->role = (Quadhsm__Role)role;
    file->ticket_size = bytes_read_u8(reader);
    return file->ticket_size > 0 && file->ticket_size <= sizeof(file->ticket) &&
           read_exactly(reader, file->ticket, file->ticket_size);
}

bool ticket_file_decode(struct bytes bytes, struct ticket_file *ret_file)
{
    struct ticket_file file = {.role = QUADHSM__ROLE__ROLE_NONE};
    struct bytes_reader reader;
    bool good;

    bytes_reader_init(&reader, bytes.base, bytes.size);
    good = read_fields(&reader, &file) && reader.left == 0;
    if (good) {
        *ret_file = file;
    }
    sodium_memzero(&file, sizeof(file));
    return good;
}

/* ---- the folder ---- */

/* `sudo -E` and `su` keep the variable of another user, whose folder must stay untouched. */
static bool is_own_folder(const char *path)
{
    struct stat status;

    return path != NULL && file_is_absolute(path) && stat(path, &status) == 0 &&
           S_ISDIR(status.st_mode) && status.st_uid == geteuid();
}

static bool find_path(struct ticket_folder *folder)
{
    const char *runtime = system_variable("XDG_RUNTIME_DIR");
    const char *temporary = system_variable("TMPDIR");
    int length;

    folder->temporary = !is_own_folder(runtime);
    if (folder->temporary) {
        length = snprintf(folder->path, sizeof(folder->path), "%s/" FOLDER_NAME "-%lu",
                          temporary != NULL && file_is_absolute(temporary) ? temporary : "/tmp",
                          (unsigned long)geteuid());
    } else {
        length = snprintf(folder->path, sizeof(folder->path), "%s/" FOLDER_NAME, runtime);
    }
    return length > 0 && (size_t)length < sizeof(folder->path);
}

static const char *find_fault(const struct stat *status)
{
    if (S_ISLNK(status->st_mode)) {
        return "it is a symbolic link";
    }
    if (!S_ISDIR(status->st_mode)) {
        return "it is not a folder";
    }
    if (status->st_uid != geteuid()) {
        return "it belongs to another user";
    }
    return (status->st_mode & (S_IRWXG | S_IRWXO)) != 0 ? "other users have access to it" : NULL;
}

/* The checks are made on the descriptor, so that nobody can swap the folder after them. */
QH_RESULT ticket_folder_open(bool create, struct ticket_folder *ret_folder)
{
    struct stat status;
    int errnum;

    *ret_folder = (struct ticket_folder){.fd = -1};
    if (!find_path(ret_folder)) {
        ret_folder->fault = strerror(ENAMETOOLONG);
        return QH_EPERM;
    }
    if (create && mkdir(ret_folder->path, S_IRWXU) != 0 && errno != EEXIST) {
        ret_folder->fault = strerror(errno);
        return QH_EPERM;
    }
    ret_folder->fd = open(ret_folder->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (ret_folder->fd >= 0) {
        ret_folder->fault =
            fstat(ret_folder->fd, &status) == 0 ? find_fault(&status) : strerror(errno);
        if (ret_folder->fault != NULL) {
            ticket_folder_close(ret_folder);
        }
        return ret_folder->fault == NULL ? QH_OK : QH_EPERM;
    }
    errnum = errno;
    if (lstat(ret_folder->path, &status) != 0) {
        ret_folder->fault = strerror(errnum);
        return create ? QH_EPERM : QH_ENOTFOUND;
    }
    ret_folder->fault = find_fault(&status) != NULL ? find_fault(&status) : strerror(errnum);
    return QH_EPERM;
}

void ticket_folder_close(struct ticket_folder *folder)
{
    fd_reset(&folder->fd);
}

/* ---- the files ---- */

static void name_of(const struct ticket_file *file, char ret_name[NAME_ROOM])
{
    char owner[OWNER_TEXT_ROOM], partition[2 * PARTITION_ID_SIZE + 1];

    (void)sodium_bin2hex(owner, sizeof(owner), file->owner, sizeof(file->owner));
    (void)sodium_bin2hex(partition, sizeof(partition), file->partition, sizeof(file->partition));
    (void)snprintf(ret_name, NAME_ROOM, "%s-%s-%d", owner, partition, (int)file->role);
}

/* The folder is locked. */
static QH_RESULT load(int dir_fd, const char *name, struct ticket_file *ret_file)
{
    struct buffer content = {NULL, 0};
    char expected[NAME_ROOM] = "";
    enum qh_err err = folder_read_at(dir_fd, name, TICKET_FILE_SIZE_MAX, &content);

    if (err == QH_ENOTFOUND) {
        return err;
    }
    if (err == QH_OK) {
        if (ticket_file_decode(buffer_bytes(content), ret_file)) {
            name_of(ret_file, expected);
        }
        sodium_memzero(content.base, content.size);
        buffer_free(&content);
    }
    if (strcmp(name, expected) != 0) {
        (void)unlinkat(dir_fd, name, 0);
        return QH_ECORRUPT;
    }
    return QH_OK;
}

QH_RESULT ticket_file_read(const struct ticket_folder *folder, struct ticket_file *file)
{
    struct ticket_file stored;
    char name[NAME_ROOM];
    enum qh_err err;

    name_of(file, name);
    (void)flock(folder->fd, LOCK_EX);
    err = load(folder->fd, name, &stored);
    (void)flock(folder->fd, LOCK_UN);
    if (err == QH_OK) {
        *file = stored;
    }
    sodium_memzero(&stored, sizeof(stored));
    return err;
}

QH_RESULT ticket_file_write(const struct ticket_folder *folder, const struct ticket_file *file)
{
    uint8_t content[TICKET_FILE_SIZE_MAX];
    size_t size = ticket_file_encode(file, content);
    char name[NAME_ROOM];
    enum qh_err err;

    name_of(file, name);
    (void)flock(folder->fd, LOCK_EX);
    err = folder_replace_at(folder->fd, name, (struct bytes){content, size});
    (void)flock(folder->fd, LOCK_UN);
    sodium_memzero(content, sizeof(content));
    return err;
}

QH_RESULT ticket_file_remove(const struct ticket_folder *folder, const struct ticket_file *file)
{
    struct ticket_file stored = {.ticket_size = 0};
    char name[NAME_ROOM];
    enum qh_err err = QH_OK;

    name_of(file, name);
    (void)flock(folder->fd, LOCK_EX);
    if (load(folder->fd, name, &stored) == QH_OK && stored.ticket_size == file->ticket_size &&
        sodium_memcmp(stored.ticket, file->ticket, file->ticket_size) == 0 &&
        unlinkat(folder->fd, name, 0) != 0) {
        err = folder_error(errno);
    }
    (void)flock(folder->fd, LOCK_UN);
    sodium_memzero(&stored, sizeof(stored));
    return err;
}

struct listing {
    char prefix[OWNER_TEXT_ROOM];
    struct ticket_file *files;
    size_t count;
};

static enum qh_err add_file(void *data, int dir_fd, const char *name)
{
    struct listing *listing = data;

    if (listing->count < TICKET_FILES_MAX &&
        strncmp(name, listing->prefix, strlen(listing->prefix)) == 0 &&
        load(dir_fd, name, &listing->files[listing->count]) == QH_OK) {
        listing->count++;
    }
    return QH_OK;
}

static int compare_files(const void *one, const void *other)
{
    const struct ticket_file *left = one, *right = other;
    int order = strcmp(left->partition_name, right->partition_name);

    return order != 0 ? order : (int)left->role - (int)right->role;
}

QH_RESULT ticket_files_list(const struct ticket_folder *folder, const uint8_t *owner,
                            struct ticket_file **ret_files, size_t *ret_count)
{
    struct listing listing = {.files = calloc(TICKET_FILES_MAX, sizeof(struct ticket_file))};
    enum qh_err err;

    if (listing.files == NULL) {
        return QH_ENOMEM;
    }
    if (owner != NULL) {
        (void)sodium_bin2hex(listing.prefix, sizeof(listing.prefix), owner, TICKET_FILE_OWNER_SIZE);
    }
    (void)flock(folder->fd, LOCK_EX);
    err = folder_walk(folder->fd, add_file, &listing);
    (void)flock(folder->fd, LOCK_UN);
    if (err != QH_OK) {
        ticket_files_free(listing.files);
        return err;
    }
    qsort(listing.files, listing.count, sizeof(*listing.files), compare_files);
    *ret_files = listing.files;
    *ret_count = listing.count;
    return QH_OK;
}

void ticket_files_free(struct ticket_file *files)
{
    if (files != NULL) {
        sodium_memzero(files, TICKET_FILES_MAX * sizeof(*files));
        free(files);
    }
}
