/* Searches a view for the objects that match a template. */
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/assert.h"
#include "base/tags.h"
#include "node/view/view_private.h"

static const struct bytes no_bytes = {NULL, 0};

/* Return true if no stored object can match the query, so that none has to be examined. */
static bool excluded(const struct view_query *query)
{
    static const uint8_t yes = 1;
    const struct bytes set = {&yes, 1};

    for (unsigned i = 0; i < query->template.count; i++) {
        const struct attribute *attribute = &query->template.list[i];
        bool is_set = bytes_compare(attribute->value, set) == 0;

        /* Clients hold the session objects, so the view has only token objects. */
        if ((attribute->type == CKA_TOKEN && !is_set) ||
            (attribute->type == CKA_PRIVATE && is_set && !query->with_private)) {
            return true;
        }
    }
    return false;
}

/* The search for the shortest line that contains all objects that match the query. */
struct choice {
    const struct view_index *index;
    const struct view_query *query;
    const struct view_line *shortest; /* NULL: no object matches */
};

static void consider(struct choice *choice, enum view_line_kind kind, struct bytes value)
{
    const struct view_line *line;

    if (choice->shortest == NULL || value.size == 0) {
        return;
    }
    line = view_index_line(choice->index, choice->query->partition, kind, value);
    if (line == NULL || view_line_count(line) < view_line_count(choice->shortest)) {
        choice->shortest = line;
    }
}

static const struct view_line *shortest_line(const struct view_index *index,
                                             const struct view_query *query)
{
    static const struct {
        CK_ATTRIBUTE_TYPE type;
        enum view_line_kind kind;
    } kinds[] = {{CKA_ID, VIEW_LINE_ID},
                 {CKA_LABEL, VIEW_LINE_LABEL},
                 {CKA_CLASS, VIEW_LINE_CLASS},
                 {CKA_QUADHSM_NAME, VIEW_LINE_NAME}};
    struct choice choice = {.index = index,
                            .query = query,
                            .shortest =
                                view_index_line(index, query->partition, VIEW_LINE_ALL, no_bytes)};
    const struct attribute *object_class = template_find(query->template, CKA_CLASS);
    const struct attribute *key_type = template_find(query->template, CKA_KEY_TYPE);
    uint8_t both[VIEW_KEY_TYPE_SIZE];

    for (unsigned i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        const struct attribute *attribute = template_find(query->template, kinds[i].type);

        if (attribute != NULL) {
            consider(&choice, kinds[i].kind, attribute->value);
        }
    }
    if (object_class != NULL && key_type != NULL && object_class->value.size == sizeof(uint64_t) &&
        key_type->value.size == sizeof(uint64_t)) {
        memcpy(both, object_class->value.base, sizeof(uint64_t));
        memcpy(both + sizeof(uint64_t), key_type->value.base, sizeof(uint64_t));
        consider(&choice, VIEW_LINE_KEY_TYPE, (struct bytes){both, sizeof both});
    }
    return choice.shortest;
}

static QH_RESULT add_found(struct view_page *page, const struct view_object *object)
{
    if (!ARRAY_GROW(page->list, page->count)) {
        return QH_ENOMEM;
    }
    page->list[page->count++] = object;
    return QH_OK;
}

static bool wanted(const struct view_object *object, const struct view_query *query)
{
    return (query->with_private || !object->object->is_private) &&
           object_matches(object->object, query->template) &&
           (query->admits == NULL || query->admits(query->data, object->object));
}

/* At most one object has a given unique id. */
static QH_RESULT find_unique(const struct view *view, const struct view_query *query,
                             struct bytes unique_id, struct view_page *page)
{
    const struct view_object *object;
    uint8_t id[OBJECT_ID_SIZE];

    if (!object_unique_id(unique_id, id)) {
        return QH_OK;
    }
    object = view_object(view, query->partition, id);
    if (object == NULL || !wanted(object, query) ||
        (query->after != NULL && memcmp(query->after, id, sizeof id) == 0)) {
        return QH_OK;
    }
    return add_found(page, object);
}

/* Get the first name in the tags that the query asks for. */
static bool name_of(const struct view_query *query, struct bytes *ret_name)
{
    const struct attribute *tags = template_find(query->template, CKA_QUADHSM_TAGS);
    struct bytes_reader reader;

    if (tags == NULL) {
        return false;
    }
    bytes_reader_init(&reader, tags->value.base, tags->value.size);
    return tags_read_name(&reader, ret_name);
}

/* The search for the one object that has a name. */
struct holders {
    const struct view_index *index;
    const struct view_query *query;
    const struct view_object *match;
};

static enum qh_err visit_holder(void *data, const uint8_t id[OBJECT_ID_SIZE])
{
    struct holders *holders = data;
    const struct view_object *object =
        view_index_object(holders->index, holders->query->partition, id);

    if (object == NULL || !wanted(object, holders->query)) {
        return QH_OK;
    }
    if (holders->match != NULL && memcmp(holders->match->id, id, OBJECT_ID_SIZE) != 0) {
        return QH_EEXIST;
    }
    holders->match = object;
    return QH_OK;
}

/* Returns false if a line must be searched instead. Only an object that returns from the trash or
 * from a backup can share a name, so several matches and further pages are rare. */
static bool find_by_name(const struct view_index *index, const struct view_query *query,
                         const struct view_object **ret_match)
{
    struct holders holders = {.index = index, .query = query};
    struct bytes name;

    if (query->after != NULL || !name_of(query, &name) ||
        view_tags_find(view_index_tags(index), query->partition, name, visit_holder, &holders) !=
            QH_OK) {
        return false;
    }
    *ret_match = holders.match;
    return true;
}

/* Find the next page of matches in one line. */
static QH_RESULT find_in_line(const struct view_index *index, const struct view_line *line,
                              const struct view_query *query, struct view_page *page)
{
    const struct view_object *object;
    enum qh_err err = QH_OK;
    unsigned steps = 0;

    if (query->after != NULL && !query->patient &&
        !view_line_has(index, line, query->partition, query->after)) {
        page->unfinished = true;
        return QH_OK;
    }
    object = view_line_start(index, line, query->partition, query->after, query->after_created);
    for (; err == QH_OK && object != NULL && !page->more; object = view_line_next(line, object)) {
        if (steps++ == query->steps) {
            page->unfinished = true;
            break;
        }
        if (wanted(object, query)) {
            page->more = page->count == query->limit;
            err = page->more ? QH_OK : add_found(page, object);
        }
        page->reached = object;
    }
    return err;
}

QH_RESULT view_find(const struct view *view, const struct view_query *query,
                    struct view_page *ret_page)
{
    const struct view_index *index = view_index_for(view, query->partition);
    const struct attribute *unique = template_find(query->template, CKA_UNIQUE_ID);
    const struct view_object *match;
    const struct view_line *line = NULL;
    struct view_page page = {.list = NULL};
    enum qh_err err = QH_OK;

    QH_ASSERT(query->limit > 0);
    QH_ASSERT(query->steps > 0);
    if (unique != NULL) {
        err = find_unique(view, query, unique->value, &page);
    } else if (index != NULL && find_by_name(index, query, &match)) {
        err = match != NULL ? add_found(&page, match) : QH_OK;
    } else if (index != NULL && !excluded(query)) {
        line = shortest_line(index, query);
    }
    if (line != NULL) {
        err = find_in_line(index, line, query, &page);
    }
    if (err != QH_OK) {
        free(page.list);
        return err;
    }
    *ret_page = page;
    return QH_OK;
}

uint64_t view_count_newer(const struct view *view, const uint8_t partition[PARTITION_ID_SIZE],
                          uint8_t object_class, uint64_t revision)
{
    const uint8_t value[sizeof(uint64_t)] = {object_class};
    const struct view_index *index = view_index_for(view, partition);
    const struct view_line *line = index != NULL
                                       ? view_index_line(index, partition, VIEW_LINE_CLASS,
                                                         (struct bytes){value, sizeof value})
                                       : NULL;
    uint64_t count = 0;

    for (const struct view_object *object =
             line != NULL ? view_line_start(index, line, partition, NULL, 0) : NULL;
         object != NULL; object = view_line_next(line, object)) {
        count += object->create_revision > revision;
    }
    return count;
}
