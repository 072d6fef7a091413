/* Turns a backup into one whose secrets are all new (doc/internals/reseal.md). A cluster that is
 * restored from the result believes nothing because of an old secret, except what hsm/former.h
 * allows. Ids, revisions and the plaintext of objects stay.
 *
 *   reseal_new()      checks that each record has a row in hsm/record_kinds.h and opens, makes the
 *                     secrets, and puts the records that a reseal makes into the old store
 *   reseal_write()    opens each record of that store, and seals it into the new file
 *   reseal_compare()  checks that the file, as a restore reads it, has the same plaintexts
 *
 * The last step compares a hash, so the caller can release the old records first, and never has two
 * stores in memory. Pure except for random numbers. Thread: one at a time. */
#ifndef QH_HSM_RESEAL_RESEAL_H
#define QH_HSM_RESEAL_RESEAL_H

#include "hsm/reseal/stolen.h"
#include "hsm/restored.h"

enum reseal_members { RESEAL_MEMBERS_AS_BEFORE, RESEAL_MEMBERS_ALLOW, RESEAL_MEMBERS_DENY };

struct reseal_wish {
    bool stolen;
    uint32_t grace_s;
    bool drop_damaged;
    enum reseal_members members; /* whether members give the master key to restarted nodes */
    const char *const *revoked;  /* the different names of clients */
    size_t revoked_count;
    struct bytes ca_cert;             /* DER */
    const struct secret *ca_key;      /* of the owner's authority; NULL: one is generated */
    const struct secret *so_password; /* the new shared password; NULL: one is generated */
    /* Each of these two raises the result to the format version of its feature. */
    const struct stolen_list *hosts; /* for stolen_note(); may be NULL */
    bool pending;                    /* The new secrets are not handed out (custody.h). */
    bool finalize;                   /* The result may have a newer version than a held backup. */
    /* If this is set, nothing is made: the result gets the secrets of this other backup of the
     * cluster. Its keys are exposed unless both backups come after the same theft. */
    const struct restored *like;
};

/* What the owner must keep or know. With reseal_wish.like, the three secrets are NULL. */
struct reseal_made {
    struct secret *recovery;
    struct secret *unlock;      /* NULL: the cluster has no unlock shares */
    struct secret *so_password; /* NULL: the role has no shared password, or the wish has it */
    struct stolen_list *hosts;  /* all that the result bans or has forgiven */
    unsigned unlock_needed, unlock_count;
    bool unlock_by_member;
    struct buffer ca_cert; /* DER */
    bool had_owner_authority;
    uint8_t audit_key[AUDIT_PUBLIC_SIZE];
    uint8_t backup_key[RECOVERY_PUBLIC_SIZE];
    unsigned reseals; /* including this one */
    bool exposes;     /* Keys, PINs and credentials are marked. */
    uint64_t record_count, damaged_count;
    char damaged[160]; /* the counts of damaged records by their kinds, as in "2 of o/, 1 of w/" */
};

struct reseal;

/* @old is as restored_read() has left it. Its store is changed, also after an error, and serves
 * only this reseal from then on.
 * Errors: QH_EVERSION (a record of an unknown kind), QH_ECORRUPT (a damaged record), QH_ENOTFOUND
 *         (a client to revoke, a host), QH_ELIMIT (hosts), QH_EPINRANGE (the password),
 *         QH_EREFUSED (it would break an invariant or a hold, or @wish->like does not
 *         fit), QH_EINVAL (the owner's authority), QH_ENOMEM, QH_ESYSTEM. *ret_detail may say what
 *         to do (base/explain.h).
 * Owns:   reseal_free(). @old must stay until reseal_write() has returned. */
QH_RESULT reseal_new(struct restored *old, const struct reseal_wish *wish,
                     struct reseal **ret_reseal, const char **ret_detail);
void reseal_free(struct reseal *reseal); /* NULL is allowed */
const struct reseal_made *reseal_made(const struct reseal *reseal);

/* Pass the new file to @put, piece by piece. Errors: QH_ENOMEM, QH_ESYSTEM, those of @put. */
typedef enum qh_err (*reseal_put)(void *data, struct bytes piece);
QH_RESULT reseal_write(struct reseal *reseal, reseal_put put, void *data);

/* @result is as restored_read() has left it. Errors: QH_ECORRUPT, QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT reseal_compare(const struct reseal *reseal, const struct restored *result);

/* Does the secret @unlock open the master key of @result? Errors: the same. */
QH_RESULT reseal_check_unlock(const struct restored *result, const struct secret *unlock);

#endif
