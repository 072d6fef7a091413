/* Locate. The nodes narrow the search by tags, and the gateway compares all attributes of what
 * they find. Results are in the order of creation, and from 2.0 on the newest comes first. */
#include <string.h>

#include "base/number.h"
#include "base/scoped.h"
#include "base/tags.h"
#include "client/api/attribute.h"
#include "client/api/resolve.h"
#include "client/call/latest.h"
#include "gateway/kmip/verbs.h"

#define TAGS_MAX 8u /* that the nodes compare */
#define STRETCH 64u /* objects of a short page */
#define ON_LINE 1
#define MEMBER_FRESH 1

struct search {
    struct item *item;
    size_t offset, most;
    size_t enough;          /* matches after which the search may stop */
    struct wipe_buffer ids; /* of all matches so far */
    bool backwards;         /* only the newest matches count, and not the number of all */
    bool complete;
    bool doubtful; /* the search has asked for a majority */
};

/* ---- comparing ---- */

/* A wanted structure may leave out fields. */
static bool has_fields(struct ttlv structure, struct ttlv wanted)
{
    struct ttlv field;

    while (ttlv_next(&wanted.value, &field)) {
        if (!ttlv_same(ttlv_find(structure, field.tag), field)) {
            return false;
        }
    }
    return true;
}

/* Two instances of a date are the ends of a range. */
static bool is_in_range(const struct attrs *filter, const struct attr *wanted, int64_t date_s)
{
    bool after_one = false, before_one = false;

    for (const struct attr *end = filter->list; end < filter->list + filter->count; end++) {
        if (attrs_same_name(end, wanted)) {
            after_one = after_one || ttlv_number(end->item) <= date_s;
            before_one = before_one || ttlv_number(end->item) >= date_s;
        }
    }
    return after_one && before_one;
}

static bool instance_matches(const struct attrs *filter, const struct attr *wanted,
                             const struct attr *attr)
{
    int64_t number = ttlv_number(wanted->item);

    if (!attrs_same_name(attr, wanted) || attr->item.type != wanted->item.type) {
        return false;
    }
    if (wanted->rule->type == TTLV_DATE_TIME) {
        return is_in_range(filter, wanted, ttlv_number(attr->item));
    }
    if (wanted->rule->tag == KMIP_CRYPTOGRAPHIC_USAGE_MASK) {
        return (ttlv_number(attr->item) & number) == number;
    }
    return ttlv_same(attr->item, wanted->item) ||
           (wanted->item.type == TTLV_STRUCTURE && has_fields(attr->item, wanted->item));
}

static bool matches(const struct attrs *filter, const struct attrs *attrs)
{
    for (const struct attr *wanted = filter->list; wanted < filter->list + filter->count;
         wanted++) {
        size_t i = 0;

        while (i < attrs->count && !instance_matches(filter, wanted, &attrs->list[i])) {
            i++;
        }
        if (i == attrs->count) {
            return false;
        }
    }
    return true;
}

/* ---- searching ---- */

static size_t found(const struct search *search)
{
    return search->ids.size / QUADHSM_OBJECT_ID_SIZE;
}

static bool consider(struct search *search, const struct quadhsm_object *object)
{
    struct item *item = search->item;

    /* Clients take the last key of a list for the present one. */
    if (quadhsm_object_flag(object, QUADHSM_CKA_PENDING) &&
        attrs_find(&item->given, KMIP_UNIQUE_IDENTIFIER) == NULL) {
        return true;
    }
    return !managed_read(&item->managed, object, item->now_s) ||
           (!item->managed.is_incomplete &&
            (!matches(&item->given, &item->managed.attrs) ||
             wipe_append(&search->ids, object->id, sizeof object->id))) ||
           fault_of_call(&item->fault, QUADHSM_ENOMEM, "");
}

/* Consider the objects that were made after the revision @from, and not after @until. */
static bool scan_range(struct search *search, const struct quadhsm_attribute *wanted, size_t count,
                       uint64_t from, uint64_t until)
{
    struct item *item = search->item;
    struct quadhsm_place place = {.created = from};
    bool more = true, done = true, first = from == 0;

    memset(place.id, 0xff, sizeof place.id);
    while (done && more && found(search) < search->enough && place.created <= until) {
        struct quadhsm_object **page = NULL;
        size_t size = 0;

        done = fault_check(&item->fault,
                           quadhsm_find_page(item->token, wanted, count, first ? NULL : &place,
                                             until - from < STRETCH ? STRETCH : 0, &page, &size,
                                             &more));
        /* The handle's later reads are never older than this one. */
        latest_for_thread(LATEST_NEAREST);
        for (size_t i = 0; done && i < size; i++) {
            done = page[i]->created > until || consider(search, page[i]);
            memcpy(place.id, page[i]->id, sizeof place.id);
            place.created = page[i]->created;
            first = false;
        }
        quadhsm_objects_free(page, size);
    }
    search->complete = !more;
    return done;
}

/* The nodes search only forwards. For the newest objects, this reads ever longer stretches of the
 * past until it has enough. Otherwise the first stretch has all objects. */
static bool scan(struct search *search, const struct quadhsm_attribute *wanted, size_t count)
{
    uint64_t from = search->backwards ? search->item->revision : 0, until = UINT64_MAX;
    bool done = true;

    for (uint64_t stretch = STRETCH / 2; done && until > 0 && found(search) < search->most;
         stretch *= 4) {
        struct wipe_buffer newer = search->ids;

        from -= number_min(from, stretch);
        search->ids = (struct wipe_buffer){0};
        done = scan_range(search, wanted, count, from, until) &&
               (wipe_append(&search->ids, newer.base, newer.size) ||
                fault_of_call(&search->item->fault, QUADHSM_ENOMEM, ""));
        wipe_clear(&newer);
        until = from;
    }
    return done;
}

/* An object with this attribute has exactly this tag, also if it is foreign. */
static bool is_tag(const struct attr *attr)
{
    uint32_t tag = attr->rule->tag;

    return attr->item.type != TTLV_STRUCTURE &&
           (tag == KMIP_NAME || tag == KMIP_OBJECT_GROUP || tag == KMIP_ATTRIBUTE);
}

static bool scan_by_tags(struct search *search)
{
    struct item *item = search->item;
    struct quadhsm_attribute wanted[2] = {
        quadhsm_number(QUADHSM_CKA_CLASS, QUADHSM_CKO_SECRET_KEY)};
    char names[TAGS_MAX][ATTRS_NAME_SIZE_MAX + 1] = {{0}};
    struct quadhsm_tag tags[TAGS_MAX];
    size_t count = 0;

    for (size_t i = 0; i < item->given.count && count < TAGS_MAX; i++) {
        const struct attr *attr = &item->given.list[i];

        if (is_tag(attr)) {
            memcpy(names[count], attr->name.base, attr->name.size);
            tags[count] = (struct quadhsm_tag){names[count], (enum quadhsm_tag_type)attr->item.type,
                                               attr->item.value.base, attr->item.value.size};
            count++;
        }
    }
    /* No object has tags that are too long for one. */
    return (count > 0 &&
            quadhsm_tags(tags, count, item->template.tags, &wanted[1]) != QUADHSM_OK) ||
           scan(search, wanted, count > 0 ? 2 : 1);
}

/* Consider the keys of @answer for the Name @text. A key with the tag hides those with the label.
 */
static bool consider_named(struct search *search, const struct resolve_answer *answer,
                           struct bytes text)
{
    bool done = true;

    for (int tagged = 1; done && tagged >= 0 && found(search) == 0; tagged--) {
        for (size_t i = 0; done && i < answer->count; i++) {
            const struct bytes tags = attribute_bytes(answer->list[i], QUADHSM_CKA_TAGS);

            done = tags_have_name(tags, text) != tagged || consider(search, answer->list[i]);
        }
    }
    return done;
}

/* The Name of a foreign key is its label, which more keys may have than one answer holds. No key
 * has its folder in its Name, so FOLDER/NAME is compared without it. */
static bool scan_by_name(struct search *search, const struct attr *name)
{
    struct attrs *filter = &search->item->given;
    struct bytes *wanted = &filter->list[name - filter->list].item.value;
    const struct bytes whole = *wanted, texts[] = {whole, key_reach_split(whole).text};
    const struct quadhsm_attribute labelled[] = {
        quadhsm_number(QUADHSM_CKA_CLASS, QUADHSM_CKO_SECRET_KEY),
        quadhsm_bytes(QUADHSM_CKA_LABEL, whole.base, whole.size)};
    const struct resolve_question question = {.text = whole,
                                              .as = QUADHSM__RESOLVE_AS__RESOLVE_AS_KMIP_NAME,
                                              .object_class = &labelled[0]};
    SCOPED(resolve_answer_close) struct resolve_answer answer = {.list = NULL};
    bool done;

    if (whole.size == 0 || whole.size > QUADHSM_TAGS_SIZE_MAX) {
        return scan_by_tags(search);
    }
    done = fault_check(&search->item->fault, resolve_call(search->item->token, question, &answer));
    latest_for_thread(LATEST_NEAREST);
    for (size_t i = 0; done && found(search) == 0 && i < 1u + (texts[1].size < whole.size); i++) {
        *wanted = texts[i];
        if (answer.more) {
            done = scan(search, labelled, 2);
        } else {
            done = consider_named(search, &answer, texts[i]);
        }
    }
    *wanted = whole;
    return done;
}

static bool read_by_id(struct search *search, struct bytes text)
{
    struct item *item = search->item;
    uint8_t id[QUADHSM_OBJECT_ID_SIZE];
    int err;

    if (!managed_id_parse(text, id)) {
        return true;
    }
    err = quadhsm_read(item->token, id, &item->object);
    return fault_is_no_object(err) ||
           (fault_check(&item->fault, err) && consider(search, item->object));
}

/* A name that is found needs no majority, because Ceph looks for one with each request. Any other
 * result could lack an object that another gateway has just made. */
static bool find_all(struct search *search)
{
    struct attrs *filter = &search->item->given;
    const struct attr *id = attrs_find(filter, KMIP_UNIQUE_IDENTIFIER);
    const struct attr *name = attrs_find(filter, KMIP_NAME);

    if (id == NULL && name != NULL) {
        if (!scan_by_name(search, name)) {
            return false;
        }
        if (found(search) > 0) {
            return true;
        }
    }
    latest_for_thread(LATEST_MAJORITY);
    search->doubtful = true;
    return id != NULL     ? read_by_id(search, id->item.value)
           : name != NULL ? scan_by_name(search, name)
                          : scan_by_tags(search);
}

/* ---- the operation ---- */

static bool put_results(const struct search *search)
{
    struct item *item = search->item;
    size_t total = found(search), count = total > search->offset ? total - search->offset : 0;

    count = count < search->most ? count : search->most;
    if (count == 0 && search->doubtful && !fault_check(&item->fault, latest_check())) {
        return false;
    }
    if (count > VERBS_LOCATED_MAX) {
        return fault_set(
            &item->fault, FAULT_RESPONSE_TOO_LARGE,
            "more than %u objects match; read them with Maximum Items and Offset Items",
            VERBS_LOCATED_MAX);
    }
    if (item->version >= 13 && search->complete &&
        ttlv_find(item->payload, KMIP_OFFSET_ITEMS).tag != 0) {
        ttlv_put_number(item->out, KMIP_LOCATED_ITEMS, TTLV_INTEGER, (int64_t)total);
    }
    for (size_t i = search->offset; i < search->offset + count; i++) {
        size_t index = item->version >= 20 ? total - 1 - i : i;

        item_put_new_id(item, search->ids.base + index * QUADHSM_OBJECT_ID_SIZE);
    }
    item->placeholder.set = count == 1;
    return true;
}

/* No object is archived or fresh, and none has an attribute that the gateway does not know. */
static bool can_match(const struct item *item)
{
    for (size_t i = 0; i < item->given.count; i++) {
        if (item->given.list[i].rule == NULL) {
            return false;
        }
    }
    return (ttlv_find_number(item->payload, KMIP_STORAGE_STATUS_MASK, ON_LINE) & ON_LINE) != 0 &&
           ttlv_find_number(item->payload, KMIP_OBJECT_GROUP_MEMBER, 0) != MEMBER_FRESH;
}

static bool locate(struct item *item)
{
    int64_t offset = ttlv_find_number(item->payload, KMIP_OFFSET_ITEMS, 0);
    int64_t most = ttlv_find_number(item->payload, KMIP_MAXIMUM_ITEMS, 0);
    struct search search = {.item = item, .offset = (size_t)offset, .complete = true};
    bool done;

    item->placeholder.set = false;
    if (offset < 0 || most < 0) {
        return fault_set(&item->fault, FAULT_INVALID_FIELD,
                         "Offset Items or Maximum Items is negative; send 0 or more");
    }
    search.most = most > 0 && most <= VERBS_LOCATED_MAX ? (size_t)most : VERBS_LOCATED_MAX + 1;
    search.enough = item->version >= 20 ? SIZE_MAX : search.offset + search.most;
    done = attrs_read_all(&item->given, item->payload, &item->fault);
    search.backwards = item->version >= 20 && most > 0 &&
                       attrs_find(&item->given, KMIP_NAME) == NULL &&
                       ttlv_find(item->payload, KMIP_OFFSET_ITEMS).tag == 0;
    done = done && (!can_match(item) || find_all(&search)) && put_results(&search);
    wipe_clear(&search.ids);
    return done;
}

/* libkmip sends Offset Items in 1.0, and FortiGate puts its attributes into a Template-Attribute.
 */
static const struct schema_field fields[] = {
    {KMIP_MAXIMUM_ITEMS, .type = TTLV_INTEGER},
    {KMIP_OFFSET_ITEMS, .type = TTLV_INTEGER},
    {KMIP_STORAGE_STATUS_MASK, .type = TTLV_INTEGER},
    {KMIP_OBJECT_GROUP_MEMBER, .type = TTLV_ENUMERATION},
    {KMIP_ATTRIBUTE, TTLV_STRUCTURE, .flags = SCHEMA_MANY},
    {KMIP_TEMPLATE_ATTRIBUTE, .type = TTLV_STRUCTURE},
    {KMIP_ATTRIBUTES, .type = TTLV_STRUCTURE},
    {0},
};
const struct item_operation locate_objects = {0x08, "locate", locate, fields, 0};
