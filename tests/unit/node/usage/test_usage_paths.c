/* Tests that each path on which a result leaves a node has an event that names the stored key. */
#include "node/dispatch.h"
#include "node/request/used_keys.h"
#include "tests/unit/fixture/usage_fixture.h"

#define YES ((struct bytes){(const uint8_t *)"\1", 1})
#define LONG_SIZE (2 * (size_t)USE_DATA_SIZE_MAX + 16)

/* Store an AES key that may be read. It is handed out, or else it may do everything. */
static void put_key_as(const char *label, bool leaves, uint8_t ret_id[OBJECT_ID_SIZE])
{
    static const uint8_t size[8] = {32};
    const struct attribute list[] = {{CKA_VALUE_LEN, {size, sizeof size}},
                                     {CKA_LABEL, {(const uint8_t *)label, strlen(label)}},
                                     {CKA_TOKEN, YES},
                                     {CKA_EXTRACTABLE, YES},
                                     {leaves ? CKA_QUADHSM_HAND_OUT : CKA_WRAP, YES},
                                     {CKA_UNWRAP, YES},
                                     {CKA_DERIVE, YES}};
    const struct mech_params generation = {.type = CKM_AES_KEY_GEN};
    struct object *object = NULL, *none = NULL;
    uint8_t partition[PARTITION_ID_SIZE];
    struct record_key key;
    struct buffer value;

    memset(partition, 7, sizeof partition);
    ck_assert_int_eq(object_generate(&generation, (struct attributes){list, leaves ? 5 : 7},
                                     (struct attributes){NULL, 0}, &object, &none),
                     QH_OK);
    ck_assert(object_unique_id(object_attribute(object, CKA_UNIQUE_ID)->value, ret_id));
    key = record_key_object(partition, ret_id);
    view_enter();
    ck_assert_int_eq(
        object_seal(directory_partition(view_directory(fixture.node.view), partition)->seal_key,
                    hsm_cluster, partition, ret_id, 0, object, OBJECT_WIDE, &value),
        QH_OK);
    view_leave();
    (void)fixture_put_plain(&key, buffer_bytes(value));
    buffer_free(&value);
    object_free(object);
}

static void put_key(const char *label, uint8_t ret_id[OBJECT_ID_SIZE])
{
    put_key_as(label, false, ret_id);
}

/* A request with the key "vault", and room for each operation. */
static struct {
    struct use use;
    uint8_t session[2048], own[2048], wrapped[40];
    Quadhsm__ObjectRef own_ref;
    Quadhsm__Attribute attribute, *template[2], second;
    Quadhsm__UseLong part;
    Quadhsm__Wrap wrap;
    Quadhsm__Unwrap unwrap;
    Quadhsm__Derive derive;
    Quadhsm__CopyObject copy;
    Quadhsm__SetAttributes set;
    Quadhsm__Find find;
} path;

static void with_attribute(CK_ATTRIBUTE_TYPE type, const void *value, size_t size)
{
    quadhsm__attribute__init(&path.attribute);
    path.attribute.type = type;
    path.attribute.value = wire_lend((struct bytes){value, size});
    path.template[0] = &path.attribute;
}

static void by_use(void)
{
    path.use.use.kind = QUADHSM__USE_KIND__USE_ENCRYPT;
    path.use.mechanism.type = CKM_AES_ECB;
    path.use.request.op_case = QUADHSM__REQUEST__OP_USE;
    path.use.request.use = &path.use.use;
}

static void by_first_part(void)
{
    static uint8_t data[USE_DATA_SIZE_MAX], name[16];

    quadhsm__use_long__init(&path.part);
    path.part.id = (ProtobufCBinaryData){sizeof name, name};
    path.part.size = LONG_SIZE;
    path.part.use = &path.use.use;
    path.use.use.kind = QUADHSM__USE_KIND__USE_ENCRYPT;
    path.use.use.data = (ProtobufCBinaryData){sizeof data, data};
    path.use.mechanism.type = CKM_AES_GCM;
    path.use.mechanism.tag_bits = 128;
    path.use.mechanism.iv = (ProtobufCBinaryData){12, name};
    path.use.request.op_case = QUADHSM__REQUEST__OP_USE_LONG;
    path.use.request.use_long = &path.part;
}

static void by_wrapping(void)
{
    quadhsm__wrap__init(&path.wrap);
    path.wrap.wrapping = &path.use.ref;
    path.wrap.key = &path.own_ref;
    path.wrap.mechanism = &path.use.mechanism;
    path.use.mechanism.type = CKM_AES_KEY_WRAP;
    path.use.request.op_case = QUADHSM__REQUEST__OP_WRAP;
    path.use.request.wrap = &path.wrap;
}

static void by_being_wrapped(void)
{
    by_wrapping();
    path.wrap.wrapping = &path.own_ref;
    path.wrap.key = &path.use.ref;
}

static void by_unwrap(void)
{
    static const uint8_t secret[8] = {CKO_SECRET_KEY}, aes[8] = {CKK_AES};

    with_attribute(CKA_KEY_TYPE, aes, sizeof aes);
    path.second = path.attribute;
    path.template[1] = &path.second;
    with_attribute(CKA_CLASS, secret, sizeof secret);
    quadhsm__unwrap__init(&path.unwrap);
    path.unwrap.unwrapping = &path.use.ref;
    path.unwrap.mechanism = &path.use.mechanism;
    path.unwrap.wrapped = (ProtobufCBinaryData){32, path.wrapped};
    path.unwrap.template_ = path.template;
    path.unwrap.n_template_ = 2;
    path.use.mechanism.type = CKM_AES_CBC;
    path.use.mechanism.iv = (ProtobufCBinaryData){16, path.wrapped};
    path.use.request.op_case = QUADHSM__REQUEST__OP_UNWRAP;
    path.use.request.unwrap = &path.unwrap;
}

static void by_derive(void)
{
    quadhsm__derive__init(&path.derive);
    path.derive.base_key = &path.use.ref;
    path.derive.mechanism = &path.use.mechanism;
    path.use.mechanism.type = CKM_AES_ECB_ENCRYPT_DATA;
    path.use.mechanism.shared_data = (ProtobufCBinaryData){16, path.wrapped};
    path.use.request.op_case = QUADHSM__REQUEST__OP_DERIVE;
    path.use.request.derive = &path.derive;
}

static void by_second_key(void)
{
    by_derive();
    path.derive.base_key = &path.own_ref;
    path.use.mechanism.type = CKM_CONCATENATE_BASE_AND_KEY;
    path.use.mechanism.shared_data.len = 0;
    path.use.mechanism.salt_key = &path.use.ref;
}

static void by_copy(void)
{
    with_attribute(CKA_TOKEN, "", 1);
    quadhsm__copy_object__init(&path.copy);
    path.copy.ref = &path.use.ref;
    path.copy.template_ = path.template;
    path.copy.n_template_ = 1;
    path.use.request.op_case = QUADHSM__REQUEST__OP_COPY;
    path.use.request.copy = &path.copy;
}

/* The answer to both requests has the key's value. */
static void by_reading(void)
{
    if (path.use.ref.session.len > 0) {
        quadhsm__set_attributes__init(&path.set);
        path.set.ref = &path.use.ref;
        path.use.request.op_case = QUADHSM__REQUEST__OP_SET_ATTRIBUTES;
        path.use.request.set_attributes = &path.set;
    } else {
        quadhsm__find__init(&path.find);
        path.use.request.op_case = QUADHSM__REQUEST__OP_FIND;
        path.use.request.find = &path.find;
    }
}

static const struct {
    void (*prepare)(void);
    const char *operation, *of_copy; /* in the event of the key, and of its session copy */
    bool is_counted;                 /* also at the default level */
} paths[] = {{by_use, "encrypt", "encrypt", true},
             {by_first_part, "encrypt", "encrypt", false},
             {by_wrapping, "wrap", "wrap", true},
             {by_being_wrapped, "wrap", "wrap", true},
             {by_unwrap, "unwrap", "unwrap", true},
             {by_derive, "derive", "derive", true},
             {by_second_key, "derive", "derive", true},
             {by_copy, "copy", "copy", false},
             {by_reading, "read_value", "set_attributes", false}};

#define PATHS ((int)(2 * sizeof paths / sizeof paths[0]))

static Quadhsm__Response *exchange(void)
{
    Quadhsm__Response *response;

    ck_assert(fixture_send(&path.use.client, &path.use.request));
    response = fixture_receive(&path.use.client);
    ck_assert_ptr_nonnull(response);
    return response;
}

/* Point @ref to a new session copy of the key that the request names. */
static void copy_to(Quadhsm__ObjectRef *ref, uint8_t room[2048])
{
    Quadhsm__Response *response;
    ProtobufCBinaryData session;

    by_copy();
    response = exchange();
    ck_assert_int_eq(response->error, QH_OK);
    session = response->objects->objects[0]->ref->session;
    ck_assert_uint_le(session.len, 2048);
    memcpy(room, session.data, session.len);
    quadhsm__object_ref__init(ref);
    ref->session = (ProtobufCBinaryData){session.len, room};
    quadhsm__response__free_unpacked(response, NULL);
}

/* Begin with the real handlers of objects. */
static void begin_paths(void)
{
    fixture_begin();
    fixture_use_real(QUADHSM__REQUEST__OP_WRAP);
    fixture_use_real(QUADHSM__REQUEST__OP_HAND_OUT);
    fixture_use_real(QUADHSM__REQUEST__OP_UNWRAP);
    fixture_use_real(QUADHSM__REQUEST__OP_DERIVE);
    fixture_use_real(QUADHSM__REQUEST__OP_COPY);
    fixture_use_real(QUADHSM__REQUEST__OP_SET_ATTRIBUTES);
    fixture_use_real(QUADHSM__REQUEST__OP_FIND);
    start();
    use_begin(&path.use);
    put_key("other", path.use.id);
    copy_to(&path.own_ref, path.own);
    put_key("vault", path.use.id);
}

static void end_paths(void)
{
    fixture_hang_up(&path.use.client);
    forget();
    end();
}

/* An odd @number takes the path with a session copy. Returns the operation of the event. */
static const char *choose_path(int number)
{
    if (number % 2 == 1) {
        copy_to(&path.use.ref, path.session);
    }
    paths[number / 2].prepare();
    return number % 2 == 1 ? paths[number / 2].of_copy : paths[number / 2].operation;
}

static bool names_vault(const Quadhsm__AuditEvent *event)
{
    for (size_t i = 0; i < event->n_objects; i++) {
        const Quadhsm__AuditObject *object = event->objects[i];

        if (object->label.len == 5 && memcmp(object->label.data, "vault", 5) == 0) {
            return object->object.len == OBJECT_ID_SIZE &&
                   memcmp(object->object.data, path.use.id, OBJECT_ID_SIZE) == 0;
        }
    }
    return false;
}

START_TEST(each_result_has_an_event_with_the_stored_key_before_it_leaves)
{
    const char *operation = choose_path(_i);

    for (unsigned required = 0; required < 2; required++) {
        set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, required == 1);
        ck_assert_int_eq(sign(&path.use), QH_OK);
        ck_assert_uint_eq(read_after(required), 1);
        ck_assert_str_eq(events.list[0]->operation, operation);
        ck_assert(names_vault(events.list[0]));
    }
}
END_TEST

START_TEST(no_result_leaves_unrecorded_if_the_partition_requires_the_record)
{
    (void)choose_path(_i);
    block();
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    ck_assert_int_eq(sign(&path.use), QH_EUNRECORDED);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, false);
    ck_assert_int_eq(sign(&path.use), QH_OK);
    unblock();
}
END_TEST

START_TEST(no_key_is_handed_out_unrecorded_whatever_the_rules_say)
{
    Quadhsm__HandOut hand_out;

    quadhsm__hand_out__init(&hand_out);
    hand_out.key = &path.use.ref;
    hand_out.room = 32;
    put_key_as("vault", true, path.use.id);
    path.use.request.op_case = QUADHSM__REQUEST__OP_HAND_OUT;
    path.use.request.hand_out = &hand_out;
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_NONE, false);
    block();
    ck_assert_int_eq(sign(&path.use), QH_EUNRECORDED);
    unblock();
    ck_assert(fixture_until(signs, &path.use));
    ck_assert_uint_ge(read_after(0), 1);
    ck_assert_str_eq(events.list[events.count - 1]->operation, "hand_out");
    ck_assert(names_vault(events.list[events.count - 1]));
}
END_TEST

START_TEST(a_key_that_is_handed_out_is_not_wrapped_or_read_unrecorded)
{
    static void (*const ways[])(void) = {by_being_wrapped, by_reading};

    put_key_as("bucket", true, path.use.id);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_NONE, false);
    ways[_i]();
    block();
    ck_assert_int_eq(sign(&path.use), QH_EUNRECORDED);
    unblock();
    ck_assert(fixture_until(signs, &path.use));
    ck_assert_uint_ge(read_after(0), 1);
    ck_assert_uint_ge(events.list[events.count - 1]->n_objects, 1);
}
END_TEST

START_TEST(counts_name_the_stored_key_and_wait_for_no_disk)
{
    (void)choose_path(_i);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS, false);
    ck_assert_int_eq(sign(&path.use), QH_OK);
    ck_assert_int_eq(sign(&path.use), QH_OK);
    ck_assert_uint_eq(read_after(0), 0);
    usage_end(fixture.node.usage);
    ck_assert(fixture_until(has_ended, NULL));
    ck_assert_uint_eq(read_after(0), paths[_i / 2].is_counted);
    ck_assert(events.count == 0 || (events.list[0]->count == 2 && names_vault(events.list[0])));
}
END_TEST

START_TEST(that_a_signature_is_wrong_is_a_result_and_is_withheld)
{
    by_use();
    path.use.use.kind = QUADHSM__USE_KIND__USE_VERIFY;
    path.use.use.signature = (ProtobufCBinaryData){16, path.wrapped};
    path.use.mechanism.type = CKM_AES_CMAC;
    block();
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    ck_assert_int_eq(sign(&path.use), QH_EUNRECORDED);
    ck_assert_int_eq(sign(&path.use), QH_EUNRECORDED);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, false);
    ck_assert_int_eq(sign(&path.use), QH_ESIGNATURE);
    usage_send_away(fixture.node.usage, true);
    ck_assert_int_eq(sign(&path.use), QH_EBUSY);
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_COUNTS, false);
    ck_assert_int_eq(sign(&path.use), QH_ESIGNATURE);
    unblock();
}
END_TEST

static int send_part(unsigned number)
{
    path.part.offset = (uint64_t)number * USE_DATA_SIZE_MAX;
    path.use.use.data.len = number < 2 ? USE_DATA_SIZE_MAX : 16;
    return sign(&path.use);
}

START_TEST(a_stream_has_one_event_and_cannot_skip_a_part_that_was_withheld)
{
    by_first_part();
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    block();
    ck_assert_int_eq(send_part(0), QH_EUNRECORDED);
    ck_assert_int_eq(send_part(1), QH_EUNRECORDED);
    unblock();
    path.part.offset = 0;
    ck_assert(fixture_until(signs, &path.use));
    ck_assert_int_eq(send_part(1), QH_OK);
    ck_assert_int_eq(send_part(2), QH_OK);
    ck_assert_uint_ge(read_after(0), 2);
    ck_assert_str_eq(events.list[events.count - 2]->operation, "uses_gap");
    ck_assert_str_eq(events.list[events.count - 1]->details, "size=2097168");
}
END_TEST

START_TEST(a_search_names_each_key_whose_value_it_gives)
{
    const unsigned keys = 2 * USED_KEYS_MAX + 1;
    uint8_t after[OBJECT_ID_SIZE];
    unsigned found = 0;
    bool more = true;

    for (unsigned i = 2; i < keys; i++) {
        put_key("more", after);
    }
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    by_reading();
    for (unsigned page = 0; more; page++) {
        Quadhsm__Response *response = exchange();
        const Quadhsm__ObjectList *list = response->objects;

        ck_assert_int_eq(response->error, QH_OK);
        ck_assert_uint_eq(read_after(page), 1);
        ck_assert_uint_eq(events.list[0]->n_objects, list->n_objects);
        found += (unsigned)list->n_objects;
        more = list->more;
        memcpy(after, list->objects[list->n_objects - 1]->ref->id.data, sizeof after);
        path.find.after = (ProtobufCBinaryData){sizeof after, after};
        quadhsm__response__free_unpacked(response, NULL);
    }
    ck_assert_uint_eq(found, keys);
}
END_TEST

START_TEST(a_size_query_gives_no_output_and_has_no_event)
{
    set_rules(QUADHSM__USE_DETAIL__USE_DETAIL_ALL, true);
    by_being_wrapped();
    path.wrap.buffer_case = QUADHSM__WRAP__BUFFER_ROOM;
    for (path.wrap.room = 39; path.wrap.room <= 40; path.wrap.room++) {
        Quadhsm__Response *response = exchange();
        bool fits = path.wrap.room == 40;

        ck_assert_int_eq(response->error, QH_OK);
        ck_assert_uint_eq(response->output->size, fits ? 0 : 40);
        ck_assert_uint_eq(response->output->data.len, fits ? 40 : 0);
        ck_assert_uint_eq(read_after(0), fits);
        quadhsm__response__free_unpacked(response, NULL);
    }
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("paths of uses");
    TCase *group = tcase_create("paths");

    tcase_add_checked_fixture(group, begin_paths, end_paths);
    tcase_set_timeout(group, 60);
    tcase_add_loop_test(group, each_result_has_an_event_with_the_stored_key_before_it_leaves, 0,
                        PATHS);
    tcase_add_loop_test(group, no_result_leaves_unrecorded_if_the_partition_requires_the_record, 0,
                        PATHS);
    tcase_add_loop_test(group, counts_name_the_stored_key_and_wait_for_no_disk, 0, PATHS);
    tcase_add_test(group, that_a_signature_is_wrong_is_a_result_and_is_withheld);
    tcase_add_test(group, no_key_is_handed_out_unrecorded_whatever_the_rules_say);
    tcase_add_loop_test(group, a_key_that_is_handed_out_is_not_wrapped_or_read_unrecorded, 0, 2);
    tcase_add_test(group, a_stream_has_one_event_and_cannot_skip_a_part_that_was_withheld);
    tcase_add_test(group, a_search_names_each_key_whose_value_it_gives);
    tcase_add_test(group, a_size_query_gives_no_output_and_has_no_event);
    suite_add_tcase(suite, group);
    return test_main(suite);
}
