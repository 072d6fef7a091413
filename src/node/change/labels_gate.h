/* The gate for the partition rule unique-labels. It reads the finished transaction, and judges each
 * object that is new or gets another label or folder. So a handler cannot forget an object.
 * Objects that keep their label are not judged, and neither is a label that only passes from one
 * key to its successor. Duplicates from before the rule therefore go on working.
 *
 * The view's index tells who has a label. Another node may give the label away at the same time, so
 * the change also compares and writes a record s/name/<hash of partition, folder and label>. One of
 * two such changes then fails, and is built again. These records are a fixed number, and lie
 * between those of node/object/tag_names.h and node/object/edits.c.
 *
 * Thread: control, inside view_enter(). */
#ifndef QH_NODE_CHANGE_LABELS_GATE_H
#define QH_NODE_CHANGE_LABELS_GATE_H

#include "node/control/change_list.h"
#include "node/request/request.h"

/* This may add compares and writes to @list.
 * Errors: QH_EEXIST, with a detail; those of object_open(). */
QH_RESULT labels_gate(const struct request *request, const struct store *store,
                      struct change_list *list, const char **ret_detail);

#endif
