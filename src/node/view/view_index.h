/* The objects of a view, in tables and lines that readers can walk while the one writer changes
 * them (userspace RCU).
 *
 * A line is a list of objects in the order of create_revision, then id. There is one line for all
 * objects of a partition, and one for each value of CKA_ID, CKA_LABEL, CKA_QUADHSM_NAME, CKA_CLASS,
 * and CKA_CLASS with CKA_KEY_TYPE. The cost of finding the objects of a line does not depend on the
 * number of other objects. */
#ifndef QH_NODE_VIEW_INDEX_H
#define QH_NODE_VIEW_INDEX_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "node/view/view_lineage.h"
#include "node/view/view_object.h"
#include "node/view/view_tags.h"
#include "store/store.h"

/* Maximum of destroyed objects whose places are remembered. Clients need them if they list objects
 * in pages and do not send the create_revision of the last object. */
#define VIEW_GRAVES_MAX 4096u

enum view_line_kind {
    VIEW_LINE_ALL,
    VIEW_LINE_ID,
    VIEW_LINE_LABEL,
    VIEW_LINE_CLASS,
    VIEW_LINE_KEY_TYPE, /* class, then key type: VIEW_KEY_TYPE_SIZE bytes, as in attributes */
    VIEW_LINE_NAME,     /* the name object and the keys of all versions */
    VIEW_LINES
};
#define VIEW_KEY_TYPE_SIZE (2u * sizeof(uint64_t))

struct object_split; /* hsm/object_split.h */
struct view_index;
struct view_line;
struct view_entry;

/* @object_count is the expected number of objects. Errors: QH_ENOMEM. */
QH_RESULT view_index_new(size_t object_count, struct view_index **ret_index);
/* There must be no reader left, and the caller must not be inside view_enter(). */
void view_index_free(struct view_index *index);

/* The writer's functions. Make an entry that is not in the index yet. It points to @record, which
 * is in the store and was opened to @split. Errors: QH_EMALFORMED, QH_ENOMEM. */
QH_RESULT view_entry_new(struct view_index *index, const struct store_record *record,
                         const struct object_split *split, struct view_entry **ret_entry);
void view_entry_free(struct view_index *index, struct view_entry *entry); /* only if never put */

/* Put an entry, or replace the one with its id. Errors: QH_ENOMEM; then the index may only be
 * freed. Owns: takes @entry on success. */
QH_RESULT view_index_put(struct view_index *index, struct view_entry *entry);
/* The same for an object that is not in the index. */
QH_RESULT view_index_add(struct view_index *index, struct view_entry *entry);
void view_index_remove(struct view_index *index, const uint8_t partition[PARTITION_ID_SIZE],
                       const uint8_t id[OBJECT_ID_SIZE]);
/* Remove up to @count_max objects of a partition. Returns true if none is left. */
bool view_index_remove_partition(struct view_index *index,
                                 const uint8_t partition[PARTITION_ID_SIZE], unsigned count_max);
struct view_lineage *view_index_own_lineage(struct view_index *index);

/* The readers' functions, inside view_enter(). */
const struct view_object *view_index_object(const struct view_index *index,
                                            const uint8_t partition[PARTITION_ID_SIZE],
                                            const uint8_t id[OBJECT_ID_SIZE]);
/* Returns NULL if no object has that value. @value is not used with VIEW_LINE_ALL. */
const struct view_line *view_index_line(const struct view_index *index,
                                        const uint8_t partition[PARTITION_ID_SIZE],
                                        enum view_line_kind kind, struct bytes value);
const struct view_table *view_index_tags(const struct view_index *index);
const struct view_lineage *view_index_lineage(const struct view_index *index);
uint64_t view_line_count(const struct view_line *line);
/* Count the keys of a VIEW_LINE_ALL, as view_key_count() does. */
uint64_t view_line_key_count(const struct view_line *line);
/* Count the objects of one kind in a VIEW_LINE_ALL. */
uint64_t view_line_tally(const struct view_line *line, enum view_tally tally);
/* Is @after in the line now? Then view_line_start() is quick. */
bool view_line_has(const struct view_index *index, const struct view_line *line,
                   const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *after);
/* Return the first object after @after, or the first one of the line if @after is NULL. Returns
 * NULL at the end. @after may be destroyed. @after_created is its create_revision; if it is 0, the
 * place is looked up. If that place is no longer remembered, the line is read from its start. */
const struct view_object *view_line_start(const struct view_index *index,
                                          const struct view_line *line,
                                          const uint8_t partition[PARTITION_ID_SIZE],
                                          const uint8_t *after, uint64_t after_created);
const struct view_object *view_line_next(const struct view_line *line,
                                         const struct view_object *object);

#endif
