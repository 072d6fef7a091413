/* Turns a backup into the records of a restored cluster, in memory. `quadhsm backup restore`
 * writes the result to a data directory (node/recovery/restore.h), and `quadhsm backup verify`
 * discards it. Both run this code, so they cannot disagree about a file.
 *
 *   restored_read()   loads the records, and checks that the backup's key opens them
 *   restored_judge()  tells whether the owner's cluster made the backup
 *   restored_found()  makes one node the only member, issues its certificate, and adds the event
 *                     "cluster_restore" to the audit trail, whose numbers jump (audit_jump.h)
 *
 * Pure. Thread: one at a time. */
#ifndef QH_HSM_RESTORED_H
#define QH_HSM_RESTORED_H

#include <stdint.h>

#include "crypto/audit/chain.h"
#include "crypto/pki/pki.h"
#include "crypto/recovery/backup_file.h"
#include "hsm/directory.h"
#include "hsm/generation.h"

/* Tells whether a backup comes from the owner's cluster. The maker of a backup is named by an audit
 * key: the key of its signature, or the key that is derived from the master key in the file.
 * Anybody can make a file with keys of their own, so only a comparison with something that the
 * owner holds proves the origin. That is the audit key itself, or a recovery secret that is bound
 * to it (crypto/recovery/recovery.h).
 *
 * Pure. Thread: any. */
enum backup_origin {
    BACKUP_ORIGIN_UNPROVED,  /* there is nothing to compare */
    BACKUP_ORIGIN_BY_KEY,    /* the maker has the trusted key */
    BACKUP_ORIGIN_BY_SECRET, /* the recovery secret is bound to the maker */
    BACKUP_ORIGIN_FOREIGN    /* the comparison has failed */
};

/* Each argument may be NULL. @maker and @trusted are public audit keys. @trusted overrules
 * @recovery, because an owner may use one secret for several clusters. */
enum backup_origin backup_origin_judge(const uint8_t *maker, const uint8_t *trusted,
                                       const struct secret *recovery);

bool backup_origin_is_proved(enum backup_origin origin);

/* Return what is wrong if the file has no signature although its format always has one, or NULL.
 * Owns: static storage. */
const char *backup_origin_check_head(const struct backup_file_head *head);

/* The generation of a restored cluster is a multiple of this number. */
#define RESTORED_GENERATIONS GENERATIONS_PER_MS
/* A restore assumes that no cluster makes more changes than this in a millisecond, on average. */
#define RESTORED_REVISIONS_PER_MS 100u

/* The position of a restored cluster in the history that clients see. Nodes refuse every other
 * generation, and clients follow the highest. Applications that outlive a cluster wait for the
 * highest revision that they have seen. */
struct restored_rank {
    uint64_t generation, revision;
};

/* Choose the rank for a restore of @head at this time. It is above that of the backup, whatever the
 * clock says. Two restores know nothing of each other, so the rank grows with the clock: the later
 * restore outranks the earlier one. If the clock is of no use, the rank is random. */
struct restored_rank restored_rank(const struct backup_file_head *head, uint64_t now_unix_ms);

/* The numbers of things in the backup that a restored cluster does not have. */
struct restored_left_out {
    uint64_t nodes;           /* they belong to the old generation */
    uint64_t join_tokens;     /* they were for the old cluster */
    uint64_t approvals;       /* they may have been spent after the backup */
    uint64_t damaged_records; /* partitions, users, clients and others that do not open */
    uint64_t damaged_objects;
};

struct restored { /* all zero at first */
    struct backup_file_head head;
    char id[BACKUP_FILE_ID_ROOM];
    uint64_t now_unix_ms; /* the time of the restore */
    struct restored_rank rank;
    struct restored_left_out left_out;
    bool was_frozen; /* when the backup was made; @directory tells whether the freeze stays */
    struct secret *cmk;
    struct keyring *keyring;
    struct store *store;
    struct directory *directory;          /* as stored in the backup */
    uint8_t audit_key[AUDIT_PUBLIC_SIZE]; /* of the cluster that made the backup */
    enum backup_origin origin;            /* from restored_judge() */
    /* From restored_found(). */
    struct secret *node_key;
    struct buffer ca_cert, node_cert;
    struct buffer former_roots, cross_certificates; /* as in the record Authority */
    const char *problem; /* after an error: what is wrong with the file, or NULL; static storage */
};

/* Read the whole backup. @reader has read only the head.
 * Errors: QH_EVERSION, QH_EPIN (the file needs another secret), QH_ECORRUPT, QH_ENOMEM, QH_ESYSTEM,
 *         those of the reader's function.
 * Owns:   restored_close(), whatever is returned. */
QH_RESULT restored_read(struct restored *restored, struct backup_reader *reader,
                        const struct secret *recovery, uint64_t now_unix_ms);

/* Set @origin with backup_origin_judge(). Errors: QH_ESIGNATURE (the backup is foreign). */
QH_RESULT restored_judge(struct restored *restored, const uint8_t *trusted,
                         const struct secret *recovery);

/* Replace the nodes of the backup by @self, and make its key and certificate. Call this once.
 * Errors: QH_ECORRUPT, QH_ELIMIT (the records do not fit into a snapshot), QH_ENOMEM, QH_ESYSTEM,
 *         those of pki_issue_node(). */
QH_RESULT restored_found(struct restored *restored, const struct directory_node *self,
                         uint64_t now_unix_s);

/* The record that marks @node as removed, without its kind. It borrows the texts of @node. */
Qhrec__RemovedNode restored_removed_node(const struct directory_node *node);

void restored_close(struct restored *restored);

#endif
