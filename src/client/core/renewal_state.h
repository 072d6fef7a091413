/* Stores which client certificate new connections present, and the state of its file. This is only
 * the state. The functions that renew are in renewal.h.
 *
 * Thread: the caller holds the handle's lock. The functions enter the gate (base/os/fork.h). */
#ifndef QH_CLIENT_CORE_RENEWAL_STATE_H
#define QH_CLIENT_CORE_RENEWAL_STATE_H

#include <openssl/x509.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/os/file.h"

/* Passes a renewed certificate between the processes that share a handle through fork().
 *
 * A parent that only forks workers makes no calls, so it never renews its certificate. If the files
 * are out of reach, a worker posts its new certificate here, and later workers find it.
 *
 * A process may die at any moment, so there is no lock between processes. A checksum reveals a
 * partial write. Nothing here is secret.
 *
 * Thread: one at a time in each process. */
#define RENEWAL_BOARD_SIZE_MAX 8000u /* bytes of a certificate */
#define RENEWAL_BOARD_SUM_SIZE 16u

struct renewal_board {
    struct renewal_post *shared;          /* NULL if the system had no memory for it */
    uint8_t seen[RENEWAL_BOARD_SUM_SIZE]; /* the checksum of the post that was last read */
};

/* Replace the post by @der. A certificate above RENEWAL_BOARD_SIZE_MAX is not posted. */
void renewal_board_post(struct renewal_board *board, struct bytes der);

/* Returns true if there is a whole post that this process has not read yet.
 * Owns: release *ret_der with buffer_free(). */
bool renewal_board_read(struct renewal_board *board, struct buffer *ret_der);

#define RENEWAL_TROUBLE_ROOM 160u

struct renewal {
    X509 *current;                      /* the certificate that new connections present */
    X509 *next;                         /* a newer one, or NULL */
    uint64_t next_unix_s;               /* from this time on, @next is presented */
    struct file_stamp stamp;            /* of the certificate's file when it was last read */
    struct renewal_board board;         /* for a certificate that is in no file */
    uint64_t look_ms;                   /* when to check the file again, by the monotonic clock */
    uint64_t ask_ms;                    /* when a node may be asked again, by the same clock */
    char trouble[RENEWAL_TROUBLE_ROOM]; /* why the file has no new certificate, or "" */
};

/* Begin to present @certificate.
 * Owns: the caller keeps its reference. */
void renewal_state_open(struct renewal *renewal, X509 *certificate);
void renewal_state_close(struct renewal *renewal);
/* Present @certificate at once, whatever its key and its dates are. Owns: the same. */
void renewal_state_replace(struct renewal *renewal, X509 *certificate);

/* The certificate for a new connection.
 * Owns: release it with X509_free(). */
X509 *renewal_state_present(struct renewal *renewal, uint64_t now_unix_s);

/* Present @certificate from @from_unix_s on. It must be for the same key. It must also expire later
 * than the newest one, unless only @certificate is valid at that time. Otherwise this returns
 * false. Owns: takes the caller's reference in any case. */
bool renewal_state_take(struct renewal *renewal, X509 *certificate, uint64_t from_unix_s);

/* Returns true if two thirds of the validity of the newest certificate are over. */
bool renewal_state_is_due(const struct renewal *renewal, uint64_t now_unix_s);

/* When the certificate that is presented now expires. */
uint64_t renewal_state_ends_unix_s(const struct renewal *renewal);

#endif
