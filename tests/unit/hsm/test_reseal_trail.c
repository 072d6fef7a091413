/* Tests the records with which a reseal begins the audit trail. */
#include "hsm/reseal/trail.h"

#include "hsm/audit_jump.h"
#include "hsm/reseal/trail_event.h"
#include "tests/unit/fixture/hsm_fixture.h"
#include "wire/frame.h"

#define CLIENTS 300u /* The positions of their events need two bytes. */

static struct restored old;
static struct keyring *keyring;
static struct store *store;
static Quadhsm__AuditEvent *events[1 + CLIENTS];
static unsigned event_count;

static void setup(void)
{
    old = (struct restored){.head.revision = 9, .keyring = hsm_keyring(1), .store = hsm_store()};
    keyring = hsm_keyring(2);
    ck_assert_int_eq(store_load_begin(old.head.revision, &store), QH_OK);
}

static void teardown(void)
{
    while (event_count > 0) {
        wire_message_free(&events[--event_count]->base);
    }
    restored_close(&old);
    keyring_free(keyring);
    store_free(store);
}

static void put_old(const char *operation, const char *details, enum qh_err err)
{
    struct record_key key = record_key_event(store_revision(old.store), (uint8_t[8]){0});
    Quadhsm__AuditEvent event;

    quadhsm__audit_event__init(&event);
    event.operation = wire_borrow(operation);
    event.details = wire_borrow(details);
    event.error = err;
    hsm_put(old.store, old.keyring, &key, &event.base);
}

/* The store refuses records that are out of order. */
static enum qh_err take(void *data, const struct store_record *record)
{
    ProtobufCMessage *event;

    if (text_begins(record->key, "e/")) {
        ck_assert_int_eq(record_open(keyring, record->key, record->value,
                                     &quadhsm__audit_event__descriptor, &event),
                         QH_OK);
        events[event_count++] = (Quadhsm__AuditEvent *)event;
    }
    return store_load_record(data, record);
}

static struct trail_event_reseal begin(const char *const *revoked, size_t count)
{
    const struct reseal_trail trail = {
        .old = &old, .keyring = keyring, .revoked = revoked, .revoked_count = count};
    struct trail_event_reseal reseal;

    ck_assert_int_eq(reseal_trail_begin(&trail, take, store), QH_OK);
    ck_assert(trail_event_read_reseal(events[0], &reseal));
    return reseal;
}

START_TEST(a_restore_with_a_slow_clock_repeats_no_number)
{
    struct record_key key = record_key_audit();
    Quadhsm__AuditHead head = QUADHSM__AUDIT_HEAD__INIT;
    MESSAGE_SCOPED Quadhsm__AuditHead *next = NULL;
    uint8_t link[AUDIT_LINK_SIZE];

    head.event = 2 * AUDIT_JUMP_START;
    head.link = hsm_id(link, sizeof link, 7);
    hsm_put(old.store, old.keyring, &key, &head.base);
    ck_assert_uint_eq(begin(NULL, 0).last_event, head.event);
    ck_assert_int_eq(audit_jump_head(keyring, store, 0, AUDIT_JUMP_START / 1000, &next), QH_OK);
    audit_jump_apply(next);
    ck_assert_uint_ge(next->event, head.event);
    ck_assert_uint_eq(next->earlier, 0);
}
END_TEST

START_TEST(damage_to_the_old_trail_is_counted)
{
    struct record_key head = record_key_audit(), block = record_key_block(1);

    hsm_put_value(old.store, &head, hsm_text("damaged"));
    hsm_put_value(old.store, &block, hsm_text("damaged"));
    ck_assert_uint_eq(begin(NULL, 0).last_event, 0);
    ck_assert_ptr_nonnull(strstr(events[0]->details, "damaged_trail_records=2"));
}
END_TEST

START_TEST(each_trace_of_a_success_is_carried_over_once)
{
    put_old("user_remove", "name=\"anna\", role=so", QH_OK);
    put_old("carried_over", "operation=user_remove, name=\"anna\", role=so", QH_OK);
    put_old("user_remove", "name=\"ben\", role=so", QH_EAPPROVAL);
    put_old("user_remove", "name=\"carl\", role=co", QH_OK);
    (void)begin(NULL, 0);
    ck_assert_uint_eq(event_count, 2);
    ck_assert_str_eq(events[1]->details, "operation=user_remove, name=\"anna\", role=so");
}
END_TEST

START_TEST(each_revoked_client_has_an_event_although_the_list_is_cut)
{
    const char *revoked[CLIENTS];

    for (unsigned i = 0; i < CLIENTS; i++) {
        revoked[i] = "shop";
    }
    (void)begin(revoked, CLIENTS);
    ck_assert_ptr_nonnull(strstr(events[0]->details, ",shop..."));
    ck_assert_uint_eq(event_count, 1 + CLIENTS);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("reseal/trail");
    TCase *tcase = tcase_create("trail");

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_restore_with_a_slow_clock_repeats_no_number);
    tcase_add_test(tcase, damage_to_the_old_trail_is_counted);
    tcase_add_test(tcase, each_trace_of_a_success_is_carried_over_once);
    tcase_add_test(tcase, each_revoked_client_has_an_event_although_the_list_is_cut);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
