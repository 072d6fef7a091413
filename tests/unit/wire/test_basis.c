/* Tests which answers count as a "no". */
#include "wire/basis.h"

#include "base/bytes.h"
#include "base/cryptoki.h"
#include "base/text.h"
#include "tests/lib/test.h"
#include "wire/frame.h"

#define NO_CLASS UINT64_MAX

static const struct {
    uint64_t object_class, other;
    bool is_no;
} searches[] = {
    {CKO_SECRET_KEY, CKA_LABEL, true},  {CKO_PRIVATE_KEY, CKA_ID, true},
    {CKO_PUBLIC_KEY, CKA_LABEL, true},  {NO_CLASS, CKA_LABEL, true},
    {CKO_DATA, CKA_QUADHSM_NAME, true}, {CKO_CERTIFICATE, CKA_UNIQUE_ID, true},
    {CKO_CERTIFICATE, CKA_ID, false},   {CKO_SECRET_KEY, CKA_TOKEN, false},
};

START_TEST(an_empty_search_is_a_no_if_it_names_a_key)
{
    uint8_t number[8];
    struct bytes_writer writer;
    Quadhsm__Attribute other = {.type = searches[_i].other};
    Quadhsm__Attribute of_class = {.type = CKA_CLASS, .value = {sizeof number, number}};
    Quadhsm__Find find = {.template_ = (Quadhsm__Attribute *[]){&other, &of_class},
                          .n_template_ = searches[_i].object_class == NO_CLASS ? 1 : 2};
    Quadhsm__Request request = {.op_case = QUADHSM__REQUEST__OP_FIND, .find = &find};
    Quadhsm__ObjectList list = QUADHSM__OBJECT_LIST__INIT;
    Quadhsm__Response response = {.result_case = QUADHSM__RESPONSE__RESULT_OBJECTS,
                                  .objects = &list};

    bytes_writer_init(&writer, number, sizeof number);
    bytes_write_u64(&writer, searches[_i].object_class);
    ck_assert(basis_is_no(&request, QH_OK, &response) == searches[_i].is_no);
    request.confirm = QUADHSM__CONFIRM__CONFIRM_ANY_SEARCH;
    ck_assert(basis_is_no(&request, QH_OK, &response));
    list.n_objects = 1;
    ck_assert(!basis_is_no(&request, QH_OK, &response));
    list.n_objects = 0;
    find.after = of_class.value;
    ck_assert(!basis_is_no(&request, QH_OK, &response));
}
END_TEST

START_TEST(an_error_is_a_no_unless_it_concerns_the_node_or_the_data)
{
    Quadhsm__Mechanism mechanism = {.salt_size = 64};
    Quadhsm__Use use = {.mechanism = &mechanism};
    Quadhsm__Request request = {.op_case = QUADHSM__REQUEST__OP_USE, .use = &use};

    ck_assert(basis_is_no(&request, QH_EKEYUSE, NULL));
    ck_assert(basis_is_no(&request, (enum qh_err)1000, NULL));
    ck_assert(!basis_is_no(&request, QH_EBUSY, NULL));
    ck_assert(!basis_is_no(&request, QH_ENOTENROLLED, NULL));
    ck_assert(!basis_is_no(&request, QH_ESIGNATURE, NULL));
    use.name = wire_lend(text_bytes("name"));
    ck_assert(basis_is_no(&request, QH_ESIGNATURE, NULL));
    use.version = 1;
    ck_assert(!basis_is_no(&request, QH_ESIGNATURE, NULL));
    ck_assert(basis_is_no(&request, QH_EMECHANISM, NULL));
    ck_assert(basis_is_no(&request, QH_EKEYTYPE, NULL));
    mechanism.type = CKM_AES_GCM;
    ck_assert(!basis_is_no(&request, QH_EKEYTYPE, NULL));
    mechanism.salt_size++;
    ck_assert(!basis_is_no(&request, QH_EMECHANISM, NULL));
}
END_TEST

START_TEST(only_the_first_part_of_a_stream_gets_a_no)
{
    Quadhsm__UseLong part = {.offset = 0};
    Quadhsm__Request request = {.op_case = QUADHSM__REQUEST__OP_USE_LONG, .use_long = &part};

    ck_assert(basis_is_no(&request, QH_ENOTFOUND, NULL));
    part.pass = 1;
    ck_assert(!basis_is_no(&request, QH_ENOTFOUND, NULL));
}
END_TEST

START_TEST(a_list_of_slots_is_a_no_if_it_lacks_the_wanted_one)
{
    Quadhsm__Slots slots = QUADHSM__SLOTS__INIT;
    Quadhsm__Request request = {.op_case = QUADHSM__REQUEST__OP_SLOTS, .slots = &slots};
    Quadhsm__Slot slot = {.name = wire_borrow("pay")};
    Quadhsm__SlotList list = {.slots = (Quadhsm__Slot *[]){&slot}, .n_slots = 1};
    Quadhsm__Response response = {.result_case = QUADHSM__RESPONSE__RESULT_SLOTS, .slots = &list};

    ck_assert(!basis_is_no(&request, QH_OK, &response));
    slots.wanted = wire_lend(text_bytes("pay"));
    ck_assert(!basis_is_no(&request, QH_OK, &response));
    slots.wanted = wire_lend(text_bytes("payments"));
    ck_assert(basis_is_no(&request, QH_OK, &response));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("basis");
    TCase *tcase = tcase_create("basis");

    tcase_add_loop_test(tcase, an_empty_search_is_a_no_if_it_names_a_key, 0,
                        sizeof searches / sizeof searches[0]);
    tcase_add_test(tcase, an_error_is_a_no_unless_it_concerns_the_node_or_the_data);
    tcase_add_test(tcase, only_the_first_part_of_a_stream_gets_a_no);
    tcase_add_test(tcase, a_list_of_slots_is_a_no_if_it_lacks_the_wanted_one);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
