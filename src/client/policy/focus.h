/* Chooses the few nodes of a large cluster that a handle pings and stays connected to, and limits
 * how fast the handle tries others. cluster/scout.h applies the choice. Pure functions. */
#ifndef QH_CLIENT_POLICY_FOCUS_H
#define QH_CLIENT_POLICY_FOCUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define FOCUS_SMALL_MAX 6u /* in a cluster with no more nodes that serve, all are in focus */
#define FOCUS_NEAREST 3u
#define FOCUS_SPARES 2u /* each in a further region, because the nearest may fail together */
#define FOCUS_NODES (FOCUS_NEAREST + FOCUS_SPARES)
/* A node is worth a handshake only if it promises to be nearer by this factor and this time. */
#define FOCUS_MARGIN_RATIO 1.25
#define FOCUS_MARGIN_MS 5.0
#define FOCUS_VISIT_MS                                                         \
    250u /* between two handshakes with new nodes, after the first FOCUS_NODES \
          */

enum focus_grade {
    FOCUS_GOOD,   /* it serves and is current, or nothing speaks against that */
    FOCUS_BEHIND, /* it serves, but has old data or no leader */
    FOCUS_BAD,
    FOCUS_EXCLUDED
};

struct focus_candidate {
    const char *region; /* "": unknown */
    double distance_ms;
    enum focus_grade grade;
    bool preferred; /* in the configuration's region */
    bool untried;   /* the handle would have to connect, so the margin applies */
    bool chosen;    /* the result */
};

/* Choose the @nearest best candidates, and then @spares from regions that have no chosen node. */
void focus_choose(struct focus_candidate *candidates, size_t count, unsigned nearest,
                  unsigned spares);
/* Also choose all good candidates over which rank_nodes() might spread the calls. */
void focus_widen(struct focus_candidate *candidates, size_t count);

/* A token bucket for handshakes. All zero at the start. */
struct focus_pace {
    uint64_t full_ms; /* when the bucket has all its tokens again */
};

/* Take a token if there is one. A few more are reserved for the @preferred region, because a new
 * handle may learn of its nodes only from the first answer. */
bool focus_pace_take(struct focus_pace *pace, bool preferred, uint64_t now_ms);

#endif
