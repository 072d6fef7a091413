/* Keeps the end of a stream. See tail.h. */
#include "base/os/tail.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

QH_RESULT tail_init(struct tail *tail, size_t size_max)
{
    /* Pages that stay unused cost no memory. */
    *tail = (struct tail){.text = calloc(1, 2 * size_max + 1), .size_max = size_max};
    return tail->text != NULL ? QH_OK : QH_ENOMEM;
}

static void drop(struct tail *tail, size_t size)
{
    tail->size -= size;
    memmove(tail->text, tail->text + size, tail->size);
    explicit_bzero(tail->text + tail->size, size);
    tail->cut = true;
}

ssize_t tail_read(struct tail *tail, int fd)
{
    ssize_t count;

    if (tail->size == 2 * tail->size_max) {
        drop(tail, tail->size_max);
    }
    count = read(fd, tail->text + tail->size, 2 * tail->size_max - tail->size);
    tail->size += count > 0 ? (size_t)count : 0;
    return count;
}

void tail_finish(struct tail *tail, bool whole_lines)
{
    const char *end;

    if (tail->size > tail->size_max) {
        drop(tail, tail->size - tail->size_max);
    }
    end = whole_lines && tail->cut ? memchr(tail->text, '\n', tail->size) : NULL;
    if (end != NULL) {
        drop(tail, (size_t)(end + 1 - tail->text));
    }
}

QH_RESULT tail_of_file(const char *path, size_t size_max, char **ret_text, size_t *ret_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    struct tail tail;
    struct stat info;
    ssize_t count;

    if (fd < 0) {
        return err_from_errno(errno);
    }
    if (tail_init(&tail, size_max) != QH_OK) {
        (void)close(fd);
        return QH_ENOMEM;
    }
    /* Skip to the tail of a large file. A file in /proc has no size, so it is read whole. */
    if (fstat(fd, &info) == 0 && S_ISREG(info.st_mode) && info.st_size > (off_t)size_max) {
        tail.cut = lseek(fd, -(off_t)size_max, SEEK_END) >= 0;
    }
    do {
        count = tail_read(&tail, fd);
    } while (count > 0);
    (void)close(fd);
    if (count < 0) {
        free(tail.text);
        return QH_EIO;
    }
    tail_finish(&tail, true);
    *ret_text = tail.text;
    *ret_size = tail.size;
    return QH_OK;
}
