/* A BIO between OpenSSL and a socket. It has the bytes that were read and not decrypted yet, and
 * those that were encrypted and not written yet. OpenSSL's own memory BIO would copy both once
 * more, and cannot be read while it is written. */
#ifndef QH_GLUE_NET_BIO_H
#define QH_GLUE_NET_BIO_H

#include <openssl/bio.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"

/* Enough for a batch of records. It also limits a peer that asks for key updates and never reads
 * the answers. */
#define PIPE_OUT_SIZE_MAX (512u << 10)

struct pipe_out {
    uint8_t *base;
    size_t start; /* bytes before it were written */
    size_t size;  /* bytes from @start on that were not written yet */
    size_t room;
};

struct pipe {
    struct bytes input; /* not owned */
    struct pipe_out out;
    struct pipe_out flight; /* the loop is writing it, so it must not move */
};

/* The BIO method for all pipes.
 * Errors: QH_ENOMEM.
 * Owns: release *ret_method with BIO_meth_free(). */
QH_RESULT pipe_method_new(BIO_METHOD **ret_method);

/* Errors: QH_ENOMEM.
 * Owns: pass *ret_bio to SSL_set_bio(). It points to @pipe. */
QH_RESULT pipe_bio_new(const BIO_METHOD *method, struct pipe *pipe, BIO **ret_bio);

void pipe_close(struct pipe *pipe);

/* Free the empty buffers that a burst has enlarged. */
void pipe_trim(struct pipe *pipe);

/* Remove the first @size bytes of @out, which were written. */
void pipe_out_drop(struct pipe_out *out, size_t size);

/* Move the waiting bytes of @out to @flight, which must be empty. */
void pipe_launch(struct pipe *pipe);

#endif
