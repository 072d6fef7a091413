/* Chooses where the audit trail continues after a restore or a recovery. */
#include "hsm/audit_jump.h"

#include <sodium.h>

#include "base/number.h"
#include "crypto/audit/chain.h"
#include "wire/frame.h"

#define EARLIEST_UNIX_MS (AUDIT_JUMP_START / AUDIT_JUMP_EVENTS_PER_MS)
#define LATEST_UNIX_MS UINT64_C(7258118400000) /* 2200-01-01 */
#define END_MS (AUDIT_JUMP_END / AUDIT_JUMP_EVENTS_PER_MS)
/* A random jump takes at most this fraction of the remaining numbers, so they never run out. */
#define RANDOM_FRACTION 64u

uint64_t audit_jump_choose(uint64_t last_event, uint64_t known_unix_ms, uint64_t now_unix_ms)
{
    uint64_t passed_ms = known_unix_ms < LATEST_UNIX_MS ? known_unix_ms : 0;
    uint64_t reached_ms = number_max(last_event / AUDIT_JUMP_EVENTS_PER_MS + 1,
                                     number_max(passed_ms, EARLIEST_UNIX_MS));
    uint64_t half_ms, random;

    if (now_unix_ms >= reached_ms && now_unix_ms < LATEST_UNIX_MS) {
        return now_unix_ms * AUDIT_JUMP_EVENTS_PER_MS + 1;
    }
    half_ms = reached_ms < END_MS ? (END_MS - reached_ms) / RANDOM_FRACTION / 2 : 0;
    if (half_ms == 0) {
        return last_event + 1;
    }
    randombytes_buf(&random, sizeof random);
    return (reached_ms + half_ms + random % half_ms) * AUDIT_JUMP_EVENTS_PER_MS + 1;
}

/* A cluster that has no block yet has no head. */
static QH_RESULT load_head(const struct keyring *keyring, const struct store *store,
                           ProtobufCMessage **ret_message)
{
    static const uint8_t zeroes[AUDIT_LINK_SIZE];
    struct record_key key = record_key_audit();
    Quadhsm__AuditHead first = QUADHSM__AUDIT_HEAD__INIT;
    enum qh_err err =
        record_load(keyring, store, &key, &quadhsm__audit_head__descriptor, ret_message, NULL);

    if (err != QH_ENOTFOUND) {
        return err;
    }
    first.link = wire_lend((struct bytes){zeroes, sizeof zeroes});
    return wire_copy(&first.base, ret_message);
}

/* The time at which the block @number was signed, or 0. */
static uint64_t time_of_block(const struct keyring *keyring, const struct store *store,
                              uint64_t number)
{
    struct record_key key = record_key_block(number);
    MESSAGE_SCOPED ProtobufCMessage *block = NULL;

    if (record_load(keyring, store, &key, &quadhsm__audit_block__descriptor, &block, NULL) !=
        QH_OK) {
        return 0;
    }
    return ((const Quadhsm__AuditBlock *)block)->unix_ms;
}

QH_RESULT audit_jump_head(const struct keyring *keyring, const struct store *store,
                          uint64_t known_unix_ms, uint64_t now_unix_ms,
                          Quadhsm__AuditHead **ret_head)
{
    ProtobufCMessage *message;
    Quadhsm__AuditHead *head;
    enum qh_err err = load_head(keyring, store, &message);

    if (err != QH_OK) {
        return err;
    }
    head = (Quadhsm__AuditHead *)message;
    known_unix_ms = number_max(known_unix_ms, time_of_block(keyring, store, head->block));
    head->jump_to =
        audit_jump_choose(number_max(head->event, head->jump_to), known_unix_ms, now_unix_ms);
    *ret_head = head;
    return QH_OK;
}

void audit_jump_apply(Quadhsm__AuditHead *head)
{
    if (head->jump_to > head->event) {
        head->earlier += head->event > 0 ? head->event + 1 - head->oldest_event : 0;
        head->event = head->jump_to - 1;
        head->oldest_event = head->jump_to;
        head->jump_block = head->block;
    }
    head->jump_to = 0;
}
