/* A copy-on-write B-tree of records with reference counts, ordered by key or by expiry.
 *
 * A shared root stands for an immutable tree: before a writer changes a node that another tree also
 * uses, it copies this node, from the root down. Inner nodes store the number of records in each
 * subtree, so a rank costs O(log n).
 *
 * Thread: only one thread may change and share a tree. Another thread may find, rank and visit in a
 * tree that was shared for it, and release it, while the owner changes its own tree. */
#ifndef QH_STORE_TREE_H
#define QH_STORE_TREE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "store/record.h"

struct tree_node;

enum tree_order {
    TREE_BY_KEY,
    TREE_BY_EXPIRY /* expires_at, then key */
};

/* The empty tree has no root. A shared tree is a plain copy of this structure. */
struct tree {
    struct tree_node *root;
    enum tree_order order;
};

/* A place between two records, in TREE_BY_KEY order. */
enum tree_side {
    TREE_BEFORE_KEY,    /* before @key, if it is there */
    TREE_AFTER_KEY,     /* after @key, if it is there */
    TREE_AFTER_PREFIXED /* after the last key that begins with @key */
};
struct tree_place {
    enum tree_side side;
    struct bytes key;
};

/* Take another reference to the tree. Release each one with tree_release(). */
struct tree tree_share(const struct tree *tree);
void tree_release(struct tree *tree);

uint64_t tree_count(const struct tree *tree);

/* Insert @record in the tree's order. It replaces a record that is equal in this order.
 *
 * Errors: QH_ENOMEM; the tree is then unchanged.
 * Owns:   on success the tree takes over the caller's reference to @record, and the caller gets the
 *         tree's reference to the replaced record, *ret_old (NULL: none was replaced). */
QH_RESULT tree_put(struct tree *tree, struct record *record, struct record **ret_old);
/* The same without a search, for a record that comes after all records of the tree. */
QH_RESULT tree_append(struct tree *tree, struct record *record);

/* Remove the record that is equal to @record in the tree's order.
 *
 * Errors: QH_ENOTFOUND, QH_ENOMEM; the tree is then unchanged.
 * Owns:   the caller gets the tree's reference to *ret_old, which may be @record itself. */
QH_RESULT tree_remove(struct tree *tree, const struct record *record, struct record **ret_old);

/* NULL if absent. Only for TREE_BY_KEY. */
struct record *tree_find(const struct tree *tree, struct bytes key);

/* The first in order; NULL if the tree is empty. */
struct record *tree_first(const struct tree *tree);

/* How many records are before @place. Only for TREE_BY_KEY. */
uint64_t tree_rank(const struct tree *tree, struct tree_place place);

/* Visit the records after @place in order, until @visit returns false. Only for
 * TREE_BY_KEY. */
typedef bool (*tree_visit_cb)(void *data, const struct record *record);
void tree_visit(const struct tree *tree, struct tree_place place, tree_visit_cb visit, void *data);

/* Visit all records in order, until @visit returns false. */
void tree_visit_all(const struct tree *tree, tree_visit_cb visit, void *data);

#endif
