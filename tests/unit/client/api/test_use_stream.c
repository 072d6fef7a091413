/* Tests the use of a key on more data than fits in one request, with nodes that die, hang or lose
 * their state. */
#include <stdlib.h>
#include <string.h>

#include "base/cryptoki.h"
#include "client/api/token.h"
#include "client/api/use_source.h"
#include "tests/lib/stopwatch.h"
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

#define SIZE (3 * (size_t)USE_DATA_SIZE_MAX + 100)
#define TAG_SIZE 16u

static const uint8_t partition[QUADHSM_PARTITION_ID_SIZE] = "one partition..";
static const struct quadhsm_object key = {.id = "an object's id."};
static const struct quadhsm_mechanism gcm = {
    .type = CKM_AES_GCM, .tag_bits = 8 * TAG_SIZE, .iv = "iv", .iv_size = 2};
static const struct quadhsm_mechanism hmac = {.type = CKM_SHA256_HMAC};
static struct quadhsm_token *token;
static uint8_t data[SIZE + TAG_SIZE], out[SIZE + TAG_SIZE];

static void set_up_token(void)
{
    set_up();
    open_ready(PEERS);
    ck_assert_int_eq(quadhsm_token_open(handle, partition, &token), QUADHSM_OK);
    for (size_t i = 0; i < sizeof data; i++) {
        data[i] = (uint8_t)(i * 7 + (i >> 9));
    }
}

static void tear_down_token(void)
{
    quadhsm_token_close(token);
    tear_down();
}

/* ---- a node that changes each byte, and signs with the sum of all ---- */

static struct {
    uint8_t id[16];
    unsigned pass;
    uint64_t offset, sum;
} awaited;

/* The output that the answer returns. */
static uint8_t given[USE_DATA_SIZE_MAX + TAG_SIZE];
static size_t given_size;

static void add(const void *base, size_t size)
{
    memcpy(given + given_size, base, size);
    given_size += size;
}

/* Decryption and signatures read the data twice. */
static void take(const Quadhsm__UseLong *part, Quadhsm__UsePart *answer)
{
    ProtobufCBinaryData from = part->use->data;
    bool crypts = part->use->kind >= QUADHSM__USE_KIND__USE_ENCRYPT;
    bool last = part->offset + from.len == part->size;
    unsigned passes = part->use->kind == QUADHSM__USE_KIND__USE_ENCRYPT ? 1 : 2;
    bool gives = part->pass + 1 == passes;
    uint8_t tag[TAG_SIZE] = "the tag of all.";

    given_size = 0;
    for (size_t i = 0; i < from.len; i++) {
        awaited.sum += from.data[i];
        from.data[i] ^= 0x55;
    }
    if (last && part->use->kind == QUADHSM__USE_KIND__USE_DECRYPT) {
        from.len -= TAG_SIZE;
    }
    if (crypts && gives) {
        add(from.data, from.len);
    }
    awaited.offset += USE_DATA_SIZE_MAX;
    if (!last) {
        return;
    }
    if (part->use->kind == QUADHSM__USE_KIND__USE_ENCRYPT) {
        add(tag, sizeof tag);
    } else if (!crypts && gives) {
        add(&awaited.sum, sizeof awaited.sum);
    }
    answer->next = gives ? QUADHSM__USE_NEXT__USE_NEXT_NONE : QUADHSM__USE_NEXT__USE_NEXT_PASS;
    awaited.pass++;
    awaited.offset = 0;
}

static uint32_t works(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    const Quadhsm__UseLong *part = request->use_long;
    Quadhsm__UsePart *answer;

    (void)asked;
    if (request->op_case != QUADHSM__REQUEST__OP_USE_LONG || part->id.len != 16 ||
        memcmp(request->partition.data, partition, sizeof partition) != 0 ||
        part->use->data.len > USE_DATA_SIZE_MAX) {
        return QH_EINVAL;
    }
    answer = wire_zalloc(sizeof *answer);
    quadhsm__use_part__init(answer);
    response->result_case = QUADHSM__RESPONSE__RESULT_USE_PART;
    response->use_part = answer;
    if (part->pass == 0 && part->offset == 0) {
        memset(&awaited, 0, sizeof awaited);
        memcpy(awaited.id, part->id.data, sizeof awaited.id);
    }
    if (memcmp(awaited.id, part->id.data, sizeof awaited.id) != 0 || awaited.pass != part->pass ||
        awaited.offset != part->offset) {
        answer->next = QUADHSM__USE_NEXT__USE_NEXT_BEGIN;
    } else {
        take(part, answer);
        answer->data = wire_bytes((struct bytes){given, given_size});
    }
    return 0;
}

static uint32_t dies(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    return asked == 2 ? PEER_DIES : works(asked, request, response);
}

static uint32_t hangs(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    return asked == 2 ? PEER_STOPS : works(asked, request, response);
}

/* The node loses its state once, as after a restart. */
static uint32_t forgets(unsigned asked, const Quadhsm__Request *request,
                        Quadhsm__Response *response)
{
    if (asked == 2) {
        memset(&awaited, 0, sizeof awaited);
    }
    return works(asked, request, response);
}

static uint32_t always_forgets(unsigned asked, const Quadhsm__Request *request,
                               Quadhsm__Response *response)
{
    memset(&awaited, 0, sizeof awaited);
    return works(asked, request, response);
}

static uint32_t drains(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    return asked >= 2 ? QH_ECANCELED : works(asked, request, response);
}

static uint32_t refuses(unsigned asked, const Quadhsm__Request *request,
                        Quadhsm__Response *response)
{
    return asked == 2 ? QH_ESIGNATURE : works(asked, request, response);
}

static void set_answers(peer_answer first, peer_answer others)
{
    peer_set_answer(peers[0], first);
    peer_set_answer(peers[1], others);
    peer_set_answer(peers[2], others);
}

static void check_encrypted(const uint8_t *made, size_t size)
{
    size_t wrong = 0;

    ck_assert_uint_eq(size, SIZE + TAG_SIZE);
    for (size_t i = 0; i < SIZE; i++) {
        wrong += made[i] != (uint8_t)((i * 7 + (i >> 9)) ^ 0x55) ? 1u : 0u;
    }
    ck_assert_uint_eq(wrong, 0);
    ck_assert_mem_eq(made + SIZE, "the tag of all.", TAG_SIZE);
}

static void encrypt(void)
{
    size_t size = 0;

    ck_assert_int_eq(quadhsm_encrypt(token, &key, &gcm, data, SIZE, out, sizeof out, &size),
                     QUADHSM_OK);
    check_encrypted(out, size);
}

/* Gives each part in the same memory, and fails when the count in @argument is used up. */
static const void *read_part(void *argument, size_t offset, size_t size)
{
    unsigned *reads_left = argument;

    ck_assert_uint_le(size, USE_DATA_SIZE_MAX);
    return (*reads_left)-- > 0 ? memcpy(out, data + offset, size) : NULL;
}

/* ---- cases ---- */

START_TEST(source_is_read_again_after_a_failover_and_its_error_ends_the_use)
{
    unsigned reads_left = 100;
    const struct use_source source = {.size = SIZE, .read = read_part, .argument = &reads_left};
    uint64_t sum = 0, expected = 0;
    size_t size = 0;

    for (size_t i = 0; i < SIZE; i++) {
        expected += 2u * data[i];
    }
    set_answers(dies, works);
    ck_assert_int_eq(use_source_sign(token, &key, &hmac, &source, &sum, sizeof sum, &size),
                     QUADHSM_OK);
    ck_assert_uint_eq(sum, expected);
    reads_left = 2;
    ck_assert_int_eq(use_source_sign(token, &key, &hmac, &source, &sum, sizeof sum, &size),
                     QUADHSM_ESYSTEM);
}
END_TEST

START_TEST(all_parts_go_to_the_node_that_answered_the_first)
{
    set_answers(works, works);
    encrypt();
    ck_assert_uint_eq(peer_asked(peers[0]), 4);
    ck_assert_uint_eq(peer_asked(peers[1]) + peer_asked(peers[2]), 0);
}
END_TEST

START_TEST(data_is_sent_twice_if_the_node_wants_it_twice)
{
    uint64_t sum = 0, wanted = 0;
    size_t size = 0;

    set_answers(works, works);
    for (size_t i = 0; i < SIZE; i++) {
        wanted += 2u * data[i];
    }
    ck_assert_int_eq(quadhsm_sign(token, &key, &hmac, data, SIZE, &sum, sizeof sum, &size),
                     QUADHSM_OK);
    ck_assert_uint_eq(size, sizeof sum);
    ck_assert_uint_eq(sum, wanted);
    ck_assert_uint_eq(peer_asked(peers[0]), 8);
    ck_assert_int_eq(quadhsm_decrypt(token, &key, &gcm, data, SIZE + TAG_SIZE, out, SIZE, &size),
                     QUADHSM_OK);
    ck_assert_uint_eq(size, SIZE);
    ck_assert_uint_eq(out[0], data[0] ^ 0x55);
    ck_assert_uint_eq(out[SIZE - 1], data[SIZE - 1] ^ 0x55);
}
END_TEST

START_TEST(another_node_begins_again_when_the_first_dies)
{
    set_answers(dies, works);
    encrypt();
    ck_assert_uint_eq(peer_asked(peers[0]), 3);
    ck_assert_uint_eq(peer_asked(peers[1]) + peer_asked(peers[2]), 4);
}
END_TEST

/* The data must still be intact for the retry, although the output goes to the same buffer. */
START_TEST(encryption_in_place_survives_the_death_of_a_node)
{
    size_t size = 0;

    set_answers(dies, works);
    ck_assert_int_eq(quadhsm_encrypt(token, &key, &gcm, data, SIZE, data, sizeof data, &size),
                     QUADHSM_OK);
    check_encrypted(data, size);
}
END_TEST

START_TEST(another_node_begins_again_when_the_first_hangs)
{
    struct stopwatch watch;

    stopwatch_start(&watch);
    set_answers(hangs, works);
    ck_assert_int_eq(quadhsm_set_timeout(handle, 60000), QUADHSM_OK);
    encrypt();
    ck_assert_uint_lt(stopwatch_ms(&watch), 40000); /* not the whole timeout */
}
END_TEST

START_TEST(a_node_that_has_forgotten_the_use_begins_again)
{
    set_answers(forgets, works);
    encrypt();
    ck_assert_uint_eq(peer_asked(peers[0]), 7);
}
END_TEST

START_TEST(a_node_that_is_drained_hands_over)
{
    set_answers(drains, works);
    encrypt();
    ck_assert_uint_eq(peer_asked(peers[1]) + peer_asked(peers[2]), 4);
}
END_TEST

START_TEST(nobody_begins_again_for_ever)
{
    size_t size = 77;

    set_answers(always_forgets, always_forgets);
    ck_assert_int_eq(quadhsm_encrypt(token, &key, &gcm, data, SIZE, out, sizeof out, &size),
                     QUADHSM_EBUSY);
    ck_assert_uint_eq(size, 77);
    ck_assert_uint_eq(out[0], 0); /* the partial output is wiped */
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "lost the use of the key"));
}
END_TEST

START_TEST(an_error_of_the_use_ends_it)
{
    set_answers(refuses, works);
    ck_assert_int_eq(quadhsm_verify(token, &key, &hmac, data, SIZE, "signature", 9),
                     QUADHSM_ESIGNATURE);
    ck_assert_uint_eq(peer_asked(peers[0]), 3);
    ck_assert_uint_eq(peer_asked(peers[1]) + peer_asked(peers[2]), 0);
}
END_TEST

START_TEST(nodes_of_the_release_are_told_from_new_ones)
{
    size_t size;

    peer_set_error(peers[0], QH_EUNSUPPORTED, "this node does not know the operation");
    peer_set_error(peers[1], QH_EUNSUPPORTED, "this node does not know the operation");
    peer_set_answer(peers[2], works);
    encrypt();
    peer_set_answer(peers[2], NULL);
    peer_set_error(peers[2], QH_EUNSUPPORTED, "this node does not know the operation");
    ck_assert_int_eq(quadhsm_encrypt(token, &key, &gcm, data, SIZE, out, sizeof out, &size),
                     QUADHSM_EUNSUPPORTED);
    ck_assert_ptr_nonnull(strstr(quadhsm_error_detail(), "upgrade all nodes"));
}
END_TEST

START_TEST(a_buffer_that_is_too_small_costs_nothing)
{
    uint64_t sum;
    size_t size = 0;

    set_answers(works, works);
    ck_assert_int_eq(quadhsm_encrypt(token, &key, &gcm, data, SIZE, out, SIZE, &size),
                     QUADHSM_EROOM);
    ck_assert_uint_eq(size, SIZE + TAG_SIZE);
    ck_assert_int_eq(quadhsm_decrypt(token, &key, &gcm, data, SIZE, out, 0, &size), QUADHSM_EROOM);
    ck_assert_uint_eq(size, SIZE - TAG_SIZE);
    ck_assert_uint_eq(peer_asked(peers[0]), 0);
    ck_assert_int_eq(quadhsm_sign(token, &key, &hmac, data, SIZE, &sum, 7, &size), QUADHSM_EROOM);
    ck_assert_uint_eq(size, 8);
}
END_TEST

static uint32_t signs(unsigned asked, const Quadhsm__Request *request, Quadhsm__Response *response)
{
    Quadhsm__Output *output = wire_zalloc(sizeof *output);

    (void)asked;
    quadhsm__output__init(output);
    output->data = wire_bytes((struct bytes){(const uint8_t *)"signature", 9});
    response->result_case = QUADHSM__RESPONSE__RESULT_OUTPUT;
    response->output = output;
    return request->op_case == QUADHSM__REQUEST__OP_USE ? QH_OK : QH_EINVAL;
}

START_TEST(the_size_of_a_signature_is_known_without_the_data)
{
    size_t size = 0;

    set_answers(signs, signs);
    ck_assert_int_eq(quadhsm_sign(token, &key, &hmac, data, SIZE, NULL, 0, &size), QUADHSM_EROOM);
    ck_assert_uint_eq(size, 9);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("client_long");
    TCase *tcase = tcase_create("client_long");

    tcase_add_checked_fixture(tcase, set_up_token, tear_down_token);
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, all_parts_go_to_the_node_that_answered_the_first);
    tcase_add_test(tcase, source_is_read_again_after_a_failover_and_its_error_ends_the_use);
    tcase_add_test(tcase, data_is_sent_twice_if_the_node_wants_it_twice);
    tcase_add_test(tcase, another_node_begins_again_when_the_first_dies);
    tcase_add_test(tcase, encryption_in_place_survives_the_death_of_a_node);
    tcase_add_test(tcase, another_node_begins_again_when_the_first_hangs);
    tcase_add_test(tcase, a_node_that_has_forgotten_the_use_begins_again);
    tcase_add_test(tcase, a_node_that_is_drained_hands_over);
    tcase_add_test(tcase, nobody_begins_again_for_ever);
    tcase_add_test(tcase, an_error_of_the_use_ends_it);
    tcase_add_test(tcase, nodes_of_the_release_are_told_from_new_ones);
    tcase_add_test(tcase, a_buffer_that_is_too_small_costs_nothing);
    tcase_add_test(tcase, the_size_of_a_signature_is_known_without_the_data);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
