/* Tests which events the audit trail keeps at its limits, and that what is left can be verified. */
#include "base/log.h"
#include "cli/audit/verify_chain.h"
#include "health/verdict.h"
#include "hsm/audit_jump.h"
#include "node/audit/blocks.h"
#include "node/audit/retention.h"
#include "node/control/trail.h"
#include "node/descriptors.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "tests/unit/fixture/change_fixture.h"
#include "wire/effect.h"

#define LIMIT AUDIT_RETENTION_MIN
#define BLOCKS_MAX 400u

/* ---- the cluster ---- */

static void ignore(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

static void apply(struct change_list *list)
{
    struct buffer transaction = take_transaction(list, fixture.store);

    ck_assert_int_eq(store_apply(fixture.store, buffer_bytes(transaction)).status, STORE_APPLIED);
    buffer_free(&transaction);
}

/* Do what the leader's jobs do, until nothing is left. */
static void settle(void)
{
    const struct directory *directory = view_directory(fixture.node.view);
    struct change_list list = {0};
    enum qh_err err;

    while (audit_blocks_build(fixture.keyring, directory, fixture.store, NOW_MS, &list) == QH_OK) {
        apply(&list);
    }
    while ((err = audit_retention_build(fixture.keyring, directory, fixture.store, NOW_MS,
                                        &list)) == QH_OK) {
        apply(&list);
    }
    ck_assert_int_eq(err, QH_ENOTFOUND);
}

static void put_event(enum hsm_role role, const char *details)
{
    struct record_key key = record_key_event(store_revision(fixture.store), (uint8_t[8]){0});
    Quadhsm__AuditEvent event;

    quadhsm__audit_event__init(&event);
    event.operation = wire_borrow("generate");
    event.role = role;
    event.details = wire_borrow(details);
    fixture_put(&key, &event.base);
}

/* Add @count events of @role, in blocks of their own with @each events. */
static void add_blocks(enum hsm_role role, unsigned count, unsigned each)
{
    for (unsigned i = 1; i <= count; i++) {
        put_event(role, "");
        if (i % each == 0 || i == count) {
            settle();
        }
    }
}

static void add(enum hsm_role role, unsigned count)
{
    add_blocks(role, count, 10);
}

static void set_settings(uint32_t events, uint32_t officer_events, uint32_t approvals)
{
    struct record_key key = record_key_settings();
    ProtobufCMessage *message;
    Qhrec__Settings *settings;

    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &key, &qhrec__settings__descriptor,
                                 &message, NULL),
                     QH_OK);
    settings = (Qhrec__Settings *)message;
    settings->audit_events = events;
    settings->audit_officer_events = officer_events;
    settings->approvals_needed = approvals;
    settings->approval_kinds = EFFECT_KIND(OFFICERS);
    fixture_put(&key, message);
    wire_message_free(message);
}

static struct facts_trail use(void)
{
    return trail_use_of(&fixture.node);
}

static Quadhsm__Request *limits_message(uint32_t events, uint32_t officer_events, bool drop)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_CLUSTER_LIMITS;
    message->cluster_limits = wire_message_new(&quadhsm__cluster_limits__descriptor);
    message->cluster_limits->audit_events = events;
    message->cluster_limits->audit_officer_events = officer_events;
    message->cluster_limits->drop_unexported = drop;
    return message;
}

static enum qh_err set_limits(uint32_t events, uint32_t officer_events, bool drop)
{
    return fixture_ask(limits_message(events, officer_events, drop), ADMIN, HSM_ROLE_SO,
                       dispatch_handle);
}

static enum qh_err tell_exported_as(enum hsm_role role, uint64_t last_event)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_AUDIT_EXPORTED;
    message->audit_exported = wire_message_new(&quadhsm__audit_exported__descriptor);
    message->audit_exported->last_event = last_event;
    return fixture_ask(message, ADMIN, role, dispatch_handle);
}

static enum qh_err tell_exported(uint64_t last_event)
{
    return tell_exported_as(HSM_ROLE_AUDITOR, last_event);
}

static enum qh_err create(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_CREATE;
    message->partition_create = wire_message_new(&quadhsm__partition_create__descriptor);
    message->partition_create->name = wire_string(name);
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

/* ---- the file ---- */

static struct {
    Quadhsm__AuditRead read;
    uint8_t public[AUDIT_PUBLIC_SIZE];
    Quadhsm__AuditBlock *blocks[BLOCKS_MAX];
    size_t count;
    struct audit_checker checker;
    uint64_t seen[HSM_ROLES], last_seen;
} file;

static void forget_file(void)
{
    for (size_t i = 0; i < file.count; i++) {
        wire_message_free(&file.blocks[i]->base);
    }
    memset(&file, 0, sizeof file);
    quadhsm__audit_read__init(&file.read);
}

static void keep(const Quadhsm__AuditBlock *block)
{
    ProtobufCMessage *copy;

    ck_assert_uint_lt(file.count, BLOCKS_MAX);
    ck_assert_int_eq(wire_copy(&block->base, &copy), QH_OK);
    file.blocks[file.count++] = (Quadhsm__AuditBlock *)copy;
}

static enum qh_err read_page(void)
{
    Quadhsm__Request *message = fixture_message(0);
    const Quadhsm__AuditPage *page;
    enum qh_err err;

    message->op_case = QUADHSM__REQUEST__OP_AUDIT_READ;
    message->audit_read = wire_zalloc(sizeof *message->audit_read);
    *message->audit_read = file.read;
    err = fixture_ask(message, ADMIN, HSM_ROLE_AUDITOR, dispatch_handle);
    if (err != QH_OK) {
        return err;
    }
    page = fixture.answer->audit;
    memcpy(file.public, page->public_key.data, sizeof file.public);
    for (size_t i = 0; i < page->n_blocks; i++) {
        keep(page->blocks[i]);
        if (page->blocks[i]->older != 0) {
            file.read.after_older = page->blocks[i]->first_event;
        } else {
            file.read.after = page->blocks[i]->number;
        }
    }
    if (!page->more) {
        keep(page->end);
    }
    return QH_OK;
}

static void read_rest(void)
{
    do {
        ck_assert_int_eq(read_page(), QH_OK);
    } while (fixture.answer->audit->more);
}

static void begin_export(bool new_command)
{
    forget_file();
    file.read.older = file.read.jumps = new_command;
}

static void export(bool new_command)
{
    begin_export(new_command);
    read_rest();
}

static void see(void *data, const Quadhsm__AuditEvent *event)
{
    (void)data;
    ck_assert_uint_gt(event->number, file.last_seen);
    file.last_seen = event->number;
    file.seen[event->role]++;
}

/* Verify the file without the @count blocks from @first on. Returns the problem, or "". */
static const char *verify_without(size_t first, size_t count)
{
    enum qh_err err = QH_OK;

    memset(file.seen, 0, sizeof file.seen);
    file.last_seen = 0;
    file.checker = (struct audit_checker){.public = file.public};
    for (size_t i = 0; i < file.count && err == QH_OK; i++) {
        if (i < first || i >= first + count) {
            err = audit_checker_add(&file.checker, file.blocks[i], see, NULL);
        }
    }
    err = err == QH_OK ? audit_checker_end(&file.checker) : err;
    ck_assert_int_eq(err, file.checker.problem[0] == '\0' ? QH_OK : QH_ECORRUPT);
    return file.checker.problem;
}

static const char *verify(void)
{
    return verify_without(0, 0);
}

static void export_whole(void)
{
    export(true);
    ck_assert_str_eq(verify(), "");
}

static void setup(void)
{
    log_set_sink(ignore, NULL);
    fixture_setup();
    fixture_write_format(formats_version(FEATURE_AUDIT_RETENTION));
    set_settings(LIMIT, LIMIT, 0);
}

static void teardown(void)
{
    forget_file();
    fixture_teardown();
}

/* ---- whose event it is ---- */

static const struct {
    const char *operation, *details, *officers;
    enum hsm_role role;
    enum qh_err error;
    enum hsm_role keeper;
} causes[] = {
    {"partition_create", "", "", HSM_ROLE_SO, QH_OK, HSM_ROLE_SO},
    {"audit_exported", "", "", HSM_ROLE_SO, QH_OK, HSM_ROLE_SO},
    {"password_reset", "", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_SO},
    {AUDIT_JUMP_RESTORE, "", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_SO},
    {AUDIT_JUMP_RECOVER, "", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_SO},
    {"role_passwd", "role=so", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_SO},
    {"user_passwd", "name=\"ann\", role=so", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_SO},
    {"destroy", "", "ann, ben", HSM_ROLE_CO, QH_OK, HSM_ROLE_SO},
    {"role_init", "role=co", "", HSM_ROLE_PO, QH_OK, HSM_ROLE_PO},
    {"kept_restore", "", "ann, ben", HSM_ROLE_PO, QH_OK, HSM_ROLE_PO},
    {"partition_init", "", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_PO},
    {"role_passwd", "role=po, overlap_s=9", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_PO},
    {"destroy", "", "", HSM_ROLE_CO, QH_OK, HSM_ROLE_NONE},
    {"use", "", "ann, ben", HSM_ROLE_CU, QH_OK, HSM_ROLE_NONE},
    {"login", "role=so", "", HSM_ROLE_NONE, QH_EPIN, HSM_ROLE_NONE},
    {"login", "role=so", "", HSM_ROLE_SO, QH_OK, HSM_ROLE_NONE},
    {"user_login", "role=po", "", HSM_ROLE_PO, QH_OK, HSM_ROLE_NONE},
    {"role_passwd", "role=so", "", HSM_ROLE_NONE, QH_EPIN, HSM_ROLE_NONE},
    {"password_reset", "", "", HSM_ROLE_NONE, QH_EPIN, HSM_ROLE_NONE},
    {"role_passwd", "role=co", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_NONE},
    {"user_passwd", "name=\"role=so\", role=cu", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_NONE},
    {"partition_delete", "", "", HSM_ROLE_SO, QH_EAPPROVAL, HSM_ROLE_NONE},
    {"approval_sign", "", "", HSM_ROLE_SO, QH_OK, HSM_ROLE_NONE},
    {"backup_read", "", "", HSM_ROLE_SO, QH_OK, HSM_ROLE_NONE},
    {"client_renew", "", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_NONE},
    {"uses_anchor", "", "", HSM_ROLE_NONE, QH_OK, HSM_ROLE_NONE},
    {"audit_exported", "", "", HSM_ROLE_AUDITOR, QH_OK, HSM_ROLE_NONE},
};

START_TEST(an_event_belongs_to_the_weakest_role_that_can_repeat_it)
{
    Quadhsm__AuditEvent event;

    quadhsm__audit_event__init(&event);
    for (size_t i = 0; i < sizeof causes / sizeof causes[0]; i++) {
        event.operation = wire_borrow(causes[i].operation);
        event.details = wire_borrow(causes[i].details);
        event.officers = wire_borrow(causes[i].officers);
        event.role = causes[i].role;
        event.error = causes[i].error;
        ck_assert_msg(audit_keeper(&event) == causes[i].keeper, "row %zu", i);
    }
}
END_TEST

/* ---- the limits ---- */

START_TEST(the_trail_drops_nothing_up_to_its_limit)
{
    add_blocks(HSM_ROLE_CO, LIMIT, 1);
    export_whole();
    ck_assert_uint_eq(file.checker.first_event, 1);
    ck_assert(!file.checker.older.begun);
    add(HSM_ROLE_CO, 1);
    export_whole();
    ck_assert_uint_eq(file.checker.first_event, 2);
    ck_assert_uint_eq(use().events, LIMIT);
}
END_TEST

START_TEST(no_role_pushes_out_the_events_of_a_higher_one)
{
    ck_assert_int_eq(create("third"), QH_OK);
    add(HSM_ROLE_PO, 9);
    add(HSM_ROLE_CO, 4 * LIMIT);
    export_whole();
    ck_assert_uint_eq(file.seen[HSM_ROLE_SO], 1);
    ck_assert_uint_eq(file.seen[HSM_ROLE_PO], 9);
    ck_assert_uint_eq(file.seen[HSM_ROLE_CO], LIMIT);
    add(HSM_ROLE_PO, 4 * LIMIT);
    export_whole();
    ck_assert_uint_eq(file.seen[HSM_ROLE_SO], 1);
    ck_assert_uint_eq(file.seen[HSM_ROLE_PO], 2 * LIMIT);
    ck_assert_uint_eq(file.checker.older.so.since_event, 1);
    ck_assert_uint_eq(file.checker.older.po.since_event, file.checker.first_event - LIMIT);
    ck_assert_uint_eq(store_count_prefix(fixture.store, hsm_text("g/")), 1 + LIMIT / 10);
}
END_TEST

START_TEST(older_events_of_officers_are_dropped_above_their_limit)
{
    add_blocks(HSM_ROLE_SO, 2 * LIMIT, 1);
    export_whole();
    ck_assert_uint_eq(file.checker.older.so.since_event, 1);
    add(HSM_ROLE_SO, 1);
    export_whole();
    ck_assert_uint_eq(file.checker.older.so.since_event, 2);
    ck_assert_uint_eq(file.seen[HSM_ROLE_SO], 2 * LIMIT);
}
END_TEST

/* Alternating roles need the most records, and long events the most bytes. */
START_TEST(the_largest_steps_fit_into_transactions)
{
    static char text[STORE_VALUE_SIZE_MAX - 4096];

    set_settings(AUDIT_RETENTION_MAX, AUDIT_RETENTION_MAX, 0);
    add_blocks(HSM_ROLE_CO, 12, 1);
    for (unsigned i = 0; i < 2 * AUDIT_BLOCK_EVENTS_MAX; i++) {
        put_event(i % 2 == 0 ? HSM_ROLE_SO : HSM_ROLE_PO, "");
    }
    memset(text, 'x', sizeof text - 1);
    for (unsigned i = 0; i < 6; i++) {
        put_event(HSM_ROLE_SO, text);
    }
    settle();
    add(HSM_ROLE_CO, LIMIT);
    set_settings(LIMIT, LIMIT, 0);
    settle();
    export_whole();
    ck_assert_uint_eq(file.checker.older.so.count, AUDIT_BLOCK_EVENTS_MAX + 6);
    ck_assert_uint_eq(file.checker.older.po.count, AUDIT_BLOCK_EVENTS_MAX);
}
END_TEST

START_TEST(a_trail_of_an_older_format_keeps_its_officers_after_the_upgrade)
{
    fixture_write_format(formats_version(FEATURE_AUDIT_RETENTION) - 1);
    add(HSM_ROLE_SO, 10);
    add(HSM_ROLE_CO, 2 * LIMIT);
    ck_assert_uint_eq(use().events_max, 0);
    ck_assert_int_eq(set_limits(2 * LIMIT, 0, false), QH_EUNSUPPORTED);
    ck_assert_int_eq(tell_exported(1), QH_EUNSUPPORTED);
    export_whole();
    ck_assert_uint_eq(file.checker.first_event, 1);
    fixture_write_format(formats_version(FEATURE_AUDIT_RETENTION));
    settle();
    export_whole();
    ck_assert_uint_eq(file.checker.older.so.count, 10);
    ck_assert_uint_eq(file.seen[HSM_ROLE_CO], LIMIT);
}
END_TEST

START_TEST(numbers_that_a_restore_skips_are_not_counted)
{
    struct record_key key = record_key_audit();
    Quadhsm__AuditHead *head;

    add(HSM_ROLE_SO, 30);
    ck_assert_int_eq(tell_exported(20), QH_OK);
    add(HSM_ROLE_CO, 9);
    ck_assert_int_eq(audit_jump_head(fixture.keyring, fixture.store, 0, NOW_MS, &head), QH_OK);
    fixture_put(&key, &head->base);
    wire_message_free(&head->base);
    ck_assert_uint_eq(use().events, 40);
    add(HSM_ROLE_CO, 70);
    ck_assert_uint_eq(use().events, LIMIT);
    ck_assert_uint_eq(use().unexported, 90);
    for (unsigned i = 0; i < 5; i++) { /* The jump moves through the beginning of the trail. */
        export(false);
        ck_assert_uint_eq(file.blocks[file.count - 1]->oldest_event, file.blocks[0]->first_event);
        export_whole();
        ck_assert_uint_eq(file.seen[HSM_ROLE_SO], 30);
        ck_assert_uint_eq(use().events, LIMIT);
        add(HSM_ROLE_CO, 10);
    }
    ck_assert_int_eq(tell_exported(file.checker.events), QH_OK);
    ck_assert_uint_eq(use().unexported, 10);
}
END_TEST

START_TEST(limits_outside_their_bounds_are_refused)
{
    static const struct {
        uint32_t events;
        enum qh_err err;
    } rows[] = {{AUDIT_RETENTION_MIN - 1, QH_ELIMIT},
                {AUDIT_RETENTION_MIN, QH_OK},
                {AUDIT_RETENTION_MAX, QH_OK},
                {AUDIT_RETENTION_MAX + 1, QH_ELIMIT}};

    for (size_t i = 0; i < 2 * (sizeof rows / sizeof rows[0]); i++) {
        uint32_t events = rows[i / 2].events;
        Quadhsm__Request *message = limits_message(i % 2 ? events : 0, i % 2 ? 0 : events, false);
        const char *detail;

        ck_assert_int_eq(descriptor_check(descriptors, message, &detail), rows[i / 2].err);
        wire_message_free(&message->base);
    }
}
END_TEST

START_TEST(a_lower_limit_drops_unexported_events_only_on_request)
{
    set_settings(3 * LIMIT, 3 * LIMIT, 0);
    add(HSM_ROLE_SO, 3 * LIMIT);
    ck_assert_int_eq(tell_exported(LIMIT), QH_OK);
    ck_assert_int_eq(set_limits(2 * LIMIT - 1, 0, false), QH_EREFUSED);
    ck_assert_int_eq(set_limits(2 * LIMIT, 0, false), QH_OK);
    ck_assert_int_eq(set_limits(LIMIT, 0, true), QH_OK);
    settle();
    ck_assert_uint_eq(use().so_events, 2 * LIMIT);
    ck_assert_int_eq(set_limits(0, LIMIT, false), QH_EREFUSED);
    export_whole();
    ck_assert_int_eq(tell_exported(file.checker.events), QH_OK);
    ck_assert_int_eq(set_limits(0, LIMIT, false), QH_OK);
    settle();
    ck_assert_uint_eq(use().so_events, LIMIT);
}
END_TEST

/* ---- reading and verifying ---- */

/* The blocks of the file are 0, 2 and 3 of security officers, 1 of a partition's officer, 4 and 5
 * the ends of their chains, and from 6 on the trail with the events 51 to 150. */
static void export_mixed(void)
{
    add(HSM_ROLE_SO, 10);
    add(HSM_ROLE_PO, 10);
    add(HSM_ROLE_SO, 10);
    add(HSM_ROLE_CO, 10);
    add(HSM_ROLE_SO, 10);
    add(HSM_ROLE_CO, LIMIT);
    export_whole();
}

START_TEST(missing_older_events_are_named)
{
    export_mixed();
    ck_assert_str_eq(verify_without(0, 1),
                     "the oldest events of security officers are missing: 10");
    ck_assert_str_eq(verify_without(1, 1),
                     "the oldest events of partitions' officers are missing: 10");
    ck_assert_str_eq(verify_without(2, 1),
                     "events of security officers are missing between event 10 and event 41: 10");
    ck_assert_str_eq(verify_without(3, 1),
                     "events of security officers are missing between event 30 and event 51: 10");
    ck_assert_str_eq(verify_without(3, 2), "the older events of security officers were cut off");
    ck_assert_str_eq(verify_without(6, 1), "events 51 to 60 are missing");
    ck_assert_str_eq(verify_without(0, 6), "the older events of officers are missing");
    file.blocks[file.count - 1]->with_older = false;
    ck_assert_str_eq(verify_without(0, 6), "the end is not signed by this key");
}
END_TEST

static void swap(size_t one, size_t other)
{
    Quadhsm__AuditBlock *block = file.blocks[one];

    file.blocks[one] = file.blocks[other];
    file.blocks[other] = block;
}

START_TEST(changed_or_moved_older_events_are_named)
{
    export_mixed();
    file.blocks[2]->events[3].data[1] ^= 1;
    ck_assert_str_eq(verify(), "event 24 was changed, moved or removed");
    file.blocks[2]->events[3].data[1] ^= 1;
    swap(1, 2);
    ck_assert_str_eq(verify(), "event 11 was moved: it comes after event 30");
    swap(1, 2);
    file.blocks[4]->oldest_position = 11;
    ck_assert_str_eq(
        verify_without(0, 1),
        "the older events before event 51 are not signed by this key, or were changed");
    file.blocks[4]->oldest_position = 1;
    file.blocks[0]->older = HSM_ROLE_PO;
    ck_assert_str_eq(verify(),
                     "the older events from event 1 are not signed by this key, or were changed");
}
END_TEST

/* The ends of an earlier export would hide the events that have left the trail since. */
START_TEST(older_events_of_another_export_are_refused)
{
    export_mixed();
    add(HSM_ROLE_SO, 10);
    add(HSM_ROLE_CO, LIMIT);
    file.read.after = 16;
    file.read.older = false;
    read_rest();
    ck_assert_str_eq(verify_without(6, 11), "events 51 to 160 are missing");
}
END_TEST

START_TEST(an_older_command_gets_the_trail_without_a_gap)
{
    export_mixed();
    export(false);
    ck_assert_str_eq(verify(), "");
    ck_assert_uint_eq(file.checker.first_event, 51);
    ck_assert(!file.checker.older.begun);
    ck_assert(!file.blocks[file.count - 1]->with_older);
}
END_TEST

START_TEST(blocks_that_leave_the_trail_during_an_export_are_read_once)
{
    set_settings(LIMIT, 3 * LIMIT, 0);
    add_blocks(HSM_ROLE_SO, LIMIT + 40, 2);
    begin_export(true);
    ck_assert_int_eq(read_page(), QH_OK);
    ck_assert_uint_eq(file.read.after, 0);
    add(HSM_ROLE_CO, 10);
    ck_assert_int_eq(read_page(), QH_OK);
    ck_assert_uint_gt(file.read.after, 0);
    add(HSM_ROLE_CO, 2);
    read_rest();
    ck_assert_str_eq(verify(), "");
    ck_assert_uint_eq(file.seen[HSM_ROLE_SO], LIMIT + 40);
}
END_TEST

/* ---- the warnings ---- */

/* Returns the text of the only finding about the trail, or "". */
static const char *warning(void)
{
    static struct facts facts;
    static struct verdict verdict;
    const char *text = "";

    facts.trail = use();
    verdict_judge(&facts, &verdict_default_limits, &verdict);
    for (unsigned i = 0; i < verdict.findings.count; i++) {
        if (verdict.findings.all[i].kind == FINDING_AUDIT) {
            ck_assert_str_eq(text, "");
            text = verdict.findings.all[i].what;
        }
    }
    return text;
}

static void export_and_tell(void)
{
    export_whole();
    ck_assert_int_eq(tell_exported(file.checker.events), QH_OK);
}

START_TEST(the_owner_is_warned_before_and_after_unexported_events_are_dropped)
{
    add_blocks(HSM_ROLE_CO, 79, 1);
    ck_assert_str_eq(warning(), "");
    add(HSM_ROLE_CO, 1);
    ck_assert_ptr_nonnull(strstr(warning(), "80 audit events were never exported"));
    add(HSM_ROLE_CO, 20);
    ck_assert_ptr_nonnull(strstr(warning(), "100 audit events were never exported"));
    add(HSM_ROLE_CO, 1);
    ck_assert_ptr_nonnull(strstr(warning(), "never exported have left the audit trail: 1;"));
    ck_assert_int_eq(tell_exported(102), QH_EINVAL);
    export_and_tell();
    ck_assert_str_eq(warning(), "");
    ck_assert_int_eq(tell_exported(1), QH_OK);
    add(HSM_ROLE_CO, 78);
    ck_assert_str_eq(warning(), "");
}
END_TEST

/* ---- with approvals on ---- */

START_TEST(one_officer_cannot_push_out_events_while_approvals_are_on)
{
    set_settings(LIMIT, LIMIT, 2);
    add_blocks(HSM_ROLE_SO, LIMIT - 1, 1);
    add(HSM_ROLE_CO, LIMIT);
    export_and_tell();
    ck_assert_ptr_nonnull(strstr(warning(), "99 of 100 older security officer events"));
    ck_assert_int_eq(create("third"), QH_OK);
    ck_assert_int_eq(create("fourth"), QH_OK);
    add(HSM_ROLE_CO, 2 * LIMIT);
    export_and_tell();
    ck_assert_uint_eq(file.seen[HSM_ROLE_SO], LIMIT + 1);
    ck_assert_ptr_nonnull(strstr(warning(), "so their changes without an approval are refused"));
    ck_assert_int_eq(create("fifth"), QH_ELIMIT);
    ck_assert_ptr_nonnull(strstr(fixture.answer->detail, "--audit-officer-events"));
    ck_assert_int_eq(set_limits(0, LIMIT + 1, false), QH_ELIMIT);
    ck_assert_int_eq(set_limits(0, LIMIT + 2, false), QH_OK);
    ck_assert_int_eq(create("fifth"), QH_OK);
}
END_TEST

static enum qh_err freeze(bool on)
{
    Quadhsm__Request *message = fixture_bare(QUADHSM__REQUEST__OP_CLUSTER_FREEZE);

    message->cluster_freeze->off = !on;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

/* A frozen cluster refuses a higher limit, so the owner would have no way out. */
START_TEST(a_freeze_can_be_lifted_while_the_chain_is_full)
{
    set_settings(LIMIT, LIMIT, 2);
    fixture_write_format(FORMAT_CURRENT);
    ck_assert_int_eq(freeze(true), QH_OK);
    add(HSM_ROLE_SO, LIMIT);
    add(HSM_ROLE_CO, 2 * LIMIT);
    ck_assert_int_eq(freeze(false), QH_OK);
    ck_assert_int_eq(freeze(true), QH_ELIMIT);
}
END_TEST

/* The policy of these tests does not guard the trail, so the lower limit needs no approval. */
START_TEST(a_lower_limit_releases_only_the_events_that_are_over_it)
{
    set_settings(LIMIT, 2 * LIMIT, 2);
    add(HSM_ROLE_SO, 2 * LIMIT);
    add(HSM_ROLE_CO, LIMIT);
    ck_assert_int_eq(create("third"), QH_ELIMIT);
    ck_assert_int_eq(set_limits(0, LIMIT, true), QH_OK);
    ck_assert_int_eq(set_limits(0, 2 * LIMIT, false), QH_OK);
    settle();
    ck_assert_uint_eq(use().so_events, LIMIT);
    ck_assert_int_eq(create("third"), QH_OK);
    add(HSM_ROLE_SO, 2 * LIMIT);
    add(HSM_ROLE_CO, LIMIT);
    export_whole();
    ck_assert_uint_eq(file.checker.older.so.since_event, LIMIT + 1);
}
END_TEST

static void fill_chain(void)
{
    set_settings(LIMIT, 2 * LIMIT, 2);
    add(HSM_ROLE_SO, 2 * LIMIT);
    add(HSM_ROLE_CO, LIMIT);
    ck_assert_int_eq(create("third"), QH_ELIMIT);
}

START_TEST(an_officer_leaves_a_full_chain_by_exporting_lowering_and_raising)
{
    fill_chain();
    ck_assert_int_eq(set_limits(0, LIMIT, false), QH_EREFUSED);
    export_whole();
    ck_assert_int_eq(tell_exported_as(HSM_ROLE_SO, file.checker.events), QH_OK);
    ck_assert_int_eq(set_limits(0, LIMIT, false), QH_OK);
    settle();
    ck_assert_int_eq(set_limits(0, 2 * LIMIT, false), QH_OK);
    ck_assert_int_eq(create("third"), QH_OK);
}
END_TEST

START_TEST(exports_do_not_grow_a_full_chain)
{
    fill_chain();
    for (unsigned last = 1; last <= 20; last++) {
        ck_assert_int_eq(tell_exported_as(HSM_ROLE_SO, last), QH_OK);
    }
    add(HSM_ROLE_CO, 2 * LIMIT);
    ck_assert_uint_eq(use().so_events, 2 * LIMIT);
    set_settings(LIMIT, 2 * LIMIT + 1, 2);
    ck_assert_int_eq(tell_exported_as(HSM_ROLE_SO, 21), QH_OK);
    add(HSM_ROLE_CO, 2 * LIMIT);
    ck_assert_uint_eq(use().so_events, 2 * LIMIT + 1);
}
END_TEST

START_TEST(only_a_lower_limit_needs_an_approval)
{
    set_settings(2 * LIMIT, 2 * LIMIT, 0);
    fixture_write_policy(2, EFFECT_KIND(LOOSEN));
    ck_assert_int_eq(set_limits(2 * LIMIT - 1, 0, true), QH_EAPPROVAL);
    ck_assert_int_eq(set_limits(3 * LIMIT, 2 * LIMIT - 1, true), QH_EAPPROVAL);
    ck_assert_int_eq(set_limits(2 * LIMIT, 2 * LIMIT + 1, false), QH_OK);
    ck_assert_uint_eq(use().events_max, 2 * LIMIT);
    ck_assert_uint_eq(use().officer_events_max, 2 * LIMIT + 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("retention");
    TCase *tcase = tcase_create("retention");

    tcase_set_timeout(tcase, 120.0);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, an_event_belongs_to_the_weakest_role_that_can_repeat_it);
    tcase_add_test(tcase, the_trail_drops_nothing_up_to_its_limit);
    tcase_add_test(tcase, no_role_pushes_out_the_events_of_a_higher_one);
    tcase_add_test(tcase, older_events_of_officers_are_dropped_above_their_limit);
    tcase_add_test(tcase, the_largest_steps_fit_into_transactions);
    tcase_add_test(tcase, a_trail_of_an_older_format_keeps_its_officers_after_the_upgrade);
    tcase_add_test(tcase, numbers_that_a_restore_skips_are_not_counted);
    tcase_add_test(tcase, limits_outside_their_bounds_are_refused);
    tcase_add_test(tcase, a_lower_limit_drops_unexported_events_only_on_request);
    tcase_add_test(tcase, missing_older_events_are_named);
    tcase_add_test(tcase, changed_or_moved_older_events_are_named);
    tcase_add_test(tcase, older_events_of_another_export_are_refused);
    tcase_add_test(tcase, an_older_command_gets_the_trail_without_a_gap);
    tcase_add_test(tcase, blocks_that_leave_the_trail_during_an_export_are_read_once);
    tcase_add_test(tcase, the_owner_is_warned_before_and_after_unexported_events_are_dropped);
    tcase_add_test(tcase, one_officer_cannot_push_out_events_while_approvals_are_on);
    tcase_add_test(tcase, a_freeze_can_be_lifted_while_the_chain_is_full);
    tcase_add_test(tcase, a_lower_limit_releases_only_the_events_that_are_over_it);
    tcase_add_test(tcase, an_officer_leaves_a_full_chain_by_exporting_lowering_and_raising);
    tcase_add_test(tcase, exports_do_not_grow_a_full_chain);
    tcase_add_test(tcase, only_a_lower_limit_needs_an_approval);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
