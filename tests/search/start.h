/* Builds the cluster in which a search begins, with ordinary requests. start.c describes it. */
#ifndef QH_TESTS_SEARCH_START_H
#define QH_TESTS_SEARCH_START_H

#include "tests/search/person.h"
#include "tests/search/rig.h"

#define START_PIN "annas-first-pin"   /* of her role */
#define START_OWN_PIN "annas-own-pin" /* that she sets where she can */
#define START_OTHERS_PIN "the-others-pin"

#define START_RIGHT(uses, pattern) " rights.rights.pattern=" pattern " rights.rights.uses=" uses
/* clang-format off */
#define START_ANNAS_RIGHTS \
    START_RIGHT("encrypt,manage", "data") START_RIGHT("decrypt,manage", "plain") \
    START_RIGHT("encrypt,manage", "readable") START_RIGHT("use,export", "extractable") \
    START_RIGHT("create", "fresh") START_RIGHT("all", "made*")
/* clang-format on */
#define START_LIMITED "limited_user_add role=CO name=anna password=" START_PIN

#define START_KIND(name) (1u << QUADHSM__APPROVAL_KIND__APPROVAL_##name)
#define START_ALL_KINDS                                                                   \
    (START_KIND(DELETE) | START_KIND(LOOSEN) | START_KIND(EXPORT) | START_KIND(RESTORE) | \
     START_KIND(RECOVER) | START_KIND(NODES) | START_KIND(OFFICERS))

/* The moves about names and rights would multiply all others, so they have small clusters of their
 * own. */
enum start_world { START_CLUSTER, START_NAMES, START_RIGHTS, START_WORLDS };

/* The one role that Anna has. In the world of names she is so and po besides. */
struct start_role {
    const char *name;
    struct move given; /* how Ben gives it to her; without a request: she has no login */
    enum start_world world;
    bool fixes_keys; /* apps has the rule fixed-keys; only in the world of rights */
};

struct start_policy {
    const char *name;
    unsigned kinds; /* bits 1 << ApprovalKind, as `--for` gives them; 0: approvals are off */
    /* The second start: the period for undoing is 0, and the partition vault forbids resets. Either
     * would hide the absence of another guard. */
    bool second;
    unsigned small_worlds; /* those in which this policy makes a difference: bits 1 << world */
};

/* The whole state of a search. */
struct state {
    struct rig_saved rig;
    struct survey survey;
    struct person anna;
};

/* Only the newest start is valid. Owns: rig_saved_close(&ret_state->rig). */
void start_build(const struct start_role *role, const struct start_policy *policy,
                 struct state *ret_state);

#endif
