/* Keys with names and versions: makes their objects, and judges their uses.
 *
 * A name has no record of its own kind. It is a private data object, the name object, so backups,
 * the trash and C_InitToken treat it like its keys. Its id is a keyed hash of the name. Two nodes
 * that make the same name therefore write the same record, and one of them fails.
 *
 * A version is up to three ordinary keys, its parts (base/key_name.h). Each has a random id. It
 * states its place: the name, the series, the version and the part. The series tells names of one
 * spelling apart. It is the start of the name object's CKA_QUADHSM_SERIES:
 *
 *   16 random bytes, then the 3 ids that version 1 has without FEATURE_VERSION_IDS
 *
 * CKA_QUADHSM_VERSION of the name object is the newest version, and only this one has the label
 * that applications know. CKA_QUADHSM_HIGHEST_VERSION is the highest number that was ever given.
 * That is certain only while the cluster has the generation CKA_QUADHSM_GENERATION.
 *
 * A rotation in two steps first makes a pending version. Its parts have CKA_QUADHSM_PENDING and the
 * label NAME:vN, and its number is above the newest one. Only a promotion makes it the newest. The
 * flag is in the parts, so that the trash and backups keep it.
 *
 * Pure. Thread: any. */
#ifndef QH_HSM_NAMED_H
#define QH_HSM_NAMED_H

#include "hsm/amendment.h"

#define NAMED_PLACE_ROOM (KEY_NAME_SIZE_MAX + KEY_NAME_SERIES_SIZE + sizeof(uint64_t) + 1u)
#define NAMED_NO_GENERATION UINT64_MAX /* of a name object that came from a backup */

/* The id of the name object of @name. */
void named_id(const struct secret *partition_key, struct bytes name,
              uint8_t ret_id[OBJECT_ID_SIZE]);
/* The id that a node without FEATURE_VERSION_IDS gives a part, and by which it finds the part. */
void named_version_id(const struct object *head, uint64_t version, enum key_name_part part,
                      uint8_t ret_id[OBJECT_ID_SIZE]);

/* CKA_QUADHSM_NAME, or empty bytes. */
struct bytes named_name(const struct object *object);
/* Write the name as commands take it, with its FOLDER/. Returns @ret_name. */
#define NAMED_FULL_NAME_ROOM (KEY_NAME_FOLDER_SIZE_MAX + 1u + KEY_NAME_SIZE_MAX + 1u)
const char *named_full_name(const struct object *object, char ret_name[NAMED_FULL_NAME_ROOM]);
/* CKA_QUADHSM_VERSION, or 0. */
uint64_t named_version(const struct object *object);
/* Is it a name object? The parameters @head of this module are such objects. */
bool named_is_head(const struct object *object);
/* KEY_NAME_PARTS if @object is not a part of a version. */
enum key_name_part named_part(const struct object *object);
/* Have two name objects or parts the same series? False if one of them is neither. */
bool named_same_series(const struct object *one, const struct object *other);

struct named_place {
    const struct object *member; /* the name object, or any part of one of its versions */
    uint64_t version;
    enum key_name_part part;
};
/* The place of another part of the version of @key. */
struct named_place named_beside(const struct object *key, enum key_name_part part);
bool named_is_at(const struct object *key, struct named_place place);
/* Is @key a part of a pending version of @head? A later version that overtakes it ends that. */
bool named_is_pending(const struct object *head, const struct object *key);
/* Encode a place for an index. */
struct bytes named_place_bytes(struct named_place place, uint8_t room[NAMED_PLACE_ROOM]);

/* The highest number that @head is known to have given. */
uint64_t named_highest(const struct object *head);
/* The number for the next rotation in a cluster of this generation. The first one of a generation
 * skips the numbers that lost versions may have. It also skips a drawn part of the remaining
 * numbers, so that the versions of two restores differ. */
#define NAMED_SKIP_DIVISOR 8u /* the largest part is an eighth */
uint64_t named_next_number(const struct object *head, uint64_t generation, uint64_t now_unix_s);

/* May @key, a part of @head, do this? With @was_newest the caller has asked for the newest version,
 * so a rotation since then does not matter. Errors: QH_EKEYUSE, with *ret_why. */
QH_RESULT named_may(const struct object *head, const struct object *key, enum object_use use,
                    bool was_newest, const char **ret_why);
/* Why the pending @key is refused. Owns: as explain_text(). */
const char *named_explain_pending(const struct object *key);
/* Should the schedule of @head rotate it now? */
bool named_is_due(const struct object *head, uint64_t now_unix_s);

/* Check the settings of a new or changed name object. Errors: QH_EATTRVALUE, with *ret_why. */
QH_RESULT named_check_settings(const struct object *head, const char **ret_why);
/* Has this new key any setting of a name? */
bool named_has_settings(const struct object *key);
/* Do two keys have the same class, type and size, so that one name can have both? */
bool named_same_kind(const struct object *key, const struct object *other);

/* Give a part of @version the label NAME:vN or NAME:hmac:vN. */
void named_retire(struct amendment *amendment, struct named_place place);
/* Has this part such a label? */
bool named_is_retired(const struct object *key);
/* Is @label that label of this part, whichever one the part has now? */
bool named_is_retired_label(const struct object *key, struct bytes label);
/* Make a key the part at @place. It gets the folder of the name, and its label stays. */
void named_join(struct amendment *amendment, struct named_place place);
/* Make a name object that of @name. */
void named_rename(struct amendment *amendment, const struct secret *partition_key,
                  struct bytes name);

/* The functions below make new objects.
 * Errors: QH_ELIMIT, QH_ENOMEM, QH_ESYSTEM. Owns: object_free(). */

/* Make the name object of @name without a version, with the settings of @first. It has the series
 * of @first if @keeps_series, and otherwise a new one. @public may be NULL. */
QH_RESULT named_begin(const struct secret *partition_key, struct bytes name,
                      const struct object *first, const struct object *public, bool keeps_series,
                      uint64_t now_unix_s, struct object **ret_head);
/* Make a part of a new or unnamed @key. It keeps its id unless @id is given. */
QH_RESULT named_make_part(const struct object *key, struct named_place place, const uint8_t *id,
                          uint64_t now_unix_s, struct object **ret_key);

/* Generates the keys of a new version of a name. They have no name yet; named_join() gives it.
 * Pure, except for random bytes. Thread: any. */

/* The mechanism that generates a key like @key.
 * Errors: QH_EKEYTYPE, with *ret_why (such keys can only be imported). */
QH_RESULT named_next_mechanism(const struct object *key, CK_MECHANISM_TYPE *ret_type,
                               const char **ret_why);

/* Generate a key or a pair with the size, uses, protection and labels of @key and of its half
 * @public, which may be NULL. The new key has its own CKA_ID, is active, has no dates and is not
 * trusted. Slow. *ret_public is NULL for a secret key. Errors: those of object_generate(). Owns:
 * object_free(). */
QH_RESULT named_next_generate(const struct object *key, const struct object *public,
                              struct object **ret_key, struct object **ret_public);
/* A hash of all that named_next_generate() takes from these keys. It is not for storing. */
#define NAMED_NEXT_HASH_SIZE 32u
void named_next_hash(const struct object *key, const struct object *public,
                     uint8_t ret_hash[NAMED_NEXT_HASH_SIZE]);
/* Has @next all that it would inherit from @last now? Both are keys, or both are public halves.
 * @next may have another label, more protection, and fewer uses for the sake of its @purpose. */
bool named_next_is_current(const struct object *last, const struct object *next,
                           enum purpose purpose);

/* Generate the HMAC key for the version of @key. It never leaves the cluster.
 * Errors and Owns: as above. */
QH_RESULT named_next_hmac(const struct object *key, struct object **ret_hmac);

#endif
