/* Counts the failed logins of one role, for each client and in total, and decides when the role is
 * locked. The right PIN clears a client's count. Pure. The record is l/<partition>/<role>
 * (record.h).
 *
 * PO, CO and CU are locked for a client after @tries wrong PINs from it, and for all clients after
 * @tries_total wrong PINs in total, until another role unlocks them. No role could unlock the
 * security officer (SO), who has to wait instead.
 *
 * Each node measures this wait by its monotonic clock, from the moment at which it saw the last
 * failure. A wall clock that is wrong or jumps can therefore neither lengthen nor shorten the wait.
 * A node that has just started does not know how much of the wait has passed, and starts it
 * again. */
#ifndef QH_HSM_LOGINS_H
#define QH_HSM_LOGINS_H

#include "hsm/record.h"

#define LOGINS_TRIES 10u
#define LOGINS_TRIES_TOTAL 100u
#define LOGINS_SO_TRIES 3u
#define LOGINS_SO_WAIT_MS 60000u
#define LOGINS_FOREVER UINT64_MAX

struct directory_logins {
    uint32_t failed; /* of all clients */
    unsigned client_count;
    struct {
        uint8_t client[CLIENT_ID_SIZE];
        uint32_t failed;
    } clients[64]; /* the most recent ones */
    /* The first release reads this end of the wait, so it is still written. This build only
     * compares it with LOGINS_FOREVER, which stands for a damaged record. */
    uint64_t blocked_until_unix_ms;
    /* Not in the record: */
    uint64_t revision; /* at which the record was written */
    uint64_t seen_ms;  /* clock_monotonic_ms() when this node saw that revision; the view sets it */
};

struct logins_rule {
    enum hsm_role role;
    uint32_t tries, tries_total; /* not of SO */
};

/* Errors: QH_ECORRUPT. */
QH_RESULT logins_read(const Qhrec__Logins *message, struct directory_logins *ret_logins);

/* The recorded wrong PINs of this client; for SO those of all clients. */
uint32_t logins_failed(const struct directory_logins *logins, const struct logins_rule *rule,
                       const uint8_t client[CLIENT_ID_SIZE]);
/* How many wrong PINs this client may still send. 0: the role is locked for this client now.
 * @now_ms is always clock_monotonic_ms(). */
uint32_t logins_tries_left(const struct directory_logins *logins, const struct logins_rule *rule,
                           const uint8_t client[CLIENT_ID_SIZE], uint64_t now_ms);
/* Is the role locked for all clients? */
bool logins_locked(const struct directory_logins *logins, const struct logins_rule *rule,
                   uint64_t now_ms);

/* Count a wrong PIN of @client. If the list of clients is full, the one that failed longest ago is
 * removed, but its failures still count in the total. */
void logins_count(struct directory_logins *logins, const struct logins_rule *rule,
                  const uint8_t client[CLIENT_ID_SIZE], uint64_t now_ms, uint64_t now_unix_ms);
/* Clear the failures of @client after the right PIN; for SO those of all clients. */
void logins_clear(struct directory_logins *logins, const struct logins_rule *rule,
                  const uint8_t client[CLIENT_ID_SIZE]);
bool logins_empty(const struct directory_logins *logins); /* the record can be deleted */

/* Errors: those of record_seal(). Owns: buffer_free(). */
QH_RESULT logins_seal(const struct keyring *keyring, const struct record_key *key, struct bytes old,
                      const struct directory_logins *logins, struct buffer *ret_value);

#endif
