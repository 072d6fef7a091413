/* Lets the tests of names make, change, destroy and restore the keys of partition 3 in few words,
 * through the real handlers of admin_fixture.h. Destroyed objects are kept for a day. */
#ifndef QH_TESTS_UNIT_NODE_ADMIN_NAMING_H
#define QH_TESTS_UNIT_NODE_ADMIN_NAMING_H

#include "hsm/formats.h"
#include "hsm/lifecycle.h"
#include "hsm/named.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "tests/unit/fixture/object_fixture.h"

#define NAMING_BACKUP_MAX 80u

struct naming_id {
    uint8_t base[OBJECT_ID_SIZE];
};

/* The records of all objects, as a backup has them. Name objects come first. */
struct naming_backup {
    unsigned count;
    struct naming_id ids[NAMING_BACKUP_MAX];
    struct buffer values[NAMING_BACKUP_MAX];
};

extern enum hsm_role naming_role; /* of changes to objects; co at first */
extern bool naming_waits;         /* requests only begin and give QH_OK, until fixture_apply() */
extern bool naming_repeats;       /* requests have the id of the one before */

void naming_setup(void);
void naming_teardown(void);
/* Keep destroyed objects for this long from now on. */
void naming_keep(uint32_t keep_s);
/* Let clients read keys that are extractable and not sensitive. */
void naming_export_clear(void);
/* Set the rule unique-labels. */
enum qh_err naming_unique_labels(void);
/* Bring the store to its limit of size. */
void naming_fill_store(void);

/* Generate version 1 of @name, which has an HMAC key: an AES key, or a pair on P-256. Without a
 * @name it has the label "plain". */
void naming_generate(const char *name, bool is_pair);
enum qh_err naming_generate_pair(CK_MECHANISM_TYPE type, const struct template *public,
                                 const struct template *key);
/* Import an AES key whose value is 32 bytes of @fill. Without a @name it has the label "plain".
 * @more may be NULL. */
enum qh_err naming_import(const char *name, uint64_t version, uint8_t fill,
                          const struct template *more);
enum qh_err naming_create(const struct template *template);
/* The public half of a pair with the label "plain" gets the name too. */
enum qh_err naming_adopt(struct naming_id id, const char *name);
/* Returns the new version. */
uint64_t naming_rotate(const char *name);
/* The same without the demand that it succeeds, and its two steps. */
enum qh_err naming_try_rotate(const char *name);
enum qh_err naming_prepare(const char *name, enum purpose purpose);
enum qh_err naming_promote(const char *name, uint32_t version);
/* Returns the number of objects that a search finds. */
size_t naming_count(const struct template *template);
enum qh_err naming_set(struct naming_id id, const struct template *changes);
enum qh_err naming_copy(struct naming_id id, const char *label);
enum qh_err naming_set_flag(struct naming_id id, CK_ATTRIBUTE_TYPE type, bool flag);
enum qh_err naming_set_number(struct naming_id id, CK_ATTRIBUTE_TYPE type, uint64_t number);
enum qh_err naming_destroy(struct naming_id id);
enum qh_err naming_zeroize(struct naming_id id);
/* Destroy all objects, or zeroize them. */
void naming_clear(bool for_good);
/* C_InitToken. */
void naming_wipe(void);
/* Undelete or purge the record of @id that expires first. */
enum qh_err naming_undelete(struct naming_id id);
enum qh_err naming_purge(struct naming_id id);
uint64_t naming_trash_count(void);

/* The backup is valid until naming_teardown(). */
const struct naming_backup *naming_back_up(void);
/* Restore @count records from @first on in one request. */
enum qh_err naming_restore_some(const struct naming_backup *backup, unsigned first, unsigned count);
/* Restore all, which must succeed. Returns the number of objects in the answer. */
size_t naming_restore(const struct naming_backup *backup);

/* What the view has. The object is NULL if there is none, and valid until the next change. */
const struct object *naming_object(struct naming_id id);
struct naming_id naming_head(const char *name);
struct naming_id naming_part(const char *name, uint64_t version, enum key_name_part part);
struct naming_id naming_labelled(const char *label); /* the only key with it that is not public */
struct naming_id naming_public(const char *label);   /* the only public key with it */
/* Do the state, the version and the name allow this? */
bool naming_may(struct naming_id id, enum object_use use);
/* The first byte of an imported key. */
uint8_t naming_fill(struct naming_id id);
/* Change one record behind the handlers' back, as an older node does. */
void naming_write_number(struct naming_id id, CK_ATTRIBUTE_TYPE type, uint64_t number);
void naming_write_flag(struct naming_id id, CK_ATTRIBUTE_TYPE type);

#define ASSERT_SAME_ID(one, other) ck_assert_mem_eq((one).base, (other).base, OBJECT_ID_SIZE)

#endif
