/* Passes a renewed certificate between the processes that share a handle through fork().
 *
 * A parent that only forks workers makes no calls, so it never renews its certificate. If the files
 * are out of reach, a worker posts its new certificate here, and later workers find it.
 *
 * A process may die at any moment, so there is no lock between processes. A checksum reveals a
 * partial write. Nothing here is secret.
 *
 * Thread: one at a time in each process. */
#ifndef QH_CLIENT_CORE_RENEWAL_BOARD_H
#define QH_CLIENT_CORE_RENEWAL_BOARD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/bytes.h"

#define RENEWAL_BOARD_SIZE_MAX 8000u /* bytes of a certificate */
#define RENEWAL_BOARD_SUM_SIZE 16u

struct renewal_board {
    struct renewal_post *shared;          /* NULL if the system had no memory for it */
    uint8_t seen[RENEWAL_BOARD_SUM_SIZE]; /* the checksum of the post that was last read */
};

void renewal_board_init(struct renewal_board *board);
void renewal_board_close(struct renewal_board *board);

/* Replace the post by @der. A certificate above RENEWAL_BOARD_SIZE_MAX is not posted. */
void renewal_board_post(struct renewal_board *board, struct bytes der);

/* Returns true if there is a whole post that this process has not read yet.
 * Owns: release *ret_der with buffer_free(). */
bool renewal_board_read(struct renewal_board *board, struct buffer *ret_der);

#endif
