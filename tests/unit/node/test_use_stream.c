/* Tests multi-part uses of keys through the client port: their results, and the events that end
 * them. */
#include "node/request/streams.h"
#include "tests/unit/fixture/node_fixture.h"

#define KEY 20
#define OTHER 30
#define SIZE (2 * (size_t)USE_DATA_SIZE_MAX + 5)
#define TAG_SIZE 16u

static struct fixture_client client;
static uint8_t plain[SIZE], sealed[SIZE + TAG_SIZE], out[SIZE + TAG_SIZE];

struct use {
    Quadhsm__Request request;
    Quadhsm__UseLong part;
    Quadhsm__Use use;
    Quadhsm__ObjectRef ref;
    Quadhsm__Mechanism mechanism;
    uint8_t partition[PARTITION_ID_SIZE], id[OBJECT_ID_SIZE], name[16], ticket[TICKET_SIZE_MAX];
    const uint8_t *data;
    /* The results of the last answer. */
    size_t made; /* bytes in @out */
    Quadhsm__UseNext next;
    char detail[256];
};

static void begin(void)
{
    fixture_begin();
    fixture_start_workers(2);
    fixture_start_services();
    fixture_generate_aes(32, KEY);
    fixture_generate_aes(32, OTHER);
    fixture_connect(&client, "app");
    for (size_t i = 0; i < sizeof plain; i++) {
        plain[i] = (uint8_t)(i * 7 + (i >> 9));
    }
}

static void end(void)
{
    fixture_hang_up(&client);
    fixture_end();
}

static void use_init(struct use *use, Quadhsm__UseKind kind, const uint8_t *data, size_t size)
{
    static const uint8_t iv[12] = {1, 2, 3};

    memset(use, 0, sizeof *use);
    quadhsm__request__init(&use->request);
    quadhsm__use_long__init(&use->part);
    quadhsm__use__init(&use->use);
    quadhsm__object_ref__init(&use->ref);
    quadhsm__mechanism__init(&use->mechanism);
    use->request.id = 1;
    use->request.partition = hsm_id(use->partition, sizeof use->partition, 7);
    use->request.ticket = fixture_ticket(HSM_ROLE_CO, false, use->ticket);
    use->request.op_case = QUADHSM__REQUEST__OP_USE_LONG;
    use->request.use_long = &use->part;
    use->part.id = hsm_id(use->name, sizeof use->name, 99);
    use->part.size = size;
    use->part.use = &use->use;
    use->use.kind = kind;
    use->use.ref = &use->ref;
    use->use.mechanism = &use->mechanism;
    use->ref.id = hsm_id(use->id, sizeof use->id, KEY);
    use->mechanism.type = CKM_AES_GCM;
    use->mechanism.tag_bits = 8 * TAG_SIZE;
    use->mechanism.iv = (ProtobufCBinaryData){sizeof iv, (uint8_t *)(uintptr_t)iv};
    use->data = data;
}

/* The part at @part.offset. */
static int ask(struct use *use, struct fixture_client *who)
{
    size_t left = (size_t)(use->part.size - use->part.offset);
    Quadhsm__Response *response;
    int error;

    if (use->part.offset == 0 && use->part.pass == 0) {
        use->made = 0;
    }
    use->use.data.data = (uint8_t *)(uintptr_t)use->data + use->part.offset;
    use->use.data.len = left < USE_DATA_SIZE_MAX ? left : USE_DATA_SIZE_MAX;
    ck_assert(fixture_send(who, &use->request));
    response = fixture_receive(who);
    ck_assert_ptr_nonnull(response);
    error = (int)response->error;
    (void)snprintf(use->detail, sizeof use->detail, "%s", response->detail);
    if (error == QH_OK) {
        const Quadhsm__UsePart *part = response->use_part;

        ck_assert_int_eq(response->result_case, QUADHSM__RESPONSE__RESULT_USE_PART);
        ck_assert_uint_le(use->made + part->data.len, sizeof out);
        if (part->data.len > 0) {
            memcpy(out + use->made, part->data.data, part->data.len);
        }
        use->made += part->data.len;
        use->next = part->next;
    }
    quadhsm__response__free_unpacked(response, NULL);
    return error;
}

static void assert_next(struct use *use, Quadhsm__UseNext next)
{
    ck_assert_int_eq(ask(use, &client), QH_OK);
    ck_assert_int_eq(use->next, next);
    use->part.offset += USE_DATA_SIZE_MAX;
    if (next == QUADHSM__USE_NEXT__USE_NEXT_PASS) {
        use->part.pass++;
        use->part.offset = 0;
    }
}

static void encrypt(struct use *use)
{
    use_init(use, QUADHSM__USE_KIND__USE_ENCRYPT, plain, SIZE);
    assert_next(use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    ck_assert_uint_eq(use->made, USE_DATA_SIZE_MAX);
    assert_next(use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    assert_next(use, QUADHSM__USE_NEXT__USE_NEXT_NONE);
    ck_assert_uint_eq(use->made, SIZE + TAG_SIZE);
    memcpy(sealed, out, sizeof sealed);
}

START_TEST(a_key_encrypts_in_parts_and_decrypts_after_the_tag_was_seen)
{
    struct use use;

    encrypt(&use);
    use_init(&use, QUADHSM__USE_KIND__USE_DECRYPT, sealed, sizeof sealed);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    ck_assert_uint_eq(streams_count(fixture.node.streams), 1);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PASS);
    ck_assert_uint_eq(use.made, 0);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_NONE);
    ck_assert_uint_eq(use.made, SIZE);
    ck_assert(memcmp(out, plain, SIZE) == 0);
    ck_assert_uint_eq(streams_count(fixture.node.streams), 0);
    sealed[0] ^= 1;
    use_init(&use, QUADHSM__USE_KIND__USE_DECRYPT, sealed, sizeof sealed);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    ck_assert_int_eq(ask(&use, &client), QH_ECIPHERTEXT);
    ck_assert_uint_eq(streams_count(fixture.node.streams), 0);
}
END_TEST

START_TEST(a_part_in_another_place_begins_again)
{
    struct use use;

    use_init(&use, QUADHSM__USE_KIND__USE_ENCRYPT, plain, SIZE);
    use.part.offset = USE_DATA_SIZE_MAX; /* without the first */
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_BEGIN);
    use.part.offset = 0;
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    use.part.offset = USE_DATA_SIZE_MAX; /* twice */
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_BEGIN);
    ck_assert_uint_eq(streams_count(fixture.node.streams), 0);
    use.part.offset = 0;
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    use.part.offset = 0; /* resending the first part restarts the use */
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
}
END_TEST

START_TEST(key_mechanism_and_size_stay_what_they_are)
{
    struct use use;

    for (unsigned i = 0; i < 3; i++) {
        use_init(&use, QUADHSM__USE_KIND__USE_ENCRYPT, plain, SIZE);
        assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
        if (i == 0) {
            memset(use.id, OTHER, sizeof use.id);
        } else if (i == 1) {
            use.mechanism.tag_bits = 96;
        } else {
            use.part.size--;
        }
        assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_BEGIN);
    }
}
END_TEST

START_TEST(another_client_does_not_get_the_use)
{
    struct fixture_client thief;
    struct use use;

    fixture_make_client("thief", "client:thief");
    fixture_enroll("thief", 5, false, 0);
    fixture_connect(&thief, "thief");
    use_init(&use, QUADHSM__USE_KIND__USE_ENCRYPT, plain, SIZE);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    use.request.ticket.len = 0;
    ck_assert_int_eq(ask(&use, &thief), QH_OK);
    ck_assert_int_eq(use.next, QUADHSM__USE_NEXT__USE_NEXT_BEGIN);
    fixture_hang_up(&thief);
}
END_TEST

START_TEST(a_stream_ends_with_its_key_its_login_and_its_client)
{
    struct use use;

    use_init(&use, QUADHSM__USE_KIND__USE_ENCRYPT, plain, SIZE);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    fixture_destroy(KEY);
    ck_assert_int_eq(ask(&use, &client), QH_ENOTFOUND);
    ck_assert_uint_eq(streams_count(fixture.node.streams), 0);
    fixture_generate_aes(32, KEY);
    use.part.offset = 0;
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    fixture_raise_epoch();
    ck_assert_int_eq(ask(&use, &client), QH_ETICKET);
    use.request.ticket.len = 0;
    fixture_revoke(1);
    ck_assert_int_eq(ask(&use, &client), QH_ENOTENROLLED);
}
END_TEST

/* The operation may take any time, although the PIN's ticket expires after a few seconds. */
START_TEST(a_pin_that_was_shown_for_the_operation_is_good_to_its_end)
{
    static const uint8_t yes[1] = {1}, curve[] = {0x06, 0x03, 0x2b, 0x65, 0x70};
    struct attribute public[] = {{CKA_EC_PARAMS, {curve, sizeof curve}}, {CKA_TOKEN, {yes, 1}}};
    struct attribute private[] = {
        {CKA_TOKEN, {yes, 1}}, {CKA_SIGN, {yes, 1}}, {CKA_ALWAYS_AUTHENTICATE, {yes, 1}}};
    uint8_t shown[TICKET_SIZE_MAX];
    struct use use;

    fixture_generate(CKM_EC_EDWARDS_KEY_PAIR_GEN, (struct attributes){public, 2},
                     (struct attributes){private, 3}, 40);
    use_init(&use, QUADHSM__USE_KIND__USE_SIGN, plain, USE_DATA_SIZE_MAX + 1);
    use.mechanism = (Quadhsm__Mechanism)QUADHSM__MECHANISM__INIT;
    use.mechanism.type = CKM_EDDSA;
    memset(use.id, 40, sizeof use.id);
    use.use.context_ticket = fixture_ticket_expired(HSM_ROLE_CO, true, shown);
    ck_assert_int_eq(ask(&use, &client), QH_ENOLOGIN);
    use.use.context_ticket = fixture_ticket(HSM_ROLE_CO, true, shown);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    use.use.context_ticket = fixture_ticket_expired(HSM_ROLE_CO, true, shown);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PASS);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_PART);
    assert_next(&use, QUADHSM__USE_NEXT__USE_NEXT_NONE);
    ck_assert_uint_eq(use.made, 64);
    use.part.pass = 0;
    use.part.offset = 0; /* another operation */
    ck_assert_int_eq(ask(&use, &client), QH_ENOLOGIN);
}
END_TEST

START_TEST(oversized_data_is_refused_with_the_limit_stated)
{
    struct use use;

    use_init(&use, QUADHSM__USE_KIND__USE_ENCRYPT, plain, (size_t)USE_GCM_SIZE_MAX + 1);
    ck_assert_int_eq(ask(&use, &client), QH_EDATASIZE);
    ck_assert_ptr_nonnull(strstr(use.detail, "at most 1 GiB"));
    use.mechanism.type = CKM_AES_ECB;
    ck_assert_int_eq(ask(&use, &client), QH_EDATASIZE);
    ck_assert_ptr_nonnull(strstr(use.detail, "at most 1 MiB"));
    use.part.offset = 1;
    ck_assert_int_eq(ask(&use, &client), QH_EINVAL);
    ck_assert_uint_eq(streams_count(fixture.node.streams), 0);
}
END_TEST

START_TEST(a_refusal_names_the_rule_of_the_partition)
{
    struct use use;

    fixture_allow_only(CKM_AES_CMAC);
    use_init(&use, QUADHSM__USE_KIND__USE_ENCRYPT, plain, SIZE);
    ck_assert_int_eq(ask(&use, &client), QH_EMECHANISM);
    ck_assert_ptr_nonnull(strstr(use.detail, "quadhsm partition rules"));
}
END_TEST

TEST_MAIN_WITH_THREADS()
{
    Suite *suite = suite_create("handle_long");
    TCase *tcase = tcase_create("handle_long");

    tcase_add_checked_fixture(tcase, begin, end);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_key_encrypts_in_parts_and_decrypts_after_the_tag_was_seen);
    tcase_add_test(tcase, a_part_in_another_place_begins_again);
    tcase_add_test(tcase, key_mechanism_and_size_stay_what_they_are);
    tcase_add_test(tcase, another_client_does_not_get_the_use);
    tcase_add_test(tcase, a_stream_ends_with_its_key_its_login_and_its_client);
    tcase_add_test(tcase, a_pin_that_was_shown_for_the_operation_is_good_to_its_end);
    tcase_add_test(tcase, oversized_data_is_refused_with_the_limit_stated);
    tcase_add_test(tcase, a_refusal_names_the_rule_of_the_partition);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
