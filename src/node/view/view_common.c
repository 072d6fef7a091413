/* Shares sets of common attributes between objects. A set is looked up by its encoding. */
#include "node/view/view_common.h"

#include <stdlib.h>

#include "base/assert.h"

static void release_common(struct rcu_head *head)
{
    struct view_common *common = view_table_element(head);

    view_rcu_begin_release();
    object_free(common->object);
    free(common);
    view_rcu_end_release();
}

QH_RESULT view_commons_open(struct view_commons *commons)
{
    return view_table_open(&commons->table, 0, release_common);
}

static int match_common(struct cds_lfht_node *node, const void *key)
{
    const struct object *object = ((struct view_common *)node)->object;
    const struct bytes *encoded = key;

    return bytes_compare((struct bytes){object->block, object->block_size}, *encoded) == 0;
}

QH_RESULT view_common_get(struct view_commons *commons, const struct object_split *split,
                          struct view_common **ret_common)
{
    struct bytes encoded = {split->common, split->common_size};
    struct view_common *common = commons->recent;
    unsigned long hash = 0;

    /* Try the most recent set first, because objects of one kind usually arrive together. */
    if (common == NULL || !match_common(&common->node, &encoded)) {
        hash = view_table_hash(&commons->table, encoded);
        common = view_table_find_own(&commons->table, hash, match_common, &encoded);
    }
    if (common == NULL) {
        enum qh_err err;

        common = calloc(1, sizeof *common);
        err = common != NULL ? object_split_common(split, &common->object) : QH_ENOMEM;
        if (err != QH_OK) {
            free(common);
            return err;
        }
        view_table_add(&commons->table, hash, &common->node);
    }
    commons->recent = common;
    common->users++;
    *ret_common = common;
    return QH_OK;
}

void view_common_drop(struct view_commons *commons, struct view_common *common)
{
    QH_ASSERT(common->users > 0);
    if (--common->users > 0) {
        return;
    }
    if (commons->recent == common) {
        commons->recent = NULL;
    }
    view_table_remove(&commons->table, &common->node);
}
