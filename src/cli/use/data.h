/* Reads the data of --in and writes the result of --out: files, pipes or the standard streams, of
 * any size and in bounded memory. Functions that return an int have reported their error and return
 * an exit status. Thread: one. */
#ifndef QH_CLI_USE_DATA_H
#define QH_CLI_USE_DATA_H

#include "cli/core/cli.h"
#include "cli/term/newfile.h"
#include "cli/term/spool.h"
#include "client/api/use_source.h"

#define DATA_CHUNK_SIZE 65536u
#define DATA_HELD_SIZE_MAX (1u << 20) /* bytes of a result in JSON or on a terminal */

/* ---- input ---- */

struct data_in {
    const struct output *output;
    const char *name;      /* for messages */
    int fd;                /* -1: the data is in @memory */
    struct bytes memory;   /* the bytes that have not been read */
    struct cli *to_prompt; /* set until the first read, if the user must type the data */
    bool ended;
    int status; /* of the last read through a struct use_source */
    /* After data_in_keep(), the data is in @spool, or in the file from @start on. */
    bool spooled;
    struct spool spool;
    uint64_t start;
    uint8_t *part;
};

/* Open the file of @option, which is standard input by default and for "-". Nothing is read yet, so
 * a PIN can come first. Owns: data_in_close(), whatever was returned. */
int data_in_open(struct cli *cli, const char *option, struct data_in *ret_in);
/* The input borrows @memory. Owns: data_in_close(). */
void data_in_of(struct cli *cli, struct bytes memory, struct data_in *ret_in);
void data_in_close(struct data_in *in);
/* Read @room bytes, or fewer if the input ends. */
int data_in_read(struct data_in *in, void *base, size_t room, size_t *ret_size);
/* Make the input readable at any offset and several times. A pipe is copied to a spool. The size of
 * *ret_source exceeds @size_max if that of the input does. */
int data_in_keep(struct data_in *in, uint64_t size_max, struct use_source *ret_source);

/* ---- output ---- */

#define DATA_BINARY 1u  /* a terminal is refused at once */
#define DATA_PRIVATE 2u /* only the owner may read the file */
#define DATA_TEXT 4u    /* JSON has the result as it is, not in Base64 */

struct data_out {
    struct cli *cli;
    unsigned flags;
    const char *path;   /* NULL: standard output */
    char *target;       /* of a regular file: @path without symbolic links */
    struct staged file; /* if there is a @target */
    int fd;             /* of a pipe or a device; otherwise -1 */
    bool terminal;      /* @fd is a terminal */
    uint8_t *held;      /* the result for JSON or a terminal */
    uint64_t size;      /* bytes written */
};

/* Open --out, unless core/outrule.h forbids it. A regular file changes only in data_out_commit().
 * Owns: data_out_close(), whatever was returned. */
int data_out_open(struct cli *cli, unsigned flags, struct data_out *ret_out);
void data_out_close(struct data_out *out);
/* Is it impossible to see written bytes before the commit, even if the command is killed? */
bool data_out_is_hidden(const struct data_out *out);
int data_out_write(struct data_out *out, struct bytes bytes);
/* Complete the output. With --json, print @result with "out" and "size", and with the bytes in
 * @field if they have no file. Releases @result. */
int data_out_commit(struct data_out *out, json_t *result, const char *field);
/* Write a PEM block with this @label. */
int data_out_pem(struct data_out *out, const char *label, struct bytes der);

#endif
