/* The rules of the quarantine. See crash_list.h. */
#include "node/disk/crash_list.h"

#include <string.h>

#include "base/number.h"

#define ENTRY_VERSION 1u

/* Returns 0 if the crash leads to no quarantine. */
static uint64_t quarantine_s(const struct crash *crash)
{
    if (crash->count < 2 || crash->cause.source == CRASH_OF_NOBODY ||
        crash->cause.source == CRASH_OF_CONTROL) {
        return 0;
    }
    return number_min((uint64_t)CRASH_LIST_QUARANTINE_S << number_min(crash->count - 2u, 16u),
                      CRASH_LIST_KEEP_S);
}

static void remove_entry(struct crash_list *list, unsigned index)
{
    list->count--;
    memmove(&list->entries[index], &list->entries[index + 1],
            (list->count - index) * sizeof list->entries[0]);
}

/* Returns list->count if no entry counts the crashes of @cause. */
static unsigned find(const struct crash_list *list, const struct crash_cause *cause)
{
    unsigned index = 0;

    while (index < list->count && (list->entries[index].cleared ||
                                   !crash_cause_equal(&list->entries[index].crash.cause, cause))) {
        index++;
    }
    return index;
}

static bool is_old(const struct crash *crash, uint64_t now_unix_s)
{
    return now_unix_s > crash->unix_s && now_unix_s - crash->unix_s > CRASH_LIST_KEEP_S;
}

const struct crash_entry *crash_list_add(struct crash_list *list, const struct crash *crash,
                                         uint64_t now_unix_s)
{
    struct crash_entry entry = {
        .crash = {
            .cause = crash->cause, .signal = crash->signal, .count = 1, .unix_s = crash->unix_s}};
    unsigned index = find(list, &crash->cause);

    if (index < list->count && !is_old(&list->entries[index].crash, crash->unix_s)) {
        const struct crash_entry *earlier = &list->entries[index];

        entry.crash.count = (uint32_t)number_min(earlier->crash.count + UINT64_C(1), UINT32_MAX);
        entry.recorded = earlier->recorded;
    }
    if (index < list->count || list->count == CRASH_LIST_MAX) {
        remove_entry(list, index < list->count ? index : 0);
    }
    if (quarantine_s(&entry.crash) > 0) {
        entry.crash.quarantine_ends_unix_s = now_unix_s + quarantine_s(&entry.crash);
    }
    list->entries[list->count] = entry;
    return &list->entries[list->count++];
}

/* Returns true if the quarantine has ended now. */
static bool follow_clock(struct crash *crash, uint64_t now_unix_s, bool locked)
{
    uint64_t latest_unix_s = now_unix_s + quarantine_s(crash);

    crash->unix_s = number_min(crash->unix_s, now_unix_s);
    if (crash->quarantine_ends_unix_s == 0) {
        return false;
    }
    if (locked || crash->quarantine_ends_unix_s > latest_unix_s) {
        crash->quarantine_ends_unix_s = latest_unix_s;
    }
    if (crash->quarantine_ends_unix_s > now_unix_s) {
        return false;
    }
    crash->quarantine_ends_unix_s = 0;
    return true;
}

bool crash_list_expire(struct crash_list *list, uint64_t now_unix_s, bool locked)
{
    bool changed = false;

    for (unsigned i = list->count; i > 0; i--) {
        struct crash_entry *entry = &list->entries[i - 1];

        changed = follow_clock(&entry->crash, now_unix_s, locked) || changed;
        if (entry->recorded >= entry->crash.count && entry->crash.quarantine_ends_unix_s == 0 &&
            (entry->cleared || is_old(&entry->crash, now_unix_s))) {
            remove_entry(list, i - 1);
            changed = true;
        }
    }
    return changed;
}

unsigned crash_list_clear(struct crash_list *list)
{
    unsigned count = 0;

    for (unsigned i = 0; i < list->count; i++) {
        count += list->entries[i].cleared ? 0 : 1;
        list->entries[i].cleared = true;
        list->entries[i].crash.quarantine_ends_unix_s = 0;
    }
    return count;
}

const struct crash *crash_list_quarantine(const struct crash_list *list,
                                          const struct crash_cause *cause)
{
    unsigned index = find(list, cause);

    return index < list->count && list->entries[index].crash.quarantine_ends_unix_s != 0
               ? &list->entries[index].crash
               : NULL;
}

struct crash crash_list_worst(const struct crash_list *list, unsigned *ret_others)
{
    struct crash worst = {.count = 0};
    unsigned count = 0;

    for (unsigned i = 0; i < list->count; i++) {
        const struct crash *crash = &list->entries[i].crash;

        if (list->entries[i].cleared) {
            continue;
        }
        count++;
        if (crash->quarantine_ends_unix_s != 0 || worst.quarantine_ends_unix_s == 0) {
            worst = *crash;
        }
    }
    *ret_others = count > 0 ? count - 1 : 0;
    return worst;
}

const struct crash_entry *crash_list_unrecorded(const struct crash_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        if (list->entries[i].recorded < list->entries[i].crash.count) {
            return &list->entries[i];
        }
    }
    return NULL;
}

/* A cleared entry may have the same cause as a later one. The trail gets the older one first. */
void crash_list_note_recorded(struct crash_list *list, const struct crash *crash)
{
    for (unsigned i = 0; i < list->count; i++) {
        struct crash_entry *entry = &list->entries[i];

        if (entry->recorded < entry->crash.count &&
            crash_cause_equal(&entry->crash.cause, &crash->cause)) {
            entry->recorded = entry->crash.count;
            return;
        }
    }
}

void crash_list_encode_entry(const struct crash_entry *entry, struct bytes_writer *writer)
{
    bytes_write_u8(writer, ENTRY_VERSION);
    crash_encode(&entry->crash, writer);
    bytes_write_u32(writer, entry->recorded);
    bytes_write_u8(writer, entry->cleared ? 1 : 0);
}

void crash_list_decode(struct bytes bytes, struct crash_list *ret_list)
{
    ret_list->count = 0;
    for (size_t at = 0;
         bytes.size - at >= CRASH_LIST_ENTRY_SIZE && ret_list->count < CRASH_LIST_MAX;
         at += CRASH_LIST_ENTRY_SIZE) {
        struct crash_entry *entry = &ret_list->entries[ret_list->count];
        struct bytes_reader reader;

        bytes_reader_init(&reader, bytes.base + at, CRASH_LIST_ENTRY_SIZE);
        if (bytes_read_u8(&reader) == ENTRY_VERSION && crash_decode(&reader, &entry->crash)) {
            entry->recorded = bytes_read_u32(&reader);
            entry->cleared = bytes_read_u8(&reader) != 0;
            ret_list->count++;
        }
    }
}
