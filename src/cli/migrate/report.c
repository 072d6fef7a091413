/* Reports the result of a migration, as text or JSON. See copy.h. */
#include "cli/migrate/copy.h"

enum row { ROW_PRIVATE, ROW_SECRET, ROW_PUBLIC, ROW_CERTIFICATE, ROW_DATA, ROW_OTHER, ROWS };
static const struct {
    CK_OBJECT_CLASS object_class;
    const char *name, *kind; /* of the row, and of one object of an unknown type */
} rows[ROWS] = {
    [ROW_PRIVATE] = {CKO_PRIVATE_KEY, "private keys", "private key"},
    [ROW_SECRET] = {CKO_SECRET_KEY, "secret keys", "secret key"},
    [ROW_PUBLIC] = {CKO_PUBLIC_KEY, "public keys", "public key"},
    [ROW_CERTIFICATE] = {CKO_CERTIFICATE, "certificates", "certificate"},
    [ROW_DATA] = {CKO_DATA, "data objects", "data"},
    [ROW_OTHER] = {CK_UNAVAILABLE_INFORMATION, "others", "object"},
};

#define FATES (MIGRATE_FAILED + 1u)

struct tally {
    const struct migrate_item *items;
    size_t count, total;
    unsigned counts[ROWS][FATES];
    unsigned verified[ROWS];
    unsigned stayed, failed;
};

static enum row row_of(CK_OBJECT_CLASS object_class)
{
    enum row row = ROW_PRIVATE;

    while (row < ROW_OTHER && rows[row].object_class != object_class) {
        row++;
    }
    return row;
}

static const char *kind_of(const struct migrate_item *item)
{
    static const struct {
        CK_KEY_TYPE key_type;
        const char *names[ROWS];
    } kinds[] = {
        {CKK_RSA, {[ROW_PRIVATE] = "RSA private", [ROW_PUBLIC] = "RSA public"}},
        {CKK_EC, {[ROW_PRIVATE] = "EC private", [ROW_PUBLIC] = "EC public"}},
        {CKK_EC_EDWARDS, {[ROW_PRIVATE] = "EdDSA private", [ROW_PUBLIC] = "EdDSA public"}},
        {CKK_EC_MONTGOMERY, {[ROW_PRIVATE] = "XDH private", [ROW_PUBLIC] = "XDH public"}},
        {CKK_DSA, {[ROW_PRIVATE] = "DSA private", [ROW_PUBLIC] = "DSA public"}},
        {CKK_DH, {[ROW_PRIVATE] = "DH private", [ROW_PUBLIC] = "DH public"}},
        {CKK_AES, {[ROW_SECRET] = "AES"}},
        {CKK_GENERIC_SECRET, {[ROW_SECRET] = "generic secret"}},
        {CKK_DES, {[ROW_SECRET] = "DES"}},
        {CKK_DES2, {[ROW_SECRET] = "DES2"}},
        {CKK_DES3, {[ROW_SECRET] = "DES3"}},
    };
    enum row row = row_of(item->object_class);

    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        if (kinds[i].key_type == item->key_type && kinds[i].names[row] != NULL) {
            return kinds[i].names[row];
        }
    }
    return rows[row].kind;
}

static bool came_over(const struct migrate_item *item)
{
    return item->fate == MIGRATE_COPIED || item->fate == MIGRATE_THERE;
}

/* Has the migration tried to compare a key of the partition with @item? */
static bool was_compared(const struct migrate_item *item)
{
    return migrate_is_hidden(item) && came_over(item);
}

static void count_items(struct tally *tally)
{
    for (size_t i = 0; i < tally->count; i++) {
        const struct migrate_item *item = &tally->items[i];
        enum row row = row_of(item->object_class);

        tally->counts[row][item->fate]++;
        tally->verified[row] += item->verified_by != NULL ? 1 : 0;
        tally->failed += item->fate == MIGRATE_FAILED ? 1 : 0;
        /* An object that came over has a reason if one of its attributes did not. */
        tally->stayed += item->why[0] != '\0' && !item->describes_token ? 1 : 0;
    }
}

/* ---- for programs ---- */

static json_t *item_json(const struct migrate_item *item)
{
    bool copied_key = migrate_is_hidden(item) && item->fate == MIGRATE_COPIED;

    return json_pack("{s:s, s:o, s:s, s:s*, s:o*, s:o*, s:s*, s:o*, s:s*}", "type", kind_of(item),
                     "label", cli_json_text(item->label), "id", item->id, "way", item->way,
                     "wrapped", copied_key ? json_boolean(item->wrapped) : NULL, "verified",
                     was_compared(item) ? json_boolean(item->verified_by != NULL) : NULL,
                     "verified_by", came_over(item) ? item->verified_by : NULL, "why",
                     item->why[0] != '\0' ? cli_json_text(item->why) : NULL, "warning",
                     came_over(item) ? item->warning : NULL);
}

static void report_json(const struct migration *migration, const struct tally *tally)
{
    static const char *const names[FATES] = {"copied", "present", "left", "failed"};
    json_t *counts = json_object();
    json_t *whole = json_pack(
        "{s:o, s:b, s:b, s:o}", "token", cli_json_text(migration->source.name), "dry_run",
        (int)migration->dry_run, "complete", (int)(tally->count == tally->total), "counts", counts);

    for (unsigned fate = 0; fate < FATES; fate++) {
        json_t *list = json_array();

        for (size_t i = 0; i < tally->count; i++) {
            if (tally->items[i].fate == fate) {
                (void)json_array_append_new(list, item_json(&tally->items[i]));
            }
        }
        (void)json_object_set_new(counts, names[fate],
                                  json_integer((json_int_t)json_array_size(list)));
        (void)json_object_set_new(whole, names[fate], list);
    }
    (void)json_object_set_new(
        counts, "verified",
        json_integer(tally->verified[ROW_PRIVATE] + tally->verified[ROW_SECRET]));
    (void)json_object_set_new(counts, "remaining",
                              json_integer((json_int_t)(tally->total - tally->count)));
    output_json(&migration->cli->output, whole);
}

/* ---- for people ---- */

static void add_item(struct table *table, const struct migrate_item *item, enum output_style style,
                     const char *why)
{
    table_cell(table, STYLE_PLAIN, "%s", kind_of(item));
    table_cell(table, STYLE_BOLD, "%s", item->label[0] != '\0' ? item->label : "-");
    table_cell(table, STYLE_PLAIN, "%s", item->id[0] != '\0' ? item->id : "-");
    table_cell(table, style, "%s", why);
}

static void print_items(const struct migration *migration, struct table *table)
{
    if (table->count > 0) {
        table_print(table, &migration->cli->output, 0, true);
        output_say(&migration->cli->output, "%s", "");
    }
}

static void print_lists(const struct migration *migration, const struct tally *tally)
{
    static const char *const stayed_heads[] = {"not copied", "label", "id", "why", NULL};
    static const char *const unverified_heads[] = {"not verified", "label", "id", "why", NULL};
    static const char *const warned_heads[] = {"warning", "label", "id", "why", NULL};
    static const char *const planned_heads[] = {"to copy", "label", "id", "way", NULL};
    struct table planned, stayed, unverified, warned;

    table_init(&planned, planned_heads);
    table_init(&stayed, stayed_heads);
    table_init(&unverified, unverified_heads);
    table_init(&warned, warned_heads);
    for (size_t i = 0; i < tally->count; i++) {
        const struct migrate_item *item = &tally->items[i];

        if (migration->dry_run && item->way != NULL) {
            add_item(&planned, item, item->wrapped ? STYLE_PLAIN : STYLE_WARN, item->way);
        }
        if (item->why[0] != '\0') {
            add_item(came_over(item) ? &warned : &stayed, item,
                     item->fate == MIGRATE_FAILED ? STYLE_BAD : STYLE_WARN, item->why);
        } else if (was_compared(item) && item->verified_by == NULL) {
            add_item(&unverified, item, STYLE_WARN,
                     "the other token does nothing with it that can be compared");
        }
        if (came_over(item) && item->warning != NULL) {
            add_item(&warned, item, STYLE_WARN, item->warning);
        }
    }
    print_items(migration, &planned);
    print_items(migration, &warned);
    print_items(migration, &unverified);
    print_items(migration, &stayed);
}

static void print_counts(const struct migration *migration, const struct tally *tally)
{
    const char *const heads[] = {"",
                                 ">found",
                                 migration->dry_run ? ">to copy" : ">copied",
                                 ">there already",
                                 ">not copied",
                                 ">failed",
                                 ">verified",
                                 NULL};
    struct table table;

    table_init(&table, heads);
    for (unsigned row = 0; row < ROWS; row++) {
        const unsigned *counts = tally->counts[row];
        unsigned found = 0;

        for (unsigned i = 0; i < FATES; i++) {
            found += counts[i];
        }
        if (row == ROW_OTHER && found == 0) {
            continue;
        }
        table_cell(&table, STYLE_BOLD, "%s", rows[row].name);
        table_cell(&table, STYLE_PLAIN, "%u", found);
        for (unsigned i = 0; i < FATES; i++) {
            table_cell(&table, i == MIGRATE_FAILED && counts[i] > 0 ? STYLE_BAD : STYLE_PLAIN, "%u",
                       counts[i]);
        }
        if (row <= ROW_SECRET) {
            table_cell(&table, STYLE_PLAIN, "%u", tally->verified[row]);
        } else {
            table_cell(&table, STYLE_PLAIN, "%s", "");
        }
    }
    table_print(&table, &migration->cli->output, 0, true);
}

int migrate_report(const struct migration *migration, const struct migrate_item *items,
                   size_t count, size_t total)
{
    struct tally tally = {.items = items, .count = count, .total = total};

    count_items(&tally);
    if (migration->cli->output.json) {
        report_json(migration, &tally);
    } else {
        print_lists(migration, &tally);
        print_counts(migration, &tally);
    }
    if (tally.failed > 0) {
        return EXIT_FAILED;
    }
    return tally.stayed > 0 ? EXIT_STAYED : EXIT_DONE;
}
