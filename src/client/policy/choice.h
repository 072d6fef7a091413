/* Chooses the node for the next request. It has no side effects.
 *
 * Nodes are compared by class first: ready nodes that answer and are current come first. Then the
 * preferred region counts, then the expected time. The current node is replaced only by a node that
 * is clearly better, so that calls do not alternate between two similar nodes. */
#ifndef QH_CLIENT_POLICY_CHOICE_H
#define QH_CLIENT_POLICY_CHOICE_H

#include <stdbool.h>
#include <stddef.h>

#include "client/policy/health.h"

#define CHOICE_NONE SIZE_MAX
/* Another node replaces the current one if its expected time is at most this fraction, and less by
 * at least this many ms. */
#define CHOICE_MARGIN_RATIO 0.8
#define CHOICE_MARGIN_MS 0.5
/* If calls are spread over several nodes, all nodes count as near that are at most this much slower
 * than the fastest one. */
#define CHOICE_NEAR_RATIO 1.5
#define CHOICE_NEAR_MS 1.0

enum choice_class {
    CHOICE_READY,
    CHOICE_DOUBTFUL, /* late, stuck, or it has never answered; worth a try */
    CHOICE_BEHIND,   /* it serves, but another node has newer data or a leader */
    CHOICE_UNABLE,   /* it answers, but said that it cannot serve */
    CHOICE_DOWN
};

struct choice_candidate {
    enum choice_class class;
    bool near; /* in the preferred region; true if none is preferred */
    double expected_ms;
    unsigned in_flight; /* calls of this handle at this node */
    bool excluded;      /* tried already, or a second address of a listed node */
};

/* If @change is true, nodes that know a leader come before those that do not, also during an
 * election. @outdone is the result of health_is_outdone() for any other node. */
enum choice_class choice_classify(const struct health *health, bool change, bool outdone,
                                  uint64_t now_ms);

/* The best candidate that is not excluded, or CHOICE_NONE. @current is the node in use, or
 * CHOICE_NONE. */
size_t choice_best(const struct choice_candidate *candidates, size_t count, size_t current);

/* The near node with the fewest calls. @turn is a growing number, so that equal nodes alternate. */
size_t choice_spread(const struct choice_candidate *candidates, size_t count, size_t turn);

#endif
