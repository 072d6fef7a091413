/* The nodes of a tree, for tree.c and its test. */
#ifndef QH_STORE_TREE_PRIVATE_H
#define QH_STORE_TREE_PRIVATE_H

#include "store/tree.h"

#define TREE_RECORDS_MIN 15u
#define TREE_RECORDS_MAX (2 * TREE_RECORDS_MIN + 1)
#define TREE_DEPTH_MAX 16u /* 15^16 records do not fit into memory */

struct tree_child {
    struct tree_node *node;
    uint64_t total; /* records in this subtree */
};

struct tree_node {
    _Atomic uint32_t refs; /* references from parents and roots */
    uint16_t count;
    bool inner;
    struct record *records[TREE_RECORDS_MAX];
    struct tree_child children[]; /* TREE_RECORDS_MAX + 1 in an inner node, none in a leaf */
};

#endif
