/* The list of a change's compares and writes. Only change.c, which makes a transaction of it, and
 * the gates, which read its writes or replace its contents, include this header. */
#ifndef QH_NODE_CHANGE_LIST_PRIVATE_H
#define QH_NODE_CHANGE_LIST_PRIVATE_H

#include "node/control/change_list.h"

enum change_step { CHANGE_COMPARE, CHANGE_PUT, CHANGE_DELETE };

struct change_item {
    enum change_step step;
    enum txn_compare_kind kind;
    uint64_t argument;
    struct buffer key, value;
};

struct change_list {
    struct change_item *items;
    unsigned count, room;
    enum qh_err err; /* the first failure to add an item */
};

void change_list_fill(const struct change_list *list, struct txn_builder *builder);
void change_list_close(struct change_list *list);
/* Remove all items. The list can then be filled again. */
void change_list_clear(struct change_list *list);

#endif
