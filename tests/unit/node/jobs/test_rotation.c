/* Tests that the operation behind scheduled rotations does only what the schedule says. */
#include "hsm/formats.h"
#include "hsm/named.h"
#include "node/view/view_named.h"
#include "tests/unit/fixture/admin_fixture.h"

#define EVERY_S 86400u
#define TEMPLATE_COUNT 4u

static const char name[] = "timed";

static void add(Quadhsm__Generate *generate, CK_ATTRIBUTE_TYPE type, const void *value, size_t size)
{
    Quadhsm__Attribute *attribute = wire_zalloc(sizeof *attribute);

    quadhsm__attribute__init(attribute);
    attribute->type = type;
    attribute->value = wire_bytes((struct bytes){value, size});
    generate->template_[generate->n_template_++] = attribute;
}

static void add_number(Quadhsm__Generate *generate, CK_ATTRIBUTE_TYPE type, uint64_t number)
{
    uint8_t value[sizeof number];
    struct bytes_writer writer;

    bytes_writer_init(&writer, value, sizeof value);
    bytes_write_u64(&writer, number);
    add(generate, type, value, sizeof value);
}

static void generate_logged_in(struct request *request)
{
    const struct directory_partition *partition = fixture_partition(3);

    memcpy(request->ticket.partition, partition->id, PARTITION_ID_SIZE);
    request->ticket.epoch = partition->roles[HSM_ROLE_CO].epoch;
    dispatch_handle(request);
}

static void make_name(uint64_t every_s)
{
    Quadhsm__Request *message = fixture_message(3);
    Quadhsm__Generate *generate = wire_zalloc(sizeof *generate);

    quadhsm__generate__init(generate);
    generate->mechanism = wire_zalloc(sizeof *generate->mechanism);
    quadhsm__mechanism__init(generate->mechanism);
    generate->mechanism->type = CKM_AES_KEY_GEN;
    generate->template_ = wire_zalloc(TEMPLATE_COUNT * sizeof generate->template_[0]);
    add(generate, CKA_TOKEN, "\1", 1);
    add(generate, CKA_QUADHSM_NAME, name, strlen(name));
    add_number(generate, CKA_VALUE_LEN, 32);
    add_number(generate, CKA_QUADHSM_ROTATE_EVERY, every_s);
    message->op_case = QUADHSM__REQUEST__OP_GENERATE;
    message->generate = generate;
    fixture_write_format(FORMAT_CURRENT);
    fixture_init_role(HSM_ROLE_PO, "the PIN of po");
    fixture_init_role(HSM_ROLE_CO, "the PIN of co");
    ck_assert_int_eq(fixture_ask(message, USER, HSM_ROLE_CO, generate_logged_in), QH_OK);
}

struct head {
    uint64_t revision, version;
};

static struct head head(void)
{
    const struct directory_partition *partition = fixture_partition(3);
    const struct view_object *found;
    struct head head;

    view_enter();
    found = view_named_head(fixture.node.view, partition,
                            (struct bytes){(const uint8_t *)name, strlen(name)});
    ck_assert_ptr_nonnull(found);
    head = (struct head){found->mod_revision, named_version(found->object)};
    view_leave();
    return head;
}

/* Ask as the job does, without a client and a login. */
static enum qh_err rotate_due(const char *which, uint64_t revision)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = QUADHSM__REQUEST__OP_KEY_ROTATE_DUE;
    message->key_rotate_due = wire_zalloc(sizeof *message->key_rotate_due);
    quadhsm__key_rotate__init(message->key_rotate_due);
    message->key_rotate_due->name = wire_string(which);
    message->key_rotate_due->if_revision = revision;
    fixture.origin = REQUEST_FROM_CONTROL;
    return fixture_ask(message, 0, HSM_ROLE_NONE, dispatch_handle);
}

static void let_pass(unsigned seconds)
{
    atomic_fetch_add(&fixture.node.clock_error_ms, seconds * INT64_C(1000));
}

START_TEST(a_rotation_is_refused_until_it_is_due_and_again_afterwards)
{
    make_name(EVERY_S);
    let_pass(EVERY_S - 3600);
    ck_assert_int_eq(rotate_due(name, head().revision), QH_EPERM);
    ck_assert_uint_eq(head().version, 1);
    let_pass(3600);
    ck_assert_int_eq(rotate_due(name, head().revision), QH_OK);
    ck_assert_int_eq(rotate_due(name, head().revision), QH_EPERM);
    ck_assert_uint_eq(head().version, 2);
}
END_TEST

START_TEST(a_due_rotation_needs_the_name_and_its_revision)
{
    make_name(EVERY_S);
    let_pass(EVERY_S);
    ck_assert_int_eq(rotate_due(name, 0), QH_EPERM);
    ck_assert_int_eq(rotate_due(name, head().revision - 1), QH_EPERM);
    ck_assert_int_eq(rotate_due("other", head().revision), QH_EPERM);
    ck_assert_uint_eq(head().version, 1);
}
END_TEST

START_TEST(a_name_without_a_schedule_is_never_due)
{
    make_name(0);
    let_pass(1000 * EVERY_S);
    ck_assert_int_eq(rotate_due(name, head().revision), QH_EPERM);
    ck_assert_uint_eq(head().version, 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("rotation");
    TCase *tcase = tcase_create("rotation");

    tcase_add_checked_fixture(tcase, fixture_setup, fixture_teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_rotation_is_refused_until_it_is_due_and_again_afterwards);
    tcase_add_test(tcase, a_due_rotation_needs_the_name_and_its_revision);
    tcase_add_test(tcase, a_name_without_a_schedule_is_never_due);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
