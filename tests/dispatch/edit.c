/* Edits requests in an arena, so that parts of a request can be shared and dropped freely. */
#include "tests/dispatch/edit.h"

#include <inttypes.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "node/descriptors.h"
#include "tests/search/must.h"
#include "wire/frame.h"

#define ARENA_SIZE (64u << 20)
#define LIST_LENGTH_MAX 1025u
#define PRINTED_MAX 40u

/* ---- memory ---- */

static size_t arena_used;

static void *arena_take(void *data, size_t size)
{
    static _Alignas(16) uint8_t arena[ARENA_SIZE];
    void *block = arena + arena_used;

    (void)data;
    QH_ASSERT(size <= ARENA_SIZE - arena_used);
    arena_used += (size + 15) & ~(size_t)15;
    return block;
}

static void arena_keep(void *data, void *block)
{
    (void)data;
    (void)block;
}

static void *copy_of(const void *base, size_t size, size_t room)
{
    uint8_t *copy = memset(arena_take(NULL, room), 0, room);

    return size > 0 ? memcpy(copy, base, size) : copy;
}

static ProtobufCMessage *message_new(const ProtobufCMessageDescriptor *type)
{
    ProtobufCMessage *message = arena_take(NULL, type->sizeof_message);

    protobuf_c_message_init(type, message);
    return message;
}

static ProtobufCMessage *unpack(const ProtobufCMessageDescriptor *type, struct bytes packed)
{
    ProtobufCAllocator allocator = {.alloc = arena_take, .free = arena_keep};
    ProtobufCMessage *message =
        protobuf_c_message_unpack(type, &allocator, packed.size, packed.base);

    QH_ASSERT(message != NULL);
    return message;
}

Quadhsm__Request *edit_begin(struct bytes packed)
{
    arena_used = 0;
    return (Quadhsm__Request *)unpack(&quadhsm__request__descriptor, packed);
}

/* ---- fields ---- */

static void *member_of(const ProtobufCMessage *message, unsigned offset)
{
    return (uint8_t *)(uintptr_t)message + offset;
}

static bool is_list(const ProtobufCFieldDescriptor *field)
{
    return field->label == PROTOBUF_C_LABEL_REPEATED;
}

static bool is_choice(const ProtobufCFieldDescriptor *field)
{
    return (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0;
}

static size_t size_of(const ProtobufCFieldDescriptor *field)
{
    switch ((int)field->type) {
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_SFIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return sizeof(uint64_t);
    default:
        return sizeof(uint32_t);
    }
}

/* A field of a message. For a list, @count and @list are set. */
struct slot {
    const ProtobufCFieldDescriptor *field;
    ProtobufCMessage *message;
    size_t *count;
    uint8_t **list;
};

static struct slot slot_of(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
    return (struct slot){field, member_of(message, 0), member_of(message, field->quantifier_offset),
                         member_of(message, field->offset)};
}

static void clear(const ProtobufCFieldDescriptor *field, void *member)
{
    memset(member, 0, size_of(field));
    if (field->type == PROTOBUF_C_TYPE_STRING) {
        *(char **)member = wire_borrow("");
    }
}

/* Further elements share the memory of the existing ones. An empty list gets empty elements. */
static void resize(struct slot slot, size_t count)
{
    size_t size = size_of(slot.field), before = *slot.count;

    *slot.list = copy_of(*slot.list, number_min(before, count) * size, count * size);
    *slot.count = count;
    for (size_t i = before; i < count; i++) {
        if (before > 0) {
            memcpy(*slot.list + i * size, *slot.list + i % before * size, size);
        } else if (slot.field->type == PROTOBUF_C_TYPE_MESSAGE) {
            *(void **)(void *)(*slot.list + i * size) = message_new(slot.field->descriptor);
        } else {
            clear(slot.field, *slot.list + i * size);
        }
    }
}

/* Return where the value is, after making the field or the element exist. */
static void *open_value(struct slot slot, size_t element)
{
    uint32_t *choice = (uint32_t *)slot.count;

    if (is_list(slot.field)) {
        if (*slot.count <= element) {
            resize(slot, element + 1);
        }
        return *slot.list + element * size_of(slot.field);
    }
    if (is_choice(slot.field) && *choice != slot.field->id) {
        *choice = slot.field->id;
        clear(slot.field, slot.list);
    }
    return slot.list;
}

/* The message becomes a copy of its own, because other elements may share it. */
static ProtobufCMessage *open_message(struct slot slot, size_t element)
{
    const ProtobufCMessageDescriptor *type = slot.field->descriptor;
    ProtobufCMessage **member = open_value(slot, element);

    *member = *member != NULL ? copy_of(*member, type->sizeof_message, type->sizeof_message)
                              : message_new(type);
    return *member;
}

static void drop(struct slot slot, size_t element)
{
    size_t size = size_of(slot.field);

    if (!is_list(slot.field)) {
        clear(slot.field, open_value(slot, 0));
        if (is_choice(slot.field)) {
            *(uint32_t *)slot.count = 0;
        }
    } else if (element < *slot.count) {
        resize(slot, *slot.count);
        memmove(*slot.list + element * size, *slot.list + (element + 1) * size,
                (--*slot.count - element) * size);
    }
}

/* ---- places ---- */

struct listing {
    struct place *places;
    unsigned count;
};

static void add_place(struct listing *listing, struct place place, enum place_kind kind,
                      unsigned pools)
{
    QH_ASSERT(listing->count < EDIT_PLACES_MAX);
    place.kind = kind;
    place.pools = pools;
    listing->places[listing->count++] = place;
}

static void list_message(struct listing *listing, const ProtobufCMessage *message,
                         const struct place *place);

/* An attribute gets its types and its usual values from the place of its template. */
static void list_value(struct listing *listing, const ProtobufCMessage *inner, struct place place)
{
    const ProtobufCFieldDescriptor *field = place.path[place.depth - 1].field;

    add_place(listing, place, PLACE_VALUE, values_for(field));
    if (field->descriptor == &quadhsm__attribute__descriptor) {
        place.path[place.depth++].field =
            protobuf_c_message_descriptor_get_field_by_name(field->descriptor, "value");
        add_place(listing, place, PLACE_VALUE, 1u << POOL_BYTES);
    } else if (field->type == PROTOBUF_C_TYPE_MESSAGE &&
               field->descriptor != &quadhsm__object_ref__descriptor) {
        list_message(listing, inner != NULL ? inner : message_new(field->descriptor), &place);
    }
}

static void list_field(struct listing *listing, struct slot slot, struct place place)
{
    bool has_messages = slot.field->type == PROTOBUF_C_TYPE_MESSAGE;
    ProtobufCMessage **messages = (ProtobufCMessage **)slot.list;
    size_t count;

    QH_ASSERT(place.depth + 1 < EDIT_DEPTH_MAX);
    place.path[place.depth++].field = slot.field;
    if (!is_list(slot.field)) {
        list_value(listing, has_messages && !is_choice(slot.field) ? *messages : NULL, place);
        return;
    }
    count = *slot.count;
    messages = (ProtobufCMessage **)(void *)*slot.list;
    add_place(listing, place, PLACE_LIST, 1u << POOL_LISTS);
    if (slot.field->descriptor == &quadhsm__attribute__descriptor) {
        add_place(listing, place, PLACE_TEMPLATE, 1u << POOL_ATTRIBUTES);
    } else if (count == 0 ||
               (count == 1 && slot.field->descriptor != &quadhsm__use_item__descriptor)) {
        count++; /* an edit of this element appends it */
    }
    for (size_t i = 0; i < count; i++) {
        place.path[place.depth - 1].element = i;
        list_value(listing, has_messages && i < *slot.count ? messages[i] : NULL, place);
    }
}

static void list_message(struct listing *listing, const ProtobufCMessage *message,
                         const struct place *place)
{
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];

        if (place->depth > 0 || !is_choice(field)) {
            list_field(listing, slot_of(message, field), *place);
        }
    }
}

unsigned edit_places(const Quadhsm__Request *request, struct place ret_places[EDIT_PLACES_MAX])
{
    const ProtobufCFieldDescriptor *operation =
        protobuf_c_message_descriptor_get_field(request->base.descriptor, request->op_case);
    struct listing listing = {ret_places, 0};

    list_message(&listing, *(ProtobufCMessage **)member_of(&request->base, operation->offset),
                 &(struct place){.depth = 1, .path = {{.field = operation}}});
    list_message(&listing, &request->base, &(struct place){.depth = 0});
    return listing.count;
}

/* ---- edits ---- */

struct target {
    const Quadhsm__Request *request;
    struct slot slot;
    void *member; /* NULL: the edit is for the list itself */
};

static bool has_bytes(const struct target *target)
{
    return target->member != NULL && (target->slot.field->type == PROTOBUF_C_TYPE_BYTES ||
                                      target->slot.field->type == PROTOBUF_C_TYPE_STRING);
}

static struct bytes get_bytes(const struct target *target)
{
    return target->slot.field->type == PROTOBUF_C_TYPE_STRING
               ? text_bytes(*(char **)target->member)
               : wire_span(*(ProtobufCBinaryData *)target->member);
}

static void set_bytes(const struct target *target, struct bytes bytes)
{
    if (target->slot.field->type == PROTOBUF_C_TYPE_STRING) {
        *(char **)target->member = copy_of(bytes.base, bytes.size, bytes.size + 1);
    } else {
        *(ProtobufCBinaryData *)target->member = wire_lend(bytes);
    }
}

/* The measure of a field is its number, its size or its length. */
static uint64_t get_measure(const struct target *target)
{
    if (target->member == NULL) {
        return *target->slot.count;
    }
    if (has_bytes(target)) {
        return get_bytes(target).size;
    }
    return size_of(target->slot.field) == sizeof(uint64_t) ? *(uint64_t *)target->member
                                                           : *(uint32_t *)target->member;
}

static void set_measure(const struct target *target, uint64_t measure)
{
    if (target->member == NULL) {
        resize(target->slot, number_min(measure, LIST_LENGTH_MAX));
    } else if (has_bytes(target)) {
        set_bytes(target, values_filler(number_min(measure, VALUES_FILLER_MAX)));
    } else if (size_of(target->slot.field) == sizeof(uint64_t)) {
        *(uint64_t *)target->member = measure;
    } else {
        *(uint32_t *)target->member =
            target->slot.field->type == PROTOBUF_C_TYPE_BOOL ? measure != 0 : (uint32_t)measure;
    }
}

static bool fits(const struct target *target, uint64_t measure)
{
    struct slot slot = target->slot;
    uint8_t *list = target->member == NULL ? *slot.list : NULL;
    size_t count = target->member == NULL ? *slot.count : 0;
    const char *detail;
    bool fitting;

    set_measure(target, measure);
    fitting = descriptor_check(descriptors, target->request, &detail) == QH_OK;
    if (target->member == NULL) {
        *slot.list = list;
        *slot.count = count;
    }
    return fitting;
}

/* Ask the shapes, so that no limit is repeated here. Doubling first keeps short texts cheap. */
static uint64_t find_largest(const struct target *target)
{
    uint64_t most = target->member == NULL ? LIST_LENGTH_MAX - 1
                    : has_bytes(target)    ? VALUES_FILLER_MAX - 1
                                           : UINT32_MAX - 1;
    uint64_t low = number_min(get_measure(target), most), step = 1;

    for (; step <= most - low && fits(target, low + step); step *= 2) {
        low += step;
    }
    while ((step /= 2) > 0) {
        low += step <= most - low && fits(target, low + step) ? step : 0;
    }
    return low;
}

static void change_bytes(const struct target *target, enum value_kind kind)
{
    struct bytes old = get_bytes(target);
    uint8_t *copy = copy_of(old.base, old.size, old.size + 1);

    copy[old.size] = 'a';
    if (kind == VALUE_SPOILED && old.size > 0) {
        copy[old.size - 1] ^= 1;
    }
    set_bytes(target, (struct bytes){copy, old.size + (kind == VALUE_MORE) -
                                               (kind == VALUE_LESS && old.size > 0)});
}

static void reverse(struct slot slot)
{
    size_t size = size_of(slot.field);
    const uint8_t *old = *slot.list;

    resize(slot, *slot.count);
    for (size_t i = 0; i < *slot.count; i++) {
        memcpy(*slot.list + i * size, old + (*slot.count - 1 - i) * size, size);
    }
}

static void edit_target(const struct target *target, struct value value)
{
    if (value.kind == VALUE_LARGEST || value.kind == VALUE_TOO_LARGE) {
        set_measure(target, find_largest(target) + (value.kind == VALUE_TOO_LARGE));
    } else if (has_bytes(target)) {
        value.kind == VALUE_GIVEN ? set_bytes(target, value.bytes)
                                  : change_bytes(target, value.kind);
    } else if (value.kind == VALUE_MORE) {
        set_measure(target, get_measure(target) + 1);
    } else if (value.kind == VALUE_LESS) {
        set_measure(target, get_measure(target) - (get_measure(target) > 0));
    } else if (value.kind == VALUE_SPOILED) {
        target->member == NULL ? reverse(target->slot)
                               : set_measure(target, get_measure(target) ^ 1);
    } else {
        set_measure(target, value.number);
    }
}

static void edit_message(ProtobufCMessage **member, const ProtobufCMessageDescriptor *type,
                         struct value value)
{
    *member = message_new(type);
    if (type == &quadhsm__object_ref__descriptor) {
        Quadhsm__ObjectRef *ref = (Quadhsm__ObjectRef *)*member;

        *(value.bytes.size > OBJECT_ID_SIZE ? &ref->session : &ref->id) = wire_lend(value.bytes);
    }
}

static void set_attribute(struct slot slot, struct value value)
{
    Quadhsm__Attribute **list = (Quadhsm__Attribute **)(void *)*slot.list;
    Quadhsm__Attribute *attribute;
    size_t at = 0;

    while (at < *slot.count && list[at]->type != value.number) {
        at++;
    }
    attribute = (Quadhsm__Attribute *)open_message(slot, at);
    attribute->type = value.number;
    attribute->value = wire_lend(value.bytes);
}

void edit_apply(Quadhsm__Request *request, const struct place *place, struct value value)
{
    struct target target = {request, slot_of(&request->base, place->path[0].field), NULL};
    size_t element = place->path[place->depth - 1].element;

    for (unsigned i = 1; i < place->depth; i++) {
        target.slot =
            slot_of(open_message(target.slot, place->path[i - 1].element), place->path[i].field);
    }
    if (place->kind == PLACE_TEMPLATE) {
        set_attribute(target.slot, value);
    } else if (place->kind == PLACE_LIST) {
        edit_target(&target, value);
    } else if (value.kind == VALUE_ABSENT) {
        drop(target.slot, element);
    } else if (target.slot.field->type == PROTOBUF_C_TYPE_MESSAGE) {
        edit_message(open_value(target.slot, element), target.slot.field->descriptor, value);
    } else {
        target.member = open_value(target.slot, element);
        edit_target(&target, value);
    }
}

void edit_print(FILE *file, const struct place *place, struct value value)
{
    static const char *const kinds[] = {
        [VALUE_ABSENT] = "absent",   [VALUE_MORE] = "one more",   [VALUE_LESS] = "one less",
        [VALUE_SPOILED] = "spoiled", [VALUE_LARGEST] = "largest", [VALUE_TOO_LARGE] = "too large"};

    for (unsigned i = 0; i < place->depth; i++) {
        (void)fprintf(file, "%s%s", i > 0 ? "." : "", place->path[i].field->name);
        if (is_list(place->path[i].field) && (i + 1 < place->depth || place->kind == PLACE_VALUE)) {
            (void)fprintf(file, "[%zu]", place->path[i].element);
        }
    }
    if (value.kind != VALUE_GIVEN) {
        (void)fprintf(file, ": %s\n", kinds[value.kind]);
        return;
    }
    (void)fprintf(file, ": 0x%" PRIx64 ", %zu bytes \"", value.number, value.bytes.size);
    for (size_t i = 0; i < value.bytes.size && i < PRINTED_MAX; i++) {
        uint8_t byte = value.bytes.base[i];

        (void)fprintf(file, byte >= ' ' && byte <= '~' ? "%c" : "\\x%02x", byte);
    }
    (void)fputs("\"\n", file);
}
