/* Says which voter is the better leader. Elections, hand-overs and repair have no other judge. Pure
 * functions.
 *
 * The class comes first, then the region, and then the order of the membership, which is the same
 * on all nodes. */
#ifndef QH_GLUE_LEAD_ORDER_H
#define QH_GLUE_LEAD_ORDER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/disk_state.h"

/* What this node knows of a member, which may be the node itself. */
struct lead_member {
    uint64_t id;
    bool leads; /* It is this node, which leads. */
    /* From the records: */
    unsigned region; /* its place among the preferred regions; the others share the last place */
    bool drained;
    bool leaving; /* It is demoted or removed, or it is this node and stops. */
    bool witness;
    /* From its reports: */
    bool locked;     /* Entries need a MAC, and it lacks the key. */
    bool outlier;    /* Its records differ from those of the others. */
    bool doubtful;   /* Its disk may have been rolled back. */
    bool refuses;    /* It has entries that the leader lacks, and has stopped voting. */
    bool stalled;    /* Its disk has stalled, or cannot be written. */
    bool unwritable; /* the second case */
    enum disk_space space;
    bool held_back; /* It has lately stood still or resigned as leader. */
    bool catching_up;
    bool ended;    /* It has destroyed its keys. */
    bool cut;      /* It misses a voter that this node hears. */
    bool isolated; /* It hears no majority. */
    bool stuck;    /* Its proposals to this node get no answer. */
    /* From this node or from the leader: */
    bool connected; /* to this node */
    bool heard;     /* Its reports arrive. */
    bool late;      /* It does not store the leader's entries in time. */
};

/* From the best to the worst. */
enum lead_class {
    LEAD_GOOD,
    LEAD_SHAKY,    /* It is held back, or its space is low. */
    LEAD_DRAINED,  /* It is drained, or short of space. */
    LEAD_LEAVING,  /* It will soon have no vote. */
    LEAD_STALLED,  /* Changes would be slow. */
    LEAD_STAND_IN, /* It is a witness or locked, and can only pass on the entries that it has. */
    LEAD_OUTLIER,  /* It passes on no entries either. */
    LEAD_UNABLE,   /* It is silent, late, far behind, doubtful, cut off, or cannot write. */
};

/* A leader is judged more mildly, so that the leadership does not move at each small fault. Low
 * space does not count for it. Its disk, its links and its standstills
 * have rules of their own (leader.h, withdrawal.h), which wait for evidence. */
enum lead_class lead_class(const struct lead_member *member);

/* Returns true if @a comes before @b. Both must be in one array, in the order of the membership. */
bool lead_comes_before(const struct lead_member *a, const struct lead_member *b);

/* Returns true if the member could make changes as leader, whether or not it is heard now. */
bool lead_could_append(const struct lead_member *member);
/* Returns true if the member has found that it cannot store entries. */
bool lead_has_own_fault(const struct lead_member *member);
/* Returns true if the member stores entries in time. */
bool lead_stores(const struct lead_member *member);
/* Returns true if an officer may name the member as the next leader. */
bool lead_may_take_over(const struct lead_member *member);
/* Returns true if the member should get a vote, or the leadership for the sake of its region. A
 * witness may be fit for a vote. */
bool lead_is_fit(const struct lead_member *member);

#endif
