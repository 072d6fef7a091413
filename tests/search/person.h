/* A person who sends requests: what she has, and how she makes one move.
 *
 * Some steps are free, so that they do not count for the depth. After each move she logs in with
 * every PIN and password that she knows. She joins a node with each token that she gets, opens what
 * was wrapped, and opens each backup that is sealed to her own secret. */
#ifndef QH_TESTS_SEARCH_PERSON_H
#define QH_TESTS_SEARCH_PERSON_H

#include "hsm/ticket.h"
#include "proto/quadhsm.pb-c.h"
#include "tests/search/survey.h"

#define PERSON_LOGINS_MAX 24u
#define PERSON_SESSIONS_MAX 4u
#define PERSON_SESSION_SIZE_MAX 1024u
#define PERSON_NAMED_MAX 4u
#define PERSON_KEYS_MAX 112u

/* A request with fixed arguments. In it, $X is the id of the thing with the label or place X. Other
 * names begin with kept/ and until/ (in the trash), revision/, backup-key/ and backup-value/. */
struct move {
    const char *words;     /* completes "Anna ..." */
    const char *partition; /* the name of Request.partition, or NULL */
    const char *request;   /* as in message.h; NULL: she waits for a month */
    const char *never;     /* why the node may always refuse it, or NULL */
};

struct person_login {
    enum hsm_role role;
    uint8_t partition[PARTITION_ID_SIZE];
    char user[USER_NAME_LENGTH_MAX + 1];
    uint64_t credential; /* a digest of what ends the ticket when it changes */
    size_t ticket_size;
    uint8_t ticket[TICKET_SIZE_MAX];
};

struct person_session {
    struct thing thing;
    size_t size;
    uint8_t sealed[PERSON_SESSION_SIZE_MAX];
};

/* A key that the cluster has had. */
struct person_key {
    uint8_t id[OBJECT_ID_SIZE];
    uint64_t secret; /* as in struct thing */
};

/* It has no pointers to memory of its own, so an assignment copies it. */
struct person {
    const char *officer; /* the name of her key for approvals */
    const char *pins[2];
    char client[CLIENT_NAME_LENGTH_MAX + 1]; /* the newest that she has as an administrator */
    const struct survey *backup;             /* the old backup whose records she can send */
    unsigned login_count, session_count, key_count;
    struct person_login logins[PERSON_LOGINS_MAX];
    struct person_session sessions[PERSON_SESSIONS_MAX];
    struct person_key keys[PERSON_KEYS_MAX]; /* the first one of each id that she has seen */
};

/* What a move has shown. The rig's log has the rest. */
struct outcome {
    enum qh_err err;
    char detail[160];
    unsigned operation;  /* Quadhsm__Request.op_case; 0: she waited */
    const char *request; /* as in struct move */
    char client[CLIENT_NAME_LENGTH_MAX + 1];
    struct person_login login; /* that the node looked at; role HSM_ROLE_NONE: none */
    unsigned named_count;
    struct thing named[PERSON_NAMED_MAX]; /* the objects in the request; for a session object, */
    bool in_session[PERSON_NAMED_MAX];    /* this is set */
    unsigned uses_before;                 /* as in struct rig_answer */
    unsigned learned;                     /* the watched keys whose bytes she has seen */
    uint64_t listed;                      /* the things that a list has shown: bits 1 << index */
    bool learned_master_key;
    bool gained_session;
    bool verified; /* a key has judged her signature, though the answer is an error */
};

/* Make @move in the state of @survey, with the first of her logins that the node accepts, or with
 * none. If it needs an approval and she @insists, she signs all open approvals twice and tries
 * again. Returns false if the move names something that does not exist, or if a survey might have
 * no room for what it makes. She then sends nothing. */
bool person_move(struct person *person, const struct survey *survey, const struct move *move,
                 bool insists, struct outcome *ret_outcome);

/* The request of @move without a login, or NULL where person_move() returns false.
 * Owns: wire_message_free(). */
Quadhsm__Request *person_request(const struct person *person, const struct survey *survey,
                                 const struct move *move);

/* The value of $@name in a move. It is valid until the next call. */
bool person_look_up(const struct person *person, const struct survey *survey, const char *name,
                    struct bytes *ret_value);

/* Log in with everything that she knows. */
void person_log_in(struct person *person);

/* Note the keys of @survey whose ids are new to her. */
void person_note_keys(struct person *person, const struct survey *survey);
/* The first key that she has seen with this id, or NULL. */
const struct person_key *person_key(const struct person *person, const uint8_t id[OBJECT_ID_SIZE]);

/* Sign all incomplete approvals with the key of @officer. */
void person_sign(const struct person *person, const char *officer);

/* Equal for persons that differ only in random bytes. Her logins follow from the store. */
uint64_t person_digest(const struct person *person);

#endif
