/* Fills an index with all objects of a store, which takes most of the time of a node's start.
 * The caller's thread opens the records, while another thread puts their entries into the index.
 *
 * Thread: the only one that uses the index. */
#ifndef QH_NODE_VIEW_BULK_H
#define QH_NODE_VIEW_BULK_H

#include "base/err.h"
#include "node/view/view_index.h"
#include "store/store.h"

/* Make the entry of one record with view_entry_new(). *ret_entry is NULL if the record must be left
 * out. Each error ends the load. Thread: the caller's. */
typedef enum qh_err (*view_bulk_open)(void *data, const struct store_record *record,
                                      struct view_entry **ret_entry);

/* Put all objects of @records into the empty @index.
 * Errors: QH_ENOMEM, and those of @open. After an error the index may only be freed. */
QH_RESULT view_bulk_load(struct view_index *index, const struct store_view *records,
                         view_bulk_open open, void *data);

#endif
