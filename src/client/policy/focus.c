/* Chooses the nodes that a handle watches. */
#include "client/policy/focus.h"

#include <string.h>

#include "client/policy/rank.h"

static double cost_ms(const struct focus_candidate *candidate)
{
    return candidate->untried ? candidate->distance_ms * FOCUS_MARGIN_RATIO + FOCUS_MARGIN_MS
                              : candidate->distance_ms;
}

static bool better(const struct focus_candidate *left, const struct focus_candidate *right)
{
    if (left->grade != right->grade) {
        return left->grade < right->grade;
    }
    if (left->preferred != right->preferred) {
        return left->preferred;
    }
    return cost_ms(left) < cost_ms(right);
}

static bool has_chosen(const struct focus_candidate *candidates, size_t count, const char *region)
{
    for (size_t i = 0; i < count && region[0] != '\0'; i++) {
        if (candidates[i].chosen && strcmp(candidates[i].region, region) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns NULL if no candidate is left. */
static struct focus_candidate *next_best(struct focus_candidate *candidates, size_t count,
                                         bool elsewhere)
{
    struct focus_candidate *best = NULL;

    for (size_t i = 0; i < count; i++) {
        struct focus_candidate *candidate = &candidates[i];

        if (!candidate->chosen && candidate->grade != FOCUS_EXCLUDED &&
            (best == NULL || better(candidate, best)) &&
            !(elsewhere && has_chosen(candidates, count, candidate->region))) {
            best = candidate;
        }
    }
    return best;
}

void focus_choose(struct focus_candidate *candidates, size_t count, unsigned nearest,
                  unsigned spares)
{
    for (size_t i = 0; i < count; i++) {
        candidates[i].chosen = false;
    }
    for (unsigned i = 0; i < nearest + spares; i++) {
        struct focus_candidate *best = next_best(candidates, count, i >= nearest);

        if (best != NULL) {
            best->chosen = true;
        }
    }
}

void focus_widen(struct focus_candidate *candidates, size_t count)
{
    const struct focus_candidate *best = candidates;

    for (size_t i = 1; i < count; i++) {
        best = better(&candidates[i], best) ? &candidates[i] : best;
    }
    for (size_t i = 0; i < count; i++) {
        struct focus_candidate *candidate = &candidates[i];
        double margin_ms = candidate->untried ? RANK_NEAR_MS : FOCUS_MARGIN_MS;

        if (candidate->grade == FOCUS_GOOD && candidate->preferred == best->preferred &&
            candidate->distance_ms <= best->distance_ms * RANK_NEAR_RATIO + margin_ms) {
            candidate->chosen = true;
        }
    }
}

bool focus_pace_take(struct focus_pace *pace, bool preferred, uint64_t now_ms)
{
    uint64_t tokens = FOCUS_NODES + (preferred ? FOCUS_NEAREST : 0);
    uint64_t full_ms = (pace->full_ms > now_ms ? pace->full_ms : now_ms) + FOCUS_VISIT_MS;

    if (full_ms > now_ms + tokens * FOCUS_VISIT_MS) {
        return false;
    }
    pace->full_ms = full_ms;
    return true;
}
