/* Tests which destroyed objects the command takes for a name, and how long it waits for many. */
#include "cli/object/trash.h"

#include "base/cryptoki.h"
#include "cli/object/returned.h"
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

/* The bytes of an object's id are all its index, and those of its series 0xa0 + @series. */
static const struct row {
    const char *label;
    uint64_t object_class, until_unix_s;
    uint8_t series; /* 0: the object belongs to no name */
} rows[] = {
    {"data", CKO_SECRET_KEY, 10, 0},    {"data:v1", CKO_SECRET_KEY, 10, 0},
    {"data:versions", CKO_DATA, 10, 0}, {"data:v7", CKO_SECRET_KEY, 10, 2},
    {"data:v1", CKO_SECRET_KEY, 11, 1}, {"data", CKO_SECRET_KEY, 20, 1},
    {"data:versions", CKO_DATA, 20, 1}, {"data:v3", CKO_SECRET_KEY, 21, 1},
    {"data:versions", CKO_DATA, 30, 2}, {"plain", CKO_SECRET_KEY, 10, 0},
};
#define ROWS (sizeof rows / sizeof rows[0])
#define REFUSED 0u

static ProtobufCBinaryData filled(size_t byte)
{
    uint8_t id[OBJECT_ID_SIZE];

    memset(id, (int)byte, sizeof id);
    return wire_bytes((struct bytes){id, sizeof id});
}

static uint32_t give_list(Quadhsm__Response *response, bool with_names)
{
    Quadhsm__KeptInfoList *list = wire_zalloc(sizeof *list);

    quadhsm__kept_info_list__init(list);
    list->kept = wire_zalloc(ROWS * sizeof list->kept[0]);
    list->with_names = with_names;
    for (size_t i = 0; i < ROWS; i++) {
        Quadhsm__KeptInfo *info = wire_zalloc(sizeof *info);

        quadhsm__kept_info__init(info);
        info->object = filled(i);
        info->label = wire_string(rows[i].label);
        info->object_class = rows[i].object_class;
        info->until_unix_s = rows[i].until_unix_s;
        if (with_names && rows[i].series != 0) {
            info->key_name = wire_bytes((struct bytes){(const uint8_t *)"data", 4});
            info->series = filled(0xa0u + rows[i].series);
        }
        list->kept[list->n_kept++] = info;
    }
    response->result_case = QUADHSM__RESPONSE__RESULT_KEPT;
    response->kept = list;
    return 0;
}

static uint32_t tells_names(unsigned asked, const Quadhsm__Request *request,
                            Quadhsm__Response *response)
{
    (void)asked;
    (void)request;
    return give_list(response, true);
}

static uint32_t tells_labels(unsigned asked, const Quadhsm__Request *request,
                             Quadhsm__Response *response)
{
    (void)asked;
    (void)request;
    return give_list(response, false);
}

/* Returns a bit for each row that the argument stands for. */
static unsigned chosen(const char *argument)
{
    static const uint8_t partition[QUADHSM_PARTITION_ID_SIZE] = "one partition..";
    struct cli cli = {.handle = handle, .output = {.out = stdout, .err = stderr}};
    struct keyref_set set = {0};
    struct quadhsm_token *token;
    unsigned bits = 0;

    ck_assert_int_eq(quadhsm_token_open(handle, partition, &token), QUADHSM_OK);
    if (trash_describe_keys(&cli, token, argument, &set) == EXIT_DONE) {
        keyref_resolve(&set, argument);
    }
    for (size_t i = 0; !set.several && i < set.count; i++) {
        bits |= keyref_is_meant(&set, &set.list[i]) ? 1u << set.list[i].id[0] : 0;
    }
    keyref_close(&set);
    quadhsm_token_close(token);
    return bits;
}

START_TEST(a_name_stands_for_its_own_versions_whatever_labels_other_keys_have)
{
    open_ready(1);
    peer_set_answer(peers[0], tells_names);
    ck_assert_uint_eq(chosen("data"), REFUSED);
    ck_assert_uint_eq(chosen("06060606060606060606060606060606"),
                      1u << 4 | 1u << 5 | 1u << 6 | 1u << 7);
    ck_assert_uint_eq(chosen("data:v3"), 1u << 7);
    ck_assert_uint_eq(chosen("plain"), 1u << 9);
}
END_TEST

START_TEST(a_node_that_tells_only_labels_serves_keys_and_objects_but_no_name)
{
    open_ready(1);
    peer_set_answer(peers[0], tells_labels);
    ck_assert_uint_eq(chosen("data"), REFUSED);
    ck_assert_uint_eq(chosen("plain"), 1u << 9);
    ck_assert_uint_eq(chosen("05050505050505050505050505050505"), 1u << 5);
}
END_TEST

static const struct {
    uint64_t object_count;
    unsigned limit_ms;
} wipes[] = {{TRASH_WIPE_OBJECTS_MIN - 1, 10000},
             {TRASH_WIPE_OBJECTS_MIN, 11000},
             {OBJECTS_MAX, TRASH_WIPE_MS_MAX}};

static uint32_t tells_count(unsigned asked, const Quadhsm__Request *request,
                            Quadhsm__Response *response)
{
    Quadhsm__PartitionInfoList *list = wire_zalloc(sizeof *list);
    Quadhsm__PartitionInfo *info = wire_zalloc(sizeof *info);

    (void)request;
    quadhsm__partition_info_list__init(list);
    quadhsm__partition_info__init(info);
    info->object_count = wipes[asked].object_count;
    list->partitions = wire_zalloc(sizeof list->partitions[0]);
    list->partitions[list->n_partitions++] = info;
    response->result_case = QUADHSM__RESPONSE__RESULT_PARTITIONS;
    response->partitions = list;
    response->basis = QUADHSM__BASIS__BASIS_CONFIRMED;
    return 0;
}

START_TEST(the_time_for_an_init_grows_with_the_objects_of_the_partition)
{
    struct cli cli = {.output = {.out = stdout, .err = stderr}};

    open_ready(1);
    cli.handle = handle;
    peer_set_answer(peers[0], tells_count);
    for (size_t i = 0; i < sizeof wipes / sizeof wipes[0]; i++) {
        ck_assert_int_eq(quadhsm_set_timeout(handle, 10000), QUADHSM_OK);
        trash_allow_wipe(&cli, "apps");
        ck_assert_uint_eq(client_timeout(handle).ms, wipes[i].limit_ms);
    }
}
END_TEST

static uint32_t is_deleted_again(unsigned asked, const Quadhsm__Request *request,
                                 Quadhsm__Response *response)
{
    return asked == 0 ? tells_count(asked, request, response) : QH_ENOTFOUND;
}

START_TEST(the_wait_for_restored_keys_ends_if_the_partition_goes)
{
    struct cli cli = {.output = {.out = stdout, .err = stderr}};
    char text[LISTING_COUNT_ROOM];

    open_ready(1);
    cli.handle = handle;
    peer_set_answer(peers[0], is_deleted_again);
    ck_assert_uint_eq(trash_wait(&cli, "apps", OBJECTS_MAX, text), TRASH_NO_PARTITION);
}
END_TEST

static uint32_t is_back_at_last(unsigned asked, const Quadhsm__Request *request,
                                Quadhsm__Response *response)
{
    uint32_t err = tells_count(0, request, response);

    response->partitions->partitions[0]->returning = asked == 0;
    return err;
}

static bool says(const char *name, bool json, const char *words)
{
    const struct command *command = partition_commands;
    struct cli cli = {.handle = handle, .output = {.err = stderr, .json = json}};
    char text[2000] = "";

    while (strcmp(command->name, name) != 0) {
        command++;
    }
    cli.options = (struct options){.command = command, .arguments = {"apps"}, .argument_count = 1};
    cli.output.out = fmemopen(text, sizeof text - 1, "w");
    ck_assert_ptr_nonnull(cli.output.out);
    ck_assert_int_eq(command->run(&cli), EXIT_DONE);
    ck_assert_int_eq(fclose(cli.output.out), 0);
    return strstr(text, words) != NULL;
}

START_TEST(a_partition_is_shown_as_being_restored_until_its_keys_are_back)
{
    const char *name = _i % 2 == 0 ? "show" : "list";
    bool json = _i >= 2;
    const char *words = json ? "\"restoring\": true" : "still being restored";

    open_ready(1);
    peer_set_answer(peers[0], is_back_at_last);
    ck_assert(says(name, json, words));
    ck_assert(!says(name, json, words));
}
END_TEST

/* With _i, a later answer brings the newest version. */
START_TEST(a_version_counts_as_missing_only_if_it_still_is_at_the_end)
{
    Quadhsm__KeptInfo head, key;
    struct returned returned = {0};

    quadhsm__kept_info__init(&head);
    head.key_name = wire_lend((struct bytes){(const uint8_t *)"data", 4});
    key = head;
    head.missing_newest = 2;
    key.missing_newest = _i == 0 ? 2 : 0;
    returned_add(&returned, &head);
    returned_add(&returned, &key);
    returned_update(&returned, &head);
    ck_assert_uint_eq(head.missing_newest, key.missing_newest);
    returned_close(&returned);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("trash");
    TCase *tcase = tcase_create("trash");

    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_name_stands_for_its_own_versions_whatever_labels_other_keys_have);
    tcase_add_test(tcase, a_node_that_tells_only_labels_serves_keys_and_objects_but_no_name);
    tcase_add_test(tcase, the_time_for_an_init_grows_with_the_objects_of_the_partition);
    tcase_add_test(tcase, the_wait_for_restored_keys_ends_if_the_partition_goes);
    tcase_add_loop_test(tcase, a_partition_is_shown_as_being_restored_until_its_keys_are_back, 0,
                        4);
    tcase_add_loop_test(tcase, a_version_counts_as_missing_only_if_it_still_is_at_the_end, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
