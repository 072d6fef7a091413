/* Lists objects in the order of their labels, and counts keys. See listing.h. */
#include "cli/object/listing.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/cryptoki.h"
#include "base/text.h"
#include "cli/core/cli.h"
#include "cli/object/describe.h"
#include "cli/object/find.h"

#define PAGE_ROWS 4096u /* The table is printed in parts, because a cell is larger than a row. */
#define NAME_HASH_SIZE 16u

enum half { HALF_NONE, HALF_PRIVATE, HALF_PUBLIC };

/* The texts of a struct keyinfo, in the order in which they sort the rows. */
static const size_t text_offsets[] = {
    offsetof(struct keyinfo, label),   offsetof(struct keyinfo, id),
    offsetof(struct keyinfo, folder),  offsetof(struct keyinfo, size),
    offsetof(struct keyinfo, type),    offsetof(struct keyinfo, handle),
    offsetof(struct keyinfo, usage),   offsetof(struct keyinfo, check_value),
    offsetof(struct keyinfo, subject),
};
#define TEXTS (sizeof(text_offsets) / sizeof(text_offsets[0]))

/* A struct keyinfo without its unused bytes, because a partition can have a million objects. */
struct listing_row {
    enum half half;
    bool extractable, sensitive, is_private, exposed, by_rule;
    uint8_t purpose; /* enum purpose */
    uint8_t origin;  /* enum keyinfo_origin */
    uint8_t state;   /* 0: it is no key */
    bool disabled, pending, outside_dates, is_head, is_hmac;
    uint32_t version; /* 0: it belongs to no name */
    uint64_t ends_unix_s;
    uint8_t name_hash[NAME_HASH_SIZE];
    bool shown;   /* The row of its private half shows this public key. */
    char texts[]; /* Each text ends with a zero byte. */
};

struct listing_name {
    uint8_t name_hash[NAME_HASH_SIZE]; /* It comes first, because it is the key of the search. */
    char text[KEY_NAME_SIZE_MAX + 1];
    uint64_t newest, least;
    bool disabled, has_newest;
    size_t version_count, compromised_count, exposed_count; /* The last two leave out the newest. */
};

/* Only a key with a state obeys its dates, which have the form YYYYMMDD. */
static bool is_outside_dates(const struct quadhsm_object *object)
{
    struct bytes start = attribute_bytes(object, CKA_START_DATE);
    struct bytes end = attribute_bytes(object, CKA_END_DATE);
    char day[OUTPUT_TIME_ROOM];
    struct bytes today;

    if (quadhsm_object_attribute(object, CKA_QUADHSM_STATE) == NULL) {
        return false;
    }
    today = text_bytes(text_time(clock_unix_ms() / 1000u, "%Y%m%d", day, sizeof day));
    return (start.size == today.size && bytes_compare(today, start) < 0) ||
           (end.size == today.size && bytes_compare(today, end) > 0);
}

static void pack_state(const struct quadhsm_object *object, struct listing_row *row)
{
    uint64_t state = quadhsm_object_attribute(object, CKA_KEY_TYPE) != NULL ? QUADHSM_ACTIVE : 0;
    struct keyref_object described;

    keyfind_describe(object, &described);
    (void)quadhsm_object_number(object, CKA_QUADHSM_STATE, &state);
    row->state = (uint8_t)state;
    row->disabled = quadhsm_object_flag(object, CKA_QUADHSM_DISABLED);
    row->pending = quadhsm_object_flag(object, CKA_QUADHSM_PENDING);
    row->outside_dates = state == QUADHSM_ACTIVE && is_outside_dates(object);
    row->is_head = keyref_is_head(&described);
    row->is_hmac = described.part == KEY_NAME_HMAC;
    row->version = described.version;
    /* NAME and NAME.restored have one series. */
    if (row->version > 0) {
        (void)crypto_generichash(row->name_hash, sizeof row->name_hash, described.name.base,
                                 described.name.size, described.series, sizeof described.series);
    }
}

static QH_RESULT add_name(struct listing *listing, const struct quadhsm_object *head,
                          const struct listing_row *row)
{
    struct bytes text = attribute_bytes(head, CKA_QUADHSM_NAME);
    struct listing_name *name;

    if (!ARRAY_GROW(listing->names, listing->name_count)) {
        return QH_ENOMEM;
    }
    name = &listing->names[listing->name_count++];
    *name = (struct listing_name){.newest = row->version, .disabled = row->disabled};
    memcpy(name->name_hash, row->name_hash, sizeof name->name_hash);
    (void)snprintf(name->text, sizeof name->text, "%.*s", (int)text.size, (const char *)text.base);
    (void)quadhsm_object_number(head, CKA_QUADHSM_MIN_DECRYPT_VERSION, &name->least);
    return QH_OK;
}

static struct listing_row *pack(struct listing *listing, const struct quadhsm_object *object)
{
    struct listing_row *row;
    struct keyinfo info;
    char texts[sizeof(info)];
    size_t size = 0;

    keyinfo_of_ruled(object, listing->fixes_all, &info);
    listing->has_purposes = listing->has_purposes || info.purpose != PURPOSE_NONE;
    listing->has_folders = listing->has_folders || info.folder[0] != '\0';
    listing->has_certificates = listing->has_certificates || info.ends_unix_s != 0;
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
        row->exposed = info.exposed;
        row->purpose = (uint8_t)info.purpose;
        row->by_rule = info.by_rule;
        row->ends_unix_s = info.ends_unix_s;
        row->origin = (uint8_t)info.origin;
        pack_state(object, row);
        memcpy(row->texts, texts, size);
    }
    return row;
}

static void unpack(const struct listing_row *row, struct keyinfo *ret_info)
{
    const char *text = row->texts;

    *ret_info = (struct keyinfo){.extractable = row->extractable,
                                 .sensitive = row->sensitive,
                                 .is_private = row->is_private,
                                 .exposed = row->exposed,
                                 .purpose = (enum purpose)row->purpose,
                                 .by_rule = row->by_rule,
                                 .ends_unix_s = row->ends_unix_s,
                                 .origin = (enum keyinfo_origin)row->origin};
    for (size_t i = 0; i < TEXTS; i++, text += strlen(text) + 1) {
        memcpy((char *)ret_info + text_offsets[i], text, strlen(text) + 1);
    }
}

QH_RESULT listing_add(struct listing *listing, struct quadhsm_object *const *objects, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct listing_row *row =
            ARRAY_GROW(listing->rows, listing->count) ? pack(listing, objects[i]) : NULL;

        if (row == NULL) {
            return QH_ENOMEM;
        }
        listing->rows[listing->count++] = row;
        listing->has_states = listing->has_states || row->is_head || row->disabled ||
                              row->outside_dates || row->exposed ||
                              (row->state != 0 && row->state != QUADHSM_ACTIVE);
        if (row->is_head && add_name(listing, objects[i], row) != QH_OK) {
            return QH_ENOMEM;
        }
    }
    return QH_OK;
}

void listing_close(struct listing *listing)
{
    for (size_t i = 0; i < listing->count; i++) {
        free(listing->rows[i]);
    }
    free(listing->rows);
    free(listing->names);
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

/* Return true if @row is that @half of a key that is otherwise described like @private. */
static bool is_half_of(const struct listing_row *row, enum half half, const struct keyinfo *private)
{
    struct keyinfo info;

    unpack(row, &info);
    return row->half == half && strcmp(info.label, private->label) == 0 &&
           strcmp(info.id, private->id) == 0 && strcmp(info.size, private->size) == 0 &&
           strcmp(info.folder, private->folder) == 0 &&
           strncmp(info.type, private->type, strcspn(private->type, " ") + 1) == 0;
}

/* Append the words of @more that @usage lacks. */
static void add_usage(char usage[KEYINFO_TEXT_ROOM], char *more)
{
    char have[KEYINFO_TEXT_ROOM + 2], wanted[KEYINFO_TEXT_ROOM + 2];
    char *rest = NULL;

    (void)snprintf(have, sizeof(have), ",%s,", usage);
    for (char *word = strtok_r(more, ",", &rest); word != NULL; word = strtok_r(NULL, ",", &rest)) {
        (void)snprintf(wanted, sizeof(wanted), ",%s,", word);
        if (strstr(have, wanted) == NULL) {
            (void)text_join(usage, KEYINFO_TEXT_ROOM, ",", "%s", word);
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

/* ---- names and states ---- */

static int compare_hashes(const void *left, const void *right)
{
    return memcmp(left, right, NAME_HASH_SIZE);
}

/* Returns NULL for an ordinary key, and for a version whose name object is not in the list. */
static struct listing_name *name_of(const struct listing *listing, const struct listing_row *row)
{
    return row->version > 0 && listing->name_count > 0
               ? bsearch(row->name_hash, listing->names, listing->name_count,
                         sizeof *listing->names, compare_hashes)
               : NULL;
}

static void count_versions(struct listing *listing)
{
    cli_sort(listing->names, listing->name_count, sizeof *listing->names, compare_hashes);
    for (size_t i = 0; i < listing->count; i++) {
        const struct listing_row *row = listing->rows[i];
        struct listing_name *name = name_of(listing, row);

        if (name != NULL && !row->is_head && !row->is_hmac && row->half != HALF_PUBLIC) {
            name->version_count++;
            name->has_newest = name->has_newest || row->version == name->newest;
            name->exposed_count += row->exposed && row->version != name->newest;
            name->compromised_count +=
                row->state == QUADHSM_COMPROMISED && row->version != name->newest;
        }
    }
}

/* The newest version stands for its name. Without that version, the name object does. */
static bool is_folded(const struct listing *listing, const struct listing_row *row)
{
    const struct listing_name *name = listing->unfolded ? NULL : name_of(listing, row);

    if (name == NULL) {
        return false;
    }
    return name->has_newest ? row->is_head || row->is_hmac || row->version != name->newest
                            : !row->is_head;
}

static void add_state(const struct listing_row *row, const struct listing_name *name,
                      struct table *table)
{
    bool disabled = row->disabled || (name != NULL && name->disabled);
    const char *word = row->state == 0                              ? ""
                       : row->state != QUADHSM_ACTIVE               ? key_name_state(row->state)
                       : name != NULL && row->version < name->least ? "too-old"
                       : row->pending                               ? "pending"
                       : row->outside_dates                         ? "outside-dates"
                       : disabled                                   ? ""
                                                                    : "active";
    char text[TABLE_CELL_ROOM];

    (void)snprintf(text, sizeof text, "%s", word);
    if (disabled) {
        (void)text_join(text, sizeof text, ",", "disabled");
    }
    if (row->exposed) {
        (void)text_join(text, sizeof text, ",", "exposed");
    }
    table_cell(table, text[0] == '\0' || strcmp(text, "active") == 0 ? STYLE_PLAIN : STYLE_BAD,
               "%s", text[0] != '\0' ? text : "-");
}

static void add_version(const struct listing *listing, const struct listing_row *row,
                        const struct listing_name *name, struct table *table)
{
    char older[72] = "";

    if (name == NULL || (row->is_head && listing->unfolded)) {
        table_cell(table, STYLE_PLAIN, "-");
    } else if (listing->unfolded || (name->version_count == 1 && name->has_newest)) {
        table_cell(table, STYLE_PLAIN, "%s:v%" PRIu32, name->text, row->version);
    } else if (name->version_count == 0) {
        table_cell(table, STYLE_PLAIN, "%s (no versions)", name->text);
    } else {
        if (name->compromised_count > 0) {
            (void)snprintf(older, sizeof older, ", %zu compromised", name->compromised_count);
        }
        if (name->exposed_count > 0) {
            (void)text_append(older, sizeof older, ", %zu exposed", name->exposed_count);
        }
        table_cell(table, STYLE_PLAIN, "%s:v%" PRIu32 "%s and %zu more%s", name->text, row->version,
                   name->has_newest ? "" : " (destroyed)",
                   name->version_count - (name->has_newest ? 1 : 0), older);
    }
}

/* ---- printing ---- */

#define COLUMNS_MAX 11u

static void choose_heads(const struct listing *listing, const char *ret_heads[COLUMNS_MAX + 1])
{
    const struct {
        const char *head;
        bool is_shown;
    } columns[COLUMNS_MAX] = {
        {"id", true},
        {"label", true},
        {"type", true},
        {"size", true},
        {"usage", true},
        {"purpose", listing->has_purposes},
        {"folder", listing->has_folders},
        {"state", listing->has_states},
        {"version", listing->has_states},
        {"ends", listing->has_certificates},
        {"subject", listing->has_certificates},
    };
    size_t count = 0;

    for (size_t i = 0; i < COLUMNS_MAX; i++) {
        if (columns[i].is_shown) {
            ret_heads[count++] = columns[i].head;
        }
    }
    ret_heads[count] = NULL;
}

static void add_bounds(const struct listing *listing, const struct keyinfo *info,
                       struct table *table)
{
    if (listing->has_purposes) {
        table_cell(table, STYLE_PLAIN, "%s%s",
                   info->purpose != PURPOSE_NONE ? purpose_name(info->purpose) : "-",
                   info->by_rule ? " by rule" : "");
    }
    if (listing->has_folders) {
        table_cell(table, STYLE_PLAIN, "%s", info->folder[0] != '\0' ? info->folder : "-");
    }
}

static void add_certificate(const struct keyinfo *info, struct table *table)
{
    char day[OUTPUT_TIME_ROOM];

    table_cell(table, keyinfo_has_expired(info) ? STYLE_BAD : STYLE_PLAIN, "%s",
               info->ends_unix_s != 0 ? output_time(info->ends_unix_s, TIME_DAY, day) : "-");
    table_cell(table, STYLE_PLAIN, "%s", info->subject[0] != '\0' ? info->subject : "-");
}

static void print_table(struct listing *listing, const struct output *output)
{
    const char *heads[COLUMNS_MAX + 1];
    size_t search = 0, printed = 0;
    struct keyinfo info;
    struct table table;

    count_versions(listing);
    choose_heads(listing, heads);
    table_init(&table, heads);
    for (size_t i = 0; i < listing->count; i++) {
        if (listing->rows[i]->shown || is_folded(listing, listing->rows[i])) {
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
        add_bounds(listing, &info, &table);
        if (listing->has_states) {
            add_state(listing->rows[i], name_of(listing, listing->rows[i]), &table);
            add_version(listing, listing->rows[i], name_of(listing, listing->rows[i]), &table);
        }
        if (listing->has_certificates) {
            add_certificate(&info, &table);
        }
        printed++;
    }
    table_print(&table, output, 0, printed <= PAGE_ROWS);
}

static void print_json(const struct listing *listing, FILE *file)
{
    (void)fputs("[\n", file);
    for (size_t i = 0; i < listing->count; i++) {
        JSON_SCOPED json_t *object = NULL;
        struct keyinfo info;

        unpack(listing->rows[i], &info);
        object = keyinfo_json(&info);
        (void)fputs(i == 0 ? "" : ",\n", file);
        (void)json_dumpf(object, file, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
    }
    (void)fputs("\n]\n", file);
}

void listing_print(struct listing *listing, const struct output *output)
{
    cli_sort(listing->rows, listing->count, sizeof(struct listing_row *), compare_rows);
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
