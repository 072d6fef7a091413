/* Says what still counts of the master keys that reseals have replaced. Running programs hold
 * tickets and session objects that only those keys open, so the record c/former keeps each key for
 * a while:
 *
 *                           after a planned reseal       after a theft
 *   tickets of co and cu    for a ticket's lifetime      until the grace ends
 *   session objects         until the grace ends         the same, but they never wrap
 *   access keys             stay                         until the grace ends
 *
 * Nothing else is ever opened with a former key. A thief had c/former, so a theft also makes the
 * keys in it stolen. The thief can forge whatever a stolen key seals. Such a key therefore counts
 * only in partitions that it has known, and ticket.c accepts it only for PINs that it has known.
 *
 * A master key's number is the count of the reseals before it. A NULL record or struct former
 * stands for a cluster that was never resealed. Pure. Thread: any. */
#ifndef QH_HSM_FORMER_H
#define QH_HSM_FORMER_H

#include "hsm/keyring.h"
#include "proto/records.pb-c.h"

#define FORMER_KEYS_MAX 8u                 /* a further reseal ends the oldest key early */
#define FORMER_LOGINS_S (7u * 24u * 3600u) /* after a planned reseal */
#define FORMER_GRACE_MAX_S (7u * 24u * 3600u)

enum former_use { FORMER_LOGINS, FORMER_SESSIONS, FORMER_USES };

struct former_key {
    struct keyring *keyring;
    unsigned number;
    bool stolen;
    uint64_t ends_unix_ms[FORMER_USES];
};

/* The opened record. It is immutable. */
struct former {
    unsigned reseals, last_theft;
    uint64_t resealed_unix_s;
    uint64_t grace_ends_unix_s;       /* the latest of any key; 0: no key has a grace */
    uint64_t theft_grace_ends_unix_s; /* the same for the stolen keys */
    struct secret *token_key;
    unsigned key_count;
    struct former_key keys[FORMER_KEYS_MAX];
};

/* ---- changing the record; messages are those of wire_allocator ---- */

struct former_reseal {
    const struct secret *master_key; /* the one that is replaced */
    const struct keyring *keyring;   /* of that key */
    bool stolen;
    uint32_t grace_s; /* at most FORMER_GRACE_MAX_S */
    uint64_t now_unix_s;
};

/* Make the record that follows @old. Errors: QH_ENOMEM. Owns: wire_message_free(). */
QH_RESULT former_next(const Qhrec__Former *old, const struct former_reseal *reseal,
                      Qhrec__Former **ret_record);
/* Seal the access keys of @user with @to. Those of an earlier theft keep the end that @old gives
 * them, so call this before exposure_mark_user(). Errors: those of access_key_reseal(). */
QH_RESULT former_reseal_user(const Qhrec__Former *old, const struct keyring *from,
                             const struct keyring *to, Qhrec__User *user);
/* Remove the keys that count for nothing any more. Returns false if there are none. */
bool former_expire(Qhrec__Former *record, uint64_t now_unix_s);
/* End the grace, whatever the clocks say. The logins of a planned reseal go on. Returns false if
 * nothing has changed. */
bool former_end_grace(Qhrec__Former *record);

/* ---- asking ---- */

/* Errors: QH_ECORRUPT, QH_ENOMEM, QH_ESYSTEM. Owns: former_free(). */
QH_RESULT former_new(const Qhrec__Former *record, const uint8_t cluster[16],
                     struct former **ret_former);
void former_free(struct former *former); /* NULL is allowed */

/* The number of the present master key. */
unsigned former_reseals(const struct former *former);
/* The key for bearer_token_hash(), which no reseal changes. */
const struct secret *former_token_key(const struct former *former, const struct keyring *keyring);
/* The former key @number if it still counts for @use, or else NULL. */
const struct former_key *former_find(const struct former *former, uint64_t number,
                                     enum former_use use, uint64_t now_unix_ms);
/* Did a partition with this Partition.first_reseal exist while @key was the master key? */
bool former_knew(const struct former_key *key, unsigned first_reseal);
/* When @credential ends; 0: never. */
uint64_t former_credential_end_unix_ms(const struct former *former,
                                       const Qhrec__Credential *credential);

#endif
