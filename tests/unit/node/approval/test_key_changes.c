/* Tests what the trail says about changes of a key, and that a restore keeps the key's mark. */
#include "base/log.h"
#include "crypto/key/key.h"
#include "hsm/object.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "wire/effect.h"

static void ignore(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static void setup(void)
{
    log_set_sink(ignore, NULL);
    fixture_setup();
    fixture_write_format(8);
    fixture_init_role(HSM_ROLE_PO, "1234");
    fixture_init_role(HSM_ROLE_CO, "5678");
}

static bool take_event(void *data, const struct store_record *record)
{
    ProtobufCMessage **last = data;

    wire_message_free(*last);
    ck_assert_int_eq(record_open(fixture.keyring, record->key, record->value,
                                 &quadhsm__audit_event__descriptor, last),
                     QH_OK);
    return true;
}

static Quadhsm__AuditEvent *last_event(void)
{
    struct record_key prefix = record_prefix("e");
    ProtobufCMessage *last = NULL;

    store_scan(fixture.store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, take_event,
               &last);
    return (Quadhsm__AuditEvent *)last;
}

static uint8_t id_of_key[OBJECT_ID_SIZE];

/* An AES key of partition 3 that has the flag @type. */
static void put_key_with(CK_ATTRIBUTE_TYPE type)
{
    static const uint8_t yes = 1, size[8] = {32};
    const struct attribute list_of[] = {{CKA_TOKEN, {&yes, 1}},
                                        {CKA_VALUE_LEN, {size, sizeof size}},
                                        {CKA_LABEL, {(const uint8_t *)"vault", 5}},
                                        {CKA_WRAP, {&yes, 1}},
                                        {type, {&yes, 1}}};
    const struct mech_params generation = {.type = CKM_AES_KEY_GEN};
    uint8_t partition[PARTITION_ID_SIZE];
    struct object *object = NULL, *none = NULL;
    struct record_key key;
    struct buffer value;

    memset(partition, 3, sizeof partition);
    ck_assert_int_eq(object_generate(&generation, (struct attributes){list_of, 5},
                                     (struct attributes){NULL, 0}, &object, &none),
                     QH_OK);
    ck_assert(object_unique_id(object_attribute(object, CKA_UNIQUE_ID)->value, id_of_key));
    key = record_key_object(partition, id_of_key);
    ck_assert_int_eq(object_seal(fixture_partition(3)->seal_key, keyring_cluster(fixture.keyring),
                                 partition, id_of_key, 0, object, OBJECT_WIDE, &value),
                     QH_OK);
    hsm_put_value(fixture.store, &key, buffer_bytes(value));
    buffer_free(&value);
    object_free(object);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
}

/* Make a request with an empty @descriptor as the operation @op_case. */
static Quadhsm__Request *message_with(Quadhsm__Request__OpCase op_case,
                                      const ProtobufCMessageDescriptor *descriptor)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = op_case;
    message->wrap = wire_message_new(descriptor); /* all operations share this pointer */
    return message;
}

static request_handler handler;

static void handle_logged_in(struct request *request)
{
    memcpy(request->ticket.partition, fixture_partition(3)->id, PARTITION_ID_SIZE);
    request->ticket.epoch = fixture_partition(3)->roles[HSM_ROLE_CO].epoch;
    handler(request);
}

/* Ask with a ticket that is valid for the partition's objects. */
static enum qh_err ask_as_co(Quadhsm__Request *message, request_handler handle)
{
    handler = handle;
    return fixture_ask(message, USER, HSM_ROLE_CO, handle_logged_in);
}

static Quadhsm__ObjectRef *key_ref(void)
{
    Quadhsm__ObjectRef *ref = wire_message_new(&quadhsm__object_ref__descriptor);

    ref->id = wire_bytes((struct bytes){id_of_key, sizeof id_of_key});
    return ref;
}

static enum qh_err set_attribute(CK_ATTRIBUTE_TYPE type, const char *value)
{
    Quadhsm__Request *message =
        message_with(QUADHSM__REQUEST__OP_SET_ATTRIBUTES, &quadhsm__set_attributes__descriptor);
    Quadhsm__SetAttributes *set = message->set_attributes;
    size_t size = value[0] != '\0' ? strlen(value) : type != CKA_CHECK_VALUE; /* or false */

    set->ref = key_ref();
    set->template_ = wire_zalloc(sizeof(Quadhsm__Attribute *));
    set->template_[set->n_template_++] = wire_message_new(&quadhsm__attribute__descriptor);
    set->template_[0]->type = type;
    set->template_[0]->value = wire_bytes((struct bytes){(const uint8_t *)value, size});
    return ask_as_co(message, dispatch_handle);
}

static enum qh_err mark_key(void)
{
    return set_attribute(CKA_QUADHSM_APPROVAL, "\1");
}

static void assert_change_says(CK_ATTRIBUTE_TYPE type, const char *value, const char *details)
{
    Quadhsm__AuditEvent *event;

    ck_assert_int_eq(set_attribute(type, value), QH_OK);
    event = last_event();
    ck_assert_str_eq(event->details, details);
    wire_message_free(&event->base);
}

#define X16 "xxxxxxxxxxxxxxxx"
#define X64 X16 X16 X16 X16

START_TEST(the_event_of_changed_attributes_has_the_old_and_new_values)
{
    put_key_with(CKA_SENSITIVE);
    ck_assert_int_eq(set_attribute(CKA_LABEL, "old"), QH_OK);
    assert_change_says(CKA_LABEL, "old", "");
    assert_change_says(CKA_LABEL, X64, "CKA_LABEL from \"old\" to \"" X64 "\"");
    assert_change_says(CKA_LABEL, X64 "y", "CKA_LABEL from \"" X64 "\" to \"" X64 "\"...");
    assert_change_says(CKA_LABEL, "\"\n\xc3\xa4",
                       "CKA_LABEL from \"" X64 "\"... to \"\\x22\\x0a\\xc3\\xa4\"");
    ck_assert_int_eq(set_attribute(CKA_ID, "\1"), QH_OK);
    assert_change_says(CKA_ID, "\2\xff", "CKA_ID from \"01\" to \"02ff\"");
    assert_change_says(CKA_CHECK_VALUE, "", "CKA_CHECK_VALUE to \"\"");
    fixture_write_policy(1, EFFECT_KIND(OFFICERS));
    assert_change_says(CKA_QUADHSM_APPROVAL, "\1", "CKA_QUADHSM_APPROVAL from false to true");
}
END_TEST

START_TEST(a_key_from_a_backup_before_its_mark_comes_back_marked)
{
    Quadhsm__Request *restore =
        message_with(QUADHSM__REQUEST__OP_RECORD_RESTORE, &quadhsm__record_restore__descriptor);
    Quadhsm__Request *destroy =
        message_with(QUADHSM__REQUEST__OP_DESTROY, &quadhsm__destroy__descriptor);
    Quadhsm__BackupRecord *old = wire_message_new(&quadhsm__backup_record__descriptor);
    struct store_record record;
    struct object *object;
    struct record_key key;

    put_key_with(CKA_EXTRACTABLE);
    key = record_key_object(fixture_partition(3)->id, id_of_key);
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    old->key = wire_bytes(record.key);
    old->value = wire_bytes(record.value);
    restore->record_restore->records = wire_zalloc(sizeof(Quadhsm__BackupRecord *));
    restore->record_restore->records[restore->record_restore->n_records++] = old;
    ck_assert_int_eq(set_attribute(CKA_EXTRACTABLE, ""), QH_OK);
    fixture_write_policy(1, EFFECT_KIND(OFFICERS));
    ck_assert_int_eq(mark_key(), QH_OK);
    fixture_write_policy(0, 0);
    destroy->destroy->id = wire_bytes((struct bytes){id_of_key, sizeof id_of_key});
    ck_assert_int_eq(ask_as_co(destroy, dispatch_handle), QH_OK);

    ck_assert_int_eq(fixture_ask(restore, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_OK);
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    ck_assert_int_eq(object_open(fixture_partition(3)->seal_key, keyring_cluster(fixture.keyring),
                                 fixture_partition(3)->id, id_of_key, record.value, true, &object),
                     QH_OK);
    ck_assert(object_flag(object, CKA_QUADHSM_APPROVAL));
    ck_assert(!object_flag(object, CKA_EXTRACTABLE));
    ck_assert_ptr_nonnull(object->material);
    object_free(object);
}
END_TEST

START_TEST(a_change_that_waits_for_an_approval_names_its_key)
{
    Quadhsm__Request *zeroize =
        message_with(QUADHSM__REQUEST__OP_ZEROIZE, &quadhsm__zeroize__descriptor);

    put_key_with(CKA_QUADHSM_APPROVAL);
    fixture_write_policy(2, EFFECT_KIND(DELETE));
    zeroize->zeroize->key = wire_bytes((struct bytes){id_of_key, sizeof id_of_key});
    for (unsigned i = 0; i < 2; i++) {
        Quadhsm__AuditEvent *event;

        ck_assert_int_eq(i == 0 ? ask_as_co(zeroize, dispatch_handle)
                                : set_attribute(CKA_DERIVE, "\1"),
                         QH_EAPPROVAL);
        event = last_event();
        ck_assert_uint_eq(event->n_objects, 1);
        ck_assert_mem_eq(event->objects[0]->label.data, "vault", 5);
        wire_message_free(&event->base);
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node/approval/key_changes");
    TCase *test = tcase_create("key_changes");

    tcase_add_checked_fixture(test, setup, fixture_teardown);
    tcase_set_timeout(test, 60);
    tcase_add_test(test, the_event_of_changed_attributes_has_the_old_and_new_values);
    tcase_add_test(test, a_key_from_a_backup_before_its_mark_comes_back_marked);
    tcase_add_test(test, a_change_that_waits_for_an_approval_names_its_key);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
