/* Tests that an approval fits only its asker, its objects, their old values and its secrets, also
 * across an upgrade. */
#include <limits.h>
#include <sodium.h>

#include "node/approval/legacy.h"
#include "node/approval/record.h"
#include "tests/unit/node/approval/asking.h"

static void approve(const char *words)
{
    ck_assert_int_eq(asking_do(words), QH_EAPPROVAL);
    asking_sign();
}

/* The request gets an approval of its own, which has no signature. */
static void does_not_fit(const char *words)
{
    ck_assert_int_eq(asking_do(words), QH_EAPPROVAL);
}

/* ---- the asker ---- */

START_TEST(another_user_or_client_cannot_take_an_approval)
{
    hsm_put_client(fixture.store, fixture.keyring, 9, "laptop", 0, true);
    ck_assert_int_eq(view_load(fixture.node.view, fixture.keyring, fixture.store), QH_OK);
    approve("token_create");
    asking.user = ANNA;
    does_not_fit("token_create");
    asking.user = 0;
    does_not_fit("token_create");
    asking.user = BEN;
    asking.client = 9;
    does_not_fit("token_create");
    asking.client = ADMIN;
    fixture.origin = REQUEST_FROM_CONTROL;
    does_not_fit("token_create");
    fixture.origin = REQUEST_FROM_CLIENT;
    ck_assert_int_eq(asking_do("token_create"), QH_OK);
}
END_TEST

static void come_with_a_new_certificate(struct request *request)
{
    request->fingerprint[0] ^= 1;
    memset(request->ticket.user, BEN, USER_ID_SIZE);
    dispatch_handle(request);
}

START_TEST(a_client_keeps_its_approval_with_a_new_certificate)
{
    approve("token_create");
    ck_assert_int_eq(fixture_ask(asking_message("token_create"), ADMIN, HSM_ROLE_SO,
                                 come_with_a_new_certificate),
                     QH_OK);
}
END_TEST

START_TEST(the_control_socket_is_a_client_of_its_node)
{
    const struct node_config *alpha = fixture.node.config;
    static struct node_config beta = {.node = "beta", .request_timeout_ms = 60000};

    fixture.origin = REQUEST_FROM_CONTROL;
    approve("client_enroll name=new csr=%csr admin=1");
    fixture.node.config = &beta;
    does_not_fit("client_enroll name=new csr=%csr admin=1");
    fixture.node.config = alpha;
    ck_assert_int_eq(asking_do("client_enroll name=new csr=%csr admin=1"), QH_OK);
}
END_TEST

static Quadhsm__Request *wrap_message(const uint8_t *wrapping, const char *words)
{
    Quadhsm__Request *message = asking_message(words);

    memcpy(message->wrap->wrapping->id.data, wrapping, OBJECT_ID_SIZE);
    return message;
}

START_TEST(an_export_is_for_its_asker_and_its_mechanism)
{
    const char *plain = "wrap in=3 wrapping.id=@0 key.id=@key mechanism.type=0x2109";
    const char *padded = "wrap in=3 wrapping.id=@0 key.id=@key mechanism.type=0x210b";
    uint8_t wrapping[OBJECT_ID_SIZE];

    asking_put_key(hsm_text("transport"), false);
    memcpy(wrapping, asking.key, sizeof wrapping);
    asking_put_key(hsm_text("root"), false);
    asking.role = HSM_ROLE_CO;
    asking.user = 0;
    ck_assert_int_eq(asking_send(wrap_message(wrapping, plain)), QH_EAPPROVAL);
    asking_sign();
    ck_assert_int_eq(asking_send(wrap_message(wrapping, padded)), QH_EAPPROVAL);
    asking.client = USER;
    ck_assert_int_eq(asking_send(wrap_message(wrapping, plain)), QH_EAPPROVAL);
    asking.client = ADMIN;
    ck_assert_int_eq(asking_send(wrap_message(wrapping, plain)), QH_OK);
}
END_TEST

START_TEST(uses_are_for_the_named_client_or_for_any)
{
    const char *use = "use in=3 kind=2 ref.id=@key mechanism.type=0x1081 data=@1";

    asking_put_key(hsm_text("root"), true);
    asking.role = HSM_ROLE_CO;
    ck_assert_int_eq(asking_do("approval_ask in=3 key=@key uses=1 within_s=60 client=nobody"),
                     QH_ENOTFOUND);
    ck_assert_int_eq(asking_do("approval_ask in=3 key=@key uses=1 within_s=60 client=user"), QH_OK);
    asking_sign();
    ck_assert_int_eq(asking_do(use), QH_EAPPROVAL);
    asking.client = USER;
    ck_assert_int_eq(asking_do(use), QH_OK);
    ck_assert_int_eq(asking_do("approval_ask in=3 key=@key uses=1 within_s=60"), QH_OK);
    asking_sign();
    asking.client = ADMIN;
    ck_assert_int_eq(asking_do(use), QH_OK);
}
END_TEST

static Quadhsm__Request *unwrap_to_token(void)
{
    static const uint8_t yes = 1, secret[8] = {CKO_SECRET_KEY}, aes[8] = {CKK_AES};
    Quadhsm__Request *message =
        asking_message("unwrap in=3 unwrapping.id=@key mechanism.type=0x2109 wrapped=@@1");
    Quadhsm__SetAttributes list = {.n_template_ = 0};

    asking_add_attribute(&list, CKA_TOKEN, (struct bytes){&yes, 1});
    asking_add_attribute(&list, CKA_CLASS, (struct bytes){secret, sizeof secret});
    asking_add_attribute(&list, CKA_KEY_TYPE, (struct bytes){aes, sizeof aes});
    message->unwrap->template_ = list.template_;
    message->unwrap->n_template_ = list.n_template_;
    return message;
}

START_TEST(a_freeze_spends_no_use_on_a_key_that_it_would_not_store)
{
    asking_put_key(hsm_text("root"), true);
    asking_prepare("cluster_freeze");
    asking.role = HSM_ROLE_CO;
    ck_assert_int_eq(asking_do("approval_ask in=3 key=@key uses=1 within_s=60"), QH_OK);
    asking_sign();
    ck_assert_int_eq(asking_send(unwrap_to_token()), QH_EREFUSED);
    ck_assert_int_eq(asking_do("use in=3 kind=2 ref.id=@key mechanism.type=0x1081 data=@1"), QH_OK);
}
END_TEST

START_TEST(a_name_in_a_token_or_for_uses_waits_for_all_nodes)
{
    asking_put_key(hsm_text("root"), true);
    ck_assert_int_eq(asking_do("token_create node=no/name"), QH_EINVAL);
    fixture_write_format(formats_version(FEATURE_BOUND_APPROVALS) - 1);
    ck_assert_int_eq(asking_do("token_create node=delta"), QH_EUNSUPPORTED);
    ck_assert_int_eq(asking_do("approval_ask in=3 key=@key uses=1 within_s=60 client=user"),
                     QH_EUNSUPPORTED);
}
END_TEST

/* ---- the object ---- */

static const struct {
    const char *before, *request, *meanwhile[2];
} changes[] = {
    /* The name passes to another object. */
    {NULL,
     "partition_delete name=first",
     {"partition_delete name=first", "partition_create name=first"}},
    {NULL,
     "client_revoke name=user",
     {"client_revoke name=user", "client_enroll name=user csr=%csr"}},
    {"user_set name=dora role=5 password=her-password",
     "user_remove name=dora role=5",
     {"user_remove name=dora role=5", "user_set name=dora role=5 password=her-password"}},
    {NULL,
     "client_enroll name=new csr=%csr partitions=second",
     {"partition_delete name=second", "partition_create name=second"}},
    /* An old value changes. */
    {"backup_settings keep_s=864000", "partition_delete name=first", {"backup_settings keep_s=0"}},
    {"backup_settings keep_s=60", "backup_settings keep_s=0", {"backup_settings keep_s=864000"}},
    {"backup_settings key=@@7",
     "backup_settings key=@@8 replace=1",
     {"backup_settings key=@@9 replace=1"}},
    {NULL, "partition_policy name=first export=2", {"partition_policy name=first export=1"}},
    {NULL, "partition_rules in=3 rules.fips=0 export=2", {"partition_rules in=3 rules.fips=1"}},
    {NULL, "cluster_limits partitions_max=5", {"cluster_limits partitions_max=20"}},
    {NULL, "approval_policy needed=0", {"approval_policy needed=1 kinds=10"}},
    {NULL, "role_init in=3 role=2 pin=1234", {"role_init in=3 role=2 pin=4321"}},
};

START_TEST(an_approval_ends_when_its_object_or_an_old_value_changes)
{
    if (changes[_i].before != NULL) {
        asking_prepare(changes[_i].before);
    }
    approve(changes[_i].request);
    for (unsigned i = 0; i < 2 && changes[_i].meanwhile[i] != NULL; i++) {
        asking_prepare(changes[_i].meanwhile[i]);
    }
    does_not_fit(changes[_i].request);
    asking_sign();
    ck_assert_int_eq(asking_do(changes[_i].request), QH_OK);
}
END_TEST

START_TEST(an_approval_to_remove_a_node_does_not_fit_its_successor)
{
    approve("node_remove node=omega");
    asking_prepare("node_remove node=omega");
    asking_put_node(4, "omega", true);
    does_not_fit("node_remove node=omega");
}
END_TEST

START_TEST(an_approval_survives_changes_that_its_sentence_does_not_show)
{
    approve("partition_delete name=first force=1");
    asking_put_key(hsm_text("new"), false);
    asking_prepare("role_init in=3 role=2 pin=1234");
    ck_assert_int_eq(asking_do("partition_delete name=first force=1"), QH_OK);
}
END_TEST

START_TEST(a_given_certificate_request_is_bound)
{
    Quadhsm__Request *first = asking_message("client_enroll name=new csr=%csr fixed_csr=1");
    Quadhsm__Request *again = asking_message("client_enroll name=new fixed_csr=1");

    again->client_enroll->csr = wire_bytes(wire_span(first->client_enroll->csr));
    ck_assert_int_eq(asking_send(first), QH_EAPPROVAL);
    asking_sign();
    does_not_fit("client_enroll name=new csr=%csr fixed_csr=1");
    does_not_fit("client_enroll name=new csr=%csr");
    ck_assert_int_eq(asking_send(again), QH_OK);
}
END_TEST

static void destroy_new_keys(unsigned count)
{
    asking.role = HSM_ROLE_CO;
    for (unsigned i = 0; i < count; i++) {
        asking_put_key(hsm_text("old"), false);
        asking_prepare("destroy in=3 id=@key");
    }
    asking.role = HSM_ROLE_SO;
}

START_TEST(a_purge_of_the_whole_trash_spares_what_is_destroyed_later)
{
    asking_prepare("backup_settings keep_s=864000");
    destroy_new_keys(TRASH_ITEMS_MAX + 1);
    ck_assert_int_eq(asking_send(asking_trash(TRASH_ITEMS_MAX, true)), QH_EAPPROVAL);
    ck_assert_str_eq(asking_sentence(),
                     "allows in one login: purge for good, from the trash of the partition "
                     "\"first\" (id 03): all objects that were destroyed before this approval was "
                     "asked for");
    asking_sign();
    ck_assert_int_eq(asking_send(asking_trash(TRASH_ITEMS_MAX, false)), QH_EAPPROVAL);
    ck_assert_int_eq(asking_send(asking_trash(TRASH_ITEMS_MAX, true)), QH_OK);
    ck_assert_int_eq(asking_send(asking_trash(1, true)), QH_OK);
    destroy_new_keys(1);
    ck_assert_int_eq(asking_send(asking_trash(1, true)), QH_EAPPROVAL);
}
END_TEST

/* A purge of @count objects of the trash from @first on, which lists the first @listed ones. */
static Quadhsm__Request *purge_listed(unsigned listed, unsigned first, unsigned count)
{
    Quadhsm__Request *message = asking_trash(listed, true), *all = asking_trash(UINT_MAX, true);
    Quadhsm__KeptRestore *restore = message->kept_restore;

    restore->listed = restore->items;
    restore->n_listed = restore->n_items;
    restore->items = wire_zalloc(count * sizeof(Quadhsm__KeptItem *));
    for (restore->n_items = 0; restore->n_items < count; restore->n_items++) {
        const Quadhsm__KeptItem *from = all->kept_restore->items[first + restore->n_items];
        Quadhsm__KeptItem *item = wire_message_new(&quadhsm__kept_item__descriptor);

        item->id = wire_bytes(wire_span(from->id));
        item->until_unix_s = from->until_unix_s;
        restore->items[restore->n_items] = item;
    }
    wire_message_free(&all->base);
    return message;
}

START_TEST(a_purge_of_listed_objects_covers_no_others)
{
    const unsigned listed = TRASH_ITEMS_MAX + 1;
    Quadhsm__Request *rest, *unlisted;
    const char *detail;

    asking_prepare("backup_settings keep_s=864000");
    destroy_new_keys(listed + 1);
    ck_assert_int_eq(asking_send(purge_listed(listed, 0, TRASH_ITEMS_MAX)), QH_EAPPROVAL);
    ck_assert_ptr_null(strstr(asking_text(), "all objects"));
    asking_sign();
    unlisted = purge_listed(listed, listed, 1);
    ck_assert_int_eq(descriptor_check(descriptors, unlisted, &detail), QH_EINVAL);
    wire_message_free(&unlisted->base);
    ck_assert_int_eq(asking_send(purge_listed(listed + 1, listed, 1)), QH_EAPPROVAL);
    ck_assert_int_eq(asking_send(asking_trash(TRASH_ITEMS_MAX, true)), QH_EAPPROVAL);
    rest = purge_listed(listed, TRASH_ITEMS_MAX, 1);
    ck_assert_int_eq(asking_send(purge_listed(listed, 0, TRASH_ITEMS_MAX)), QH_OK);
    ck_assert_int_eq(asking_send(rest), QH_OK);
    ck_assert_int_eq(asking_send(asking_trash(1, true)), QH_EAPPROVAL);
}
END_TEST

static Quadhsm__Request *restore_into(const char *words, struct record_key key, struct bytes value)
{
    Quadhsm__Request *message = asking_message(words);

    message->record_restore->records[0]->key = wire_bytes(record_key_bytes(&key));
    message->record_restore->records[0]->value = wire_bytes(value);
    return message;
}

START_TEST(a_restore_for_a_folder_passes_no_key_outside_it)
{
    const char *words = "record_restore records= label=root folders=db1";
    Quadhsm__Request *first, *again;
    struct store_record record;
    struct record_key key;

    asking_put_key(hsm_text("root"), false);
    key = record_key_object(fixture_partition(3)->id, asking.key);
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    first = restore_into(words, key, record.value);
    again = restore_into(words, key, record.value);
    asking.role = HSM_ROLE_CO;
    asking_prepare("destroy in=3 id=@key");
    asking.role = HSM_ROLE_SO;
    ck_assert_int_eq(asking_send(first), QH_EAPPROVAL);
    asking_sign();
    ck_assert_int_eq(asking_send(again), QH_OK);
    ck_assert(!store_get(fixture.store, record_key_bytes(&key), &record));
}
END_TEST

/* ---- secrets ---- */

static const struct {
    const char *approved, *other;
} secrets[] = {
    {"user_set name=dora role=1 password=password-1",
     "user_set name=dora role=1 password=password-2"},
    {"role_init in=3 role=2 pin=secret-1", "role_init in=3 role=2 pin=secret-2"},
};

START_TEST(a_secret_is_bound_by_its_value_and_never_shown)
{
    approve(secrets[_i].approved);
    ck_assert_ptr_null(strstr(asking_text(), strrchr(secrets[_i].approved, '=') + 1));
    does_not_fit(secrets[_i].other);
    ck_assert_int_eq(asking_do(secrets[_i].approved), QH_OK);
}
END_TEST

/* ---- older nodes ---- */

/* The subject that build 4bab16c computes for this request with the fixture's keys. */
static const char old_request[] = "partition_delete name=first force=1";
static const char old_subject[] =
    "5b0330976600c9f0e6008dd74e47710710277769c0bf95ac3cb9c36bc4e18104";

static void make_old(Quadhsm__Approval *approval)
{
    static uint8_t subject[SEAL_MAC_SIZE];

    ck_assert_int_eq(sodium_hex2bin(subject, sizeof subject, old_subject, 64, NULL, NULL, NULL), 0);
    approval->subject = (ProtobufCBinaryData){sizeof subject, subject};
    approval->binding.len = approval->officer.len = 0;
    approval->revision = 0;
    approval->text = wire_borrow("cluster: \"test\"\nasked for by: client admin, user ben\n"
                                 "allows once: partition_delete\n  force: yes\n");
}

START_TEST(an_approval_of_an_older_node_works_for_its_asker)
{
    does_not_fit(old_request);
    asking_edit(make_old);
    asking_sign();
    asking.user = ANNA;
    does_not_fit(old_request);
    asking.user = 0;
    does_not_fit(old_request);
    asking.user = BEN;
    does_not_fit("partition_delete name=second force=1");
    ck_assert_int_eq(asking_do(old_request), QH_OK);
}
END_TEST

static void ask_with_recovery_secret(Quadhsm__Approval *approval)
{
    struct request request = {.node = &fixture.node,
                              .message = asking_message(old_request),
                              .client_name = "admin",
                              .user_name = "ben"};

    make_old(approval);
    ck_assert(approval_legacy_fits(&request, approval->subject.data, approval));
    request.message->recovery = wire_bytes(hsm_text("secret"));
    ck_assert(!approval_legacy_fits(&request, approval->subject.data, approval));
    wire_message_free(&request.message->base);
}

START_TEST(an_approval_of_an_older_node_allows_no_override)
{
    does_not_fit(old_request);
    asking_edit(ask_with_recovery_secret);
}
END_TEST

static char seen_subject[2 * SEAL_MAC_SIZE + 1];

static void see_subject(Quadhsm__Approval *approval)
{
    (void)sodium_bin2hex(seen_subject, sizeof seen_subject, approval->subject.data,
                         approval->subject.len);
}

START_TEST(an_approval_has_a_subject_only_while_older_nodes_may_read_it)
{
    does_not_fit("token_create");
    asking_edit(see_subject);
    ck_assert_str_eq(seen_subject, "");
    fixture_write_format(formats_version(FEATURE_BOUND_APPROVALS) - 1);
    approve(old_request);
    asking_edit(see_subject);
    ck_assert_str_eq(seen_subject, old_subject);
    asking.user = ANNA;
    does_not_fit(old_request);
}
END_TEST

/* ---- events ---- */

static bool take_event(void *data, const struct store_record *record)
{
    ProtobufCMessage **last = data;

    wire_message_free(*last);
    ck_assert_int_eq(record_open(fixture.keyring, record->key, record->value,
                                 &quadhsm__audit_event__descriptor, last),
                     QH_OK);
    return true;
}

/* Owns: wire_message_free(). */
static Quadhsm__AuditEvent *last_event(void)
{
    struct record_key prefix = record_prefix("e");
    ProtobufCMessage *last = NULL;

    store_scan(fixture.store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, take_event,
               &last);
    return (Quadhsm__AuditEvent *)last;
}

START_TEST(the_event_of_a_signature_says_who_signed_what)
{
    static uint8_t label[1000];
    Quadhsm__AuditEvent *event;

    approve("monitor_set off=1");
    event = last_event();
    ck_assert_str_eq(event->operation, "approval_sign");
    ck_assert_str_eq(event->user, "anna");
    ck_assert_uint_eq(event->role, HSM_ROLE_SO);
    ck_assert_uint_eq(event->approval.len, 16);
    ck_assert_str_eq(event->details,
                     "signed by anna: allows once: switch the monitor role from on to off");
    wire_message_free(&event->base);
    asking_put_key((struct bytes){memset(label, 'x', sizeof label), sizeof label}, false);
    asking.role = HSM_ROLE_CO;
    approve("destroy in=3 id=@key");
    event = last_event();
    ck_assert_ptr_nonnull(strstr(event->details, "xxx...\" (object "));
    ck_assert_ptr_nonnull(strstr(event->details, ", for good"));
    wire_message_free(&event->base);
}
END_TEST

START_TEST(the_event_of_a_waiting_purge_or_undelete_names_the_keys)
{
    asking_prepare("backup_settings keep_s=864000");
    destroy_new_keys(3);
    for (unsigned discard = 0; discard <= 1; discard++) {
        Quadhsm__AuditEvent *event;

        ck_assert_int_eq(asking_send(asking_trash(3, discard)), QH_EAPPROVAL);
        event = last_event();
        ck_assert_uint_eq(event->n_objects, 3);
        ck_assert_int_eq(bytes_compare(wire_span(event->objects[2]->label), hsm_text("old")), 0);
        wire_message_free(&event->base);
    }
}
END_TEST

START_TEST(the_event_of_a_waiting_restore_names_the_key_and_its_partition)
{
    Quadhsm__Request *restore = asking_message("record_restore records= label=root");
    Quadhsm__AuditEvent *event;
    struct store_record record;
    struct record_key key;

    asking_put_key(hsm_text("root"), false);
    key = record_key_object(fixture_partition(3)->id, asking.key);
    ck_assert(store_get(fixture.store, record_key_bytes(&key), &record));
    restore->record_restore->records[0]->key = wire_bytes(record.key);
    restore->record_restore->records[0]->value = wire_bytes(record.value);
    asking.role = HSM_ROLE_CO;
    asking_prepare("destroy in=3 id=@key");
    asking.role = HSM_ROLE_SO;
    ck_assert_int_eq(asking_send(restore), QH_EAPPROVAL);
    event = last_event();
    ck_assert_str_eq(event->partition_name, "first");
    ck_assert_uint_eq(event->n_objects, 1);
    ck_assert_mem_eq(event->objects[0]->object.data, asking.key, OBJECT_ID_SIZE);
    wire_message_free(&event->base);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("node/approval/binding");
    TCase *test = tcase_create("bindings");

    tcase_add_checked_fixture(test, asking_setup, asking_teardown);
    tcase_set_timeout(test, 60);
    tcase_add_test(test, another_user_or_client_cannot_take_an_approval);
    tcase_add_test(test, a_client_keeps_its_approval_with_a_new_certificate);
    tcase_add_test(test, the_control_socket_is_a_client_of_its_node);
    tcase_add_test(test, an_export_is_for_its_asker_and_its_mechanism);
    tcase_add_test(test, uses_are_for_the_named_client_or_for_any);
    tcase_add_test(test, a_freeze_spends_no_use_on_a_key_that_it_would_not_store);
    tcase_add_test(test, a_name_in_a_token_or_for_uses_waits_for_all_nodes);
    tcase_add_loop_test(test, an_approval_ends_when_its_object_or_an_old_value_changes, 0,
                        (int)(sizeof changes / sizeof changes[0]));
    tcase_add_test(test, an_approval_to_remove_a_node_does_not_fit_its_successor);
    tcase_add_test(test, an_approval_survives_changes_that_its_sentence_does_not_show);
    tcase_add_test(test, a_given_certificate_request_is_bound);
    tcase_add_test(test, a_purge_of_the_whole_trash_spares_what_is_destroyed_later);
    tcase_add_test(test, a_purge_of_listed_objects_covers_no_others);
    tcase_add_test(test, a_restore_for_a_folder_passes_no_key_outside_it);
    tcase_add_loop_test(test, a_secret_is_bound_by_its_value_and_never_shown, 0, 2);
    tcase_add_test(test, an_approval_of_an_older_node_works_for_its_asker);
    tcase_add_test(test, an_approval_of_an_older_node_allows_no_override);
    tcase_add_test(test, an_approval_has_a_subject_only_while_older_nodes_may_read_it);
    tcase_add_test(test, the_event_of_a_signature_says_who_signed_what);
    tcase_add_test(test, the_event_of_a_waiting_purge_or_undelete_names_the_keys);
    tcase_add_test(test, the_event_of_a_waiting_restore_names_the_key_and_its_partition);
    suite_add_tcase(suite, test);
    return test_main(suite);
}
