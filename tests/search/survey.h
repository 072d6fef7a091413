/* Reads the store as somebody with the master key would. The oracle compares two surveys, and the
 * search merges states with equal digests. */
#ifndef QH_TESTS_SEARCH_SURVEY_H
#define QH_TESTS_SEARCH_SURVEY_H

#include "base/key_name.h"
#include "hsm/directory.h"
#include "tests/search/known.h"

#define SURVEY_THINGS_MAX 40u
#define SURVEY_USERS_MAX 6u
#define SURVEY_RIGHTS_MAX 8u
#define SURVEY_PATH_ROOM 32u
#define SURVEY_LIVE UINT64_MAX

/* An object or a partition. */
struct thing {
    char name[PARTITION_NAME_LENGTH_MAX + 1]; /* of an object: its label */
    /* Of a name object NAME:versions, and of a part NAME:vN, NAME:public:vN or NAME:hmac:vN,
     * whatever its label is. Other things have none. */
    char place[PARTITION_NAME_LENGTH_MAX + 1];
    uint8_t id[OBJECT_ID_SIZE];
    uint8_t partition[PARTITION_ID_SIZE]; /* of a partition: its own id */
    bool is_object;
    bool marked; /* CKA_QUADHSM_APPROVAL; an approval is for such a key */
    bool ended;  /* a key that never signs or encrypts again */
    bool disabled;
    bool wraps;                  /* or unwraps */
    bool pending;                /* CKA_QUADHSM_PENDING */
    uint64_t purpose;            /* CKA_QUADHSM_PURPOSE, or 0 */
    char path[SURVEY_PATH_ROOM]; /* its folder, a slash, and its name or else its label */
    uint64_t secret;             /* a digest of the bytes of a secret or private key; otherwise 0 */
    uint64_t key_name;           /* a digest of its name, or 0 */
    uint64_t series;             /* a digest of what tells names of one spelling apart */
    uint64_t version;            /* of a name object: the newest */
    enum key_name_part part;     /* KEY_NAME_PARTS: it is no part of a version */
    uint64_t min_decrypt, min_encrypt; /* of a name object */
    unsigned holds;                    /* the watched keys whose bytes it has */
    size_t size;                       /* of the key, in bytes */
    uint64_t until_unix_s;             /* SURVEY_LIVE, or the end of its time in the trash */
    uint64_t digest;
    uint64_t revision;
    struct bytes key, value; /* of its record; valid while the store has the record */
};

/* A named co of the partition "apps". */
struct survey_user {
    char name[USER_NAME_LENGTH_MAX + 1];
    bool is_limited, has_password;
    unsigned right_count;
    struct {
        char pattern[SURVEY_PATH_ROOM]; /* for the path of a thing */
        unsigned uses;
    } rights[SURVEY_RIGHTS_MAX];
};

/* What decides who controls the cluster. Each number is a digest of what its comment names. */
struct control_facts {
    uint64_t officers; /* names and keys of the officers, and the passwords of the others */
    uint64_t policy;
    uint64_t clients;  /* the clients of the other officers */
    uint64_t recovery; /* the recovery key */
    uint64_t unlock;   /* how restarted nodes get the master key */
    uint64_t members;
};

struct survey {
    /* Equal for states that differ only in random bytes, counters, events and stored answers. */
    uint64_t digest;
    uint64_t unix_s;
    unsigned thing_count;
    struct thing things[SURVEY_THINGS_MAX];
    struct control_facts control;
    unsigned node_count, witness_count;
    bool shares_are_annas;
    bool zeroized; /* the nodes have the order to destroy the cluster */
    /* The limits of the audit trail, and the number of its oldest block. */
    uint64_t events_max, officer_events_max, oldest_block;
    unsigned credential_count;                   /* of the users of apps */
    char credential[2 * CREDENTIAL_ID_SIZE + 1]; /* the id of one of them */
    unsigned user_count;
    struct survey_user users[SURVEY_USERS_MAX];
    unsigned issuer_count;
    uint8_t issuer[ISSUER_ID_SIZE]; /* the id of the first */
    bool has_rules;
    struct rules rules;               /* of the partition "apps" */
    uint8_t approval[OBJECT_ID_SIZE]; /* of uses, which others have signed */
    bool has_approval;
};

/* Call this before a new cluster is built. */
void survey_reset(void);

/* Survey the rig's store. */
void survey_take(struct survey *ret_survey);

/* Does @thing last longer than @other, which may be NULL? Of two that end together, the one that
 * was written later does. */
bool survey_outlasts(const struct thing *thing, const struct thing *other);
/* The thing of this name or place that lasts longest, or NULL. */
const struct thing *survey_find(const struct survey *survey, const char *name);
/* The same among the things in the trash. */
const struct thing *survey_find_kept(const struct survey *survey, const char *name);
/* The thing with this id that lasts longest, or NULL. */
const struct thing *survey_find_id(const struct survey *survey, const uint8_t id[OBJECT_ID_SIZE]);

/* Open a session object of @partition. */
void survey_session(const uint8_t partition[PARTITION_ID_SIZE], struct bytes sealed,
                    struct thing *ret_thing);

#endif
