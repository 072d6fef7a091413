/* Encodes the frames with which two nodes greet each other. Pure functions.
 *
 *   dialler:   hello                      its identity
 *   acceptor:  hello, or refusal          its identity, and whether it accepts the dialler
 *   dialler:   hello, or refusal          whether it accepts the acceptor
 *
 * All three have the same form. The body of a frame (transport.h) is little-endian:
 *
 *   u32 magic   u16 version   u16 flags   u32 code: 0, or why the peer is refused (enum qh_err)
 *   cluster[16] u64 generation, id, start count, nonce, term   u8 length, name
 *
 * The only flag is HELLO_READS_DOUBTS. Older builds reject any flag, so only an acceptor sets it,
 * and only for a dialler that has announced the same ability.
 *
 * Without the third frame, the acceptor would take a refused connection for one that was up and
 * then broke. */
#ifndef QH_GLUE_NET_HELLO_H
#define QH_GLUE_NET_HELLO_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "raft-glue/net/transport_types.h"

#define HELLO_MAGIC 0x50485148u /* "HQHP" */
#define HELLO_VERSION 1u
#define HELLO_READS_DOUBTS 1u
#define HELLO_SIZE_MIN (12u + 16u + 5u * 8u + 1u + 1u) /* with a name of one character */
#define HELLO_SIZE_MAX (HELLO_SIZE_MIN - 1u + NODE_NAME_LENGTH_MAX)

/* @hello must have a valid id and name. Returns the size. */
size_t hello_encode(const struct transport_hello *hello, enum qh_err code,
                    uint8_t ret_body[HELLO_SIZE_MAX]);

/* Errors: QH_EMALFORMED, QH_EVERSION (a hello of another version). */
QH_RESULT hello_decode(struct bytes body, struct transport_hello *ret_hello, enum qh_err *ret_code);

#endif
