/* Judges what a cluster can still lose: how many more nodes, and which regions.
 * Pure. Thread: any. */
#ifndef QH_NODE_OUTLOOK_H
#define QH_NODE_OUTLOOK_H

#include <stdbool.h>

#include "base/limits.h"
#include "base/node_kind.h"

struct outlook_member {
    const char *region; /* "" if it is not known */
    bool voter;
    enum node_kind kind;
    bool answers;
};

/* The operations that still work after a loss. */
enum outlook_rest {
    OUTLOOK_ALL,    /* keys can be used and changed */
    OUTLOOK_KEYS,   /* keys can be used; changes wait */
    OUTLOOK_NOTHING /* no node with keys is left */
};

struct outlook_region {
    const char *name;
    enum outlook_rest rest; /* if the whole region is lost */
};

struct outlook {
    enum outlook_rest now;
    unsigned spare;      /* voters that can be lost, in the worst case, while changes still work */
    unsigned spare_keys; /* nodes that can be lost, in the worst case, while keys still work */
    unsigned region_count;
    struct outlook_region regions[NODES_MAX]; /* only if there are several */
};

void outlook_judge(const struct outlook_member members[], unsigned count,
                   struct outlook *ret_outlook);

#endif
