/* Tests what a real cluster does too seldom or too slowly: a login that ends within a batch, a node
 * that is behind, endless conflicts, and very many objects. The library's calls are scripted. */
#include "gateway/kmip/envelope.h"

#include <stdlib.h>
#include <string.h>

#include "client/api/resolve.h"
#include "client/api/conditional.h"
#include "client/call/latest.h"
#include "gateway/kmip/verbs.h"
#include "tests/lib/test.h"

enum { LOCATE = 0x08, ACTIVATE = 0x12, DESTROY = 0x14 };

static struct {
    bool latest, behind, logged_out;
    unsigned changes, ticket_ends_at, conflicts, refusals;
    size_t objects, size_max;
} cluster;
static struct envelope envelope;
static struct ttlv_writer request;

__typeof__(quadhsm_token_role) __wrap_quadhsm_token_role;
__typeof__(latest_for_thread) __wrap_latest_for_thread;
__typeof__(quadhsm_object_free) __wrap_quadhsm_object_free;
__typeof__(quadhsm_objects_free) __wrap_quadhsm_objects_free;
__typeof__(quadhsm_read) __wrap_quadhsm_read;
__typeof__(quadhsm_find_page) __wrap_quadhsm_find_page;
__typeof__(resolve_call) __wrap_resolve_call;
__typeof__(conditional_destroy) __wrap_conditional_destroy;

/* A node that is behind has not seen the revocation. */
static struct quadhsm_object *the_key(void)
{
    static const uint8_t secret_key[8] = {QUADHSM_CKO_SECRET_KEY}, symmetric[4] = {0, 0, 0, 2};
    static const struct quadhsm_tag tag = {"Object Type", QUADHSM_TAG_ENUMERATION, symmetric, 4};
    static uint8_t state[8], room[QUADHSM_TAGS_SIZE_MAX];
    static struct quadhsm_attribute attributes[3] = {{QUADHSM_CKA_CLASS, secret_key, 8},
                                                     {QUADHSM_CKA_STATE, state, 8}};
    static struct quadhsm_object key = {.attributes = attributes, .attribute_count = 3};

    state[0] = cluster.behind && !cluster.latest ? QUADHSM_ACTIVE : QUADHSM_DEACTIVATED;
    ck_assert_int_eq(quadhsm_tags(&tag, 1, room, &attributes[2]), QUADHSM_OK);
    return &key;
}

enum quadhsm_role __wrap_quadhsm_token_role(struct quadhsm_token *token)
{
    (void)token;
    return cluster.logged_out ? QUADHSM_ROLE_NONE : QUADHSM_CO;
}

void __wrap_latest_for_thread(enum latest_mode mode)
{
    cluster.latest = mode == LATEST_MAJORITY;
}

void __wrap_quadhsm_object_free(struct quadhsm_object *object)
{
    (void)object;
}

void __wrap_quadhsm_objects_free(struct quadhsm_object **list, size_t count)
{
    (void)count;
    free((void *)list);
}

int __wrap_quadhsm_read(struct quadhsm_token *token, const uint8_t id[QUADHSM_OBJECT_ID_SIZE],
                        struct quadhsm_object **ret_object)
{
    (void)token;
    (void)id;
    *ret_object = the_key();
    return QUADHSM_OK;
}

int __wrap_quadhsm_find_page(struct quadhsm_token *token, const struct quadhsm_attribute *wanted,
                             size_t count, const struct quadhsm_place *after, size_t limit,
                             struct quadhsm_object ***ret_list, size_t *ret_count, bool *ret_more)
{
    struct quadhsm_object **list = calloc(cluster.objects, sizeof(struct quadhsm_object *));
    struct quadhsm_object *key = the_key();

    (void)token;
    (void)wanted;
    (void)count;
    (void)after;
    (void)limit;
    ck_assert_ptr_nonnull(list);
    for (size_t i = 0; i < cluster.objects; i++) {
        list[i] = key;
    }
    *ret_list = list;
    *ret_count = cluster.objects;
    *ret_more = false;
    return QUADHSM_OK;
}

int __wrap_resolve_call(struct quadhsm_token *token, struct resolve_question question,
                        struct resolve_answer *ret_answer)
{
    return __wrap_quadhsm_find_page(token, question.object_class, 1, &(struct quadhsm_place){0}, 0,
                                    &ret_answer->list, &ret_answer->count, &ret_answer->more);
}

int __wrap_conditional_destroy(struct quadhsm_token *token, const struct quadhsm_object *object)
{
    (void)token;
    (void)object;
    if (cluster.refusals > 0) {
        cluster.refusals--;
        return QUADHSM_EKEYUSE;
    }
    if (cluster.conflicts > 0) {
        cluster.conflicts--;
        return QUADHSM_ECONFLICT;
    }
    if (cluster.changes + 1 == cluster.ticket_ends_at) {
        cluster.logged_out = true;
        cluster.ticket_ends_at = 0;
        return QUADHSM_ETICKET;
    }
    cluster.changes++;
    return QUADHSM_OK;
}

/* Each item but Locate names an object. */
static struct bytes batch_of(unsigned count, uint32_t operation)
{
    size_t message = ttlv_open(&request, KMIP_REQUEST_MESSAGE);
    size_t header = ttlv_open(&request, KMIP_REQUEST_HEADER);

    verbs_write_version(&request, 14);
    if (cluster.size_max > 0) {
        ttlv_put_number(&request, KMIP_MAXIMUM_RESPONSE_SIZE, TTLV_INTEGER,
                        (int64_t)cluster.size_max);
    }
    ttlv_put_number(&request, KMIP_BATCH_COUNT, TTLV_INTEGER, count);
    ttlv_close(&request, header);
    for (unsigned i = 0; i < count; i++) {
        size_t item = ttlv_open(&request, KMIP_BATCH_ITEM), payload;

        ttlv_put_number(&request, KMIP_OPERATION, TTLV_ENUMERATION, operation);
        payload = ttlv_open(&request, KMIP_REQUEST_PAYLOAD);
        if (operation != LOCATE) {
            ttlv_put_text(&request, KMIP_UNIQUE_IDENTIFIER, "00000000-0000-0000-0000-000000000000");
        }
        ttlv_close(&request, payload);
        ttlv_close(&request, item);
    }
    ttlv_close(&request, message);
    return (struct bytes){request.buffer.base, request.buffer.size};
}

static void tear_down(void)
{
    envelope_clear(&envelope);
    wipe_clear(&request.buffer);
    memset(&cluster, 0, sizeof cluster);
}

/* Returns the reason of the last item. */
static enum fault_reason serve(unsigned count, uint32_t operation)
{
    envelope_clear(&envelope);
    wipe_clear(&request.buffer);
    ck_assert(envelope_serve(&envelope, batch_of(count, operation), NULL, true));
    ck_assert(!cluster.latest);
    return envelope.results[envelope.count - 1].reason;
}

START_TEST(a_refusal_that_a_majority_has_confirmed_is_not_repeated)
{
    cluster.refusals = 2;
    ck_assert_int_eq(serve(1, DESTROY), FAULT_PERMISSION_DENIED);
    ck_assert_uint_eq(cluster.refusals, 1);
}
END_TEST

START_TEST(a_batch_goes_on_after_a_new_login_and_repeats_no_change)
{
    struct bytes batch = batch_of(3, DESTROY);

    cluster.ticket_ends_at = 2;
    ck_assert(!envelope_serve(&envelope, batch, NULL, true));
    cluster.logged_out = false;
    ck_assert(envelope_serve(&envelope, batch, NULL, false));
    ck_assert_uint_eq(cluster.changes, 3);
    ck_assert_uint_eq(envelope.count, 3);
    ck_assert_int_eq(envelope.fault.reason, FAULT_NONE);
}
END_TEST

START_TEST(a_failed_login_within_a_batch_keeps_the_earlier_answers)
{
    static const struct fault fault = {.reason = FAULT_AUTHENTICATION, .message = "no"};
    struct bytes batch = batch_of(3, DESTROY);

    cluster.ticket_ends_at = 2;
    ck_assert(!envelope_serve(&envelope, batch, NULL, true));
    envelope_refuse(&envelope, batch, &fault);
    ck_assert_uint_eq(envelope.count, 2);
    ck_assert_int_eq(envelope.results[0].reason, FAULT_NONE);
    ck_assert_int_eq(envelope.results[1].reason, FAULT_AUTHENTICATION);
}
END_TEST

START_TEST(a_refusal_by_state_is_checked_with_a_majority)
{
    cluster.behind = true;
    ck_assert_int_eq(serve(1, DESTROY), FAULT_NONE);
    ck_assert_int_eq(serve(1, ACTIVATE), FAULT_PERMISSION_DENIED);
    ck_assert_ptr_nonnull(strstr(envelope.fault.message, "deactivated"));
}
END_TEST

START_TEST(conflicts_are_repeated_up_to_a_limit)
{
    cluster.conflicts = ITEM_ATTEMPTS_MAX - 1;
    ck_assert_int_eq(serve(1, DESTROY), FAULT_NONE);
    cluster.conflicts = ITEM_ATTEMPTS_MAX;
    ck_assert_int_eq(serve(1, DESTROY), FAULT_GENERAL);
}
END_TEST

START_TEST(locate_and_the_response_have_limits)
{
    cluster.objects = VERBS_LOCATED_MAX;
    ck_assert_int_eq(serve(3, LOCATE), FAULT_RESPONSE_TOO_LARGE);
    ck_assert_uint_eq(envelope.count, 3);
    ck_assert_uint_le(envelope.response.buffer.size, ENVELOPE_RESPONSE_SIZE_MAX);
    cluster.objects++;
    ck_assert_int_eq(serve(1, LOCATE), FAULT_RESPONSE_TOO_LARGE);
}
END_TEST

START_TEST(a_change_whose_answer_would_not_fit_is_not_made)
{
    ck_assert_int_eq(serve(3, DESTROY), FAULT_NONE);
    cluster.size_max = envelope.response.buffer.size;
    ck_assert_int_eq(serve(3, DESTROY), FAULT_NONE);
    cluster.size_max--;
    cluster.changes = 0;
    ck_assert_int_eq(serve(3, DESTROY), FAULT_RESPONSE_TOO_LARGE);
    ck_assert_uint_eq(envelope.count, 3);
    ck_assert_uint_eq(cluster.changes, 2);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("envelope");
    TCase *tcase = tcase_create("envelope");

    tcase_add_checked_fixture(tcase, NULL, tear_down);
    tcase_add_test(tcase, a_refusal_that_a_majority_has_confirmed_is_not_repeated);
    tcase_add_test(tcase, a_batch_goes_on_after_a_new_login_and_repeats_no_change);
    tcase_add_test(tcase, a_failed_login_within_a_batch_keeps_the_earlier_answers);
    tcase_add_test(tcase, a_refusal_by_state_is_checked_with_a_majority);
    tcase_add_test(tcase, conflicts_are_repeated_up_to_a_limit);
    tcase_add_test(tcase, locate_and_the_response_have_limits);
    tcase_add_test(tcase, a_change_whose_answer_would_not_fit_is_not_made);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
