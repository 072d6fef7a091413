/* The input and the output of the commands that use keys. See data.h. */
#include "cli/use/data.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/explain.h"
#include "base/limits.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/stream.h"
#include "base/os/terminal.h"
#include "base/utf8.h"
#include "cli/core/outrule.h"
#include "crypto/pki/pki.h"

static int fail_errno(const struct output *output, const char *verb, const char *name)
{
    return output_fail(output, err_from_errno(errno), strerror(errno), "%s %s", verb, name);
}

/* ---- input ---- */

/* Only `--pin-file -` reads exactly one line. A user's key that needs no passphrase reads none, and
 * the line would then be a part of the data. */
static int check_shared(struct cli *cli, const char *option)
{
    const char *pin_file = options_text(&cli->options, "pin-file");

    if (pin_file == NULL || stream_descriptor(pin_file, STDIN_FILENO) != STDIN_FILENO) {
        return EXIT_DONE;
    }
    if (cli_given(cli, "user-key")) {
        return output_misuse(&cli->output,
                             "with --user-key, standard input cannot carry both "
                             "--pin-file and --%s; give a file for one of them",
                             option);
    }
    return strcmp(pin_file, "-") == 0
               ? EXIT_DONE
               : output_misuse(&cli->output,
                               "--pin-file and --%s both read standard input; write "
                               "`--pin-file -`, which takes only the first line",
                               option);
}

int data_in_open(struct cli *cli, const char *option, struct data_in *ret_in)
{
    const char *given = options_text(&cli->options, option);
    const char *path = given != NULL ? given : "-";
    bool standard = stream_descriptor(path, STDIN_FILENO) == STDIN_FILENO;
    struct stat status;

    *ret_in = (struct data_in){.output = &cli->output,
                               .name = standard ? "standard input" : path,
                               .fd = stream_open(path, STDIN_FILENO, O_RDONLY)};
    if (ret_in->fd < 0 || (fstat(ret_in->fd, &status) == 0 && S_ISDIR(status.st_mode))) {
        errno = ret_in->fd < 0 ? errno : EISDIR;
        return fail_errno(&cli->output, "reading", ret_in->name);
    }
    if (given == NULL && isatty(ret_in->fd)) {
        ret_in->to_prompt = cli;
    }
    return standard ? check_shared(cli, option) : EXIT_DONE;
}

void data_in_of(struct cli *cli, struct bytes memory, struct data_in *ret_in)
{
    *ret_in =
        (struct data_in){.output = &cli->output, .name = "the data", .fd = -1, .memory = memory};
}

void data_in_close(struct data_in *in)
{
    fd_close(&in->fd);
    spool_close(&in->spool);
    free(in->part);
    *in = (struct data_in){.fd = -1};
}

int data_in_read(struct data_in *in, void *base, size_t room, size_t *ret_size)
{
    size_t size = in->memory.size < room ? in->memory.size : room;

    if (in->to_prompt != NULL) {
        cli_notice(in->to_prompt,
                   "there is no --in, so the data comes from the terminal; end it with %s",
                   terminal_end_keys);
        in->to_prompt = NULL;
    }
    if (size > 0) {
        memcpy(base, in->memory.base, size);
        in->memory = (struct bytes){in->memory.base + size, in->memory.size - size};
    } else if (in->fd >= 0 && !in->ended && file_read_full(in->fd, base, room, &size) != QH_OK) {
        return fail_errno(in->output, "reading", in->name);
    }
    in->ended = in->ended || size < room; /* a terminal reports its end only once */
    *ret_size = size;
    return EXIT_DONE;
}

static int read_in_place(struct data_in *in, size_t offset, size_t size)
{
    size_t got = 0;

    if (lseek(in->fd, (off_t)(in->start + offset), SEEK_SET) < 0 ||
        file_read_full(in->fd, in->part, size, &got) != QH_OK) {
        return fail_errno(in->output, "reading", in->name);
    }
    return got == size ? EXIT_DONE
                       : output_fail(in->output, QH_EIO, "it became shorter meanwhile; try again",
                                     "reading %s", in->name);
}

static const void *read_kept(void *argument, size_t offset, size_t size)
{
    struct data_in *in = argument;

    if (!in->spooled) {
        in->status = read_in_place(in, offset, size);
    } else if (spool_read(&in->spool, offset, in->part, size) != QH_OK) {
        in->status = spool_fail(in->output, QH_EIO);
    }
    return in->status == EXIT_DONE ? in->part : NULL;
}

static int fill_spool(struct data_in *in, uint64_t size_max)
{
    int status = EXIT_DONE;

    in->spooled = true;
    while (status == EXIT_DONE && !in->ended && spool_size(&in->spool) <= size_max) {
        size_t size = 0;
        enum qh_err err;

        status = data_in_read(in, in->part, DATA_CHUNK_SIZE, &size);
        err = status == EXIT_DONE ? spool_write(&in->spool, (struct bytes){in->part, size}) : QH_OK;
        if (err != QH_OK) {
            status = spool_fail(in->output, err);
        }
    }
    return status;
}

/* Short files are also copied, because those in /proc and /sys report a wrong size. */
int data_in_keep(struct data_in *in, uint64_t size_max, struct use_source *ret_source)
{
    off_t start = in->fd >= 0 ? lseek(in->fd, 0, SEEK_CUR) : -1;
    struct stat file;
    uint64_t size;
    int status = EXIT_DONE;

    in->part = malloc(USE_DATA_SIZE_MAX);
    if (in->part == NULL) {
        return output_fail(in->output, QH_ENOMEM, NULL, "reading %s", in->name);
    }
    if (start >= 0 && fstat(in->fd, &file) == 0 && S_ISREG(file.st_mode) &&
        file.st_size - start > (off_t)USE_DATA_SIZE_MAX) {
        in->start = (uint64_t)start;
        size = (uint64_t)(file.st_size - start);
    } else {
        status = fill_spool(in, size_max);
        size = spool_size(&in->spool);
    }
    *ret_source = (struct use_source){
        .size = size < SIZE_MAX ? (size_t)size : SIZE_MAX, .read = read_kept, .argument = in};
    return status;
}

/* ---- opening the output ---- */

/* @old is NULL if the file does not exist. */
static int open_file(struct data_out *out, const struct stat *old)
{
    mode_t mask = umask(0077);
    bool follows = old != NULL && !file_is_foreign(out->path);
    unsigned mode = follows ? old->st_mode & 0777 : 0666u & ~(unsigned)mask;

    (void)umask(mask);
    mode &= (out->flags & DATA_PRIVATE) != 0 ? 0600 : 0777;
    if (old == NULL ? errno != ENOENT : access(out->path, W_OK) != 0) {
        return fail_errno(&out->cli->output, "writing", out->path);
    }
    out->target = follows ? realpath(out->path, NULL) : strdup(out->path);
    return out->target != NULL
               ? outfile_new_begin_as(&out->file, &out->cli->output, out->target, mode)
               : fail_errno(&out->cli->output, "writing", out->path);
}

static int refuse_terminal(const struct output *output)
{
    return output_misuse(output, "the result is binary and would garble the terminal; give --out "
                                 "FILE or --json, or use a pipe");
}

static int hold(struct data_out *out)
{
    out->held = malloc(DATA_HELD_SIZE_MAX);
    return out->held != NULL ? EXIT_DONE
                             : output_fail(&out->cli->output, QH_ENOMEM, NULL, "printing");
}

static int open_stream(struct data_out *out, const char *path)
{
    const struct output *output = &out->cli->output;

    if (out->path == NULL && output->json) {
        return hold(out);
    }
    if (outfile_open_stream(output, path, &out->fd) != EXIT_DONE) {
        return EXIT_FAILED;
    }
    out->terminal = isatty(out->fd) != 0;
    if (out->terminal && (out->flags & DATA_BINARY) != 0) {
        return refuse_terminal(output);
    }
    return out->terminal ? hold(out) : EXIT_DONE;
}

int data_out_open(struct cli *cli, unsigned flags, struct data_out *ret_out)
{
    const char *given = options_text(&cli->options, "out");
    const char *path = given != NULL ? given : "-";
    int fd = stream_descriptor(path, STDOUT_FILENO);
    struct stat old;
    int status;

    *ret_out = (struct data_out){.cli = cli,
                                 .flags = flags,
                                 .path = fd == STDOUT_FILENO ? NULL : path,
                                 .file = {.fd = -1},
                                 .fd = -1};
    if (path[0] == '\0') {
        return output_misuse(&cli->output, "--out is empty; name a file, or - for standard output");
    }
    if ((fd >= 0 ? fstat(fd, &old) : stat(path, &old)) != 0) {
        return fd >= 0 ? fail_errno(&cli->output, "writing", path) : open_file(ret_out, NULL);
    }
    if (S_ISDIR(old.st_mode)) { /* Windows would open it */
        errno = EISDIR;
        return fail_errno(&cli->output, "writing", path);
    }
    status = outrule_check_replace(cli, path, &old);
    if (status != EXIT_DONE) {
        return status;
    }
    return fd < 0 && S_ISREG(old.st_mode) ? open_file(ret_out, &old) : open_stream(ret_out, path);
}

void data_out_close(struct data_out *out)
{
    staged_close(&out->file);
    fd_close(&out->fd);
    if (out->held != NULL) {
        sodium_memzero(out->held, (size_t)out->size);
    }
    free(out->held);
    free(out->target);
    *out = (struct data_out){.file = {.fd = -1}, .fd = -1};
}

/* ---- writing ---- */

bool data_out_is_hidden(const struct data_out *out)
{
    return out->held != NULL || (out->target != NULL && out->file.part == NULL);
}

static int write_stream(struct data_out *out, struct bytes bytes)
{
    return file_write_all(out->fd, bytes) == QH_OK
               ? EXIT_DONE
               : fail_errno(&out->cli->output, "writing",
                            out->path != NULL ? out->path : "standard output");
}

int data_out_write(struct data_out *out, struct bytes bytes)
{
    if (out->held != NULL && bytes.size > DATA_HELD_SIZE_MAX - out->size) {
        return output_fail(
            &out->cli->output, QH_ELIMIT,
            explain_text("a result in JSON or on a terminal has at most %u MiB; give --out FILE",
                         DATA_HELD_SIZE_MAX >> 20),
            "printing");
    }
    if (out->held != NULL && bytes.size > 0) {
        memcpy(out->held + out->size, bytes.base, bytes.size);
    }
    out->size += bytes.size;
    if (out->target != NULL) {
        return outfile_new_write(&out->file, &out->cli->output, bytes);
    }
    return out->held == NULL ? write_stream(out, bytes) : EXIT_DONE;
}

int data_out_pem(struct data_out *out, const char *label, struct bytes der)
{
    SCOPED(buffer_free) struct buffer pem = {0};
    enum qh_err err = pki_to_pem(label, der, &pem);

    return err == QH_OK ? data_out_write(out, buffer_bytes(pem))
                        : output_fail(&out->cli->output, err, NULL, "writing PEM");
}

/* Is it UTF-8 whose only control characters are tabs and line ends? */
static bool is_text(const uint8_t *base, size_t size)
{
    size_t start = 0;

    for (size_t i = 0; i <= size; i++) {
        if (i == size || base[i] == '\n' || base[i] == '\r' || base[i] == '\t') {
            if (!utf8_is_text((const char *)base + start, i - start)) {
                return false;
            }
            start = i + 1;
        }
    }
    return true;
}

static json_t *held_json(const struct data_out *out)
{
    size_t size = (size_t)out->size;
    size_t room = sodium_base64_encoded_len(size, sodium_base64_VARIANT_ORIGINAL);
    json_t *value = NULL;
    MEMORY_SCOPED char *text = NULL;

    if ((out->flags & DATA_TEXT) != 0) {
        return json_stringn((const char *)out->held, size);
    }
    text = malloc(room);
    if (text != NULL) {
        value = json_string(
            sodium_bin2base64(text, room, out->held, size, sodium_base64_VARIANT_ORIGINAL));
        sodium_memzero(text, room);
    }
    return value;
}

int data_out_commit(struct data_out *out, json_t *result, const char *field)
{
    const struct output *output = &out->cli->output;
    int status = EXIT_DONE;

    if (out->target != NULL) {
        status = outfile_new_replace(&out->file, output);
    } else if (out->terminal) {
        status = is_text(out->held, (size_t)out->size)
                     ? write_stream(out, (struct bytes){out->held, (size_t)out->size})
                     : refuse_terminal(output);
    } else if (out->held != NULL && json_object_set_new(result, field, held_json(out)) != 0) {
        status = output_fail(output, QH_ENOMEM, NULL, "printing");
    }
    if (status != EXIT_DONE) {
        json_decref(result);
        return status;
    }
    (void)json_object_set_new(result, "out", cli_json_maybe_text(out->path));
    (void)json_object_set_new(result, "size", json_integer((json_int_t)out->size));
    output_json_only(output, result);
    return EXIT_DONE;
}
