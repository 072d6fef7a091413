/* Keeps the restrictions of a destroyed key, so that they go on binding its copies.
 *
 * A copy obeys its origins (hsm/object_origin.h) as long as they exist, and afterwards their
 * tombstones. A key leaves a tombstone if it was restricted or is zeroized. The tombstone has
 * neither the key's value nor its names, and does not count while the key is back.
 *
 * No node knows which session copies exist, and tombstones must not pile up. The leader therefore
 * removes old ones that no stored copy needs (node/jobs/tombstones.c), and notes that the partition
 * is *pruned*. A missing tombstone then proves nothing. So in a pruned partition each key leaves
 * one, and a session copy ends if its origin has none.
 *
 *   y/<partition id>/<object id>   u16 flags, u8 marks, u8[8] start, u8[8] end, u8[8] stamp,
 *                                  u64 since_unix_s
 *   y/<partition id>/<zeroes>      the same, all zero: the partition is pruned
 *
 * Older builds keep and ignore these records. Pure. Thread: any. */
#ifndef QH_HSM_GATE_TOMBSTONE_H
#define QH_HSM_GATE_TOMBSTONE_H

#include "hsm/object_origin.h"
#include "hsm/record.h"

#define TOMBSTONE_SIZE 35u
#define TOMBSTONE_STAMP_SIZE 8u

/* The numbers are stable. */
enum tombstone_flag {
    TOMBSTONE_DISABLED = 1u << 0, /* or below its name's minimum for decrypting */
    TOMBSTONE_PRE_ACTIVE = 1u << 1,
    TOMBSTONE_ROTATED = 1u << 2,
    TOMBSTONE_RETIRED = 1u << 3, /* deactivated or compromised */
    TOMBSTONE_TRUSTED = 1u << 4, /* object_was_trusted() */
    TOMBSTONE_NO_DECRYPT = 1u << 5,
    TOMBSTONE_NO_UNWRAP = 1u << 6,
    TOMBSTONE_ENDS_SESSIONS = 1u << 7, /* The key was zeroized. */
    TOMBSTONE_HAS_COPIES = 1u << 8     /* It had stored copies at @since_unix_s. */
};

/* All zero: no restriction. */
struct tombstone {
    unsigned flags;
    unsigned marks;                                       /* enum object_mark */
    uint8_t start[sizeof(CK_DATE)], end[sizeof(CK_DATE)]; /* all zero: none */
    uint8_t stamp[TOMBSTONE_STAMP_SIZE]; /* random; tells one destruction from the next */
    uint64_t since_unix_s;
};

extern const uint8_t tombstone_pruned_id[OBJECT_ID_SIZE];

struct record_key tombstone_key(const uint8_t partition[PARTITION_ID_SIZE],
                                const uint8_t id[OBJECT_ID_SIZE]);
struct record_key tombstone_prefix(const uint8_t partition[PARTITION_ID_SIZE]);
/* Is @key that of a tombstone? Then *ret_partition and *ret_id point to the ids in it. */
bool tombstone_is_key(struct bytes key, const uint8_t **ret_partition, const uint8_t **ret_id);
struct bytes tombstone_encode(const struct tombstone *tombstone, uint8_t room[TOMBSTONE_SIZE]);
/* A value that is too short counts as the tombstone of a disabled key. */
struct tombstone tombstone_decode(struct bytes value);

/* TOMBSTONE_TRUSTED, TOMBSTONE_NO_DECRYPT and TOMBSTONE_NO_UNWRAP, as they apply to @key. */
unsigned tombstone_flags_of(const struct object *key);
/* Add the state and the dates of @key, and the settings of its name object unless @head is NULL. */
void tombstone_add(struct tombstone *tombstone, const struct object *key,
                   const struct object *head);
/* Can @tombstone refuse a use that @other allows? Marks do not count. */
bool tombstone_exceeds(const struct tombstone *tombstone, const struct tombstone *other);
/* Errors: QH_EKEYUSE, with *ret_why. */
QH_RESULT tombstone_may(const struct tombstone *tombstone, enum object_use use, uint64_t now_unix_s,
                        const char **ret_why);

/* Nobody can enable a key that is gone, and the data of its stored copies must not be lost by that.
 * Enabling such a copy therefore *waives* the restrictions that its owner could have lifted from
 * the key. This attribute of the copy lists the stamps of the tombstones. No client can set it. */
#define TOMBSTONE_WAIVED (CKA_VENDOR_DEFINED | 0x51480038UL)
/* Remove from @tombstone what the stored key @copy has waived. */
void tombstone_apply_waiver(struct tombstone *tombstone, const struct object *copy);

#endif
