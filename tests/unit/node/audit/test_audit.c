/* Tests that every change has an event in the audit trail, and that tampering is detected. */
#include <limits.h>

#include "base/log.h"
#include "base/os/folder.h"
#include "cli/audit/filter.h"
#include "cli/audit/verify_chain.h"
#include "node/audit/blocks.h"
#include "node/audit/details.h"
#include "node/audit/event.h"
#include "node/control/recovered.h"
#include "node/change/change.h"
#include "node/object/object_pack.h"
#include "tests/unit/fixture/admin_fixture.h"
#include "tests/unit/fixture/change_fixture.h"

#define TIMEOUT_S 120.0 /* Argon2id is slow under sanitizers */
#define BLOCKS_MAX 8u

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
    fixture_write_format(formats_version(FEATURE_AUDIT));
}

static uint64_t count_prefix(const char *letter)
{
    struct record_key prefix = record_prefix(letter);

    return store_count_prefix(fixture.store, record_key_bytes(&prefix));
}

static enum qh_err create(const char *name)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_PARTITION_CREATE;
    message->partition_create = wire_zalloc(sizeof *message->partition_create);
    quadhsm__partition_create__init(message->partition_create);
    message->partition_create->name = wire_string(name);
    message->partition_create->export = QUADHSM__EXPORT__EXPORT_NEVER;
    return fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle);
}

/* Closes blocks, as the leader does in the background. */
static void close_blocks(void)
{
    struct change_list list = {0};

    while (audit_blocks_build(fixture.keyring, view_directory(fixture.node.view), fixture.store,
                              NOW_MS, &list) == QH_OK) {
        struct buffer transaction = take_transaction(&list, fixture.store);

        ck_assert_int_eq(store_apply(fixture.store, buffer_bytes(transaction)).status,
                         STORE_APPLIED);
        buffer_free(&transaction);
    }
    ck_assert_uint_eq(count_prefix("e"), 0);
}

static bool released_command; /* read_page() asks as such a command does */

static const Quadhsm__AuditPage *read_page(uint64_t after)
{
    Quadhsm__Request *message = fixture_message(0);

    message->op_case = QUADHSM__REQUEST__OP_AUDIT_READ;
    message->audit_read = wire_zalloc(sizeof *message->audit_read);
    quadhsm__audit_read__init(message->audit_read);
    message->audit_read->after = after;
    message->audit_read->jumps = !released_command;
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_OK);
    return fixture.answer->audit;
}

/* ---- events ---- */

START_TEST(a_change_has_its_event)
{
    const Quadhsm__AuditEvent *event;

    ck_assert_int_eq(create("pay\"ments"), QH_OK);
    ck_assert_uint_eq(count_prefix("e"), 1);
    ck_assert_uint_eq(read_page(0)->pending_count, 1);
    event = fixture.answer->audit->pending[0];
    ck_assert_str_eq(event->operation, "partition_create");
    ck_assert_str_eq(event->details, "name=\"pay\\\"ments\", export=never");
    ck_assert_uint_eq(event->role, QUADHSM__ROLE__ROLE_SO);
    ck_assert_uint_eq(event->error, 0);
    ck_assert_uint_eq(event->revision, store_revision(fixture.store));
}
END_TEST

START_TEST(request_refused_before_it_becomes_a_change_leaves_no_event)
{
    ck_assert_int_eq(create("first"), QH_EEXIST);
    fixture.no_majority = true;
    ck_assert_int_eq(create("third"), QH_ENOQUORUM);
    ck_assert_uint_eq(count_prefix("e"), 0);
}
END_TEST

START_TEST(nodes_that_know_no_events_write_none)
{
    fixture_write_format(formats_version(FEATURE_AUDIT) - 1);
    ck_assert_int_eq(create("third"), QH_OK);
    ck_assert_uint_eq(count_prefix("e"), 0);
}
END_TEST

START_TEST(a_wrong_pin_has_its_event_and_no_pin_is_in_one)
{
    const Quadhsm__AuditPage *page;

    fixture_put_officer("officer's password");
    fixture_init_role(HSM_ROLE_PO, "first secret");
    ck_assert_int_eq(fixture_log_in(USER, HSM_ROLE_PO, "wrong secret"), QH_EPIN);
    page = read_page(0);
    ck_assert_uint_eq(page->n_pending, 2);
    ck_assert_str_eq(page->pending[0]->operation, "role_init");
    ck_assert_str_eq(page->pending[0]->details, "role=po");
    ck_assert_str_eq(page->pending[1]->operation, "login");
    ck_assert_str_eq(page->pending[1]->details, "role=po");
    ck_assert_str_eq(page->pending[1]->partition_name, "first");
    ck_assert_uint_eq(page->pending[1]->error, QH_EPIN);
}
END_TEST

#define LONG_ID 30000u

/* An object with the longest id and label that it can have. */
static enum qh_err build_long(struct request *request, const struct store *store,
                              struct change_list *list, const char **ret_detail)
{
    static const uint8_t text[LONG_ID] = {'x'}, id[OBJECT_ID_SIZE] = {1};
    static const uint64_t types[] = {CKA_LABEL, CKA_ID};
    Quadhsm__ObjectList *answer =
        request_result(request->response, QUADHSM__RESPONSE__RESULT_OBJECTS);
    Quadhsm__Object *object = wire_zalloc(sizeof *object);

    (void)store;
    (void)ret_detail;
    quadhsm__object__init(object);
    object->ref = wire_zalloc(sizeof *object->ref);
    quadhsm__object_ref__init(object->ref);
    object->ref->id = wire_bytes((struct bytes){id, sizeof id});
    object->attributes = wire_zalloc(2 * sizeof(Quadhsm__Attribute *));
    for (; object->n_attributes < 2; object->n_attributes++) {
        Quadhsm__Attribute *attribute = wire_zalloc(sizeof *attribute);

        quadhsm__attribute__init(attribute);
        attribute->type = types[object->n_attributes];
        attribute->value = wire_bytes((struct bytes){text, sizeof text});
        object->attributes[object->n_attributes] = attribute;
    }
    answer->objects = wire_zalloc(sizeof object);
    answer->objects[answer->n_objects++] = object;
    change_put(list, (struct bytes){(const uint8_t *)"z/", 2}, (struct bytes){id, sizeof id});
    return QH_OK;
}

static void handle_long(struct request *request)
{
    change_run(request, build_long);
}

START_TEST(long_names_of_keys_are_cut_to_fit)
{
    Quadhsm__Request *message = fixture_message(3);
    const Quadhsm__AuditObject *object;

    message->op_case = QUADHSM__REQUEST__OP_CREATE;
    message->create = wire_zalloc(sizeof *message->create);
    quadhsm__create_object__init(message->create);
    ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_CO, handle_long), QH_OK);
    ck_assert_uint_eq(read_page(0)->n_pending, 1);
    object = fixture.answer->audit->pending[0]->objects[0];
    ck_assert_uint_eq(object->id.len, AUDIT_ID_SIZE_MAX);
    ck_assert_uint_eq(object->label.len, AUDIT_LABEL_SIZE_MAX);
}
END_TEST

#define WRITE_DETAILS(operation, field, message, text)                                      \
    audit_request_details(                                                                  \
        &(Quadhsm__Request){.base = PROTOBUF_C_MESSAGE_INIT(&quadhsm__request__descriptor), \
                            .op_case = QUADHSM__REQUEST__OP_##operation,                    \
                            .field = (message)},                                            \
        text)

START_TEST(details_are_cut_to_fit)
{
    char text[AUDIT_DETAILS_LENGTH_MAX + 1], name[AUDIT_DETAILS_LENGTH_MAX + 1];
    Quadhsm__PartitionDelete message;

    memset(name, 'x', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    quadhsm__partition_delete__init(&message);
    message.name = name;
    message.force = true;
    WRITE_DETAILS(PARTITION_DELETE, partition_delete, &message, text);
    ck_assert_uint_eq(strlen(text), AUDIT_DETAILS_LENGTH_MAX);
    ck_assert_str_eq(text + AUDIT_DETAILS_LENGTH_MAX - 3, "...");
}
END_TEST

START_TEST(the_kinds_of_a_policy_have_names)
{
    char text[AUDIT_DETAILS_LENGTH_MAX + 1];
    Quadhsm__ApprovalPolicy message;

    quadhsm__approval_policy__init(&message);
    message.needed = 2;
    message.kinds = 1u << QUADHSM__APPROVAL_KIND__APPROVAL_DELETE |
                    1u << QUADHSM__APPROVAL_KIND__APPROVAL_EXPORT;
    WRITE_DETAILS(APPROVAL_POLICY, approval_policy, &message, text);
    ck_assert_str_eq(text, "needed=2, kinds=delete,export");
}
END_TEST

START_TEST(a_token_is_in_no_text)
{
    char text[AUDIT_DETAILS_LENGTH_MAX + 1];
    char token[] = "qh-secret";
    Quadhsm__NodeJoin message;

    quadhsm__node_join__init(&message);
    message.token = token;
    message.renew = true;
    WRITE_DETAILS(NODE_JOIN, node_join, &message, text);
    ck_assert_str_eq(text, "renew=yes");
    audit_quoted("apps\" role=so", text);
    ck_assert_str_eq(text, "\"apps\\\" role=so\"");
}
END_TEST

/* ---- the chain ---- */

struct seen {
    uint64_t count;
    uint64_t revision;
};

static void see(void *data, const Quadhsm__AuditEvent *event)
{
    struct seen *seen = data;

    ck_assert_uint_eq(event->number, ++seen->count);
    ck_assert_uint_gt(event->revision, seen->revision);
    seen->revision = event->revision;
}

static uint8_t public[AUDIT_PUBLIC_SIZE];

/* Check @count blocks, then the end if there is one. */
static enum qh_err check(Quadhsm__AuditBlock *const *blocks, size_t count,
                         const Quadhsm__AuditBlock *end, struct audit_checker *ret_checker)
{
    struct seen seen = {0};
    enum qh_err err = QH_OK;

    *ret_checker = (struct audit_checker){.public = public};
    for (size_t i = 0; i < count && err == QH_OK; i++) {
        err = audit_checker_add(ret_checker, blocks[i], see, &seen);
    }
    if (err == QH_OK && end != NULL) {
        err = audit_checker_add(ret_checker, end, see, &seen);
    }
    return err == QH_OK ? audit_checker_end(ret_checker) : err;
}

/* 100 events in 3 blocks; the page has all of them. */
static const Quadhsm__AuditPage *make_trail(void)
{
    const Quadhsm__AuditPage *page;

    for (unsigned i = 0; i < 50; i++) {
        Quadhsm__Request *message = fixture_message(0);

        ck_assert_int_eq(create("third"), QH_OK);
        message->op_case = QUADHSM__REQUEST__OP_PARTITION_DELETE;
        message->partition_delete = wire_zalloc(sizeof *message->partition_delete);
        quadhsm__partition_delete__init(message->partition_delete);
        message->partition_delete->name = wire_string("third");
        ck_assert_int_eq(fixture_ask(message, ADMIN, HSM_ROLE_SO, dispatch_handle), QH_OK);
    }
    close_blocks();
    page = read_page(0);
    ck_assert_uint_eq(page->n_blocks, 3);
    ck_assert_uint_eq(page->public_key.len, sizeof public);
    memcpy(public, page->public_key.data, sizeof public);
    return page;
}

START_TEST(a_whole_trail_is_right)
{
    const Quadhsm__AuditPage *page = make_trail();
    struct audit_checker checker;

    ck_assert_int_eq(check(page->blocks, 3, page->end, &checker), QH_OK);
    ck_assert_uint_eq(checker.events, 100);
    ck_assert_int_eq(create("fourth"), QH_OK);
    close_blocks();
    page = read_page(3);
    ck_assert_uint_eq(page->n_blocks, 1);
    ck_assert_uint_eq(page->blocks[0]->first_event, 101);
}
END_TEST

START_TEST(missing_moved_or_cut_off_events_are_named)
{
    const Quadhsm__AuditPage *page = make_trail();
    Quadhsm__AuditBlock *blocks[3] = {page->blocks[0], page->blocks[2], page->blocks[1]};
    struct audit_checker checker;

    ck_assert_int_eq(check(blocks, 2, page->end, &checker), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "events 49 to 96 are missing");
    ck_assert_int_eq(check(page->blocks, 2, NULL, &checker), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "what came after event 96 was cut off");
    ck_assert_int_eq(check(page->blocks, 2, page->end, &checker), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "events 97 to 100 are missing");
    blocks[1] = page->blocks[0];
    ck_assert_int_eq(check(blocks, 2, page->end, &checker), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "event 1 was moved: it comes after event 48");
}
END_TEST

/* A file without its first blocks is still a valid chain. The signed end reveals the loss. */
START_TEST(a_beginning_that_was_cut_off_is_found)
{
    const Quadhsm__AuditPage *page = make_trail();
    struct audit_checker checker = {.public = public};
    struct seen seen = {.count = 48};

    ck_assert_int_eq(audit_checker_add(&checker, page->blocks[1], see, &seen), QH_OK);
    ck_assert_int_eq(audit_checker_add(&checker, page->blocks[2], see, &seen), QH_OK);
    ck_assert_int_eq(audit_checker_add(&checker, page->end, see, &seen), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "events 1 to 48 are missing");
}
END_TEST

/* The test fakes a high event count in the record of the chain's end. */
START_TEST(the_oldest_events_go_when_there_are_too_many)
{
    struct record_key key = record_key_audit();
    struct audit_checker checker = {.public = public};
    struct seen seen = {.count = AUDIT_EVENTS_DEFAULT - 1};
    const Quadhsm__AuditPage *page = make_trail();
    ProtobufCMessage *head;

    ck_assert_int_eq(record_load(fixture.keyring, fixture.store, &key,
                                 &quadhsm__audit_head__descriptor, &head, NULL),
                     QH_OK);
    ((Quadhsm__AuditHead *)head)->event = AUDIT_EVENTS_DEFAULT - 1;
    fixture_put(&key, head);
    wire_message_free(head);
    ck_assert_int_eq(create("fourth"), QH_OK);
    close_blocks();
    ck_assert_uint_eq(count_prefix("h"), 4);
    ck_assert_int_eq(create("fifth"), QH_OK);
    close_blocks();
    ck_assert_uint_eq(count_prefix("h"), 4);
    page = read_page(3);
    ck_assert_uint_eq(page->end->oldest_event, 49);
    ck_assert_int_eq(audit_checker_add(&checker, page->blocks[0], see, &seen), QH_OK);
    ck_assert_int_eq(audit_checker_add(&checker, page->blocks[1], see, &seen), QH_OK);
    ck_assert_int_eq(audit_checker_add(&checker, page->end, see, &seen), QH_ECORRUPT);
}
END_TEST

START_TEST(a_changed_event_is_named)
{
    const Quadhsm__AuditPage *page = make_trail();
    Quadhsm__AuditBlock *block = page->blocks[1];
    ProtobufCBinaryData event = block->events[10], other = block->events[11];
    struct audit_checker checker;

    event.data[event.len - 1] ^= 1; /* in its details */
    ck_assert_int_eq(check(page->blocks, 3, page->end, &checker), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "event 59 was changed");
    event.data[event.len - 1] ^= 1;
    block->events[10] = other;
    block->events[11] = event;
    ck_assert_int_eq(check(page->blocks, 3, page->end, &checker), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "event 59 is missing");
}
END_TEST

/* A forger who knows the link format can build a consistent chain, but cannot sign it. */
START_TEST(a_trail_that_somebody_else_has_signed_is_refused)
{
    const Quadhsm__AuditPage *page = make_trail();
    struct audit_checker checker;

    public[0] ^= 1;
    ck_assert_int_eq(check(page->blocks, 3, page->end, &checker), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "events 1 to 48 are not signed by this key, or were changed");
    public[0] ^= 1;
    page->end->unix_ms++;
    ck_assert_int_eq(check(page->blocks, 3, page->end, &checker), QH_ECORRUPT);
    ck_assert_str_eq(checker.problem, "the end is not signed by this key");
}
END_TEST

/* ---- a recovery ---- */

struct told {
    char operations[128]; /* of the events after the jump */
    uint64_t jumped_to;
};

static void tell(void *data, const Quadhsm__AuditEvent *event)
{
    struct told *told = data;
    size_t length = strlen(told->operations);

    if (event->number > 100) {
        told->jumped_to = told->jumped_to != 0 ? told->jumped_to : event->number;
        (void)snprintf(told->operations + length, sizeof told->operations - length, "%s ",
                       event->operation);
    }
}

/* Check the page without the block @skip. */
static enum qh_err check_page(const Quadhsm__AuditPage *page, size_t skip,
                              struct audit_checker *ret_checker, struct told *ret_told)
{
    enum qh_err err = QH_OK;

    *ret_checker = (struct audit_checker){.public = public};
    *ret_told = (struct told){.jumped_to = 0};
    for (size_t i = 0; i <= page->n_blocks && err == QH_OK; i++) {
        if (i != skip) {
            err = audit_checker_add(ret_checker, i < page->n_blocks ? page->blocks[i] : page->end,
                                    tell, ret_told);
        }
    }
    return err == QH_OK ? audit_checker_end(ret_checker) : err;
}

/* 100 events in blocks and one that waits; then the node starts with the note of a recovery. The
 * note stays, as on a node that is killed before it removes the note. */
static void make_recovered_trail(void)
{
    (void)make_trail();
    ck_assert_int_eq(create("waits"), QH_OK);
    fixture.control.recovered = true;
    fixture.control.recovery = (struct recovered_note){.unix_ms = NOW_MS, .generation = 1};
    ck_assert_int_eq(create("after"), QH_OK);
    ck_assert_int_eq(create("later"), QH_OK);
    close_blocks();
}

START_TEST(a_recovery_is_one_event_between_the_waiting_and_the_later_ones)
{
    struct audit_checker checker;
    struct told told;

    make_recovered_trail();
    ck_assert_int_eq(check_page(read_page(0), SIZE_MAX, &checker, &told), QH_OK);
    ck_assert_str_eq(told.operations,
                     "partition_create cluster_recover partition_create partition_create ");
    ck_assert_uint_gt(told.jumped_to, UINT64_C(1000000000000000));
    ck_assert_uint_eq(checker.events - checker.skipped, 104);
}
END_TEST

/* The second run is a node whose recovery was killed before it changed the membership. */
START_TEST(the_note_of_a_recovery_counts_only_on_the_only_voter)
{
    const struct recovered_note note = {NOW_MS, 1, 2, 3};
    struct node_config config = *fixture.node.config;
    const struct node_config *own = fixture.node.config;
    char dir[PATH_MAX];

    test_make_dir(dir, sizeof dir);
    config.data = dir;
    fixture.node.config = &config;
    fixture.status = (struct replica_status){
        .id = 1, .peer_count = 2, .peers = {{.id = 1, .voter = true}, {.id = 2, .voter = _i == 1}}};
    ck_assert_int_eq(recovered_write(config.data, &note), QH_OK);
    ck_assert_int_eq(recovered_load(&fixture.control), QH_OK);
    ck_assert(folder_has(config.data, "recovered") == (_i == 0));
    if (_i == 0) {
        ck_assert_mem_eq(recovered_note(&fixture.control), &note, sizeof note);
    } else {
        ck_assert_ptr_null(recovered_note(&fixture.control));
    }
    fixture.node.config = own;
    test_remove_dir(dir);
}
END_TEST

START_TEST(no_event_can_be_hidden_in_a_jump)
{
    const Quadhsm__AuditPage *page;
    struct audit_checker checker;
    struct told told;

    make_recovered_trail();
    page = read_page(0);
    ck_assert_uint_eq(page->n_blocks, 4);
    for (size_t skip = 0; skip < page->n_blocks; skip++) {
        ck_assert_int_eq(check_page(page, skip, &checker, &told), QH_ECORRUPT);
    }
    /* The block after the jump is made to follow the second block. */
    page->blocks[3]->number = page->blocks[2]->number;
    memcpy(page->blocks[3]->before.data, page->blocks[2]->before.data, AUDIT_LINK_SIZE);
    ck_assert_int_eq(check_page(page, 2, &checker, &told), QH_ECORRUPT);
}
END_TEST

START_TEST(a_released_command_gets_the_events_after_the_jump_which_are_not_called_whole)
{
    const Quadhsm__AuditPage *page;
    struct audit_checker checker;
    struct told told;

    make_recovered_trail();
    released_command = true;
    page = read_page(0);
    released_command = false;
    ck_assert_uint_eq(page->n_blocks, 1);
    ck_assert_uint_eq(page->end->oldest_event, page->blocks[0]->first_event);
    ck_assert_int_eq(check_page(page, SIZE_MAX, &checker, &told), QH_ECORRUPT);
    ck_assert_ptr_nonnull(strstr(checker.problem, "before a restore or recovery are missing"));
}
END_TEST

/* ---- filters ---- */

START_TEST(times_are_read_as_people_write_them)
{
    uint64_t time;

    ck_assert(audit_filter_time("2026-01-31", NOW_MS, &time));
    ck_assert_uint_eq(time, 1769817600000u);
    ck_assert(audit_filter_time("2026-01-31 12:00", NOW_MS, &time));
    ck_assert_uint_eq(time, 1769860800000u);
    ck_assert(audit_filter_time("2026-01-31T12:00:05Z", NOW_MS, &time));
    ck_assert_uint_eq(time, 1769860805000u);
    ck_assert(audit_filter_time("2026-01-31T12:00:05.25Z", NOW_MS, &time));
    ck_assert_uint_eq(time, 1769860805250u);
    ck_assert(audit_filter_time("2026-01-31T13:30:05+01:30", NOW_MS, &time));
    ck_assert_uint_eq(time, 1769860805000u);
    ck_assert(!audit_filter_time("1969-12-31T23:00:00-00:30", NOW_MS, &time));
    ck_assert(audit_filter_time("2h", NOW_MS, &time));
    ck_assert_uint_eq(time, NOW_MS - 7200000u);
    ck_assert(!audit_filter_time("yesterday", NOW_MS, &time));
    ck_assert(!audit_filter_time("2026-01-31 noon", NOW_MS, &time));
}
END_TEST

/* The list has a type of 0, an empty value, and types and sizes of several bytes. */
START_TEST(a_key_is_described_alike_from_packed_and_unpacked_attributes)
{
    static const uint8_t zero[8], seven[8] = {7}, yes[] = {1}, modulus[256] = {0x80};
    const struct attribute list[] = {
        {CKA_CLASS, {zero, 0}},           {CKA_KEY_TYPE, {zero, 8}},
        {CKA_SUBJECT, {zero, 0}},         {CKA_MODULUS, {modulus, sizeof modulus}},
        {CKA_DECRYPT, {zero, 1}},         {CKA_SIGN, {yes, 1}},
        {CKA_QUADHSM_VERSION, {seven, 8}}};
    MESSAGE_SCOPED ProtobufCMessage *packed = wire_message_new(&quadhsm__object__descriptor);
    MESSAGE_SCOPED ProtobufCMessage *unpacked = NULL;
    Quadhsm__AuditObject described;
    struct object_pack pack = {0};
    char traits[AUDIT_TRAITS_ROOM] = "";

    for (size_t i = 0; i < sizeof list / sizeof list[0]; i++) {
        ck_assert_int_eq(object_pack_attribute(&pack, list[i].type, list[i].value), QH_OK);
    }
    ck_assert_int_eq(object_pack_move(&pack, packed), QH_OK);
    ck_assert_int_eq(wire_copy(packed, &unpacked), QH_OK);
    quadhsm__audit_object__init(&described);
    audit_describe_key((const Quadhsm__Object *)(_i == 0 ? packed : unpacked), traits, &described);
    ck_assert_str_eq(traits, "rsa:2048 sign");
    ck_assert_uint_eq(described.version, 7);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("audit");
    TCase *tcase = tcase_create("audit");

    tcase_set_timeout(tcase, TIMEOUT_S);
    tcase_add_checked_fixture(tcase, setup, fixture_teardown);
    tcase_add_test(tcase, a_change_has_its_event);
    tcase_add_test(tcase, request_refused_before_it_becomes_a_change_leaves_no_event);
    tcase_add_test(tcase, nodes_that_know_no_events_write_none);
    tcase_add_test(tcase, a_wrong_pin_has_its_event_and_no_pin_is_in_one);
    tcase_add_test(tcase, long_names_of_keys_are_cut_to_fit);
    tcase_add_test(tcase, details_are_cut_to_fit);
    tcase_add_test(tcase, a_token_is_in_no_text);
    tcase_add_test(tcase, the_kinds_of_a_policy_have_names);
    tcase_add_test(tcase, a_whole_trail_is_right);
    tcase_add_test(tcase, missing_moved_or_cut_off_events_are_named);
    tcase_add_test(tcase, a_beginning_that_was_cut_off_is_found);
    tcase_add_test(tcase, the_oldest_events_go_when_there_are_too_many);
    tcase_add_test(tcase, a_changed_event_is_named);
    tcase_add_test(tcase, a_trail_that_somebody_else_has_signed_is_refused);
    tcase_add_test(tcase, a_recovery_is_one_event_between_the_waiting_and_the_later_ones);
    tcase_add_loop_test(tcase, the_note_of_a_recovery_counts_only_on_the_only_voter, 0, 2);
    tcase_add_test(tcase, no_event_can_be_hidden_in_a_jump);
    tcase_add_test(tcase,
                   a_released_command_gets_the_events_after_the_jump_which_are_not_called_whole);
    tcase_add_test(tcase, times_are_read_as_people_write_them);
    tcase_add_loop_test(tcase, a_key_is_described_alike_from_packed_and_unpacked_attributes, 0, 2);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
