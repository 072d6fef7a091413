/* Tests the rule so-reset on each way by which the security officer could get a PIN of a
 * partition. */
#include "crypto/recovery/recovery.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "tests/unit/fixture/sweep_fixture.h"

#define DENY QUADHSM__SO_RESET__RESET_DENY
#define ALLOW QUADHSM__SO_RESET__RESET_ALLOW

static const uint8_t first[PARTITION_ID_SIZE] = {[0 ... 15] = 3};
static struct secret *recovery;
static const struct secret *sent; /* with the requests of the security officer */

/* ---- requests ---- */

static enum qh_err ask(Quadhsm__Request *message, enum hsm_role role,
                       void (*handle)(struct request *request))
{
    if (sent != NULL) {
        message->recovery = wire_bytes((struct bytes){secret_view(sent), secret_size(sent)});
    }
    return fixture_ask(message, ADMIN, role, handle);
}

/* With a negative @value, the request is that of a command that does not know the rule. */
static enum qh_err set_rule(enum hsm_role role, int value, uint32_t objects_max)
{
    Quadhsm__Request *message = fixture_message(3);
    Quadhsm__Rules *rules = wire_message_new(&quadhsm__rules__descriptor);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_RULES;
    message->partition_rules = wire_message_new(&quadhsm__partition_rules__descriptor);
    message->partition_rules->revision = fixture_partition(3)->mod_revision;
    message->partition_rules->rules = rules;
    rules->objects_max = objects_max;
    if (value >= 0) {
        rules->duties_case = QUADHSM__RULES__DUTIES_SO_RESET;
        rules->so_reset = (Quadhsm__SoReset)value;
    }
    return ask(message, role, dispatch_handle);
}

static enum qh_err set_settings(const struct secret *secret, uint32_t keep_s)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__BackupSettings *settings = wire_message_new(&quadhsm__backup_settings__descriptor);
    uint8_t public[RECOVERY_PUBLIC_SIZE];

    recovery_public(secret, public);
    message->op_case = QUADHSM__REQUEST__OP_BACKUP_SETTINGS;
    message->backup_settings = settings;
    settings->key = wire_bytes((struct bytes){public, sizeof public});
    settings->replace = true;
    settings->keep_case = QUADHSM__BACKUP_SETTINGS__KEEP_KEEP_S;
    settings->keep_s = keep_s;
    return ask(message, HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err set_user(enum hsm_role by, enum hsm_role role, const char *name, bool change)
{
    Quadhsm__Request *message = fixture_message(hsm_role_is_of_cluster(role) ? 0 : 3);

    message->op_case = QUADHSM__REQUEST__OP_USER_SET;
    message->user_set = wire_message_new(&quadhsm__user_set__descriptor);
    message->user_set->name = wire_string(name);
    message->user_set->role = (Quadhsm__Role)role;
    message->user_set->password = wire_bytes(hsm_text("a password"));
    message->user_set->change = change;
    return ask(message, by, dispatch_handle);
}

static enum qh_err remove_officer(const char *name)
{
    Quadhsm__Request *message = fixture_message(3);

    message->op_case = QUADHSM__REQUEST__OP_USER_REMOVE;
    message->user_remove = wire_message_new(&quadhsm__user_remove__descriptor);
    message->user_remove->name = wire_string(name);
    message->user_remove->role = QUADHSM__ROLE__ROLE_PO;
    return ask(message, HSM_ROLE_SO, dispatch_handle);
}

static void delete_partition(void)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_DELETE;
    message->partition_delete = wire_message_new(&quadhsm__partition_delete__descriptor);
    message->partition_delete->name = wire_string("first");
    ck_assert_int_eq(ask(message, HSM_ROLE_SO, dispatch_handle), QH_OK);
}

static bool take_time(void *data, const struct store_record *record)
{
    struct record_trash trash;

    ck_assert(record_key_is_trash(record->key, &trash));
    ((Quadhsm__KeptItem *)data)->until_unix_s = trash.until_unix_s;
    return false;
}

static enum qh_err undelete_partition(bool purge)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__KeptItem *item = wire_message_new(&quadhsm__kept_item__descriptor);
    struct record_key prefix = record_prefix("d");

    item->id = wire_bytes((struct bytes){first, sizeof first});
    store_scan(fixture.store, record_key_bytes(&prefix), (struct bytes){NULL, 0}, take_time, item);
    message->op_case = QUADHSM__REQUEST__OP_KEPT_RESTORE;
    message->kept_restore = wire_message_new(&quadhsm__kept_restore__descriptor);
    message->kept_restore->items = wire_zalloc(sizeof(Quadhsm__KeptItem *));
    message->kept_restore->items[message->kept_restore->n_items++] = item;
    message->kept_restore->discard = purge;
    return ask(message, HSM_ROLE_SO, dispatch_handle);
}

/* ---- old records ---- */

/* The partition and its user "old", from before the rule was set. */
static struct record_key old_keys[2];
static ProtobufCBinaryData old_values[2];

static void keep_records(void)
{
    const struct directory *directory = view_directory(fixture.node.view);

    old_keys[0] = record_key_partition(first);
    old_keys[1] = record_key_user(directory_user_by_name(directory, HSM_ROLE_PO, first, "old")->id);
    for (unsigned i = 0; i < 2; i++) {
        struct store_record record;

        ck_assert(store_get(fixture.store, record_key_bytes(&old_keys[i]), &record));
        old_values[i] = wire_bytes(record.value);
    }
}

static enum qh_err restore_records(size_t count)
{
    Quadhsm__Request *message = fixture_message(0);
    Quadhsm__RecordRestore *restore = wire_message_new(&quadhsm__record_restore__descriptor);

    restore->records = wire_zalloc(count * sizeof(Quadhsm__BackupRecord *));
    for (size_t i = 0; i < count; i++) {
        Quadhsm__BackupRecord *record = wire_message_new(&quadhsm__backup_record__descriptor);

        record->key = wire_bytes(record_key_bytes(&old_keys[i]));
        record->value = wire_bytes(wire_span(old_values[i]));
        restore->records[restore->n_records++] = record;
    }
    message->op_case = QUADHSM__REQUEST__OP_RECORD_RESTORE;
    message->record_restore = restore;
    return ask(message, HSM_ROLE_SO, dispatch_handle);
}

/* ---- the ways ---- */

static enum qh_err set_pin(void)
{
    return ask(fixture_role_init(HSM_ROLE_PO, "another pin"), HSM_ROLE_SO, dispatch_handle);
}

static enum qh_err add_user(void)
{
    return set_user(HSM_ROLE_SO, HSM_ROLE_PO, "eve", false);
}

static enum qh_err reset_user(void)
{
    return set_user(HSM_ROLE_SO, HSM_ROLE_PO, "pat", true);
}

static enum qh_err remove_user(void)
{
    return remove_officer("pat");
}

static enum qh_err remove_pin(void)
{
    return remove_officer("");
}

static enum qh_err lift_rule(void)
{
    return set_rule(HSM_ROLE_SO, ALLOW, 0);
}

static enum qh_err restore_user(void)
{
    return restore_records(2);
}

static enum qh_err replace_secret(void)
{
    SECRET_SCOPED struct secret *other = NULL;

    ck_assert_int_eq(recovery_new(&other), QH_OK);
    return set_settings(other, 3600);
}

static enum qh_err (*const ways[])(void) = {set_pin,    add_user,  reset_user,   remove_user,
                                            remove_pin, lift_rule, restore_user, replace_secret};
#define WAYS (sizeof ways / sizeof ways[0])

static void begin(void)
{
    fixture_setup();
    fixture_write_format(8);
    sent = NULL;
    ck_assert_int_eq(recovery_new(&recovery), QH_OK);
}

static void end(void)
{
    secret_free(recovery);
    fixture_teardown();
}

static void begin_protected(void)
{
    begin();
    ck_assert_int_eq(set_settings(recovery, 3600), QH_OK);
    fixture_init_role(HSM_ROLE_PO, "first pin");
    ck_assert_int_eq(set_user(HSM_ROLE_SO, HSM_ROLE_PO, "pat", false), QH_OK);
    ck_assert_int_eq(set_user(HSM_ROLE_SO, HSM_ROLE_PO, "old", false), QH_OK);
    keep_records();
    ck_assert_int_eq(remove_officer("old"), QH_OK);
    ck_assert_int_eq(set_rule(HSM_ROLE_PO, DENY, 0), QH_OK);
}

static void end_protected(void)
{
    for (unsigned i = 0; i < 2; i++) {
        wire_allocator.free(wire_allocator.allocator_data, old_values[i].data);
    }
    end();
}

START_TEST(each_way_needs_the_present_recovery_secret)
{
    SECRET_SCOPED struct secret *wrong = NULL;
    uint64_t revision = store_revision(fixture.store);

    ck_assert_int_eq(ways[_i](), QH_EPERM);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "--recovery FILE"));
    ck_assert_int_eq(recovery_new(&wrong), QH_OK);
    sent = wrong;
    ck_assert_int_eq(ways[_i](), QH_EPERM);
    ck_assert_uint_eq(store_revision(fixture.store), revision);
    sent = recovery;
    ck_assert_int_eq(ways[_i](), QH_OK);
    ck_assert_int_eq(fixture_partition(3)->rules.so_reset, ways[_i] == lift_rule ? ALLOW : DENY);
}
END_TEST

START_TEST(each_way_opens_when_po_lifts_the_rule)
{
    ck_assert_int_eq(set_rule(HSM_ROLE_PO, ALLOW, 0), QH_OK);
    ck_assert_ptr_null(fixture.answer->partitions->partitions[0]->rules);
    ck_assert_int_eq(ways[_i](), QH_OK);
}
END_TEST

START_TEST(each_way_stays_closed_after_delete_and_undelete)
{
    delete_partition();
    ck_assert_int_eq(replace_secret(), QH_EPERM);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "undelete it"));
    ck_assert_int_eq(undelete_partition(false), QH_OK);
    ck_assert_int_eq(ways[_i](), QH_EPERM);
}
END_TEST

/* What another node's change of the rule writes. */
static void protect_meanwhile(void)
{
    const struct record_key keys[] = {record_key_partition(first), record_key_settings()};
    ProtobufCMessage *message;

    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &keys[0],
                                 &qhrec__partition__descriptor, &message, NULL),
                     QH_OK);
    ck_assert(rules_write(&(struct rules){.so_reset = DENY}, message));
    fixture_put(&keys[0], message);
    wire_message_free(message);
    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &keys[1],
                                 &qhrec__settings__descriptor, &message, NULL),
                     QH_OK);
    fixture_put(&keys[1], message);
    wire_message_free(message);
}

START_TEST(no_way_overtakes_the_rule)
{
    ck_assert_int_eq(set_rule(HSM_ROLE_PO, ALLOW, 0), QH_OK);
    fixture.before_proposal = protect_meanwhile;
    ck_assert_int_eq(ways[_i](), ways[_i] == lift_rule ? QH_ECONFLICT : QH_EPERM);
}
END_TEST

static enum qh_err set_pin_with_overlap(const char *pin)
{
    Quadhsm__Request *message = fixture_role_init(HSM_ROLE_PO, pin);

    message->role_init->overlap_s = 3600;
    return ask(message, HSM_ROLE_SO, dispatch_handle);
}

START_TEST(a_refusal_does_not_tell_whether_the_new_pin_is_the_present_one)
{
    fixture_write_format(FORMAT_CURRENT);
    sent = recovery;
    ck_assert_int_eq(set_pin_with_overlap("second pin"), QH_OK);
    sent = NULL;
    ck_assert_int_eq(set_pin_with_overlap("a wrong guess"), QH_EPERM);
    ck_assert_int_eq(set_pin_with_overlap("second pin"), QH_EPERM);
    sent = recovery;
    ck_assert_int_eq(set_pin_with_overlap("second pin"), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_PO, "first pin"), QH_OK);
}
END_TEST

START_TEST(a_first_pin_needs_the_secret_too)
{
    sent = recovery;
    ck_assert_int_eq(remove_user(), QH_OK);
    ck_assert_int_eq(remove_pin(), QH_OK);
    sent = NULL;
    ck_assert_int_eq(set_pin(), QH_EPERM);
}
END_TEST

START_TEST(an_old_record_does_not_replace_a_purged_partition)
{
    delete_partition();
    ck_assert_int_eq(undelete_partition(true), QH_OK);
    (void)fixture_sweep(&fixture.node, 0);
    ck_assert_int_eq(restore_records(1), QH_EPERM);
    sent = recovery;
    ck_assert_int_eq(restore_records(1), QH_OK);
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_PO, "first pin"), QH_OK);
}
END_TEST

START_TEST(a_purged_partition_does_not_hold_the_secret_back)
{
    delete_partition();
    ck_assert_int_eq(undelete_partition(true), QH_OK);
    ck_assert_int_eq(replace_secret(), QH_OK);
}
END_TEST

START_TEST(a_command_that_does_not_know_the_rule_leaves_it)
{
    ck_assert_int_eq(set_rule(HSM_ROLE_SO, -1, 5), QH_OK);
    ck_assert_int_eq(set_rule(HSM_ROLE_SO, -1, 0), QH_OK);
    ck_assert_int_eq(fixture_partition(3)->rules.so_reset, DENY);
}
END_TEST

START_TEST(po_loosens_no_other_rule_together_with_it)
{
    ck_assert_int_eq(set_rule(HSM_ROLE_PO, DENY, 5), QH_OK);
    ck_assert_int_eq(set_rule(HSM_ROLE_PO, ALLOW, 6), QH_EPERM);
}
END_TEST

START_TEST(other_duties_go_on)
{
    fixture_init_role(HSM_ROLE_CO, "pin of co");
    ck_assert_int_eq(set_user(HSM_ROLE_PO, HSM_ROLE_CU, "shop", false), QH_OK);
    ck_assert_int_eq(set_user(HSM_ROLE_SO, HSM_ROLE_AUDITOR, "audrey", false), QH_OK);
    ck_assert_int_eq(set_settings(recovery, 7200), QH_OK);
}
END_TEST

START_TEST(the_rule_needs_new_nodes_a_recovery_secret_and_an_officer)
{
    fixture_write_format(7);
    ck_assert_int_eq(set_rule(HSM_ROLE_SO, DENY, 0), QH_EUNSUPPORTED);
    fixture_write_format(8);
    ck_assert_int_eq(set_rule(HSM_ROLE_SO, DENY, 0), QH_EREFUSED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "quadhsm backup secret"));
    ck_assert_int_eq(set_settings(recovery, 0), QH_OK);
    ck_assert_int_eq(set_rule(HSM_ROLE_SO, DENY, 0), QH_EREFUSED);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "no officer"));
    ck_assert_int_eq(_i == 0 ? set_pin() : add_user(), QH_OK);
    ck_assert_int_eq(set_rule(HSM_ROLE_SO, DENY, 0), QH_OK);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("duties");
    TCase *with = tcase_create("with");
    TCase *without = tcase_create("without");

    tcase_add_checked_fixture(with, begin_protected, end_protected);
    tcase_set_timeout(with, 120);
    tcase_add_loop_test(with, each_way_needs_the_present_recovery_secret, 0, WAYS);
    tcase_add_loop_test(with, each_way_opens_when_po_lifts_the_rule, 0, WAYS);
    tcase_add_loop_test(with, each_way_stays_closed_after_delete_and_undelete, 0, WAYS);
    tcase_add_loop_test(with, no_way_overtakes_the_rule, 0, WAYS);
    tcase_add_test(with, a_refusal_does_not_tell_whether_the_new_pin_is_the_present_one);
    tcase_add_test(with, a_first_pin_needs_the_secret_too);
    tcase_add_test(with, an_old_record_does_not_replace_a_purged_partition);
    tcase_add_test(with, a_purged_partition_does_not_hold_the_secret_back);
    tcase_add_test(with, a_command_that_does_not_know_the_rule_leaves_it);
    tcase_add_test(with, po_loosens_no_other_rule_together_with_it);
    tcase_add_test(with, other_duties_go_on);
    suite_add_tcase(suite, with);
    tcase_add_checked_fixture(without, begin, end);
    tcase_set_timeout(without, 120);
    tcase_add_loop_test(without, the_rule_needs_new_nodes_a_recovery_secret_and_an_officer, 0, 2);
    suite_add_tcase(suite, without);
    return test_main(suite);
}
