/* Opens a backup's records of any kind, one after the other in the same secret memory.
 * Pure. Thread: one at a time. */
#ifndef QH_HSM_RESEAL_OPENER_H
#define QH_HSM_RESEAL_OPENER_H

#include "hsm/record_kinds.h"
#include "hsm/restored.h"

struct opener_partition {
    uint8_t id[PARTITION_ID_SIZE];
    unsigned first_reseal;
    struct secret *id_key, *seal_key;
};

struct opener { /* all zero at first */
    const struct keyring *keyring;
    struct opener_partition *partitions; /* also the deleted ones, but no damaged one */
    size_t partition_count;
    struct secret *room;
};

struct opened {
    const struct record_kind *kind;
    struct record_key place;
    const struct opener_partition *partition; /* of an object */
    uint64_t counter;
    struct bytes plain; /* at the start of the opener's room, until the next record is opened */
};

/* Is @err the fault of a record, and not of this machine? */
static inline bool opener_is_damage(enum qh_err err)
{
    return err != QH_OK && err != QH_ENOMEM && err != QH_ESYSTEM;
}

/* Errors: QH_ENOMEM, QH_ESYSTEM. Owns: opener_close(), whatever is returned. */
QH_RESULT opener_init(struct opener *opener, const struct restored *backup);
void opener_close(struct opener *opener);

/* Get the key for which the value of @key is sealed. Returns false if @key is malformed. */
bool opener_place(const struct record_kind *kind, struct bytes key, struct record_key *ret_place);

/* NULL if there is none. */
const struct opener_partition *opener_partition(const struct opener *opener,
                                                const uint8_t id[PARTITION_ID_SIZE]);

/* Errors: QH_ENOTFOUND (an object whose partition is gone), QH_EMALFORMED, QH_EVERSION,
 *         QH_ECORRUPT, QH_ENOMEM. */
QH_RESULT opener_open(struct opener *opener, const struct record_kind *kind,
                      const struct store_record *record, struct opened *ret_opened);

#endif
