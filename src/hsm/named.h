/* Keys with names and versions: makes their objects, and judges their uses.
 *
 * A name has no record of its own kind. It is a private data object, the name object, so backups,
 * the trash and C_InitToken treat it like its keys. Its id is a keyed hash of the name. Two nodes
 * that make the same name therefore write the same record, and one of them fails.
 *
 * A version is up to three ordinary keys (base/key_name.h). Their ids follow from the name object's
 * CKA_QUADHSM_SERIES, so a use by name needs no search:
 *
 *   16 random bytes, then the 3 ids of version 1, which may be older than the name
 *
 * The ids of other versions are hashes of the random bytes. A key with another series, for example
 * from the trash, belongs to an earlier name of the same spelling and counts as an ordinary key.
 *
 * Only the newest version has the label that applications know. Pure. Thread: any. */
#ifndef QH_HSM_NAMED_H
#define QH_HSM_NAMED_H

#include "base/key_name.h"
#include "hsm/object.h"

/* The id of the name object of @name. */
void named_id(const struct secret *partition_key, struct bytes name,
              uint8_t ret_id[OBJECT_ID_SIZE]);
void named_version_id(const struct object *head, uint64_t version, enum key_name_part part,
                      uint8_t ret_id[OBJECT_ID_SIZE]);

/* CKA_QUADHSM_NAME, or empty bytes. */
struct bytes named_name(const struct object *object);
/* CKA_QUADHSM_VERSION, or 0. */
uint64_t named_version(const struct object *object);
/* Is it a name object? The parameters @head of this module are such objects. */
bool named_is_head(const struct object *object);
/* Do two name objects of one spelling stand for the same keys? */
bool named_same_series(const struct object *head, const struct object *other);
/* Is @key a part of a version of @head? */
bool named_has(const struct object *head, const struct object *key);

/* May @key, a part of @head, do this? With @was_newest the caller has asked for the newest version,
 * so a rotation since then does not matter. Errors: QH_EKEYUSE, with *ret_why. */
QH_RESULT named_may(const struct object *head, const struct object *key, enum object_use use,
                    bool was_newest, const char **ret_why);
/* Should the schedule of @head rotate it now? */
bool named_is_due(const struct object *head, uint64_t now_unix_s);

/* Check the settings of a new or changed name object. Errors: QH_EATTRVALUE, with *ret_why. */
QH_RESULT named_check_settings(const struct object *head, const char **ret_why);
/* Has this new key any setting of a name? */
bool named_has_settings(const struct object *key);
/* Do two keys have the same class, type and size, so that one name can have both? */
bool named_same_kind(const struct object *key, const struct object *other);

/* The functions below make new objects.
 * Errors: QH_ELIMIT, QH_ENOMEM, QH_ESYSTEM. Owns: object_free(). */

/* Make the name object of @name without a version, with the settings of @first. Version 1 gets the
 * ids of @first and of @public, which may be NULL. */
QH_RESULT named_begin(const struct secret *partition_key, struct bytes name,
                      const struct object *first, const struct object *public, uint64_t now_unix_s,
                      struct object **ret_head);
/* Make @version the newest one of @head. */
QH_RESULT named_advance(const struct object *head, uint64_t version, uint64_t now_unix_s,
                        struct object **ret_head);
/* Make @key this part of a version of @head, which has advanced already. */
QH_RESULT named_join(const struct object *head, const struct object *key, uint64_t version,
                     enum key_name_part part, uint64_t now_unix_s, struct object **ret_key);
/* Give @key the label of an older version, NAME:vN. */
QH_RESULT named_retire(const struct object *key, struct object **ret_key);

#endif
