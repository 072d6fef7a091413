/* What a later run of `deploy reseal` cannot learn from the hosts. It is the file
 * resealed-by-deploy in the output folder. Thread: one. */
#ifndef QH_CLI_RESEALING_JOURNAL_H
#define QH_CLI_RESEALING_JOURNAL_H

#include "cli/deploy/session.h"
#include "crypto/recovery/recovery.h"

/* The file has these numbers. Each stage but RESTORED is written before its first step. */
enum resealing_stage {
    RESEALING_NONE,
    RESEALING_PREPARING, /* Each run makes the last backup and the new secrets anew. */
    RESEALING_COMMITTED, /* A node may be wiped, so the new backup stays. */
    RESEALING_RESTORED,  /* Clients may have seen the new cluster, so there is no way back. */
    RESEALING_THAWED,    /* The new cluster may have keys that the backup lacks. */
    RESEALING_ENDED,
};

struct resealing_journal {
    uint64_t stage;                       /* enum resealing_stage */
    uint64_t number;                      /* of the folder reseal-N */
    uint64_t origin, generation, reseals; /* of the old cluster, as in struct deploy_seen */
    uint64_t revision;                    /* of its last backup */
    uint64_t theft;                       /* 1: the keys are marked as exposed */
    uint64_t stolen_count;                /* entries of deploy.stolen at that time */
    uint64_t earlier;                     /* 1: the backup of --backup was resealed */
    uint64_t ended_unix_s;
    char secret[RECOVERY_ID_ROOM];                   /* the name of the old recovery secret */
    char audit_key[2 * RECOVERY_AUDIT_KEY_SIZE + 1]; /* the old one */
    json_t *checked;           /* names of the hosts whose data the confirmed plan has judged */
    json_t *removed, *revoked; /* names of nodes and gateways that the command leaves alone */
};

/* Owns: resealing_journal_close(). */
struct resealing_journal resealing_journal_empty(void);

/* Both return an exit status. Owns: resealing_journal_close(), whatever is returned. */
int resealing_journal_load(const struct deploy *deploy, struct resealing_journal *ret_journal);
/* Enter @stage. The file is on the disk afterwards. */
int resealing_journal_save(const struct deploy *deploy, struct resealing_journal *journal,
                           enum resealing_stage stage);
void resealing_journal_close(struct resealing_journal *journal);

#endif
