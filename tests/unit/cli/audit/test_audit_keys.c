/* Tests which events --key finds, although labels change. */
#include "cli/audit/keys.h"

#include <stdio.h>
#include <string.h>

#include "base/cryptoki.h"
#include "cli/audit/filter.h"
#include "node/audit/event.h"
#include "tests/lib/test.h"
#include "wire/frame.h"

/* All bytes of an object id are @id. Objects from 10 on are name objects. */
static const struct row {
    const char *operation, *details;
    struct {
        uint8_t id;
        const char *label;
    } objects[2];
    bool is_use;
} rows[] = {
    {"generate", "", {{1, "web"}}, false},
    {"sign", "", {{1, "web"}}, true},
    {"key_name", "name=\"data\", version=1", {{10, "data:versions"}, {1, "web"}}, false},
    {"key_rotate", "name=\"data\", version=2", {{10, "data:versions"}, {2, "web"}}, false},
    {"verify", "", {{1, "data:v1"}}, true},
    {"sign", "", {{3, "data:hmac:v2"}}, true},
    {"set_attributes", "", {{10, "data:versions"}}, false},
    {"zeroize", "", {{2, ""}}, false},
    {"unwrap", "name=\"other\", version=1", {{4, "other"}, {5, "wrapper"}}, false},
    {"sign", "", {{5, "wrapper"}}, true},
    {"replace", "", {{7, "disk"}, {6, ""}}, false},
    {"hand_out", "", {{6, ""}}, true},
};
#define ROWS (sizeof rows / sizeof rows[0])

/* With @learn the keys learn the event. Otherwise return whether they have it. */
static bool visit(struct audit_keys *keys, const struct row *row, bool learn)
{
    Quadhsm__AuditEvent event;
    Quadhsm__AuditObject objects[2], *list[2];
    uint8_t ids[2][OBJECT_ID_SIZE];

    quadhsm__audit_event__init(&event);
    event.operation = wire_borrow(row->operation);
    event.details = wire_borrow(row->details);
    event.objects = list;
    for (size_t i = 0; i < 2 && row->objects[i].id != 0; i++) {
        const char *label = row->objects[i].label;

        quadhsm__audit_object__init(&objects[i]);
        memset(ids[i], row->objects[i].id, OBJECT_ID_SIZE);
        objects[i].object = (ProtobufCBinaryData){OBJECT_ID_SIZE, ids[i]};
        objects[i].label = wire_lend((struct bytes){(const uint8_t *)label, strlen(label)});
        objects[i].object_class = row->objects[i].id >= 10 ? CKO_DATA : CKO_SECRET_KEY;
        list[event.n_objects++] = &objects[i];
    }
    if (learn) {
        audit_keys_learn(keys, &event);
    }
    return audit_keys_have(keys, &event);
}

static const char *found(const char *text)
{
    static char result[ROWS + 1];
    struct audit_keys keys = {.name_count = 0};

    keyref_read(text, &keys.ref);
    for (size_t i = 0; i < ROWS; i++) {
        (void)visit(&keys, &rows[i], !rows[i].is_use);
    }
    for (size_t i = 0; i < ROWS; i++) {
        result[i] = visit(&keys, &rows[i], false) ? 'x' : '.';
    }
    audit_keys_close(&keys);
    return result;
}

START_TEST(a_key_is_found_under_all_its_labels)
{
    ck_assert_str_eq(found("data"), "xxxxxxxx....");
    ck_assert_str_eq(found("web"), "xxxxxxxx....");
    ck_assert_str_eq(found("data:v1"), "xxx.x.......");
    ck_assert_str_eq(found("data:v2"), "...x.x.x....");
    ck_assert_str_eq(found("02020202-0202-0202-0202-020202020202"), "...x.x.x....");
    ck_assert_str_eq(found("other"), "........x...");
    ck_assert_str_eq(found("disk"), "..........xx");
}
END_TEST

START_TEST(a_label_finds_all_the_names_that_have_had_it)
{
    struct audit_keys keys = {.name_count = 0};
    char text[64];

    keyref_read("web", &keys.ref);
    for (unsigned i = 0; i < 40; i++) {
        (void)snprintf(text, sizeof text, "name=\"name%u\", version=1", i);
        (void)visit(&keys, &(struct row){"generate", text, {{1, "web"}}, false}, true);
        (void)snprintf(text, sizeof text, "name%u:hmac:v1", i);
        ck_assert(visit(&keys, &(struct row){"sign", "", {{2, text}}, true}, false));
    }
    audit_keys_close(&keys);
}
END_TEST

/* The newest version gets the label, or with _i an older one. */
START_TEST(a_later_label_means_the_name_only_if_the_newest_version_gets_it)
{
    static const struct row relabels[] = {
        {"set_attributes", "CKA_LABEL from \"web\" to \"shop\"", {{2, "shop"}}, false},
        {"set_attributes", "CKA_LABEL from \"data:v1\" to \"shop\"", {{1, "shop"}}, false}};
    struct audit_keys keys = {.name_count = 0};

    keyref_read("shop", &keys.ref);
    (void)visit(&keys, &relabels[_i], true);
    ck_assert_int_eq(audit_keys_found_name(&keys), _i == 0);
    for (size_t i = 0; i < ROWS; i++) {
        (void)visit(&keys, &rows[i], !rows[i].is_use);
    }
    ck_assert_int_eq(visit(&keys, &rows[5], false), _i == 0);
    audit_keys_close(&keys);
}
END_TEST

START_TEST(a_long_label_is_found_by_the_part_that_events_have)
{
    char label[AUDIT_LABEL_SIZE_MAX + 2] = "", cut[AUDIT_LABEL_SIZE_MAX + 1] = "";
    const struct row row = {"generate", "", {{1, cut}}, false};
    struct audit_keys keys = {.name_count = 0};

    memset(label, 'k', sizeof label - 1);
    memset(cut, 'k', sizeof cut - 1);
    keyref_read(label, &keys.ref);
    ck_assert(visit(&keys, &row, false));
    cut[AUDIT_LABEL_SIZE_MAX - 1] = '\0';
    ck_assert(!visit(&keys, &row, false));
}
END_TEST

START_TEST(a_vote_at_an_older_node_is_of_the_role_so)
{
    const struct audit_filter filter = {.role = QUADHSM__ROLE__ROLE_SO,
                                        .until_unix_ms = UINT64_MAX};
    Quadhsm__AuditEvent event;

    quadhsm__audit_event__init(&event);
    event.operation = wire_borrow("approval_sign");
    ck_assert(!audit_filter_has(&filter, &event));
    event.user = wire_borrow("ben");
    ck_assert(audit_filter_has(&filter, &event));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("audit_keys");
    TCase *tcase = tcase_create("audit_keys");

    tcase_add_test(tcase, a_key_is_found_under_all_its_labels);
    tcase_add_test(tcase, a_label_finds_all_the_names_that_have_had_it);
    tcase_add_loop_test(tcase, a_later_label_means_the_name_only_if_the_newest_version_gets_it, 0,
                        2);
    tcase_add_test(tcase, a_long_label_is_found_by_the_part_that_events_have);
    tcase_add_test(tcase, a_vote_at_an_older_node_is_of_the_role_so);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
