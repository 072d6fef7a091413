/* Makes, encodes and judges tombstones. */
#include "hsm/gate/tombstone.h"

#include <string.h>

#include "base/assert.h"
#include "hsm/lifecycle.h"
#include "hsm/named.h"

#define PREFIX_SIZE (2u + PARTITION_ID_SIZE + 1u)
#define WAIVABLE (TOMBSTONE_DISABLED | TOMBSTONE_PRE_ACTIVE | TOMBSTONE_ROTATED)
#define REFUSING (WAIVABLE | TOMBSTONE_RETIRED | TOMBSTONE_TRUSTED | TOMBSTONE_ENDS_SESSIONS)

const uint8_t tombstone_pruned_id[OBJECT_ID_SIZE] = {0};

/* ---- the record ---- */

struct record_key tombstone_prefix(const uint8_t partition[PARTITION_ID_SIZE])
{
    struct record_key key = record_key_protected(partition);

    key.base[key.size++] = '/';
    return key;
}

struct record_key tombstone_key(const uint8_t partition[PARTITION_ID_SIZE],
                                const uint8_t id[OBJECT_ID_SIZE])
{
    struct record_key key = tombstone_prefix(partition);

    memcpy(key.base + key.size, id, OBJECT_ID_SIZE);
    key.size += OBJECT_ID_SIZE;
    return key;
}

bool tombstone_is_key(struct bytes key, const uint8_t **ret_partition, const uint8_t **ret_id)
{
    if (!record_key_is_of(key, 'y', PARTITION_ID_SIZE + 1 + OBJECT_ID_SIZE) ||
        key.base[PREFIX_SIZE - 1] != '/') {
        return false;
    }
    *ret_partition = key.base + 2;
    *ret_id = key.base + PREFIX_SIZE;
    return true;
}

struct bytes tombstone_encode(const struct tombstone *tombstone, uint8_t room[TOMBSTONE_SIZE])
{
    struct bytes_writer writer;

    bytes_writer_init(&writer, room, TOMBSTONE_SIZE);
    bytes_write_u16(&writer, (uint16_t)tombstone->flags);
    bytes_write_u8(&writer, (uint8_t)tombstone->marks);
    bytes_write_span(&writer, tombstone->start, sizeof tombstone->start);
    bytes_write_span(&writer, tombstone->end, sizeof tombstone->end);
    bytes_write_span(&writer, tombstone->stamp, sizeof tombstone->stamp);
    bytes_write_u64(&writer, tombstone->since_unix_s);
    QH_ASSERT(!writer.failed);
    return (struct bytes){room, writer.size};
}

static void read_into(struct bytes_reader *reader, uint8_t *field, size_t size)
{
    memcpy(field, bytes_read_span(reader, size).base, size);
}

struct tombstone tombstone_decode(struct bytes value)
{
    struct tombstone tombstone;
    struct bytes_reader reader;

    if (value.size < TOMBSTONE_SIZE) {
        return (struct tombstone){.flags = TOMBSTONE_DISABLED};
    }
    bytes_reader_init(&reader, value.base, value.size);
    tombstone.flags = bytes_read_u16(&reader);
    tombstone.marks = bytes_read_u8(&reader);
    read_into(&reader, tombstone.start, sizeof tombstone.start);
    read_into(&reader, tombstone.end, sizeof tombstone.end);
    read_into(&reader, tombstone.stamp, sizeof tombstone.stamp);
    tombstone.since_unix_s = bytes_read_u64(&reader);
    return tombstone;
}

/* ---- collecting restrictions ---- */

static bool starts_later(const uint8_t *date, const uint8_t *other)
{
    return memcmp(date, other, sizeof(CK_DATE)) > 0;
}

static bool ends_earlier(const uint8_t *date, const uint8_t *other)
{
    return date[0] != 0 && (other[0] == 0 || memcmp(date, other, sizeof(CK_DATE)) < 0);
}

static void add_dates(struct tombstone *tombstone, const struct object *key)
{
    struct bytes start = object_bytes(key, CKA_START_DATE), end = object_bytes(key, CKA_END_DATE);

    if (start.size == sizeof(CK_DATE) && starts_later(start.base, tombstone->start)) {
        memcpy(tombstone->start, start.base, start.size);
    }
    if (end.size == sizeof(CK_DATE) && ends_earlier(end.base, tombstone->end)) {
        memcpy(tombstone->end, end.base, end.size);
    }
}

static bool name_refuses(const struct object *head, const struct object *key, enum object_use use)
{
    const char *why;

    return head != NULL && named_may(head, key, use, false, &why) != QH_OK;
}

unsigned tombstone_flags_of(const struct object *key)
{
    return (object_was_trusted(key) ? TOMBSTONE_TRUSTED : 0u) |
           (object_flag(key, CKA_DECRYPT) ? 0u : TOMBSTONE_NO_DECRYPT) |
           (object_flag(key, CKA_UNWRAP) ? 0u : TOMBSTONE_NO_UNWRAP);
}

void tombstone_add(struct tombstone *tombstone, const struct object *key, const struct object *head)
{
    if (object_flag(key, CKA_QUADHSM_DISABLED) || name_refuses(head, key, OBJECT_DECRYPT)) {
        tombstone->flags |= TOMBSTONE_DISABLED;
    } else if (name_refuses(head, key, OBJECT_ENCRYPT)) {
        tombstone->flags |= TOMBSTONE_ROTATED;
    }
    if (lifecycle_state(key) == LIFECYCLE_PRE_ACTIVE) {
        tombstone->flags |= TOMBSTONE_PRE_ACTIVE;
    } else if (lifecycle_state(key) != LIFECYCLE_ACTIVE) {
        tombstone->flags |= TOMBSTONE_RETIRED;
    }
    if (object_attribute(key, CKA_QUADHSM_STATE) != NULL) {
        add_dates(tombstone, key);
    }
}

bool tombstone_exceeds(const struct tombstone *tombstone, const struct tombstone *other)
{
    return (tombstone->flags & ~other->flags & REFUSING) != 0 ||
           starts_later(tombstone->start, other->start) || ends_earlier(tombstone->end, other->end);
}

void tombstone_apply_waiver(struct tombstone *tombstone, const struct object *copy)
{
    struct bytes stamps = object_bytes(copy, TOMBSTONE_WAIVED);

    for (size_t at = 0; at + TOMBSTONE_STAMP_SIZE <= stamps.size; at += TOMBSTONE_STAMP_SIZE) {
        if (memcmp(stamps.base + at, tombstone->stamp, TOMBSTONE_STAMP_SIZE) == 0) {
            tombstone->flags &= ~(unsigned)WAIVABLE;
            memset(tombstone->start, 0, sizeof tombstone->start);
            memset(tombstone->end, 0, sizeof tombstone->end);
        }
    }
}

/* ---- judging ---- */

#define OF_DESTROYED "it is a copy of a destroyed key that "
#define ONLY_OPENS ", and only decrypts, unwraps and verifies"
#define ENABLE ": use another key, or run quadhsm key enable KEY for a stored copy"

static bool is_outside_dates(const struct tombstone *tombstone, uint64_t now_unix_s)
{
    return (tombstone->start[0] != 0 && lifecycle_days_since(tombstone->start, now_unix_s) < 0) ||
           (tombstone->end[0] != 0 && lifecycle_days_since(tombstone->end, now_unix_s) > 0);
}

static const char *why_not(const struct tombstone *tombstone, enum object_use use,
                           uint64_t now_unix_s)
{
    unsigned flags = tombstone->flags;

    if ((flags & TOMBSTONE_ENDS_SESSIONS) != 0) {
        return "it is a session copy of a key that was zeroized, or destroyed long ago: use "
               "another key";
    }
    if ((flags & TOMBSTONE_DISABLED) != 0) {
        return OF_DESTROYED "was disabled, or below its name's minimum version" ENABLE;
    }
    if ((flags & TOMBSTONE_PRE_ACTIVE) != 0 && use != OBJECT_HAND_OUT && use != OBJECT_COPY) {
        return OF_DESTROYED "was not active yet" ENABLE;
    }
    if (object_use_opens(use)) {
        return NULL;
    }
    if ((flags & TOMBSTONE_RETIRED) != 0) {
        return OF_DESTROYED "was deactivated or compromised" ONLY_OPENS ": use another key";
    }
    if ((flags & TOMBSTONE_ROTATED) != 0) {
        return OF_DESTROYED "was rotated" ONLY_OPENS ENABLE;
    }
    return is_outside_dates(tombstone, now_unix_s) ? OF_DESTROYED
               "is outside its dates" ONLY_OPENS ENABLE
                                                   : NULL;
}

QH_RESULT tombstone_may(const struct tombstone *tombstone, enum object_use use, uint64_t now_unix_s,
                        const char **ret_why)
{
    const char *why = why_not(tombstone, use, now_unix_s);

    if (why == NULL) {
        return QH_OK;
    }
    *ret_why = why;
    return QH_EKEYUSE;
}
