/* Keeps the public keys by which this node judges its peers, in the file DIR/pins.
 *
 * A peer's pin is the hash of its TLS key. The verifier checks the proof that a peer has the master
 * key (net/proof.h). A node gets pins only when all nodes make such proofs. Until it has a pin, it
 * knows its peers by name and trusts them by their kind. The file is little-endian:
 *
 *   8 bytes "QHPINS\0\1"   u64 id of this node   32 bytes verifier, or zeroes
 *   pins: u64 id, 32 bytes hash
 *   32 bytes BLAKE2b of everything before
 *
 * The pins are not in the identity file, because older builds must be able to read that one. */
#ifndef QH_GLUE_DISK_PINS_H
#define QH_GLUE_DISK_PINS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "base/node_kind.h"

#define PINS_FILE "pins"
#define PINS_VERIFIER_SIZE 32u
#define PINS_ROOM (2u * NODES_MAX) /* for the nodes with a record, and for removed members */

/* All zeroes is an empty table. */
struct pins {
    uint8_t verifier[PINS_VERIFIER_SIZE]; /* zeroes on a node that has never had the master key */
    size_t count;
    struct {
        uint64_t id;
        uint8_t hash[FINGERPRINT_SIZE];
    } list[PINS_ROOM];
};

/* Returns NULL if the server @id has no pin. */
const uint8_t *pins_find(const struct pins *pins, uint64_t id);
/* The first pin of a server stays. Does nothing if @hash is NULL, or if there is no room. */
void pins_add(struct pins *pins, uint64_t id, const uint8_t *hash);

/* Returns true if a peer of @kind must be treated like a witness. @proved means that it has proved
 * on the connection in question that it has the master key. */
bool pins_is_keyless(const struct pins *pins, enum node_kind kind, bool proved);

/* @id is that of this node.
 * Errors: QH_ENOTFOUND, QH_ECORRUPT (damaged, or another node's), and those of folder_read(). */
QH_RESULT pins_load(const char *dir, uint64_t id, struct pins *ret_pins);
/* Errors: those of folder_replace(). */
QH_RESULT pins_store(const char *dir, uint64_t id, const struct pins *pins);

#endif
