/* Reads raft_uv's files metadata1 and metadata2 (0.15.0) without libraft. They are little-endian:
 * u64 format (1), version, term, vote.
 *
 * Odd versions are written to metadata1 and even ones to metadata2, so the versions of the two
 * files differ by one. The newer file must follow from the older one: either the term was raised,
 * which resets the vote, or a vote was cast in the same term. libraft has no checksum here, so
 * these rules replace it.
 *
 * The rules detect every flipped bit except two kinds. Neither can make the node vote twice in a
 * term. First, a vote can become another id. If ids are random, the node then refuses the candidate
 * that it had voted for. Second, a term can become higher. It can also become lower if no vote was
 * cast in it, and if it stays above the terms of the other file and of the log. */
#ifndef QH_GLUE_DISK_METADATA_H
#define QH_GLUE_DISK_METADATA_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

#define METADATA_SIZE 32u /* bytes */

/* One of the two files. It may be missing, and @content may have any size. */
struct metadata_file {
    bool present;
    struct bytes content;
};

struct metadata {
    uint64_t version; /* 0: none was ever written */
    uint64_t term;
    uint64_t voted_for; /* 0: no vote in this term */
};

/* Choose the valid file. Returns NULL if the files are consistent. Otherwise it returns a static
 * text with the problem, and *ret_file is 1 or 2. A file that is shorter than METADATA_SIZE counts
 * as missing if the node died while it created the file. */
const char *metadata_choose(const struct metadata_file files[2], struct metadata *ret_metadata,
                            unsigned *ret_file);

#endif
