/* Lists objects in the order of their labels, and counts keys. See listing.h. */
#include "cli/object/listing.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "cli/object/attrlist.h"
#include "cli/object/describe.h"

#define PAGE_ROWS 4096u /* The table is printed in parts, because a cell is larger than a row. */

enum half { HALF_NONE, HALF_PRIVATE, HALF_PUBLIC };

/* The texts of a struct keyinfo, in the order in which they sort the rows. */
static const size_t text_offsets[] = {
    offsetof(struct keyinfo, label),       offsetof(struct keyinfo, id),
    offsetof(struct keyinfo, size),        offsetof(struct keyinfo, type),
    offsetof(struct keyinfo, handle),      offsetof(struct keyinfo, usage),
    offsetof(struct keyinfo, check_value),
};
#define TEXTS (sizeof(text_offsets) / sizeof(text_offsets[0]))

/* A struct keyinfo without its unused bytes, because a partition can have a million objects. */
struct listing_row {
    enum half half;
    bool extractable, sensitive, is_private;
    bool shown;   /* The row of its private half shows this public key. */
    char texts[]; /* Each text ends with a zero byte. */
};

static struct listing_row *pack(const struct quadhsm_object *object)
{
    struct listing_row *row;
    struct keyinfo info;
    char texts[sizeof(info)];
    size_t size = 0;

    keyinfo_of(object, &info);
    for (size_t i = 0; i < TEXTS; i++) {
        const char *text = (const char *)&info + text_offsets[i];

        memcpy(texts + size, text, strlen(text) + 1);
        size += strlen(text) + 1;
    }
    row = calloc(1, sizeof(*row) + size);
    if (row != NULL) {
        row->half = attrlist_class_is(object, CKO_PRIVATE_KEY)  ? HALF_PRIVATE
                    : attrlist_class_is(object, CKO_PUBLIC_KEY) ? HALF_PUBLIC
                                                                : HALF_NONE;
        row->extractable = info.extractable;
        row->sensitive = info.sensitive;
        row->is_private = info.is_private;
        memcpy(row->texts, texts, size);
    }
    return row;
}

static void unpack(const struct listing_row *row, struct keyinfo *ret_info)
{
    const char *text = row->texts;

    *ret_info = (struct keyinfo){.extractable = row->extractable,
                                 .sensitive = row->sensitive,
                                 .is_private = row->is_private};
    for (size_t i = 0; i < TEXTS; i++, text += strlen(text) + 1) {
        memcpy((char *)ret_info + text_offsets[i], text, strlen(text) + 1);
    }
}

QH_RESULT listing_add(struct listing *listing, struct quadhsm_object *const *objects, size_t count)
{
    if (listing->count + count > listing->room) {
        size_t room = 2 * (listing->count + count);
        struct listing_row **rows = reallocarray(listing->rows, room, sizeof(struct listing_row *));

        if (rows == NULL) {
            return QH_ENOMEM;
        }
        listing->rows = rows;
        listing->room = room;
    }
    for (size_t i = 0; i < count; i++) {
        listing->rows[listing->count] = pack(objects[i]);
        if (listing->rows[listing->count] == NULL) {
            return QH_ENOMEM;
        }
        listing->count++;
    }
    return QH_OK;
}

void listing_close(struct listing *listing)
{
    for (size_t i = 0; i < listing->count; i++) {
        free(listing->rows[i]);
    }
    free(listing->rows);
    *listing = (struct listing){0};
}

static int compare_rows(const void *left, const void *right)
{
    const char *a = (*(struct listing_row *const *)left)->texts;
    const char *b = (*(struct listing_row *const *)right)->texts;
    int order = 0;

    for (size_t i = 0; i < TEXTS && order == 0; i++, a += strlen(a) + 1, b += strlen(b) + 1) {
        order = strcmp(a, b);
    }
    return order;
}

/* ---- pairs ---- */

/* Return true if @row is that @half of a key with the label, id, type and size of @private. */
static bool is_half_of(const struct listing_row *row, enum half half, const struct keyinfo *private)
{
    struct keyinfo info;

    unpack(row, &info);
    return row->half == half && strcmp(info.label, private->label) == 0 &&
           strcmp(info.id, private->id) == 0 && strcmp(info.size, private->size) == 0 &&
           strncmp(info.type, private->type, strcspn(private->type, " ") + 1) == 0;
}

/* Append the words of @more that @usage lacks. */
static void add_usage(char usage[KEYINFO_TEXT_ROOM], char *more)
{
    char have[KEYINFO_TEXT_ROOM + 2], wanted[KEYINFO_TEXT_ROOM + 2];
    char *rest = NULL;

    (void)snprintf(have, sizeof(have), ",%s,", usage);
    for (char *word = strtok_r(more, ",", &rest); word != NULL; word = strtok_r(NULL, ",", &rest)) {
        size_t length = strlen(usage);

        (void)snprintf(wanted, sizeof(wanted), ",%s,", word);
        if (strstr(have, wanted) == NULL) {
            (void)snprintf(usage + length, KEYINFO_TEXT_ROOM - length, "%s%s",
                           length > 0 ? "," : "", word);
        }
    }
}

/* Add the next free public half to the private key @info. Equal private keys stand together, before
 * their public halves. The search starts at the row @from, and returns where the next one starts.
 */
static size_t join_public(struct listing *listing, size_t from, struct keyinfo *info)
{
    size_t length = strcspn(info->type, " ");
    struct keyinfo public;

    while (from < listing->count && is_half_of(listing->rows[from], HALF_PRIVATE, info)) {
        from++;
    }
    if (from == listing->count || !is_half_of(listing->rows[from], HALF_PUBLIC, info)) {
        return from;
    }
    unpack(listing->rows[from], &public);
    listing->rows[from]->shown = true;
    add_usage(info->usage, public.usage);
    (void)snprintf(info->type + length, sizeof(info->type) - length, " pair");
    return from + 1;
}

/* ---- printing ---- */

static void print_table(struct listing *listing, const struct output *output)
{
    static const char *const heads[] = {"id", "label", "type", "size", "usage", NULL};
    size_t search = 0, printed = 0;
    struct keyinfo info;
    struct table table;

    table_init(&table, heads);
    for (size_t i = 0; i < listing->count; i++) {
        if (listing->rows[i]->shown) {
            continue;
        }
        if (printed > 0 && printed % PAGE_ROWS == 0) {
            table_print(&table, output, 0, printed == PAGE_ROWS);
        }
        unpack(listing->rows[i], &info);
        if (listing->rows[i]->half == HALF_PRIVATE) {
            search = join_public(listing, search > i ? search : i, &info);
        }
        keyinfo_add_cells(&info, &table);
        printed++;
    }
    table_print(&table, output, 0, printed <= PAGE_ROWS);
}

static void print_json(const struct listing *listing, FILE *file)
{
    (void)fputs("[\n", file);
    for (size_t i = 0; i < listing->count; i++) {
        struct keyinfo info;
        json_t *object;

        unpack(listing->rows[i], &info);
        object = keyinfo_json(&info);
        (void)fputs(i == 0 ? "" : ",\n", file);
        (void)json_dumpf(object, file, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
        json_decref(object);
    }
    (void)fputs("\n]\n", file);
}

void listing_print(struct listing *listing, const struct output *output)
{
    if (listing->count > 1) {
        qsort(listing->rows, listing->count, sizeof(struct listing_row *), compare_rows);
    }
    if (output->json) {
        print_json(listing, output->out);
    } else {
        print_table(listing, output);
    }
}

/* ---- counts ---- */

static const char *plural(uint64_t count)
{
    return count == 1 ? "" : "s";
}

const char *listing_count_text(const Quadhsm__PartitionInfo *info,
                               char ret_text[LISTING_COUNT_ROOM])
{
    uint64_t objects = info->object_count;

    if (info->keys_case != QUADHSM__PARTITION_INFO__KEYS_KEY_COUNT) {
        (void)snprintf(ret_text, LISTING_COUNT_ROOM, "%" PRIu64 " object%s", objects,
                       plural(objects));
    } else if (info->key_count == objects) {
        (void)snprintf(ret_text, LISTING_COUNT_ROOM, "%" PRIu64 " key%s", objects, plural(objects));
    } else {
        (void)snprintf(ret_text, LISTING_COUNT_ROOM, "%" PRIu64 " key%s (%" PRIu64 " object%s)",
                       info->key_count, plural(info->key_count), objects, plural(objects));
    }
    return ret_text;
}
