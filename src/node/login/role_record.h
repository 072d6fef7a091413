/* A role's PIN in the store, for building a change. A record is loaded,
 * changed, and put into the list with the compares that make this safe. Thread: control. */
#ifndef QH_NODE_ROLE_RECORD_H
#define QH_NODE_ROLE_RECORD_H

#include "node/change/change.h"
#include "node/control/logins_record.h"

/* An epoch modulo this number counts the changes of its PIN. */
#define ROLE_RECORD_COUNTS (UINT64_C(1) << 20)

/* c/settings (SO), p/<partition>, or w/<user id> of a named user. */
struct role_record {
    bool is_user;
    struct record_key key;
    ProtobufCMessage *message;
    struct store_record record;
    struct logins_rule rule;
    const char *verifier; /* "": the role has no PIN; points into @message */
    uint64_t epoch;
    /* For role_record_put(): the replaced PIN and its tickets stay valid until this time. 0: they
     * become invalid at once. */
    uint64_t overlap_until_unix_ms;
    bool stays_exposed; /* For role_record_put(): the new PIN is the exposed one again. */
};

/* Errors: QH_ENOTFOUND, those of record_load(). Owns: role_record_close(). */
QH_RESULT role_record_load(const struct keyring *keyring, const struct store *store,
                           const uint8_t partition[PARTITION_ID_SIZE], enum hsm_role role,
                           struct role_record *ret_record);
/* The same for a named user; @rule is that of the role. */
QH_RESULT role_record_load_user(const struct keyring *keyring, const struct store *store,
                                const uint8_t user[USER_ID_SIZE], const struct logins_rule *rule,
                                struct role_record *ret_record);
void role_record_close(struct role_record *record); /* one that is zero all over is allowed */

/* Refuse the transaction if the record is changed before it. */
void role_record_compare(const struct role_record *record, struct change_list *list);
/* Before role_record_put(): let the replaced PIN stay valid for @overlap_s, which may be 0. */
void role_record_overlap(struct role_record *record, uint64_t now_unix_ms, uint32_t overlap_s);
/* Set another PIN and put the record. This raises the epoch, which invalidates all tickets except
 * those of an overlap. The PIN before the replaced one becomes invalid in any case.
 * Errors: QH_ENOMEM, those of record_seal(). */
QH_RESULT role_record_put(const struct keyring *keyring, struct role_record *record,
                          const char *verifier, struct change_list *list);

/* End an overlap early, and put the record. The current PIN and its tickets stay valid.
 * Errors: those of role_record_write(). */
QH_RESULT role_record_end_overlap(const struct keyring *keyring, struct role_record *record,
                                  struct change_list *list);

/* Give a partition's role another verifier ("": no PIN), or keep its verifier if @verifier is NULL.
 * In both cases the epoch is raised, and an overlap ends. Nothing is put yet. Errors: QH_ENOMEM. */
QH_RESULT role_record_reset(struct role_record *record, enum hsm_role role, const char *verifier);
/* Put the record as it is now. Errors: those of record_seal(). */
QH_RESULT role_record_write(const struct keyring *keyring, const struct role_record *record,
                            struct change_list *list);

/* Keep names unique. Names are not part of the records' keys, so two simultaneous changes at
 * different nodes could give the same name twice. Every change that checks names therefore also
 * writes c/settings back unchanged. Of two such changes at once, one is then refused and computed
 * again.
 * Errors: those of loading and sealing. */
QH_RESULT role_record_touch_settings(const struct keyring *keyring, const struct store *store,
                                     struct change_list *list);

#endif
