/* Tests the requests about rights that the command never sends, and the limits of a user's record.
 * tests/rights/run-commands.sh has the commands. */
#include "hsm/jwt.h"
#include "node/login/rights_list.h"
#include "tests/unit/fixture/admin_fixture.h"

#define PARTITION 3
#define FIRST_GATEWAY 10u /* the byte that fills its id */

static const struct directory_user *shop(void)
{
    return directory_user_by_name(view_directory(fixture.node.view), HSM_ROLE_CU,
                                  fixture_partition(PARTITION)->id, "shop");
}

static Quadhsm__Request *message_of(Quadhsm__Request__OpCase op_case)
{
    Quadhsm__Request *message = fixture_bare(op_case);

    message->partition =
        wire_bytes((struct bytes){fixture_partition(PARTITION)->id, PARTITION_ID_SIZE});
    return message;
}

static enum qh_err ask(Quadhsm__Request *message)
{
    const char *detail;
    enum qh_err err = descriptor_check(descriptors, message, &detail);

    if (err != QH_OK) {
        wire_message_free(&message->base);
        return err;
    }
    return fixture_ask(message, ADMIN, HSM_ROLE_PO, dispatch_handle);
}

/* Each has the longest pattern. */
static Quadhsm__Rights *rights_of(unsigned count)
{
    Quadhsm__Rights *rights = wire_message_new(&quadhsm__rights__descriptor);
    char pattern[KEY_RIGHTS_PATTERN_ROOM];

    for (unsigned i = 0; i < count; i++) {
        Quadhsm__Right *right =
            request_append_message(&rights->rights, &rights->n_rights, &quadhsm__right__descriptor);

        (void)snprintf(pattern, sizeof pattern, "%0*u/%0*u*", (int)KEY_NAME_FOLDER_SIZE_MAX, i,
                       (int)KEY_RIGHTS_TEXT_SIZE_MAX, i);
        right->pattern = wire_string(pattern);
        right->uses = KEY_RIGHT_ALL;
    }
    return rights;
}

static Quadhsm__Request *adding(const char *name, Quadhsm__Rights *rights)
{
    Quadhsm__Request *message = message_of(QUADHSM__REQUEST__OP_LIMITED_PROGRAM_ADD);

    message->program_set->role = QUADHSM__ROLE__ROLE_CU;
    message->program_set->name = wire_string(name);
    message->program_set->rights = rights;
    return message;
}

static enum qh_err set(Quadhsm__Rights *rights, bool unlimited, const char *revision)
{
    Quadhsm__Request *message = message_of(QUADHSM__REQUEST__OP_RIGHTS_SET);

    message->rights_set->role = QUADHSM__ROLE__ROLE_CU;
    message->rights_set->name = wire_string("shop");
    message->rights_set->rights = rights;
    message->rights_set->unlimited = unlimited;
    message->rights_set->if_revision = wire_string(revision);
    return ask(message);
}

static void setup(void)
{
    fixture_setup();
    fixture_write_format(formats_version(FEATURE_RIGHTS));
}

START_TEST(add_and_set_wait_for_the_format)
{
    fixture_write_format(formats_version(FEATURE_RIGHTS) - 1);
    ck_assert_int_eq(ask(adding("shop", rights_of(1))), QH_EUNSUPPORTED);
    ck_assert_ptr_null(shop());
    ck_assert_int_eq(set(rights_of(1), false, ""), QH_EUNSUPPORTED);
}
END_TEST

START_TEST(a_request_without_its_rights_makes_nobody_unlimited)
{
    Quadhsm__Request *ordinary = adding("shop", rights_of(1));
    Quadhsm__Request *changing = adding("shop", rights_of(1));

    ordinary->op_case = QUADHSM__REQUEST__OP_PROGRAM_SET;
    changing->program_set->change = true;
    ck_assert_int_eq(ask(ordinary), QH_EINVAL);
    ck_assert_int_eq(ask(adding("shop", NULL)), QH_EINVAL);
    ck_assert_int_eq(ask(adding("shop", rights_of(0))), QH_OK);
    ck_assert_int_eq(ask(changing), QH_EINVAL);
    ck_assert_int_eq(set(NULL, false, ""), QH_EINVAL);
    ck_assert_int_eq(set(rights_of(1), true, ""), QH_EINVAL);
    ck_assert_ptr_nonnull(shop()->rights);
    ck_assert_int_eq(set(NULL, true, ""), QH_OK);
    ck_assert_ptr_null(shop()->rights);
}
END_TEST

START_TEST(set_checks_the_revision_writes_the_settings_and_keeps_the_epoch)
{
    struct record_key key = record_key_settings();
    char revision[RIGHTS_LIST_REVISION_ROOM];
    struct store_record before, after;
    uint64_t epoch;

    ck_assert_int_eq(ask(adding("shop", rights_of(2))), QH_OK);
    epoch = shop()->auth.epoch;
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &before));
    ck_assert_int_eq(
        set(rights_of(1), false, rights_list_revision(shop(), shop()->rights, revision)), QH_OK);
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &after));
    ck_assert_uint_gt(after.mod_revision, before.mod_revision);
    ck_assert_int_eq(set(rights_of(3), false, revision), QH_ECONFLICT);
    ck_assert_uint_eq(shop()->rights->count, 1);
    ck_assert_uint_eq(shop()->auth.epoch, epoch);
}
END_TEST

static void enroll_gateway(uint8_t fill, Quadhsm__ProgramSet *user)
{
    uint8_t id[CLIENT_ID_SIZE], fingerprint[FINGERPRINT_SIZE];
    char name[CLIENT_NAME_LENGTH_MAX + 1];
    Qhrec__Client client;
    struct record_key key;

    (void)snprintf(name, sizeof name, "%0*u", (int)CLIENT_NAME_LENGTH_MAX, (unsigned)fill);
    qhrec__client__init(&client);
    client.id = hsm_id(id, sizeof id, fill);
    client.fingerprint = hsm_id(fingerprint, sizeof fingerprint, fill);
    client.name = name;
    client.gateway = true;
    key = record_key_client(id);
    fixture_put(&key, &client.base);
    ck_assert(request_append_text(&user->gateways, &user->n_gateways, name));
}

/* No kind of credential is larger than one for JWTs with its own keys. */
static void add_largest_credential(unsigned number)
{
    /* An Ed25519 key that is the base point (RFC 8032, 5.1). All further bytes are 0x66. */
    static const uint8_t head[] = {0x30, 0x2a, 0x30, 0x05, 0x06, 0x03, 0x2b,
                                   0x65, 0x70, 0x03, 0x21, 0x00, 0x58};
    enum { KEY_SIZE = 44 };
    Quadhsm__Request *message = message_of(QUADHSM__REQUEST__OP_CREDENTIAL_ADD);
    Quadhsm__CredentialAdd *add = message->credential_add;
    uint8_t keys[JWT_KEYS_SIZE_MAX / KEY_SIZE * KEY_SIZE];
    char claim[JWT_CLAIM_LENGTH_MAX + 1];

    for (size_t i = 0; i < sizeof keys; i++) {
        keys[i] = i % KEY_SIZE < sizeof head ? head[i % KEY_SIZE] : 0x66;
    }
    (void)snprintf(claim, sizeof claim, "%0*u", (int)JWT_CLAIM_LENGTH_MAX, number);
    add->role = QUADHSM__ROLE__ROLE_CU;
    add->user = wire_string("shop");
    add->kind = QUADHSM__CREDENTIAL_KIND__CREDENTIAL_JWT;
    add->issuer = wire_string(claim);
    add->audience = wire_string(claim);
    add->subject = wire_string(claim);
    add->keys = wire_bytes((struct bytes){keys, sizeof keys});
    ck_assert_int_eq(ask(message), QH_OK);
}

START_TEST(a_user_holds_the_most_rights_credentials_and_gateways_together)
{
    Quadhsm__Request *message = adding("shop", rights_of(KEY_RIGHTS_MAX));

    for (unsigned i = 0; i < USER_GATEWAYS_MAX; i++) {
        enroll_gateway((uint8_t)(FIRST_GATEWAY + i), message->program_set);
    }
    ck_assert_int_eq(ask(message), QH_OK);
    for (unsigned i = 0; i < USER_CREDENTIALS_MAX; i++) {
        add_largest_credential(i);
    }
    ck_assert_uint_eq(shop()->rights->count, KEY_RIGHTS_MAX);
    ck_assert_int_eq(set(rights_of(KEY_RIGHTS_MAX + 1), false, ""), QH_ELIMIT);
    ck_assert_int_eq(set(rights_of(KEY_RIGHTS_MAX), false, ""), QH_OK);
    ck_assert_uint_eq(shop()->gateway_count, USER_GATEWAYS_MAX);
    ck_assert_uint_eq(shop()->credential_count, USER_CREDENTIALS_MAX);
}
END_TEST

START_TEST(list_takes_pages_for_users_with_long_rights)
{
    enum { USERS = 180 }; /* Their rights fill more than half a frame. */
    static const uint8_t first[USER_ID_SIZE];
    size_t listed = 0, pages = 0;
    char name[16];

    for (unsigned i = 0; i < USERS; i++) {
        (void)snprintf(name, sizeof name, "u%u", i);
        ck_assert_int_eq(ask(adding(name, rights_of(KEY_RIGHTS_MAX))), QH_OK);
    }
    for (struct bytes from = {first, sizeof first}; from.size > 0; pages++) {
        Quadhsm__Request *message = message_of(QUADHSM__REQUEST__OP_RIGHTS_LIST);

        message->rights_list->from = wire_bytes(from);
        ck_assert_int_eq(ask(message), QH_OK);
        listed += fixture.answer->rights->n_users;
        from = wire_span(fixture.answer->rights->next);
    }
    ck_assert_uint_eq(listed, USERS);
    ck_assert_uint_eq(pages, 2);
}
END_TEST

static void come_as_anna(struct request *request)
{
    const struct directory_user *anna = directory_user_by_name(
        view_directory(fixture.node.view), HSM_ROLE_CO, fixture_partition(PARTITION)->id, "anna");

    memcpy(request->ticket.user, anna->id, USER_ID_SIZE);
    dispatch_handle(request);
}

static enum qh_err list_as_co(const char *user, const char *pattern,
                              void (*handle)(struct request *request))
{
    Quadhsm__Request *message = message_of(QUADHSM__REQUEST__OP_RIGHTS_LIST);
    Quadhsm__RightsList *list = message->rights_list;

    list->user = wire_string(user);
    ck_assert(pattern == NULL || request_append_text(&list->patterns, &list->n_patterns, pattern));
    return fixture_ask(message, ADMIN, HSM_ROLE_CO, handle);
}

START_TEST(a_co_reads_only_its_own_rights)
{
    static const char *const names[] = {"anna", "ben", "", "shop"};

    for (unsigned i = 0; i < 2; i++) {
        Quadhsm__Request *message = adding(names[i], rights_of(i + 1));

        message->program_set->role = QUADHSM__ROLE__ROLE_CO;
        ck_assert_int_eq(ask(message), QH_OK);
    }
    ck_assert_int_eq(ask(adding("shop", rights_of(3))), QH_OK);
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        ck_assert_int_eq(list_as_co(names[i], NULL, come_as_anna), QH_OK);
        ck_assert_uint_eq(fixture.answer->rights->n_users, 1);
        ck_assert_str_eq(fixture.answer->rights->users[0]->name, "anna");
        ck_assert_uint_eq(fixture.answer->rights->users[0]->rights->n_rights, 1);
        ck_assert_int_eq(list_as_co(names[i], NULL, dispatch_handle), QH_OK);
        ck_assert_uint_eq(fixture.answer->rights->n_users, 0);
    }
    ck_assert_int_eq(list_as_co("", "orders", come_as_anna), QH_EPERM);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("handle_rights");
    TCase *tcase = tcase_create("handle_rights");

    tcase_set_timeout(tcase, 120);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, add_and_set_wait_for_the_format);
    tcase_add_test(tcase, a_request_without_its_rights_makes_nobody_unlimited);
    tcase_add_test(tcase, set_checks_the_revision_writes_the_settings_and_keeps_the_epoch);
    tcase_add_test(tcase, a_user_holds_the_most_rights_credentials_and_gateways_together);
    tcase_add_test(tcase, list_takes_pages_for_users_with_long_rights);
    tcase_add_test(tcase, a_co_reads_only_its_own_rights);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
