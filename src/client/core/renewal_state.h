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
#include "client/core/renewal_board.h"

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
