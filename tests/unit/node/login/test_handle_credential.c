/* Tests the format and the limits of a credential for JWTs. tests/gateway/run-jwt.sh logs in. */
#include "hsm/jwt.h"
#include "node/descriptors.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "tests/unit/fixture/change_fixture.h"

#define PARTITION 3
/* An Ed25519 key, which is the base point (RFC 8032, 5.1). */
static const uint8_t key[44] = {0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x03, 0x21,
                                0x00, 0x58, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66,
                                0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66,
                                0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66, 0x66};

static void setup(void)
{
    Quadhsm__Request *message;

    fixture_setup();
    fixture_write_format(formats_version(FEATURE_JWT) - 1);
    message = fixture_message(PARTITION);
    message->op_case = QUADHSM__REQUEST__OP_PROGRAM_SET;
    message->program_set = wire_message_new(&quadhsm__program_set__descriptor);
    message->program_set->role = QUADHSM__ROLE__ROLE_CU;
    message->program_set->name = wire_string("shop");
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_PO, dispatch_handle), QH_OK);
}

static enum qh_err add(size_t subject_length, size_t keys_size)
{
    Quadhsm__Request *message = fixture_message(PARTITION);
    Quadhsm__CredentialAdd *fields = wire_message_new(&quadhsm__credential_add__descriptor);
    char subject[JWT_CLAIM_LENGTH_MAX + 2] = "";
    uint8_t keys[JWT_KEYS_SIZE_MAX + 1];
    const char *detail;
    enum qh_err err;

    memset(subject, 's', subject_length);
    for (size_t i = 0; i < sizeof keys; i++) {
        keys[i] = key[i % sizeof key];
    }
    message->op_case = QUADHSM__REQUEST__OP_CREDENTIAL_ADD;
    message->credential_add = fields;
    fields->role = QUADHSM__ROLE__ROLE_CU;
    fields->user = wire_string("shop");
    fields->kind = QUADHSM__CREDENTIAL_KIND__CREDENTIAL_JWT;
    fields->issuer = wire_string("i");
    fields->audience = wire_string("a");
    fields->subject = wire_string(subject);
    fields->keys = wire_bytes((struct bytes){keys, keys_size});
    err = shape_check(descriptors[message->op_case]->shape, fields, message, &detail);
    if (err != QH_OK) {
        wire_message_free(&message->base);
        return err;
    }
    return fixture_ask(message, ADMIN, HSM_ROLE_PO, dispatch_handle);
}

START_TEST(add_waits_for_the_format)
{
    ck_assert_int_eq(add(1, sizeof key), QH_EUNSUPPORTED);
    fixture_write_format(formats_version(FEATURE_JWT));
    ck_assert_int_eq(add(1, sizeof key), QH_OK);
    ck_assert_int_eq(add(1, sizeof key), QH_EEXIST);
}
END_TEST

START_TEST(add_limits_the_claims_and_the_keys)
{
    fixture_write_format(formats_version(FEATURE_JWT));
    ck_assert_int_eq(add(0, sizeof key), QH_EINVAL);
    ck_assert_int_eq(add(JWT_CLAIM_LENGTH_MAX + 1, sizeof key), QH_ELIMIT);
    ck_assert_int_eq(add(1, JWT_KEYS_SIZE_MAX + 1), QH_ELIMIT);
    ck_assert_int_eq(add(1, JWT_KEYS_SIZE_MAX), QH_EINVAL); /* The last key is cut off. */
    ck_assert_int_eq(add(JWT_CLAIM_LENGTH_MAX, JWT_KEYS_SIZE_MAX / sizeof key * sizeof key), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_credential");
    TCase *tcase = tcase_create("handle_credential");

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, add_waits_for_the_format);
    tcase_add_test(tcase, add_limits_the_claims_and_the_keys);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
