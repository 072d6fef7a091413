/* Tests what former master keys still open, and for how long: tickets, session objects and access
 * keys. */
#include "hsm/former.h"

#include "base/clock.h"
#include "hsm/amendment.h"
#include "hsm/directory_credential.h"
#include "node/view/keycache.h"
#include "tests/unit/fixture/handler_fixture.h"

#define GRACE_S 3600u
#define GRACE_MS (GRACE_S * UINT64_C(1000))
#define FIRST_FILL 100u /* The bytes of the former key n are all FIRST_FILL + n. */

enum { PLANNED, STOLEN };

static Qhrec__Former *record;
static Qhrec__Partition *apps;
static struct directory *directory;
static uint64_t now_ms;

static void publish(void)
{
    struct record_key former_key = record_key_former(), apps_key = record_key_partition(partition);

    hsm_put(store, keyring, &former_key, &record->base);
    hsm_put(store, keyring, &apps_key, &apps->base);
    ck_assert_int_eq(view_load(view, keyring, store), QH_OK);
    directory_free(directory);
    directory = hsm_directory(keyring, store);
}

/* Add a former key. The fixture's keyring always stands for the present one. */
static void reseal(bool stolen, uint32_t grace_s)
{
    uint8_t fill = (uint8_t)(FIRST_FILL + (record != NULL ? record->reseals : 0));
    struct keyring *replaced = hsm_keyring(fill);
    SECRET_SCOPED struct secret *master_key = NULL;
    MESSAGE_SCOPED Qhrec__Former *old = record;

    ck_assert_int_eq(secret_new(KEYRING_CMK_SIZE, &master_key), QH_OK);
    memset(secret_bytes(master_key), fill, KEYRING_CMK_SIZE);
    ck_assert_int_eq(
        former_next(old,
                    &(struct former_reseal){master_key, replaced, stolen, grace_s, now_ms / 1000},
                    &record),
        QH_OK);
    keyring_free(replaced);
    apps->roles[0]->exposed |= stolen;
    publish();
}

static void begin_case(void)
{
    struct record_key key = record_key_partition(partition);
    ProtobufCMessage *message;

    setup();
    ck_assert_int_eq(
        record_load(keyring, store, &key, &qhrec__partition__descriptor, &message, NULL), QH_OK);
    apps = (Qhrec__Partition *)message;
    apps->first_reseal = 1;
    record = NULL;
    directory = NULL;
    now_ms = clock_unix_ms() / 1000 * 1000;
}

static void end_case(void)
{
    wire_message_cleanup(&record);
    wire_message_cleanup(&apps);
    directory_free(directory);
    keycache_close();
    teardown();
}

/* ---- tickets ---- */

static struct kept held;
static struct ticket opened;

static void hold_ticket(unsigned number, enum hsm_role role, uint64_t epoch)
{
    struct ticket ticket = {.role = role,
                            .epoch = epoch,
                            .master_key = number,
                            .expires_unix_ms = now_ms + TICKET_LIFETIME_MS};
    struct keyring *former = hsm_keyring((uint8_t)(FIRST_FILL + number));

    memcpy(ticket.partition, partition, sizeof partition);
    ck_assert_int_eq(ticket_seal(former, &ticket, held.base, &held.size), QH_OK);
    keyring_free(former);
}

static enum qh_err open_after(uint64_t delay_ms)
{
    static const uint8_t fingerprint[FINGERPRINT_SIZE];

    return ticket_open(keyring, directory, span(held.base, held.size), fingerprint,
                       now_ms + delay_ms, &opened);
}

START_TEST(a_ticket_lasts_its_lifetime_or_after_a_theft_the_grace)
{
    uint64_t end_ms = _i == STOLEN ? GRACE_MS : TICKET_LIFETIME_MS;

    reseal(PLANNED, 0);
    reseal(_i, GRACE_S);
    for (unsigned number = 0; number < 2; number++) {
        hold_ticket(number, HSM_ROLE_CO, 1);
        ck_assert_int_eq(open_after(end_ms - 1), QH_OK);
        ck_assert_uint_eq(opened.expires_unix_ms, now_ms + end_ms); /* connections cache it */
        ck_assert_int_eq(open_after(end_ms), QH_ETICKET);
    }
    ck_assert(!former_expire(record, (now_ms + end_ms) / 1000 - 1));
    ck_assert(former_expire(record, (now_ms + end_ms) / 1000));
    ck_assert_uint_eq(record->n_keys, 0);
}
END_TEST

START_TEST(a_renewal_outlives_the_former_key_unless_that_was_stolen)
{
    reseal(_i, GRACE_S);
    hold_ticket(0, HSM_ROLE_CO, 1);
    ck_assert_int_eq(open_after(0), QH_OK);
    ck_assert_int_eq(ticket_issue(keyring, directory, &opened, held.base, &held.size), QH_OK);
    ck_assert_int_eq(open_after(0), QH_OK);
    ck_assert(former_expire(record, UINT64_MAX));
    publish();
    ck_assert_int_eq(open_after(0), _i == STOLEN ? QH_ETICKET : QH_OK);
}
END_TEST

START_TEST(ending_the_grace_logs_out_only_after_a_theft)
{
    reseal(_i, GRACE_S);
    hold_ticket(0, HSM_ROLE_CO, 1);
    ck_assert(former_end_grace(record));
    ck_assert(!former_end_grace(record));
    publish();
    ck_assert_int_eq(open_after(0), _i == STOLEN ? QH_ETICKET : QH_OK);
}
END_TEST

START_TEST(only_the_roles_of_applications_keep_their_tickets)
{
    reseal(_i, GRACE_S);
    for (enum hsm_role role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
        apps->roles[0]->role = role;
        publish();
        hold_ticket(0, role, 1);
        ck_assert_int_eq(open_after(0), role == HSM_ROLE_PO ? QH_ETICKET : QH_OK);
    }
}
END_TEST

START_TEST(a_stolen_key_makes_no_ticket_for_a_new_pin)
{
    Qhrec__RoleAuth *co = apps->roles[0];

    reseal(STOLEN, GRACE_S);
    co->old_epoch = co->epoch++;
    co->old_until_unix_ms = now_ms + 1000;
    co->old_exposed = true;
    co->exposed = false;
    publish();
    hold_ticket(0, HSM_ROLE_CO, 2);
    ck_assert_int_eq(open_after(0), QH_ETICKET);
    hold_ticket(0, HSM_ROLE_CO, 1);
    ck_assert_int_eq(open_after(999), QH_OK);
    ck_assert_int_eq(open_after(1000), QH_ETICKET);
}
END_TEST

START_TEST(too_many_reseals_end_the_oldest_key_but_no_bearer_token)
{
    struct keyring *first = hsm_keyring(FIRST_FILL);

    hold_ticket(0, HSM_ROLE_CO, 1);
    for (unsigned count = 1; count <= FORMER_KEYS_MAX + 1; count++) {
        reseal(PLANNED, GRACE_S);
        ck_assert_int_eq(open_after(0), count <= FORMER_KEYS_MAX ? QH_OK : QH_ETICKET);
    }
    reseal(STOLEN, 0);
    ck_assert_uint_eq(record->n_keys, 0);
    ck_assert_mem_eq(secret_view(former_token_key(directory->former, keyring)),
                     secret_view(keyring_ticket_key(first)), SEAL_KEY_SIZE);
    keyring_free(first);
}
END_TEST

/* ---- session objects ---- */

/* An AES key that may wrap and derive, as the former key @number seals it. @lie may be NULL. */
static struct bytes hold_session(unsigned number, const struct attribute *lie)
{
    struct keyring *former = hsm_keyring((uint8_t)(FIRST_FILL + number));
    HSM_OBJECT_SCOPED struct object *object = NULL;
    HSM_OBJECT_SCOPED struct object *changed = NULL;
    SECRET_SCOPED struct secret *key = NULL;
    SCOPED(buffer_free) struct buffer sealed = {0};
    struct amendment amendment = {.count = 0};
    struct template template;

    begin_aes(&template);
    with_flag(&template, CKA_WRAP, true);
    with_flag(&template, CKA_DERIVE, true);
    with_flag(&template, CKA_EXTRACTABLE, true);
    ck_assert_int_eq(
        object_create((struct attributes){template.list, template.count}, false, &object), QH_OK);
    amendment.object = object;
    if (lie != NULL) {
        amendment_put(&amendment, lie->type, lie->value);
    }
    ck_assert_int_eq(amendment_apply(&amendment, object, &changed), QH_OK);
    ck_assert_int_eq(keyring_partition_seal_key(former,
                                                directory_partition(directory, partition)->id_key,
                                                number >= apps->first_reseal, &key),
                     QH_OK);
    ck_assert_int_eq(
        object_seal(key, hsm_cluster, partition, NULL, 0, changed, OBJECT_WIDE, &sealed), QH_OK);
    keyring_free(former);
    return keep(&held, wire_lend(buffer_bytes(sealed)));
}

static enum qh_err use_after(struct bytes sealed, uint64_t delay_ms)
{
    const struct former_scope scope = {
        keyring, directory->former, directory_partition(directory, partition), now_ms + delay_ms};
    const struct object *object;
    struct key *key;

    return keycache_get_session(keycache_mine(), &scope, sealed, clock_monotonic_ms(), &key,
                                &object);
}

START_TEST(a_session_key_ends_with_the_grace_even_if_it_is_cached)
{
    reseal(PLANNED, GRACE_S);
    reseal(_i, GRACE_S);
    for (unsigned number = 0; number < 2; number++) {
        struct bytes session = hold_session(number, NULL);

        ck_assert_int_eq(use_after(session, GRACE_MS), QH_ENOTFOUND);
        ck_assert_int_eq(use_after(session, GRACE_MS - 1), QH_OK);
        ck_assert_int_eq(use_after(session, GRACE_MS), QH_ENOTFOUND);
        ck_assert_int_eq(use_after(session, 0), QH_OK);
    }
    ck_assert(former_end_grace(record));
    publish();
    ck_assert(keycache_tidy(view));
    ck_assert_uint_eq(keycache_count(keycache_mine()), 0);
}
END_TEST

START_TEST(a_former_key_counts_only_in_the_partitions_of_its_time)
{
    apps->first_reseal = 2;
    reseal(_i, GRACE_S);
    reseal(PLANNED, GRACE_S);
    ck_assert_int_eq(use_after(hold_session(1, NULL), 0), QH_OK);
    for (unsigned number = 0; number < 2; number++) {
        hold_ticket(number, HSM_ROLE_CO, 1);
        ck_assert_int_eq(open_after(0), number == 1 ? QH_OK : QH_ETICKET);
    }
}
END_TEST

static void expect_wrap(struct bytes wrapping, bool stolen)
{
    Quadhsm__Mechanism kwp;
    struct kept key;

    quadhsm__mechanism__init(&kwp);
    kwp.type = CKM_AES_KEY_WRAP_KWP;
    run_wrap(HSM_ROLE_CO, wrapping, make_token_key(&key, "new", true), &kwp,
             stolen ? QH_EKEYUSE : QH_OK);
}

/* Check the key in the last answer. */
static void expect_heir(bool stolen)
{
    struct kept heir;

    ck_assert_int_eq(answer_attribute(0, CKA_QUADHSM_EXPOSED) != NULL, stolen);
    expect_wrap(answer_object(0)->ref->id.len > 0 ? keep_id(&heir) : keep_session(&heir), stolen);
}

START_TEST(after_a_theft_a_session_key_and_its_heirs_are_exposed_and_never_wrap)
{
    struct template template = empty;
    Quadhsm__Mechanism join;
    struct bytes session;
    struct kept base;

    reseal(_i, GRACE_S);
    session = hold_session(0, NULL);
    expect_wrap(session, _i);
    with_flag(&template, CKA_WRAP, true);
    run_set(HSM_ROLE_CO, none, session, &template, QH_OK);
    expect_heir(_i);
    with_flag(&template, CKA_TOKEN, true);
    run_copy(HSM_ROLE_CO, none, session, &template, QH_OK);
    expect_heir(_i);

    begin_aes(&template);
    with_flag(&template, CKA_DERIVE, true);
    with_flag(&template, CKA_EXTRACTABLE, true);
    run_create(HSM_ROLE_CO, &template, QH_OK);
    (void)keep_session(&base);
    quadhsm__mechanism__init(&join);
    join.type = CKM_CONCATENATE_BASE_AND_KEY;
    begin(&template, CKO_SECRET_KEY, CKK_AES);
    with_ulong(&template, CKA_VALUE_LEN, 32);
    with_flag(&template, CKA_WRAP, true);
    run_derive(HSM_ROLE_CO, session, span(base.base, base.size), &join, &template, QH_OK);
    expect_heir(_i);
    run_derive(HSM_ROLE_CO, span(base.base, base.size), session, &join, &template, QH_OK);
    expect_heir(_i);
}
END_TEST

START_TEST(a_session_key_that_no_node_would_make_is_refused)
{
    static const uint8_t one[8] = {1};
    const struct attribute lies[] = {
        {CKA_TOKEN, {one, 1}}, {CKA_VALUE_LEN, {one, 8}}, {CKA_UNIQUE_ID, {one, 8}}};

    reseal(STOLEN, GRACE_S);
    for (size_t i = 0; i < sizeof lies / sizeof lies[0]; i++) {
        ck_assert_int_eq(use_after(hold_session(0, &lies[i]), 0), QH_ENOTFOUND);
    }
}
END_TEST

/* ---- access keys ---- */

START_TEST(an_exposed_access_key_ends_with_the_grace_and_no_later_theft_revives_it)
{
    uint8_t id[CREDENTIAL_ID_SIZE] = {1}, sealed[ACCESS_KEY_SEALED_SIZE];
    static const uint8_t secret[ACCESS_KEY_SECRET_LENGTH];
    Qhrec__Credential credential, *list = &credential;
    Qhrec__User user = {.n_credentials = 1, .credentials = &list};

    qhrec__credential__init(&credential);
    credential.kind = DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY);
    credential.id = (ProtobufCBinaryData){sizeof id, id};
    credential.sealed_secret = (ProtobufCBinaryData){sizeof sealed, sealed};
    ck_assert_int_eq(access_key_seal(keyring, id, span(secret, sizeof secret), sealed), QH_OK);
    reseal(STOLEN, GRACE_S);
    reseal(PLANNED, 2 * GRACE_S);
    ck_assert_uint_eq(former_credential_end_unix_ms(directory->former, &credential), 0);
    credential.exposed = true;
    ck_assert_uint_eq(former_credential_end_unix_ms(directory->former, &credential),
                      now_ms + GRACE_MS);
    ck_assert(former_end_grace(record));
    ck_assert_int_eq(former_reseal_user(record, keyring, keyring, &user), QH_OK);
    reseal(STOLEN, GRACE_S);
    ck_assert_uint_eq(former_credential_end_unix_ms(directory->former, &credential), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("former");
    TCase *tcase = tcase_create("former");

    tcase_add_checked_fixture(tcase, begin_case, end_case);
    tcase_add_loop_test(tcase, a_ticket_lasts_its_lifetime_or_after_a_theft_the_grace, PLANNED,
                        STOLEN + 1);
    tcase_add_loop_test(tcase, a_renewal_outlives_the_former_key_unless_that_was_stolen, PLANNED,
                        STOLEN + 1);
    tcase_add_loop_test(tcase, ending_the_grace_logs_out_only_after_a_theft, PLANNED, STOLEN + 1);
    tcase_add_loop_test(tcase, only_the_roles_of_applications_keep_their_tickets, PLANNED,
                        STOLEN + 1);
    tcase_add_test(tcase, a_stolen_key_makes_no_ticket_for_a_new_pin);
    tcase_add_test(tcase, too_many_reseals_end_the_oldest_key_but_no_bearer_token);
    tcase_add_loop_test(tcase, a_session_key_ends_with_the_grace_even_if_it_is_cached, PLANNED,
                        STOLEN + 1);
    tcase_add_loop_test(tcase, a_former_key_counts_only_in_the_partitions_of_its_time, PLANNED,
                        STOLEN + 1);
    tcase_add_loop_test(tcase, after_a_theft_a_session_key_and_its_heirs_are_exposed_and_never_wrap,
                        PLANNED, STOLEN + 1);
    tcase_add_test(tcase, a_session_key_that_no_node_would_make_is_refused);
    tcase_add_test(tcase, an_exposed_access_key_ends_with_the_grace_and_no_later_theft_revives_it);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
