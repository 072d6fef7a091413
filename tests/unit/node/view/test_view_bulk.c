/* Tests loading all objects of a store at once. Each object is indexed in the right place, and an
 * error leaves nothing behind. */
#include "node/view/view_bulk.h"

#include "hsm/object_split.h"
#include "tests/unit/fixture/view_fixture.h"

#define OBJECTS 300u /* the threads share them 256 at a time */

struct opener {
    struct secret *room;
    struct directory *directory;
    unsigned opened;
    unsigned fail_at; /* this one cannot be opened; 0: all can */
    unsigned skip_at; /* this one is left out; 0: none is */
};

static struct opener opener;
static struct view_index *view_index;

static enum qh_err open_object(void *data, const struct store_record *record,
                               struct view_entry **ret_entry)
{
    const uint8_t *partition, *id;
    struct object_split split;

    ck_assert_ptr_eq(data, &opener);
    opener.opened++;
    if (opener.opened == opener.fail_at) {
        return QH_ESYSTEM;
    }
    if (opener.opened == opener.skip_at) {
        *ret_entry = NULL;
        return QH_OK;
    }
    ck_assert(record_key_is_object(record->key, &partition, &id));
    ck_assert_int_eq(object_open_split(directory_partition(opener.directory, partition)->seal_key,
                                       hsm_cluster, partition, id, record->value, opener.room,
                                       &split),
                     QH_OK);
    return view_entry_new(view_index, record, &split, ret_entry);
}

static void fill(unsigned count)
{
    setup();
    for (unsigned i = 0; i < count; i++) {
        put_labelled(first, i, i % 2 == 0 ? "even" : "odd", false);
    }
    opener = (struct opener){.directory = hsm_directory(keyring, store)};
    ck_assert_int_eq(secret_new(STORE_VALUE_SIZE_MAX, &opener.room), QH_OK);
    ck_assert_int_eq(view_index_new(count, &view_index), QH_OK);
}

static void clear(void)
{
    view_index_free(view_index);
    secret_free(opener.room);
    directory_free(opener.directory);
    teardown();
}

static enum qh_err load_all(void)
{
    struct store_view *records;
    enum qh_err err;

    ck_assert_int_eq(store_freeze(store, &records), QH_OK);
    err = view_bulk_load(view_index, records, open_object, &opener);
    store_view_release(records);
    return err;
}

/* The numbers of the objects in the line, which must be @from, @from + @step and so on. */
static void check_line(enum view_line_kind kind, const char *value, unsigned from, unsigned step)
{
    const struct view_object *object;
    const struct view_line *line;
    unsigned number = from;

    view_enter();
    line = view_index_line(view_index, first, kind, text_span(value));
    ck_assert_ptr_nonnull(line);
    for (object = view_line_start(view_index, line, first, NULL, 0); object != NULL;
         object = view_line_next(line, object), number += step) {
        uint8_t id[OBJECT_ID_SIZE];

        make_id(number, id);
        ck_assert_mem_eq(object->id, id, sizeof id);
        ck_assert_ptr_eq(view_index_object(view_index, first, id), object);
    }
    ck_assert_uint_eq(number, OBJECTS + from);
    view_leave();
}

START_TEST(objects_are_in_the_order_of_their_creation)
{
    fill(OBJECTS);
    ck_assert_int_eq(load_all(), QH_OK);
    ck_assert_uint_eq(opener.opened, OBJECTS);
    check_line(VIEW_LINE_ALL, "", 0, 1);
    check_line(VIEW_LINE_LABEL, "even", 0, 2);
    check_line(VIEW_LINE_LABEL, "odd", 1, 2);
    clear();
}
END_TEST

START_TEST(a_store_without_objects_loads)
{
    fill(0);
    ck_assert_int_eq(load_all(), QH_OK);
    ck_assert_uint_eq(opener.opened, 0);
    clear();
}
END_TEST

START_TEST(a_record_that_is_left_out_does_not_end_the_load)
{
    const struct view_line *line;

    fill(OBJECTS);
    opener.skip_at = 200;
    ck_assert_int_eq(load_all(), QH_OK);
    view_enter();
    line = view_index_line(view_index, first, VIEW_LINE_ALL, text_span(""));
    ck_assert_uint_eq(view_line_count(line), OBJECTS - 1);
    view_leave();
    clear();
}
END_TEST

START_TEST(an_error_ends_the_load)
{
    const unsigned places[] = {1, 256, 257, OBJECTS};

    fill(OBJECTS);
    opener.fail_at = places[_i];
    ck_assert_int_eq(load_all(), QH_ESYSTEM);
    ck_assert_uint_eq(opener.opened, places[_i]);
    clear();
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("view_bulk");
    TCase *tcase = tcase_create("load");

    tcase_set_timeout(tcase, 240);
    tcase_add_test(tcase, objects_are_in_the_order_of_their_creation);
    tcase_add_test(tcase, a_store_without_objects_loads);
    tcase_add_test(tcase, a_record_that_is_left_out_does_not_end_the_load);
    tcase_add_loop_test(tcase, an_error_ends_the_load, 0, 4);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
