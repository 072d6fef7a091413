/* Tests of src/wire/operation.c: the table of operations against the protocol. */
#include "wire/operation.h"

#include <check.h>

#include "tests/lib/test.h"

#define ROLES                                                                            \
    (OPERATION_ROLE(SO) | OPERATION_ROLE(PO) | OPERATION_ROLE(CO) | OPERATION_ROLE(CU) | \
     OPERATION_ROLE(AUDITOR) | OPERATION_ROLE(MONITOR))
#define AUTHORIZED ((unsigned)(OPERATION_FROM_CLIENT | OPERATION_FROM_LOCAL_ADMIN))
#define ORIGINS                                                               \
    (OPERATION_FROM_CLIENT | OPERATION_FROM_JOINER | OPERATION_FROM_CONTROL | \
     OPERATION_FROM_LOCAL_ADMIN)

/* Iterates over the members of the protocol's oneof `op`. Start with *@index 0. Returns NULL after
 * the last member. */
static const ProtobufCFieldDescriptor *next_member(unsigned *index)
{
    const ProtobufCMessageDescriptor *request = &quadhsm__request__descriptor;

    while (*index < request->n_fields) {
        const ProtobufCFieldDescriptor *field = &request->fields[(*index)++];

        if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0) {
            return field;
        }
    }
    return NULL;
}

START_TEST(every_operation_of_the_protocol_has_a_row_of_its_name)
{
    const ProtobufCFieldDescriptor *field;
    unsigned count = 0;

    for (unsigned i = 0; (field = next_member(&i)) != NULL; count++) {
        const struct operation *operation = operation_find(field->id);

        ck_assert_msg(operation != NULL, "%s has no row", field->name);
        ck_assert_str_eq(operation->name, field->name);
    }
    ck_assert_uint_gt(count, 30);
}
END_TEST

START_TEST(no_other_number_has_a_row)
{
    const ProtobufCFieldDescriptor *field;
    unsigned members = 0;
    unsigned rows = 0;

    for (unsigned i = 0; (field = next_member(&i)) != NULL;) {
        members++;
    }
    for (unsigned op_case = 0; op_case < 10000; op_case++) {
        rows += operation_find(op_case) != NULL ? 1u : 0u;
    }
    ck_assert_uint_eq(rows, members);
    ck_assert_ptr_null(operation_find(QUADHSM__REQUEST__OP__NOT_SET));
    ck_assert_ptr_null(operation_find((unsigned)-1));
}
END_TEST

/* Only requests of clients, and of the control socket in their place, have a client, a partition
 * and a login. A ticket may be inspected if it is present. */
static void check_who(const struct operation *operation)
{
    const char *name = operation->name;
    bool asks_who = operation->partition != OPERATION_PARTITION_IGNORED || operation->roles != 0 ||
                    operation->admin || operation->confirm != OPERATION_CONFIRM_NEVER;

    ck_assert_msg(operation->from != 0 && (operation->from & ~(unsigned)ORIGINS) == 0, "%s", name);
    ck_assert_msg((operation->roles & ~ROLES) == 0, "%s", name);
    ck_assert_msg(!asks_who || (operation->from & ~AUTHORIZED) == 0, "%s", name);
    ck_assert_msg(!operation->ticket_optional || (operation->from & AUTHORIZED) != 0, "%s", name);
    ck_assert_msg(operation->roles == 0 || !operation->ticket_optional, "%s: needed or not?", name);
    ck_assert_msg(!operation->locked || (operation->from & OPERATION_FROM_CONTROL) != 0, "%s",
                  name);
    ck_assert_msg(!operation->locked || !asks_who, "%s: a locked node knows no client", name);
}

static void check_work(const struct operation *operation)
{
    const char *name = operation->name;
    bool slow = operation->pace == OPERATION_COMMIT || operation->pace == OPERATION_ARGON2;

    ck_assert_msg(operation->pace != OPERATION_KEY || operation->access == OPERATION_USES_KEYS,
                  "%s", name);
    ck_assert_msg(operation->pace != OPERATION_COMMIT || operation->access == OPERATION_CHANGES,
                  "%s", name);
    ck_assert_msg(!operation_is_once(operation) || slow, "%s: counting is a commit", name);
    ck_assert_msg(!operation_is_once(operation) || (operation->from & AUTHORIZED) == 0 ||
                      operation->confirm != OPERATION_CONFIRM_NEVER,
                  "%s: a change must know what its client knows", name);
}

START_TEST(each_row_is_consistent)
{
    const ProtobufCFieldDescriptor *field;

    for (unsigned i = 0; (field = next_member(&i)) != NULL;) {
        const struct operation *operation = operation_find(field->id);

        ck_assert_ptr_nonnull(operation);
        check_who(operation);
        check_work(operation);
    }
}
END_TEST

START_TEST(each_change_states_its_effects_or_why_it_is_harmless)
{
    const ProtobufCFieldDescriptor *field;

    for (unsigned i = 0; (field = next_member(&i)) != NULL;) {
        const struct operation *operation = operation_find(field->id);
        bool has_kind = operation->approval != QUADHSM__APPROVAL_KIND__APPROVAL_NONE;

        ck_assert_msg(operation->access == OPERATION_READS || operation->effects != 0 ||
                          operation->harmless != NULL,
                      "%s: state its effects, or why it is harmless", operation->name);
        ck_assert_msg((operation->effects & ~EFFECTS_ALL) == 0, "%s", operation->name);
        ck_assert_msg(has_kind == (operation->effects != 0), "%s", operation->name);
        ck_assert_msg(!has_kind ||
                          (operation->effects & effect_guarded(1u << operation->approval)) != 0,
                      "%s: its own kind does not guard it", operation->name);
    }
}
END_TEST

START_TEST(a_login_is_done_once_and_is_no_change)
{
    const struct operation *login = operation_find(QUADHSM__REQUEST__OP_LOGIN);

    ck_assert(operation_is_once(login));
    ck_assert_int_ne(login->access, OPERATION_CHANGES);
    ck_assert(operation_is_once(operation_find(QUADHSM__REQUEST__OP_DESTROY)));
    ck_assert(!operation_is_once(operation_find(QUADHSM__REQUEST__OP_FIND)));
    ck_assert(!operation_is_once(operation_find(QUADHSM__REQUEST__OP_USE)));
}
END_TEST

START_TEST(the_message_of_a_request_is_that_of_its_operation)
{
    Quadhsm__Request request;
    Quadhsm__Login login;

    quadhsm__request__init(&request);
    quadhsm__login__init(&login);
    request.op_case = QUADHSM__REQUEST__OP_LOGIN;
    request.login = &login;
    ck_assert_ptr_eq(operation_message(&request), &login.base);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("operation");
    TCase *operation = tcase_create("operation");

    tcase_add_test(operation, every_operation_of_the_protocol_has_a_row_of_its_name);
    tcase_add_test(operation, no_other_number_has_a_row);
    tcase_add_test(operation, each_row_is_consistent);
    tcase_add_test(operation, each_change_states_its_effects_or_why_it_is_harmless);
    tcase_add_test(operation, a_login_is_done_once_and_is_no_change);
    tcase_add_test(operation, the_message_of_a_request_is_that_of_its_operation);
    suite_add_tcase(suite, operation);
    return test_main(suite);
}
