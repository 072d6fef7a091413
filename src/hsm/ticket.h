/* Tickets, which clients get for a login and send with their requests. A ticket is sealed with the
 * ticket key and valid on every node. It ends when the PIN changes (epoch), when it expires, or
 * with the client's enrolment. The ticket of a program also ends with its credential, and when its
 * gateway may no longer act for the user.
 *
 * The counter of the seal is the number of the master key. After a reseal, the tickets of
 * applications also open with a former key (former.h). Pure. */
#ifndef QH_HSM_TICKET_H
#define QH_HSM_TICKET_H

#include "hsm/directory.h"

#define TICKET_SIZE_MAX 192u
/* 7 days. A running client renews its ticket, so servers log in only once, and a client that
 * reaches no node for days keeps its login. The long lifetime is safe because a ticket is useless
 * without the private key of the client's certificate, and ends at once with a change of the PIN or
 * with the enrolment. */
#define TICKET_LIFETIME_MS (7u * 24u * 3600u * 1000u)

/* Clocks that differ by less count as equal. NTP keeps them much closer. */
#define TICKET_CLOCK_TOLERANCE_MS (5u * 60u * 1000u)

struct ticket {
    uint8_t partition[PARTITION_ID_SIZE]; /* zero for roles of the cluster */
    enum hsm_role role;
    bool context;               /* of a context-specific login, for one operation */
    uint8_t user[USER_ID_SIZE]; /* named user; zero: a login with the role's PIN */
    uint64_t epoch;
    uint8_t fingerprint[FINGERPRINT_SIZE]; /* of the client's certificate */
    uint64_t expires_unix_ms;
    uint8_t credential[CREDENTIAL_ID_SIZE]; /* of a program; zero: a login by PIN or key */
    uint64_t until_unix_ms; /* the end of the program's chain or session token; 0: none */
    bool stolen;            /* A stolen master key has sealed the ticket, so it may be forged. */
    unsigned master_key;    /* the number of that key, or of the one for ticket_seal() */
};

/* Errors: QH_EROOM. */
QH_RESULT ticket_seal(const struct keyring *keyring, const struct ticket *ticket,
                      uint8_t ret_sealed[TICKET_SIZE_MAX], size_t *ret_size);

/* Seal a new ticket, or one that ticket_open() has accepted. The ticket of a
 * stolen key stays under that key, or a renewal would make a real ticket of a forged one.
 * Errors: QH_EROOM, QH_ETICKET (that key is gone). */
QH_RESULT ticket_issue(const struct keyring *keyring, const struct directory *directory,
                       const struct ticket *ticket, uint8_t ret_sealed[TICKET_SIZE_MAX],
                       size_t *ret_size);

/* Does the ticket claim a master key that has replaced the one of @directory? */
bool ticket_is_of_successor(const struct directory *directory, struct bytes sealed);

/* Return false if the ticket is forged. It is not checked, so it gives no rights. */
bool ticket_read(const struct keyring *keyring, struct bytes sealed, struct ticket *ret_ticket);

/* Open and check the ticket of a client that uses the certificate @fingerprint. The client may have
 * got the ticket with its previous or its newer certificate; *ret_ticket has @fingerprint.
 * Errors: QH_ETICKET if the ticket is forged, belongs to another client, was issued for a PIN that
 * is no longer valid, or lasts longer than the partition's rules allow. QH_ESTALE if @directory may
 * be older than the ticket, because its epoch is lower, or because it lacks the certificate, the
 * partition, its PIN or the client's permission. QH_ECLOCK if the ticket has expired, unless
 * @now_unix_ms is wrong. */
QH_RESULT ticket_open(const struct keyring *keyring, const struct directory *directory,
                      struct bytes sealed, const uint8_t fingerprint[FINGERPRINT_SIZE],
                      uint64_t now_unix_ms, struct ticket *ret_ticket);

/* The current credential of the ticket's role or user, with its epoch. NULL if the partition, the
 * user or the credential of the program no longer exists. */
const struct directory_role *ticket_credential(const struct directory *directory,
                                               const struct ticket *ticket);

/* How long a login like that of @ticket lasts. If a partition's rules limit it, *ret_limited is
 * true, and a renewal must not extend the login. */
uint64_t ticket_lifetime_ms(const struct directory *directory, const struct ticket *ticket,
                            bool *ret_limited);

/* The time after which no renewal keeps the login; 0 if there is no such time. */
uint64_t ticket_end_unix_ms(const struct directory *directory, const struct ticket *ticket);

/* Was the ticket issued by a node whose clock is ahead of @now_unix_ms? */
bool ticket_from_future(const struct ticket *ticket, uint64_t now_unix_ms);

/* Are the previous PIN and its logins still valid, if their overlap ends at @until_unix_ms? */
bool ticket_overlap_lasts(uint64_t until_unix_ms, uint64_t now_unix_ms);

/* Gives a connection to a node's control socket an identity, so that an officer can log in there as
 * on an administrator's client. The identity takes the place of a client's id and of its
 * certificate's fingerprint. Challenges and tickets are bound to both, so they are valid only on
 * the connection that got them. Pure. Thread: any. */

/* Make the fingerprint of the connection with the random id @id. */
void local_admin_fingerprint(const uint8_t id[CLIENT_ID_SIZE],
                             uint8_t ret_fingerprint[FINGERPRINT_SIZE]);
/* Was @fingerprint made by local_admin_fingerprint()? */
bool local_admin_is(const uint8_t fingerprint[FINGERPRINT_SIZE]);

#endif
