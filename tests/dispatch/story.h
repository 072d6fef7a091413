/* Runs a few generated requests on the real dispatcher, and ends the program at a fault. A fault is
 * a crash, an assertion, a logged error, a request without exactly one well-formed answer, or a
 * change that the answer denies. Each story begins in a world as it was built. */
#ifndef QH_TESTS_DISPATCH_STORY_H
#define QH_TESTS_DISPATCH_STORY_H

#include "tests/dispatch/rows.h"
#include "tests/dispatch/stand_ins.h"

#define STORY_STEPS_MAX 4u
#define STORY_EDITS_MAX 40u
#define STORY_SIZE_MAX 65536u

/* The state of the node: 0 is well, then follow the lags of the rig, and then the troubles. */
#define STORY_STATES (RIG_LAGS + TROUBLES - 1)

enum manner {
    MANNER_ONCE,
    MANNER_IN_BLOCKS, /* unpacked as at the client port; otherwise each field has its own memory */
    MANNER_REPEATED,  /* sent again after its answer, with the same request id */
    MANNER_DOUBLED,   /* sent twice at once, with the same request id */
    MANNER_RACING,    /* sent twice at once, with two request ids */
    MANNER_APPROVED,  /* sent again after officers have signed */
    MANNER_SAME_ID,   /* it has the request id of the step before */
    MANNER_BESIDE_NEXT, /* sent at once with the next step */
    MANNER_DAYS_LATER,  /* all tickets have expired */
    MANNERS
};

struct edit {
    uint8_t place;
    uint16_t value;       /* as in values_at() */
    struct bytes literal; /* if it is not empty, it replaces the value's number and bytes */
};

struct step {
    unsigned row, user, state;
    enum manner manner;
    unsigned edit_count;
    struct edit edits[STORY_EDITS_MAX];
};

struct story {
    enum world world;
    unsigned step_count;
    struct step steps[STORY_STEPS_MAX];
};

/* What became of the last request. */
struct ending {
    enum qh_err err;
    bool well_formed; /* It fits its shape. */
    bool authorized;  /* It also got beyond its login. */
    uint64_t kind;    /* Equal for answers with the same error, advice, result and writes. */
    uint64_t request; /* Equal for equal requests. */
    unsigned work;    /* of the whole story, roughly in reading requests */
};

/* Build the worlds and the rows. Call this first, and once. */
void story_open(void);
struct ending story_run(const struct story *story);
/* From now on, print each request and its answer. */
void story_narrate(void);

/* All bytes are a story. It borrows its literals from @bytes. */
void story_decode(struct bytes bytes, struct story *ret_story);
size_t story_encode(const struct story *story, uint8_t ret_bytes[STORY_SIZE_MAX]);

#endif
