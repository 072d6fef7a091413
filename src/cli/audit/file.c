/* The format of an exported audit trail. */
#include "cli/audit/file.h"

#include <errno.h>
#include <string.h>

#include "base/os/file.h"
#include "wire/frame.h"

#define MAGIC_SIZE (sizeof AUDIT_FILE_MAGIC - 1)
#define MAGIC_UNFINISHED "QHAUDIT-"

/* ---- reading ---- */

struct reading {
    FILE *stream;
    const char *path;
    const struct output *output;
};

/* A read that failed says nothing about the content, so it is reported in place of @err. */
static int fail(const struct reading *reading, enum qh_err err, const char *detail)
{
    bool unread = ferror(reading->stream) != 0;

    return output_fail(reading->output, unread ? QH_EIO : err, unread ? strerror(errno) : detail,
                       "reading %s", reading->path);
}

static int read_magic(const struct reading *reading)
{
    char magic[MAGIC_SIZE + 1] = "";

    (void)!fread(magic, 1, MAGIC_SIZE, reading->stream);
    if (strcmp(magic, AUDIT_FILE_MAGIC) == 0 || strcmp(magic, AUDIT_FILE_MAGIC_1) == 0 ||
        strcmp(magic, AUDIT_FILE_MAGIC_OLDER) == 0) {
        return EXIT_DONE;
    }
    if (strcmp(magic, MAGIC_UNFINISHED) == 0) {
        return fail(reading, QH_EINVAL, "its export was interrupted: export the trail again");
    }
    return fail(
        reading, QH_EINVAL,
        "it is not an audit trail; `quadhsm audit export FILE` without a filter writes one");
}

/* At the end of the file, returns EXIT_DONE and sets *ret_block to NULL. */
static int read_block(const struct reading *reading, ProtobufCMessage **ret_block)
{
    static uint8_t body[WIRE_FRAME_SIZE_MAX];
    uint8_t header[FRAME_HEADER_SIZE];
    size_t got = fread(header, 1, sizeof header, reading->stream), size;

    if (got == 0 && feof(reading->stream) != 0) {
        *ret_block = NULL;
        return EXIT_DONE;
    }
    if (got != sizeof header || wire_header_read(header, sizeof body, &size) != QH_OK ||
        fread(body, 1, size, reading->stream) != size) {
        return fail(reading, QH_ECORRUPT,
                    "the file was cut off or changed in the middle of a block");
    }
    if (wire_unpack(&quadhsm__audit_block__descriptor, (struct bytes){body, size}, ret_block) !=
        QH_OK) {
        return fail(reading, QH_ECORRUPT, "a block cannot be read: the file was changed");
    }
    return EXIT_DONE;
}

int audit_file_read(FILE *stream, const char *path, const struct output *output, audit_take take,
                    void *data)
{
    const struct reading reading = {stream, path, output};
    int status = read_magic(&reading);

    while (status == EXIT_DONE) {
        MESSAGE_SCOPED ProtobufCMessage *block = NULL;

        status = read_block(&reading, &block);
        if (block == NULL) {
            break;
        }
        status = take(data, (const Quadhsm__AuditBlock *)block);
    }
    return status;
}

/* ---- writing ---- */

int audit_file_begin(struct staged *file, const struct output *output)
{
    return outfile_new_write(file, output,
                             (struct bytes){(const uint8_t *)MAGIC_UNFINISHED, MAGIC_SIZE});
}

int audit_file_write(struct staged *file, const struct output *output,
                     const Quadhsm__AuditBlock *block)
{
    SCOPED(wire_frame_free) struct buffer frame = {NULL, 0};
    enum qh_err err = wire_pack(&block->base, &frame);

    if (err != QH_OK) {
        return output_fail(output, err, NULL, "writing %s", file->path);
    }
    return outfile_new_write(file, output, buffer_bytes(frame));
}

int audit_file_end(struct staged *file, const struct output *output, const char *magic)
{
    enum qh_err err =
        file_write_at(file->fd, (struct bytes){(const uint8_t *)magic, MAGIC_SIZE}, 0);

    return err == QH_OK ? EXIT_DONE
                        : output_fail(output, err, strerror(errno), "writing %s", file->path);
}
