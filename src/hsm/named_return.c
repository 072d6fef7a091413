/* Compares keys that claim one place in a name, and notes removed ones. */
#include "hsm/named_return.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/assert.h"
#include "base/explain.h"
#include "hsm/lifecycle.h"
#include "hsm/object_origin.h"
#include "hsm/object_private.h"
#include "wire/detail.h"

#define SPARE_SUFFIX ".restored"
#define SPARE_BASE_SIZE_MAX (KEY_NAME_SIZE_MAX - (sizeof SPARE_SUFFIX "-99" - 1))
#define MAKING_S 60u /* between the times at which the parts of one version are made */

/* The id of the key of the version that @part of @head belongs to. */
static void owner_of(const struct object *head, const struct object *part,
                     uint8_t ret_id[OBJECT_ID_SIZE])
{
    struct bytes owner = object_bytes(part, NAMED_RETURN_OWNER);

    if (named_part(part) == KEY_NAME_KEY) {
        object_id(part, ret_id);
    } else if (owner.size == OBJECT_ID_SIZE) {
        memcpy(ret_id, owner.base, OBJECT_ID_SIZE);
    } else {
        named_version_id(head, named_version(part), KEY_NAME_KEY, ret_id);
    }
}

struct bytes named_return_label(const struct object *head)
{
    struct bytes label = object_bytes(head, NAMED_RETURN_LABEL);

    return label.size > 0 ? label : named_name(head);
}

bool named_return_has_label(const struct object *head, const struct object *key)
{
    struct bytes label = object_bytes(head, NAMED_RETURN_LABEL);

    return label.size == 0 || bytes_compare(label, object_bytes(key, CKA_LABEL)) == 0;
}

struct bytes named_return_public_label(const struct object *head, struct bytes label)
{
    struct bytes own = object_bytes(head, NAMED_RETURN_PUBLIC_LABEL);

    return own.size > 0 ? own : label;
}

void named_return_forget_label(struct amendment *amendment, CK_ATTRIBUTE_TYPE type)
{
    if (object_bytes(amendment->object, type).size > 0) {
        amendment_put(amendment, type, (struct bytes){(const uint8_t *)"", 0});
    }
}

struct bytes named_return_spare(struct bytes name, unsigned number,
                                char room[KEY_NAME_SIZE_MAX + 1])
{
    size_t most = SPARE_BASE_SIZE_MAX - (number > 99 ? 8 : 0); /* up to ten digits */
    int size;

    if (number == 0) {
        return name;
    }
    /* With a precision of zero, printf() writes no digit for 0. */
    size = snprintf(room, KEY_NAME_SIZE_MAX + 1, "%.*s" SPARE_SUFFIX "%s%.0u",
                    (int)(name.size < most ? name.size : most), (const char *)name.base,
                    number > 1 ? "-" : "", number > 1 ? number : 0);
    return (struct bytes){(const uint8_t *)room, (size_t)size};
}

unsigned named_return_number(struct bytes spare, struct bytes name)
{
    char room[KEY_NAME_SIZE_MAX + 1];
    unsigned number = 0, unit = 1;

    for (size_t at = spare.size;
         at-- > 0 && spare.base[at] >= '0' && spare.base[at] <= '9' && unit < 1000000000u;
         unit *= 10) {
        number += unit * (unsigned)(spare.base[at] - '0');
    }
    number = number > 0 ? number : 1;
    /* A long spare name is shortened to itself. */
    return bytes_compare(spare, name) != 0 &&
                   bytes_compare(spare, named_return_spare(name, number, room)) == 0
               ? number
               : 0;
}

bool named_return_is_spare(struct bytes spare, struct bytes name)
{
    return named_return_number(spare, name) > 0;
}

static size_t values_size(const struct object *key)
{
    size_t size = key->material != NULL ? secret_size(key->material) : 0;
    const struct attribute *attribute;
    struct object_walk walk = {0, 0};

    while ((attribute = object_next(key, &walk)) != NULL) {
        size += attribute->value.size > sizeof(uint64_t) ? attribute->value.size : 0;
    }
    return size;
}

QH_RESULT named_return_check_room(const struct object *key, const struct object *before)
{
    if (!object_class_is_key(key->object_class) || !key->token ||
        values_size(key) <= NAMED_RETURN_SIZE_MAX ||
        (before != NULL && values_size(key) <= values_size(before))) {
        return QH_OK;
    }
    return detail_explain_limit(DETAIL_REASON_OBJECT_TOO_LARGE,
                                EXPLAIN_OBJECT
                                "%u bytes of values if it is a key: shorten its attributes",
                                NAMED_RETURN_SIZE_MAX);
}

void named_return_id(const struct secret *partition_key, const struct object *key,
                     uint8_t ret_id[OBJECT_ID_SIZE])
{
    static const uint8_t personal[crypto_generichash_blake2b_PERSONALBYTES] = "quadhsm key id";
    struct bytes value = object_bytes(key, CKA_PUBLIC_KEY_INFO);
    uint8_t id[OBJECT_ID_SIZE];

    _Static_assert(sizeof id == crypto_generichash_blake2b_SALTBYTES, "the id is the salt");
    object_id(key, id);
    if (key->material != NULL) {
        value = (struct bytes){secret_view(key->material), secret_size(key->material)};
    }
    QH_ASSERT(crypto_generichash_blake2b_salt_personal(
                  ret_id, OBJECT_ID_SIZE, value.base, value.size, secret_view(partition_key),
                  secret_size(partition_key), id, personal) == 0);
}

bool named_return_is_same(const struct secret *partition_key, const struct object *one,
                          const struct object *other)
{
    uint8_t ids[2][OBJECT_ID_SIZE];

    if (named_is_head(one) || named_is_head(other)) {
        return named_same_series(one, other);
    }
    named_return_id(partition_key, one, ids[0]);
    named_return_id(partition_key, other, ids[1]);
    return memcmp(ids[0], ids[1], OBJECT_ID_SIZE) == 0;
}

/* Take the date of @record if it is the only one, or if it is later (@sign 1) or earlier (-1). */
static void take_date(struct amendment *amendment, const struct object *record,
                      CK_ATTRIBUTE_TYPE type, int sign)
{
    struct bytes date = object_bytes(record, type), own = object_bytes(amendment->object, type);

    if (date.size > 0 && (own.size == 0 || (bytes_compare(date, own) > 0) == (sign > 0))) {
        amendment_put(amendment, type, date);
    }
}

void named_return_restrict(struct amendment *amendment, const struct object *record)
{
    const struct attribute *attribute;
    struct object_walk walk = {0, 0};

    lifecycle_restrict(amendment, record, false);
    take_date(amendment, record, CKA_START_DATE, 1);
    take_date(amendment, record, CKA_END_DATE, -1);
    /* An object gets its folder once, so the record that has one is the later. */
    if (object_bytes(amendment->object, CKA_QUADHSM_FOLDER).size == 0) {
        amendment_put_folder(amendment, object_bytes(record, CKA_QUADHSM_FOLDER));
    }
    while ((attribute = object_next(record, &walk)) != NULL) {
        const struct attribute_rule *rule =
            object_rule(record->object_class, record->key_type, attribute->type);

        if (rule != NULL &&
            (rule->changed == CHANGED_TO_TRUE || rule->changed == CHANGED_TO_FALSE) &&
            object_flag(record, attribute->type) == (rule->changed == CHANGED_TO_TRUE)) {
            amendment_put_flag(amendment, attribute->type, rule->changed == CHANGED_TO_TRUE);
        }
    }
    /* The key stays trusted only if both records are, but the trust in either binds it for good. */
    if ((object_was_trusted(record) || object_was_trusted(amendment->object)) &&
        !(object_flag(record, CKA_TRUSTED) && object_flag(amendment->object, CKA_TRUSTED))) {
        amendment_put_flag(amendment, OBJECT_WAS_TRUSTED, true);
    }
}

bool named_return_would_end(const struct object *public, const struct object *key)
{
    return lifecycle_state(public) >= LIFECYCLE_DEACTIVATED &&
           (key == NULL || lifecycle_state(public) > lifecycle_state(key));
}

/* Only the time ties the HMAC key of an older build to its version. It may be older than the
 * version's key, which an import has replaced, but it is never younger. */
static bool fits_key(const struct object *key, const struct object *other, enum key_name_part part)
{
    uint64_t made_unix_s = object_ulong(key, CKA_QUADHSM_CREATED_AT, UINT64_MAX - MAKING_S);
    struct bytes owner = object_bytes(other, NAMED_RETURN_OWNER);
    uint8_t id[OBJECT_ID_SIZE];

    if (part == KEY_NAME_PUBLIC) {
        return object_are_halves(key, other);
    }
    object_id(key, id);
    return owner.size > 0
               ? bytes_compare(owner, (struct bytes){id, sizeof id}) == 0
               : object_ulong(other, CKA_QUADHSM_CREATED_AT, 0) <= made_unix_s + MAKING_S;
}

bool named_return_fits(const struct object *key, enum key_name_part part,
                       const struct object *other)
{
    struct bytes owner = object_bytes(key, NAMED_RETURN_OWNER);
    struct bytes other_owner = object_bytes(other, NAMED_RETURN_OWNER);

    if (part == KEY_NAME_KEY) {
        return fits_key(key, other, named_part(other));
    }
    if (named_part(other) == KEY_NAME_KEY) {
        return fits_key(other, key, part);
    }
    return owner.size == 0 || other_owner.size == 0 || bytes_compare(owner, other_owner) == 0;
}

/* ---- removed versions ---- */

struct entry {
    uint32_t version;
    uint64_t owner; /* Keys that have had one number do not restrict each other. */
    uint8_t state;
    bool is_disabled, is_marked;
};

static bool read_entry(struct bytes_reader *reader, struct entry *entry)
{
    entry->version = bytes_read_u32(reader);
    entry->owner = bytes_read_u64(reader);
    entry->state = bytes_read_u8(reader);
    entry->is_disabled = bytes_read_u8(reader) != 0;
    entry->is_marked = bytes_read_u8(reader) != 0;
    return !reader->failed;
}

static void write_entry(struct bytes_writer *writer, const struct entry *entry)
{
    bytes_write_u32(writer, entry->version);
    bytes_write_u64(writer, entry->owner);
    bytes_write_u8(writer, entry->state);
    bytes_write_u8(writer, entry->is_disabled);
    bytes_write_u8(writer, entry->is_marked);
}

static struct entry entry_of(const struct object *head, const struct object *part)
{
    uint8_t id[OBJECT_ID_SIZE];

    owner_of(head, part, id);
    return (struct entry){.version = (uint32_t)named_version(part),
                          .owner = object_number_of((struct bytes){id, sizeof id}),
                          .state = (uint8_t)lifecycle_state(part),
                          .is_disabled = object_flag(part, CKA_QUADHSM_DISABLED),
                          .is_marked = object_flag(part, CKA_QUADHSM_APPROVAL)};
}

static bool find_entry(struct bytes all, struct entry wanted, struct entry *entry)
{
    struct bytes_reader reader;

    bytes_reader_init(&reader, all.base, all.size);
    while (read_entry(&reader, entry)) {
        if (entry->owner == wanted.owner) {
            return true;
        }
    }
    return false;
}

void named_return_note(struct amendment *amendment, const struct object *part,
                       uint8_t room[NAMED_REMOVED_ROOM])
{
    struct bytes all = object_bytes(amendment->object, CKA_QUADHSM_REMOVED);
    struct entry noted = entry_of(amendment->object, part);
    struct entry entry = {.is_marked = false};
    bool is_known = find_entry(all, noted, &entry);
    struct bytes_reader reader;
    struct bytes_writer writer;
    bool restricts;

    noted.is_marked = noted.is_marked || (is_known && entry.is_marked);
    restricts = noted.state >= LIFECYCLE_DEACTIVATED || noted.is_disabled || noted.is_marked;
    if (!restricts && !is_known) {
        return;
    }
    bytes_reader_init(&reader, all.base, all.size);
    bytes_writer_init(&writer, room, NAMED_REMOVED_ROOM);
    if (!is_known && all.size >= NAMED_REMOVED_ROOM) {
        (void)read_entry(&reader, &entry);
    }
    while (read_entry(&reader, &entry)) {
        if (entry.owner != noted.owner) {
            write_entry(&writer, &entry);
        }
    }
    if (restricts) {
        write_entry(&writer, &noted);
    }
    amendment_put(amendment, CKA_QUADHSM_REMOVED, (struct bytes){room, writer.size});
}

void named_return_apply(struct amendment *amendment, const struct object *head, bool is_alone)
{
    struct entry entry;

    if (!find_entry(object_bytes(head, CKA_QUADHSM_REMOVED), entry_of(head, amendment->object),
                    &entry)) {
        return;
    }
    if (is_alone && entry.state >= LIFECYCLE_DEACTIVATED &&
        entry.state > lifecycle_state(amendment->object)) {
        amendment_put_ulong(amendment, CKA_QUADHSM_STATE, entry.state);
    }
    if (is_alone && entry.is_disabled) {
        amendment_put_flag(amendment, CKA_QUADHSM_DISABLED, true);
    }
    if (entry.is_marked) {
        lifecycle_mark(amendment);
    }
}

bool named_return_was_marked(const struct object *head)
{
    struct bytes all = object_bytes(head, CKA_QUADHSM_REMOVED);
    struct bytes_reader reader;
    struct entry entry;

    bytes_reader_init(&reader, all.base, all.size);
    while (read_entry(&reader, &entry)) {
        if (entry.version == named_version(head) && entry.is_marked) {
            return true;
        }
    }
    return false;
}
