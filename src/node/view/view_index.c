/* Keeps a view's objects in hash tables and lines. */
#include "node/view/view_index.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "hsm/record.h"
#include "node/view/view_common.h"
#include "node/view/view_table.h"
#include "store/record.h"

/* An entry never changes once it is in the index, except for its links. There may be a million
 * entries, so each is one block of memory. An entry copies nothing that the store has. It does not
 * point to its lines, because they can be found from its attributes. */
struct view_entry {
    struct cds_lfht_node node;
    union {
        struct view_entry *before[VIEW_LINES]; /* in each line; only for the writer */
        struct rcu_head rcu;                   /* once it is out of all lines */
    };
    struct view_object object;
    struct object attributes; /* what object.object points to */
    struct record *record;    /* held; key and value are the store's */
    struct view_common *common;
    struct view_entry *_Atomic next[VIEW_LINES]; /* in each line; NULL: the last one */
    struct attribute own[];                      /* then their values */
};

/* Most lines have one object. A line does not store its partition and value, because its first
 * entry has them. */
struct view_line {
    struct cds_lfht_node node;
    union {
        struct { /* only for the writer */
            struct view_entry *last;
            int32_t unpaired; /* private keys minus public keys; see count_key() */
        };
        struct rcu_head rcu; /* once it is out of the table */
    };
    struct view_entry *_Atomic first; /* NULL: not in use yet, or not any more */
    _Atomic uint32_t count;
    _Atomic uint32_t key_count; /* only in VIEW_LINE_ALL */
    enum view_line_kind kind;
    _Atomic uint32_t tallies[]; /* VIEW_TALLIES in VIEW_LINE_ALL, and otherwise none */
};

/* The lines of an entry, by kind. NULL means that the entry is in no line of that kind. */
struct line_set {
    struct view_line *of[VIEW_LINES];
};

/* The position that a destroyed object had in its lines. */
struct grave {
    struct cds_lfht_node node;
    struct rcu_head rcu;
    uint8_t partition[PARTITION_ID_SIZE];
    uint8_t id[OBJECT_ID_SIZE];
    uint64_t create_revision;
};

struct view_index {
    struct view_table entries, lines, graves, tags;
    struct view_commons commons;
    struct view_lineage lineage;
    struct view_line *recent[VIEW_LINES];  /* the most recently used line of each kind, or NULL */
    struct grave *oldest[VIEW_GRAVES_MAX]; /* a ring */
    unsigned grave_next;
};

_Static_assert(offsetof(struct view_entry, rcu) == sizeof(struct cds_lfht_node),
               "see view_table.h");
_Static_assert(offsetof(struct view_line, rcu) == sizeof(struct cds_lfht_node), "see view_table.h");

/* ---- keys ---- */

struct object_key {
    const uint8_t *partition, *id;
};

struct line_key {
    const uint8_t *partition;
    enum view_line_kind kind;
    struct bytes value;
};

/* Ids are random, so the hash does not need the partition. */
static unsigned long object_hash(const struct view_index *index, const struct object_key *key)
{
    return view_table_hash(&index->entries, (struct bytes){key->id, OBJECT_ID_SIZE});
}

static unsigned long line_hash(const struct view_index *index, const struct line_key *key)
{
    unsigned long of_partition =
        view_table_hash(&index->lines, (struct bytes){key->partition, PARTITION_ID_SIZE});

    if (key->kind == VIEW_LINE_ALL) {
        return of_partition;
    }
    return view_table_hash(&index->lines, key->value) ^ (of_partition << key->kind);
}

static bool same_ids(const struct object_key *key, const uint8_t *partition, const uint8_t *id)
{
    return memcmp(key->id, id, OBJECT_ID_SIZE) == 0 &&
           memcmp(key->partition, partition, PARTITION_ID_SIZE) == 0;
}

static const uint8_t *partition_of(const struct view_entry *entry)
{
    const uint8_t *partition = NULL, *id;

    QH_ASSERT(record_key_is_object(record_key(entry->record), &partition, &id));
    return partition;
}

static int match_entry(struct cds_lfht_node *node, const void *key)
{
    const struct view_entry *entry = (struct view_entry *)node;

    VIEW_RCU_ACQUIRE(node);
    return same_ids(key, partition_of(entry), entry->object.id);
}

static int match_grave(struct cds_lfht_node *node, const void *key)
{
    const struct grave *grave = (struct grave *)node;

    VIEW_RCU_ACQUIRE(node);
    return same_ids(key, grave->partition, grave->id);
}

/* ---- entries ---- */

QH_RESULT view_entry_new(struct view_index *index, const struct store_record *record,
                         const struct object_split *split, struct view_entry **ret_entry)
{
    struct view_entry *entry = calloc(1, sizeof *entry + object_split_size(split));
    const uint8_t *partition, *id = NULL;
    enum qh_err err;

    QH_ASSERT(record_key_is_object(record->key, &partition, &id));
    if (entry == NULL) {
        return QH_ENOMEM;
    }
    err = view_common_get(&index->commons, split, &entry->common);
    if (err != QH_OK) {
        free(entry);
        return err;
    }
    err = object_split_join(split, entry->common->object, entry->own, &entry->attributes);
    if (err != QH_OK) {
        view_common_drop(&index->commons, entry->common);
        free(entry);
        return err;
    }
    entry->record = store_record_hold(record);
    entry->object = (struct view_object){.id = id,
                                         .create_revision = record->create_revision,
                                         .mod_revision = record->mod_revision,
                                         .object = &entry->attributes,
                                         .sealed = record->value};
    *ret_entry = entry;
    return QH_OK;
}

static void entry_free(struct view_entry *entry)
{
    /* Wipe the attributes, because labels and the values of private data objects are
     * confidential. */
    explicit_bzero(entry->attributes.block, entry->attributes.block_size);
    record_unref(entry->record);
    free(entry);
}

void view_entry_free(struct view_index *index, struct view_entry *entry)
{
    view_common_drop(&index->commons, entry->common);
    entry_free(entry);
}

static void release_entry(struct rcu_head *head)
{
    view_rcu_begin_release();
    entry_free(view_table_element(head));
    view_rcu_end_release();
}

/* Lines are sorted by create_revision, then by id. */
static int compare_places(const struct view_object *left, uint64_t create_revision,
                          const uint8_t id[OBJECT_ID_SIZE])
{
    if (left->create_revision != create_revision) {
        return left->create_revision < create_revision ? -1 : 1;
    }
    return memcmp(left->id, id, OBJECT_ID_SIZE);
}

/* ---- lines ---- */

/* The lookup key of a line. key.value may point to @room. */
struct line_name {
    struct line_key key;
    uint8_t room[VIEW_KEY_TYPE_SIZE];
};

/* Set the name's value to the class followed by the key type. Returns false if the object is not a
 * key. */
static bool key_type_of(const struct view_entry *entry, struct line_name *name)
{
    const struct attribute *first = object_attribute(entry->object.object, CKA_CLASS);
    const struct attribute *second = object_attribute(entry->object.object, CKA_KEY_TYPE);

    if (first == NULL || second == NULL ||
        first->value.size + second->value.size != sizeof name->room) {
        return false;
    }
    memcpy(name->room, first->value.base, first->value.size);
    memcpy(name->room + first->value.size, second->value.base, second->value.size);
    name->key.value = (struct bytes){name->room, sizeof name->room};
    return true;
}

/* Get the name of the line of this kind that @entry belongs to. Returns false if there is none. */
static bool line_name_of(const struct view_entry *entry, enum view_line_kind kind,
                         struct line_name *ret_name)
{
    static const CK_ATTRIBUTE_TYPE types[VIEW_LINES] = {
        [VIEW_LINE_ID] = CKA_ID,
        [VIEW_LINE_LABEL] = CKA_LABEL,
        [VIEW_LINE_CLASS] = CKA_CLASS,
        [VIEW_LINE_NAME] = CKA_QUADHSM_NAME,
    };
    const struct attribute *attribute;

    ret_name->key = (struct line_key){.partition = partition_of(entry), .kind = kind};
    if (kind == VIEW_LINE_ALL) {
        return true;
    }
    if (kind == VIEW_LINE_KEY_TYPE) {
        return key_type_of(entry, ret_name);
    }
    attribute = object_attribute(entry->object.object, types[kind]);
    if (attribute == NULL || attribute->value.size == 0) {
        return false; /* empty values are too common to be worth a line */
    }
    ret_name->key.value = attribute->value;
    return true;
}

static bool is_line(const struct view_line *line, const struct line_key *key)
{
    const struct view_entry *first = atomic_load_explicit(&line->first, memory_order_acquire);
    struct line_name name;

    return line->kind == key->kind && first != NULL && line_name_of(first, line->kind, &name) &&
           memcmp(name.key.partition, key->partition, PARTITION_ID_SIZE) == 0 &&
           bytes_compare(name.key.value, key->value) == 0;
}

static int match_line(struct cds_lfht_node *node, const void *key)
{
    VIEW_RCU_ACQUIRE(node);
    return is_line((struct view_line *)node, key);
}

/* Find the line for @key, or create it. */
static QH_RESULT get_line(struct view_index *index, const struct line_key *key,
                          struct view_line **ret_line)
{
    struct view_line *line = index->recent[key->kind];
    unsigned long hash;

    /* Try the most recent line first, because objects of one kind usually arrive together. */
    if (line != NULL && is_line(line, key)) {
        *ret_line = line;
        return QH_OK;
    }
    hash = line_hash(index, key);
    line = view_table_find_own(&index->lines, hash, match_line, key);
    if (line == NULL) {
        size_t tally_count = key->kind == VIEW_LINE_ALL ? VIEW_TALLIES : 0;

        line = calloc(1, sizeof *line + tally_count * sizeof line->tallies[0]);
        if (line == NULL) {
            return QH_ENOMEM;
        }
        line->kind = key->kind;
        view_table_add(&index->lines, hash, &line->node);
    }
    index->recent[key->kind] = line;
    *ret_line = line;
    return QH_OK;
}

/* Find the lines of @entry, and create any that are missing. This cannot fail for an entry that is
 * in the index, because all its lines exist. */
static QH_RESULT find_lines(struct view_index *index, const struct view_entry *entry,
                            struct line_set *ret_lines)
{
    *ret_lines = (struct line_set){{NULL}};
    for (enum view_line_kind kind = VIEW_LINE_ALL; kind < VIEW_LINES; kind++) {
        struct line_name name;

        if (line_name_of(entry, kind, &name)) {
            enum qh_err err = get_line(index, &name.key, &ret_lines->of[kind]);

            if (err != QH_OK) {
                return err;
            }
        }
    }
    return QH_OK;
}

static struct view_entry *next_of(const struct view_entry *entry, enum view_line_kind kind)
{
    return atomic_load_explicit(&entry->next[kind], memory_order_acquire);
}

/* Let @before, or the start of the line if it is NULL, point to @entry. */
static void point_to(struct view_line *line, struct view_entry *before, struct view_entry *entry)
{
    atomic_store_explicit(before != NULL ? &before->next[line->kind] : &line->first, entry,
                          memory_order_release);
}

static void set_before(struct view_line *line, struct view_entry *entry, struct view_entry *before)
{
    if (entry != NULL) {
        entry->before[line->kind] = before;
    } else {
        line->last = before;
    }
}

/* A reader that passes meanwhile sees either @entry or what was between the two. */
static void put_between(struct view_line *line, struct view_entry *before, struct view_entry *entry,
                        struct view_entry *after)
{
    atomic_store_explicit(&entry->next[line->kind], after, memory_order_relaxed);
    entry->before[line->kind] = before;
    point_to(line, before, entry);
    set_before(line, after, entry);
}

/* The search starts at the end, where new objects belong. Only an object whose attributes have
 * changed needs a long search. */
static void link_entry(struct view_line *line, struct view_entry *entry)
{
    enum view_line_kind kind = line->kind;
    struct view_entry *before = line->last;
    struct view_entry *after;

    while (before != NULL &&
           compare_places(&before->object, entry->object.create_revision, entry->object.id) > 0) {
        before = before->before[kind];
    }
    after = before != NULL ? next_of(before, kind)
                           : atomic_load_explicit(&line->first, memory_order_relaxed);
    put_between(line, before, entry, after);
    atomic_fetch_add_explicit(&line->count, 1, memory_order_relaxed);
}

/* The entry keeps its own link, so that a reader that is at the entry can continue. */
static void unlink_entry(struct view_index *index, struct view_line *line, struct view_entry *entry)
{
    enum view_line_kind kind = line->kind;
    struct view_entry *before = entry->before[kind];
    struct view_entry *after = next_of(entry, kind);

    point_to(line, before, after);
    set_before(line, after, before);
    if (atomic_fetch_sub_explicit(&line->count, 1, memory_order_relaxed) == 1) {
        if (index->recent[kind] == line) {
            index->recent[kind] = NULL;
        }
        view_table_remove(&index->lines, &line->node);
    }
}

/* Count the key @entry when it is @added to its @lines, or before it leaves them. A private and a
 * public key are one key if they have the same CKA_ID, or if both have none. A half changes the
 * count unless the other half is there without a partner. */
static void count_key(const struct line_set *lines, const struct view_entry *entry, bool added)
{
    CK_OBJECT_CLASS object_class = entry->attributes.object_class;
    struct view_line *all = lines->of[VIEW_LINE_ALL];
    struct view_line *halves = lines->of[VIEW_LINE_ID] != NULL ? lines->of[VIEW_LINE_ID] : all;
    int32_t side = (object_class == CKO_PRIVATE_KEY) - (object_class == CKO_PUBLIC_KEY);
    int32_t others;

    if (side == 0 && object_class != CKO_SECRET_KEY) {
        return;
    }
    QH_ASSERT(all != NULL);
    others = added ? halves->unpaired : halves->unpaired - side;
    halves->unpaired = added ? others + side : others;
    if (others * side < 0) {
        return;
    }
    if (added) {
        atomic_fetch_add_explicit(&all->key_count, 1, memory_order_relaxed);
    } else {
        atomic_fetch_sub_explicit(&all->key_count, 1, memory_order_relaxed);
    }
}

static void count_entry(const struct line_set *lines, const struct view_entry *entry, bool added)
{
    struct view_line *all = lines->of[VIEW_LINE_ALL];
    const struct object *object = &entry->attributes;
    bool is_hidden =
        object->object_class == CKO_SECRET_KEY || object->object_class == CKO_PRIVATE_KEY;
    const bool counts[VIEW_TALLIES] = {
        [VIEW_TALLY_EXPOSED] = object->exposed,
        [VIEW_TALLY_NO_LOGIN] = is_hidden && !object->is_private,
        [VIEW_TALLY_EXTRACTABLE] = is_hidden && object_flag(object, CKA_EXTRACTABLE),
        [VIEW_TALLY_HAND_OUT] = is_hidden && object_flag(object, CKA_QUADHSM_HAND_OUT),
        [VIEW_TALLY_OTHER_TYPE] =
            (object->object_class == CKO_PRIVATE_KEY || object->object_class == CKO_PUBLIC_KEY) &&
            object->key_type != CKK_RSA && object->key_type != CKK_EC,
    };

    QH_ASSERT(all != NULL);
    count_key(lines, entry, added);
    for (unsigned i = 0; i < VIEW_TALLIES; i++) {
        if (counts[i] && added) {
            atomic_fetch_add_explicit(&all->tallies[i], 1, memory_order_relaxed);
        } else if (counts[i]) {
            atomic_fetch_sub_explicit(&all->tallies[i], 1, memory_order_relaxed);
        }
    }
}

/* ---- graves ---- */

/* Remember the position of a destroyed object. If memory runs out, the position is lost, and a
 * paged listing that needs it starts again from the beginning. */
static void bury(struct view_index *index, const struct view_entry *entry)
{
    struct object_key key = {partition_of(entry), entry->object.id};
    struct grave *oldest = index->oldest[index->grave_next];
    struct grave *grave = calloc(1, sizeof *grave);

    if (grave == NULL) {
        return;
    }
    if (oldest != NULL) {
        view_table_remove(&index->graves, &oldest->node);
    }
    memcpy(grave->partition, key.partition, PARTITION_ID_SIZE);
    memcpy(grave->id, entry->object.id, OBJECT_ID_SIZE);
    grave->create_revision = entry->object.create_revision;
    view_table_add(&index->graves, object_hash(index, &key), &grave->node);
    index->oldest[index->grave_next] = grave;
    index->grave_next = (index->grave_next + 1) % VIEW_GRAVES_MAX;
}

/* ---- the index ---- */

QH_RESULT view_index_new(size_t object_count, struct view_index **ret_index)
{
    struct view_index *index = calloc(1, sizeof *index);

    if (index == NULL || view_table_open(&index->entries, object_count, release_entry) != QH_OK ||
        view_table_open(&index->lines, 2 * object_count, view_table_release) != QH_OK ||
        view_table_open(&index->graves, 0, view_table_release) != QH_OK ||
        view_table_open(&index->tags, 0, view_table_release) != QH_OK ||
        view_lineage_open(&index->lineage) != QH_OK ||
        view_commons_open(&index->commons) != QH_OK) {
        view_index_free(index);
        return QH_ENOMEM;
    }
    *ret_index = index;
    return QH_OK;
}

void view_index_free(struct view_index *index)
{
    if (index == NULL) {
        return;
    }
    view_table_close(&index->entries);
    view_table_close(&index->lines);
    view_table_close(&index->graves);
    view_table_close(&index->tags);
    view_lineage_close(&index->lineage);
    view_table_close(&index->commons.table);
    free(index);
}

static struct view_entry *find_entry(const struct view_index *index, const struct object_key *key)
{
    return view_table_find(&index->entries, object_hash(index, key), match_entry, key);
}

/* The same for the writer. */
static struct view_entry *own_entry(struct view_index *index, const struct object_key *key)
{
    return view_table_find_own(&index->entries, object_hash(index, key), match_entry, key);
}

static QH_RESULT add_to_tables(struct view_index *index, const struct view_entry *entry)
{
    enum qh_err err = view_tags_add(&index->tags, partition_of(entry), &entry->object);

    if (err != QH_OK) {
        return err;
    }
    return view_lineage_add(&index->lineage, partition_of(entry), entry->object.object);
}

static void remove_from_tables(struct view_index *index, const struct view_entry *entry)
{
    view_tags_remove(&index->tags, partition_of(entry), &entry->object);
    view_lineage_remove(&index->lineage, partition_of(entry), entry->object.object);
}

QH_RESULT view_index_add(struct view_index *index, struct view_entry *entry)
{
    struct object_key key = {partition_of(entry), entry->object.id};
    struct line_set lines;
    enum qh_err err = find_lines(index, entry, &lines);

    if (err == QH_OK) {
        err = add_to_tables(index, entry);
    }
    if (err != QH_OK) {
        return err;
    }
    for (enum view_line_kind kind = VIEW_LINE_ALL; kind < VIEW_LINES; kind++) {
        if (lines.of[kind] != NULL) {
            link_entry(lines.of[kind], entry);
        }
    }
    count_entry(&lines, entry, true);
    view_table_add(&index->entries, object_hash(index, &key), &entry->node);
    return QH_OK;
}

/* Put @entry into its lines. Where @old has the same line and position, @entry replaces it, and
 * that line is removed from @old_lines. */
static void link_instead(const struct line_set *lines, struct view_entry *entry,
                         struct line_set *old_lines, struct view_entry *old)
{
    for (enum view_line_kind kind = VIEW_LINE_ALL; kind < VIEW_LINES; kind++) {
        if (lines->of[kind] == NULL) {
            continue;
        }
        if (lines->of[kind] == old_lines->of[kind] &&
            old->object.create_revision == entry->object.create_revision) {
            put_between(lines->of[kind], old->before[kind], entry, next_of(old, kind));
            old_lines->of[kind] = NULL;
        } else {
            link_entry(lines->of[kind], entry);
        }
    }
}

static void unlink_all(struct view_index *index, const struct line_set *lines,
                       struct view_entry *entry)
{
    for (enum view_line_kind kind = VIEW_LINE_ALL; kind < VIEW_LINES; kind++) {
        if (lines->of[kind] != NULL) {
            unlink_entry(index, lines->of[kind], entry);
        }
    }
}

QH_RESULT view_index_put(struct view_index *index, struct view_entry *entry)
{
    struct object_key key = {partition_of(entry), entry->object.id};
    struct view_entry *old = own_entry(index, &key);
    struct line_set lines, old_lines;
    enum qh_err err;

    if (old == NULL) {
        return view_index_add(index, entry);
    }
    err = find_lines(index, old, &old_lines);
    if (err == QH_OK) {
        err = find_lines(index, entry, &lines);
    }
    if (err == QH_OK) {
        err = add_to_tables(index, entry);
    }
    if (err != QH_OK) {
        return err;
    }
    count_entry(&old_lines, old, false);
    count_entry(&lines, entry, true);
    link_instead(&lines, entry, &old_lines, old);
    cds_lfht_node_init(&entry->node);
    VIEW_RCU_RELEASE(&entry->node);
    urcu_memb_read_lock();
    QH_ASSERT(cds_lfht_add_replace(index->entries.hash, object_hash(index, &key), match_entry, &key,
                                   &entry->node) == &old->node);
    urcu_memb_read_unlock();
    unlink_all(index, &old_lines, old);
    remove_from_tables(index, old);
    view_common_drop(&index->commons, old->common);
    view_rcu_later(&old->rcu, release_entry);
    return QH_OK;
}

static void remove_entry(struct view_index *index, struct view_entry *entry)
{
    struct view_common *common = entry->common; /* The entry may be freed once it is removed. */
    struct line_set lines;

    QH_ASSERT(find_lines(index, entry, &lines) == QH_OK);
    count_entry(&lines, entry, false);
    bury(index, entry);
    unlink_all(index, &lines, entry);
    remove_from_tables(index, entry);
    view_table_remove(&index->entries, &entry->node);
    view_common_drop(&index->commons, common);
}

void view_index_remove(struct view_index *index, const uint8_t partition[PARTITION_ID_SIZE],
                       const uint8_t id[OBJECT_ID_SIZE])
{
    struct object_key key = {partition, id};
    struct view_entry *entry = own_entry(index, &key);

    if (entry != NULL) {
        remove_entry(index, entry);
    }
}

bool view_index_remove_partition(struct view_index *index,
                                 const uint8_t partition[PARTITION_ID_SIZE], unsigned count_max)
{
    const struct view_line *line;
    struct view_entry *entry;

    urcu_memb_read_lock();
    line = view_index_line(index, partition, VIEW_LINE_ALL, (struct bytes){NULL, 0});
    urcu_memb_read_unlock();
    entry = line != NULL ? atomic_load_explicit(&line->first, memory_order_relaxed) : NULL;
    for (unsigned i = 0; entry != NULL && i < count_max; i++) {
        struct view_entry *next = next_of(entry, VIEW_LINE_ALL);

        remove_entry(index, entry);
        entry = next;
    }
    return entry == NULL;
}

const struct view_object *view_index_object(const struct view_index *index,
                                            const uint8_t partition[PARTITION_ID_SIZE],
                                            const uint8_t id[OBJECT_ID_SIZE])
{
    struct object_key key = {partition, id};
    const struct view_entry *entry = find_entry(index, &key);

    return entry != NULL ? &entry->object : NULL;
}

const struct view_line *view_index_line(const struct view_index *index,
                                        const uint8_t partition[PARTITION_ID_SIZE],
                                        enum view_line_kind kind, struct bytes value)
{
    struct line_key key = {.partition = partition, .kind = kind, .value = value};

    return view_table_find(&index->lines, line_hash(index, &key), match_line, &key);
}

struct view_lineage *view_index_own_lineage(struct view_index *index)
{
    return &index->lineage;
}

const struct view_lineage *view_index_lineage(const struct view_index *index)
{
    return &index->lineage;
}

const struct view_table *view_index_tags(const struct view_index *index)
{
    return &index->tags;
}

uint64_t view_line_count(const struct view_line *line)
{
    return atomic_load_explicit(&line->count, memory_order_relaxed);
}

uint64_t view_line_tally(const struct view_line *line, enum view_tally tally)
{
    return atomic_load_explicit(&line->tallies[tally], memory_order_relaxed);
}

uint64_t view_line_key_count(const struct view_line *line)
{
    return atomic_load_explicit(&line->key_count, memory_order_relaxed);
}

static const struct view_entry *entry_of_object(const struct view_object *object)
{
    return (const struct view_entry *)(const void *)((const char *)object -
                                                     offsetof(struct view_entry, object));
}

static const struct view_object *object_of(const struct view_entry *entry)
{
    return entry != NULL ? &entry->object : NULL;
}

const struct view_object *view_line_next(const struct view_line *line,
                                         const struct view_object *object)
{
    return object_of(next_of(entry_of_object(object), line->kind));
}

/* Is @entry in @line now? */
static bool is_in_line(const struct view_line *line, const struct view_entry *entry)
{
    struct line_name name;

    return line_name_of(entry, line->kind, &name) && is_line(line, &name.key);
}

bool view_line_has(const struct view_index *index, const struct view_line *line,
                   const uint8_t partition[PARTITION_ID_SIZE], const uint8_t *after)
{
    struct object_key key = {partition, after};
    const struct view_entry *entry = find_entry(index, &key);

    return entry != NULL && is_in_line(line, entry);
}

/* Return the create_revision of an object that is no longer in the line, or 0 if it is unknown. */
static uint64_t remembered(const struct view_index *index, const struct object_key *key,
                           const struct view_entry *entry)
{
    const struct grave *grave;

    if (entry != NULL) {
        return entry->object.create_revision;
    }
    grave = view_table_find(&index->graves, object_hash(index, key), match_grave, key);
    return grave != NULL ? grave->create_revision : 0;
}

const struct view_object *view_line_start(const struct view_index *index,
                                          const struct view_line *line,
                                          const uint8_t partition[PARTITION_ID_SIZE],
                                          const uint8_t *after, uint64_t after_created)
{
    const struct view_object *object =
        object_of(atomic_load_explicit(&line->first, memory_order_acquire));
    struct object_key key = {partition, after};
    const struct view_entry *entry;

    if (after == NULL) {
        return object;
    }
    entry = find_entry(index, &key);
    if (entry != NULL && is_in_line(line, entry)) {
        return view_line_next(line, &entry->object);
    }
    if (after_created == 0) {
        after_created = remembered(index, &key, entry);
    }
    while (object != NULL && after_created != 0 &&
           compare_places(object, after_created, after) <= 0) {
        object = view_line_next(line, object);
    }
    return object;
}
