/* Tests the requests that quadhsm_encapsulate() and quadhsm_decapsulate() send, and how they handle
 * answers. The node is scripted and has no ML-KEM. */
#include <string.h>

#include "base/cryptoki.h"
#include "base/limits.h"
#include "tests/unit/fixture/client_fixture.h"
#include "wire/frame.h"

#define CIPHERTEXT_SIZE 1088u /* of ML-KEM-768 */
#define REVISION 77u

static const uint8_t partition[QUADHSM_PARTITION_ID_SIZE] = "one partition..";
static const struct quadhsm_mechanism ml_kem = {.type = CKM_ML_KEM};
static struct quadhsm_token *token;
static struct quadhsm_object *made;
static uint8_t ciphertext[CIPHERTEXT_SIZE];
static size_t size;

/* ---- answers of the node ---- */

static Quadhsm__Object *new_object(void)
{
    Quadhsm__Object *object = wire_zalloc(sizeof *object);
    Quadhsm__ObjectRef *ref = wire_zalloc(sizeof *ref);

    quadhsm__object__init(object);
    quadhsm__object_ref__init(ref);
    ref->id = wire_bytes((struct bytes){(const uint8_t *)"the new key's id", 16});
    object->ref = ref;
    return object;
}

static bool is_ml_kem(const Quadhsm__ObjectRef *key, const Quadhsm__Mechanism *mechanism,
                      size_t attributes)
{
    return memcmp(key->id.data, "a key's own id.", 16) == 0 && mechanism->type == CKM_ML_KEM &&
           attributes == 1;
}

static uint32_t answer(Quadhsm__Response *response, size_t ciphertext_size)
{
    static uint8_t bytes[CIPHERTEXT_SIZE];
    Quadhsm__Encapsulated *done = wire_zalloc(sizeof *done);

    memset(bytes, 'c', sizeof bytes);
    quadhsm__encapsulated__init(done);
    done->object = new_object();
    done->ciphertext = wire_bytes((struct bytes){bytes, ciphertext_size});
    response->result_case = QUADHSM__RESPONSE__RESULT_ENCAPSULATED;
    response->encapsulated = done;
    response->revision = REVISION;
    return QH_OK;
}

static uint32_t encapsulates(unsigned asked, const Quadhsm__Request *request,
                             Quadhsm__Response *response)
{
    const Quadhsm__Encapsulate *what = request->encapsulate;

    (void)asked;
    return request->op_case == QUADHSM__REQUEST__OP_ENCAPSULATE &&
                   is_ml_kem(what->key, what->mechanism, what->n_template_)
               ? answer(response, CIPHERTEXT_SIZE)
               : QH_EINVAL;
}

static uint32_t forgets_the_ciphertext(unsigned asked, const Quadhsm__Request *request,
                                       Quadhsm__Response *response)
{
    (void)asked;
    (void)request;
    return answer(response, 0);
}

static uint32_t decapsulates(unsigned asked, const Quadhsm__Request *request,
                             Quadhsm__Response *response)
{
    const Quadhsm__Decapsulate *what = request->decapsulate;
    Quadhsm__ObjectList *list;

    (void)asked;
    if (request->op_case != QUADHSM__REQUEST__OP_DECAPSULATE ||
        !is_ml_kem(what->key, what->mechanism, what->n_template_) || what->ciphertext.len == 0 ||
        what->ciphertext.data[what->ciphertext.len - 1] != 'c') {
        return QH_EINVAL;
    }
    list = wire_zalloc(sizeof *list);
    quadhsm__object_list__init(list);
    list->objects = wire_zalloc(sizeof *list->objects);
    list->objects[0] = new_object();
    list->n_objects = 1;
    response->result_case = QUADHSM__RESPONSE__RESULT_OBJECTS;
    response->objects = list;
    return QH_OK;
}

/* ---- calls ---- */

static void begin(peer_answer how)
{
    open_ready(1);
    peer_set_answer(peers[0], how);
    ck_assert_int_eq(quadhsm_token_open(handle, partition, &token), QUADHSM_OK);
    made = NULL;
    size = 0;
}

static void end(void)
{
    quadhsm_object_free(made);
    quadhsm_token_close(token);
    tear_down();
}

/* With the attributes that name the parameter set, or without any. */
static int encapsulate(bool has_attributes, size_t room)
{
    const struct quadhsm_attribute of_key[] = {
        quadhsm_number(QUADHSM_CKA_KEY_TYPE, QUADHSM_CKK_ML_KEM),
        quadhsm_number(QUADHSM_CKA_PARAMETER_SET, QUADHSM_CKP_ML_KEM_768)};
    const struct quadhsm_attribute wanted = quadhsm_text(QUADHSM_CKA_LABEL, "shared");
    const struct quadhsm_object key = {
        .id = "a key's own id.", .attributes = of_key, .attribute_count = has_attributes ? 2 : 0};

    return quadhsm_encapsulate(token, &key, &ml_kem, &wanted, 1, ciphertext, room, &size, &made);
}

static int decapsulate(const void *from, size_t from_size)
{
    const struct quadhsm_attribute wanted = quadhsm_text(QUADHSM_CKA_LABEL, "shared");
    const struct quadhsm_object key = {.id = "a key's own id."};

    return quadhsm_decapsulate(token, &key, &ml_kem, from, from_size, &wanted, 1, &made);
}

START_TEST(encapsulating_gives_a_ciphertext_and_a_key)
{
    begin(encapsulates);
    ck_assert_int_eq(encapsulate(true, CIPHERTEXT_SIZE), QUADHSM_OK);
    ck_assert_uint_eq(size, CIPHERTEXT_SIZE);
    ck_assert_uint_eq(ciphertext[0], 'c');
    ck_assert_uint_eq(ciphertext[CIPHERTEXT_SIZE - 1], 'c');
    ck_assert_mem_eq(made->id, "the new key's id", sizeof made->id);
    ck_assert_uint_eq(made->revision, REVISION);
}
END_TEST

START_TEST(no_node_is_asked_if_the_ciphertext_has_no_room)
{
    begin(encapsulates);
    ck_assert_int_eq(encapsulate(true, CIPHERTEXT_SIZE - 1), QUADHSM_EROOM);
    ck_assert_uint_eq(size, CIPHERTEXT_SIZE);
    ck_assert_uint_eq(peer_asked(peers[0]), 0);
    ck_assert_ptr_null(made);
}
END_TEST

START_TEST(an_answer_without_room_is_refused_with_its_size)
{
    begin(encapsulates);
    ck_assert_int_eq(encapsulate(false, CIPHERTEXT_SIZE - 1), QUADHSM_EROOM);
    ck_assert_uint_eq(size, CIPHERTEXT_SIZE);
    ck_assert_uint_eq(peer_asked(peers[0]), 1);
    ck_assert_ptr_null(made);
}
END_TEST

START_TEST(an_answer_without_a_ciphertext_is_malformed)
{
    begin(forgets_the_ciphertext);
    ck_assert_int_eq(encapsulate(true, CIPHERTEXT_SIZE), QUADHSM_EUNSUPPORTED);
    ck_assert_uint_eq(size, 0);
    ck_assert_ptr_null(made);
}
END_TEST

START_TEST(decapsulating_sends_ciphertexts_up_to_the_limit)
{
    uint8_t *longest = malloc(WRAPPED_SIZE_MAX + 1);

    ck_assert_ptr_nonnull(longest);
    memset(longest, 'c', WRAPPED_SIZE_MAX + 1);
    begin(decapsulates);
    ck_assert_int_eq(decapsulate(longest, WRAPPED_SIZE_MAX + 1), QUADHSM_ECIPHERTEXTSIZE);
    ck_assert_uint_eq(peer_asked(peers[0]), 0);
    ck_assert_ptr_null(made);
    ck_assert_int_eq(decapsulate(longest, WRAPPED_SIZE_MAX), QUADHSM_OK);
    ck_assert_mem_eq(made->id, "the new key's id", sizeof made->id);
    free(longest);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("encapsulate");
    TCase *tcase = tcase_create("encapsulate");

    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, set_up, end);
    tcase_add_test(tcase, encapsulating_gives_a_ciphertext_and_a_key);
    tcase_add_test(tcase, no_node_is_asked_if_the_ciphertext_has_no_room);
    tcase_add_test(tcase, an_answer_without_room_is_refused_with_its_size);
    tcase_add_test(tcase, an_answer_without_a_ciphertext_is_malformed);
    tcase_add_test(tcase, decapsulating_sends_ciphertexts_up_to_the_limit);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
