/* Reads and writes raft_uv's files snapshot-TERM-INDEX-TIME.meta (0.15.0) without libraft. They are
 * little-endian: u64 format (1), CRC, configuration index, configuration size; configuration. */
#ifndef QH_GLUE_DISK_SNAPMETA_H
#define QH_GLUE_DISK_SNAPMETA_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/err.h"

struct raft_configuration;

/* Returns NULL if the file is valid, otherwise a static text with the problem. */
const char *snapmeta_check(struct bytes file, uint64_t *ret_configuration_index);

/* Check libraft's encoding of a configuration, because its own decoder may read beyond the end. The
 * format: u8 version (1), u64 count; servers: u64 id, name and a NUL, u8 role; up to 7 bytes of
 * padding. */
bool snapmeta_configuration_valid(struct bytes encoded);

/* Add the servers of a snapshot's file to the empty @configuration.
 * Errors: QH_ECORRUPT, QH_ENOMEM.
 * Owns: raft_configuration_close(), also after an error. */
QH_RESULT snapmeta_decode(struct bytes file, struct raft_configuration *configuration,
                          uint64_t *ret_configuration_index);

/* Make the file for a snapshot with @configuration, which is from the entry at @index.
 * Errors: QH_ENOMEM.
 * Owns: release *ret_file with buffer_free(). */
QH_RESULT snapmeta_encode(const struct raft_configuration *configuration, uint64_t index,
                          struct buffer *ret_file);

#endif
