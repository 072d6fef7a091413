/* Tests that only a node of the cluster can write a receipt. */
#include "hsm/revision_proof.h"

#include "tests/unit/fixture/hsm_fixture.h"

static const struct revision_proof written = {.generation = 3, .revision = 710};

START_TEST(a_receipt_is_read_as_it_was_written)
{
    struct keyring *keyring = hsm_keyring(1);
    uint8_t base[REVISION_PROOF_SIZE];
    struct revision_proof receipt = {0};

    revision_proof_write(keyring, &written, base);
    ck_assert_int_eq(revision_proof_read(keyring, (struct bytes){base, sizeof base}, &receipt),
                     QH_OK);
    ck_assert_uint_eq(receipt.generation, 3);
    ck_assert_uint_eq(receipt.revision, 710);
    keyring_free(keyring);
}
END_TEST

START_TEST(a_receipt_that_no_node_wrote_is_refused)
{
    struct keyring *keyring = hsm_keyring(1);
    struct keyring *other = hsm_keyring(2);
    uint8_t base[REVISION_PROOF_SIZE];
    struct revision_proof receipt;

    revision_proof_write(keyring, &written, base);
    ck_assert_int_eq(revision_proof_read(other, (struct bytes){base, sizeof base}, &receipt),
                     QH_ECORRUPT);
    for (unsigned bit = 0; bit < REVISION_PROOF_SIZE * 8; bit++) {
        base[bit / 8] ^= (uint8_t)(1u << bit % 8);
        ck_assert_int_eq(revision_proof_read(keyring, (struct bytes){base, sizeof base}, &receipt),
                         QH_ECORRUPT);
        base[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
    for (size_t size = 0; size < REVISION_PROOF_SIZE; size++) {
        ck_assert_int_eq(revision_proof_read(keyring, (struct bytes){base, size}, &receipt),
                         QH_EMALFORMED);
    }
    keyring_free(other);
    keyring_free(keyring);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("receipt");
    TCase *tcase = tcase_create("receipt");

    tcase_add_test(tcase, a_receipt_is_read_as_it_was_written);
    tcase_add_test(tcase, a_receipt_that_no_node_wrote_is_refused);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
