/* Reads and writes the entries of removed versions. */
#include "hsm/named_removed.h"

#include "hsm/lifecycle.h"
#include "hsm/named_return.h"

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

    named_return_owner(head, part, id);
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

void named_removed_note(struct amendment *amendment, const struct object *part,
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

void named_removed_apply(struct amendment *amendment, const struct object *head, bool is_alone)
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

bool named_removed_was_marked(const struct object *head)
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
