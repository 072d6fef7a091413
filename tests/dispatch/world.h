/* The clusters that get the generated requests, and the users who send them. All worlds have the
 * same keys, names and users, so one request fits each of them. */
#ifndef QH_TESTS_DISPATCH_WORLD_H
#define QH_TESTS_DISPATCH_WORLD_H

#include "tests/search/rig.h"

enum world {
    WORLD_OPEN,      /* apps lets keys leave, and records each use */
    WORLD_APPROVALS, /* all kinds need approvals, some keys are marked, and apps counts uses */
    WORLD_STRICT,    /* apps has the rules for FIPS and fixed keys, and no room for objects */
    WORLD_FROZEN,
    WORLD_OLDER, /* the format version lacks the newer features */
    WORLDS
};

extern const char *const world_names[WORLDS];

struct world_user {
    const char *name;
    const char *client;            /* or one of the two words below */
    const char *partition, *login; /* as in struct move; NULL: there is no login */
};

extern const char world_joiner[], world_root[];
extern const struct world_user world_users[];
extern const unsigned world_user_count;

/* Build all worlds, and fill the pools of values. This opens the rig. */
void world_open(void);
/* Put the rig into this world, as it was built. */
void world_enter(enum world world);
/* The records of a node that has missed the last changes of WORLD_OPEN. */
const struct rig_saved *world_before(void);

struct principal world_principal(unsigned user);
struct bytes world_ticket(unsigned user);
/* Let two officers sign all open approvals. */
void world_approve(void);

/* Make a request as in struct move, for the world that the rig is in. NULL: a name is not known.
 * Owns: wire_message_free(). */
Quadhsm__Request *world_request(const char *partition, const char *text);

/* Words for requests. */
#define WORLD_AES "CKA_CLASS:CKO_SECRET_KEY CKA_KEY_TYPE:CKK_AES"
#define WORLD_GCM(at) \
    at "mechanism.type=CKM_AES_GCM " at "mechanism.iv=twelve-bytes " at "mechanism.tag_bits=128"
#define WORLD_OAEP "mechanism.hash=CKM_SHA256 mechanism.mgf=CKG_MGF1_SHA256"
#define WORLD_TOKEN "qht_BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBA"

#endif
