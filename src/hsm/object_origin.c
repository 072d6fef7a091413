/* Reads and writes the list of an object's origins, and applies their marks. */
#include "hsm/object_origin.h"

#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "base/scoped.h"
#include "hsm/object_private.h"

static const struct {
    enum object_mark mark;
    CK_ATTRIBUTE_TYPE type;
    bool value;
} table[] = {{OBJECT_MARK_SENSITIVE, CKA_SENSITIVE, true},
             {OBJECT_MARK_UNEXTRACTABLE, CKA_EXTRACTABLE, false},
             {OBJECT_MARK_WRAP_WITH_TRUSTED, CKA_WRAP_WITH_TRUSTED, true},
             {OBJECT_MARK_APPROVAL, CKA_QUADHSM_APPROVAL, true}};

#define TABLE_COUNT (sizeof table / sizeof table[0])

/* ---- the list ---- */

static struct bytes value_of(const struct object *object, CK_ATTRIBUTE_TYPE type, size_t size_max)
{
    struct bytes value = object_bytes(object, type);

    value.size = value.size < size_max ? value.size : size_max;
    return value;
}

static bool read_origin(struct bytes_reader *reader, struct origin *origin)
{
    struct bytes id = bytes_read_span(reader, OBJECT_ID_SIZE);

    origin->is_root = bytes_read_u8(reader) != 0;
    origin->label = bytes_read_span(reader, bytes_read_u8(reader));
    origin->key_id = bytes_read_span(reader, bytes_read_u8(reader));
    if (reader->failed || origin->label.size > ORIGIN_LABEL_SIZE_MAX ||
        origin->key_id.size > ORIGIN_ID_SIZE_MAX) {
        return false;
    }
    memcpy(origin->id, id.base, sizeof origin->id);
    return true;
}

void object_origins(const struct object *object, struct origins *ret_origins)
{
    struct bytes value = value_of(object, OBJECT_WAS_TOKEN, ORIGINS_SIZE_MAX);
    struct bytes_reader reader;

    ret_origins->count = 0;
    bytes_reader_init(&reader, value.base, value.size);
    while (reader.left > 0 && ret_origins->count < ORIGINS_MAX &&
           read_origin(&reader, &ret_origins->list[ret_origins->count])) {
        ret_origins->count++;
    }
}

bool object_as_origin(const struct object *object, struct origin *ret_origin)
{
    if (!object->token || !object_unique_id(object_bytes(object, CKA_UNIQUE_ID), ret_origin->id)) {
        return false;
    }
    ret_origin->is_root = object_bytes(object, OBJECT_WAS_TOKEN).size == 0;
    ret_origin->label = value_of(object, CKA_LABEL, ORIGIN_LABEL_SIZE_MAX);
    ret_origin->key_id = value_of(object, CKA_ID, ORIGIN_ID_SIZE_MAX);
    return true;
}

static struct bytes encode(const struct origins *origins, uint8_t room[ORIGINS_SIZE_MAX])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, room, ORIGINS_SIZE_MAX);
    for (unsigned i = 0; i < origins->count; i++) {
        const struct origin *origin = &origins->list[i];

        bytes_write_span(&writer, origin->id, sizeof origin->id);
        bytes_write_u8(&writer, origin->is_root);
        bytes_write_u8(&writer, (uint8_t)origin->label.size);
        bytes_write_span(&writer, origin->label.base, origin->label.size);
        bytes_write_u8(&writer, (uint8_t)origin->key_id.size);
        bytes_write_span(&writer, origin->key_id.base, origin->key_id.size);
    }
    QH_ASSERT(!writer.failed);
    return (struct bytes){room, writer.size};
}

static QH_RESULT add(struct origins *origins, const struct origin *origin)
{
    for (unsigned i = 0; i < origins->count; i++) {
        if (memcmp(origins->list[i].id, origin->id, sizeof origin->id) == 0) {
            return QH_OK;
        }
    }
    if (origins->count == ORIGINS_MAX) {
        return explain_limit(NULL,
                             "a key holds bytes of at most %u keys in the token: make it from the "
                             "first key instead of a copy",
                             ORIGINS_MAX);
    }
    origins->list[origins->count++] = *origin;
    return QH_OK;
}

static QH_RESULT add_all(struct origins *origins, const struct object *source)
{
    struct origins older;
    struct origin itself;
    enum qh_err err = object_as_origin(source, &itself) ? add(origins, &itself) : QH_OK;

    object_origins(source, &older);
    for (unsigned i = 0; err == QH_OK && i < older.count; i++) {
        err = add(origins, &older.list[i]);
    }
    return err;
}

QH_RESULT object_origins_inherit(const struct object *first, const struct object *second,
                                 uint8_t room[ORIGINS_SIZE_MAX], struct bytes *ret_value)
{
    bool is_stored = object_is_stored(first) || (second != NULL && object_is_stored(second));
    struct origins origins = {.count = 0};
    enum qh_err err = add_all(&origins, first);

    if (err == QH_OK && second != NULL) {
        err = add_all(&origins, second);
    }
    if (err == QH_OK) {
        *ret_value = is_stored ? encode(&origins, room) : (struct bytes){NULL, 0};
    }
    return err;
}

/* ---- marks ---- */

bool object_was_trusted(const struct object *key)
{
    return key->object_class == CKO_SECRET_KEY &&
           (object_flag(key, CKA_TRUSTED) || object_flag(key, OBJECT_WAS_TRUSTED));
}

unsigned object_marks(const struct object *object)
{
    unsigned marks =
        object_was_trusted(object) ? OBJECT_MARK_SENSITIVE | OBJECT_MARK_WRAP_WITH_TRUSTED : 0;

    if (object->object_class != CKO_PRIVATE_KEY && object->object_class != CKO_SECRET_KEY) {
        return 0;
    }
    for (unsigned i = 0; i < TABLE_COUNT; i++) {
        if (object_flag(object, table[i].type) == table[i].value) {
            marks |= table[i].mark;
        }
    }
    return marks;
}

QH_RESULT object_with_origins(const struct object *object, const struct origins *origins,
                              unsigned marks, struct object **ret_object)
{
    uint8_t room[ORIGINS_SIZE_MAX];
    SCOPED(draft_close) struct draft draft = {0};
    enum qh_err err = draft_init_from(&draft, object);

    for (unsigned i = 0; i < TABLE_COUNT; i++) {
        if ((marks & table[i].mark) != 0) {
            draft_put_flag(&draft, table[i].type, table[i].value);
        }
    }
    draft_put(&draft, OBJECT_WAS_TOKEN, encode(origins, room));
    return err == QH_OK ? draft_finish(&draft, ret_object) : err;
}
