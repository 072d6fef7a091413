/* Judges whether a cluster has what production needs, for `quadhsm doctor`. Each need is a row of
 * the table `needs`. Pure. Thread: any. */
#ifndef QH_HEALTH_NEEDS_H
#define QH_HEALTH_NEEDS_H

#include "health/access.h"
#include "health/verdict.h"

#define NEED_COMMANDS_MAX 3u
#define NEED_TEXT_ROOM 1024u

/* Where a node has its unlock key: UnlockPlace of proto/quadhsm.proto, with the same numbers. */
enum needs_place {
    NEEDS_PLACE_UNKNOWN,
    NEEDS_PLACE_DATA_DISK,
    NEEDS_PLACE_APART,
    NEEDS_PLACE_NO_FILE,
    NEEDS_PLACE_VOLATILE,
    NEEDS_PLACE_LOST,
    NEEDS_PLACE_TWO,
    NEEDS_PLACE_NO_DISK,
};

/* The command's knowledge about the cluster. A field that ends in _unknown is NULL if the fields
 * after it are valid, and otherwise says why they are not. */
struct needs_facts {
    struct facts cluster;
    struct verdict verdict;
    const char *recovery_unknown;
    bool has_recovery;
    const char *keep_unknown;
    uint32_t keep_s;
    const char *backup_unknown; /* about cluster.copy */
    const char *unsaved_unknown;
    uint64_t unsaved_keys;
    const char *officers_unknown;
    unsigned officers;
    unsigned approvers, approvals_needed; /* officers with a key; 0: approvals are off */
    bool has_shares;                      /* false if that is not known */
    struct {
        const char *place_unknown;
        enum needs_place place;
    } unlock[NODES_MAX];       /* in the order of cluster.nodes */
    const char *ca_file;       /* of this client */
    enum access_anchor anchor; /* looked at only after a reseal */
    bool in_pod;               /* The command runs on Kubernetes. */
};

/* From best to worst. */
enum need_state { NEED_MET, NEED_UNKNOWN, NEED_LACKING };

struct need_cure {
    const char *advice; /* NULL: none. It may point into the facts. */
    /* These commands meet a need that is lacking. Words in capitals are the reader's choice. */
    const char *commands[NEED_COMMANDS_MAX + 1]; /* ends with NULL */
};

struct need_result {
    enum need_state state;
    char what[NEED_TEXT_ROOM];
    struct need_cure cure, alternative;
    const char *deploy[NEED_COMMANDS_MAX + 1]; /* the lines of a deploy file that do the same */
    struct need_cure pods; /* for a cluster of the Helm chart, if the cures above do not fit it */
};

struct need {
    const char *name; /* in JSON; it never changes */
    void (*judge)(const struct needs_facts *facts,
                  struct need_result *result); /* @result is zero */
};

/* In the order in which an operator can meet them. The last row has no name. */
extern const struct need needs[];

/* Judge one need, and keep only the cures that fit the place where the cluster runs. */
void needs_judge(const struct need *need, const struct needs_facts *facts,
                 struct need_result *ret_result);

#endif
