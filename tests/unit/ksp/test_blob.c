/* Tests the layouts of key blobs. The numbers in them are no keys. */
#include "ksp/blob.h"

#include "tests/lib/test.h"

#define BYTES(text) ((struct bytes){(const uint8_t *)(text), sizeof(text) - 1})
/* 16 bits, an exponent of one byte, a modulus of two, and primes of one byte each. */
#define RSA_SIZES "\x10\0\0\0\1\0\0\0\2\0\0\0\1\0\0\0\1\0\0\0"

static struct blob blob;

static enum cng_status read_rsa(uint32_t bits, uint32_t e_size, uint32_t n_size)
{
    static uint8_t data[2048];
    struct bytes_writer writer;

    bytes_writer_init(&writer, data, sizeof data);
    bytes_write_u32(&writer, CNG_RSAPUBLIC_MAGIC);
    bytes_write_u32(&writer, bits);
    bytes_write_u32(&writer, e_size);
    bytes_write_u32(&writer, n_size);
    return blob_read(u"PUBLICBLOB", (struct bytes){data, (24 + e_size + n_size) % sizeof data},
                     &blob);
}

START_TEST(the_numbers_of_a_full_rsa_blob_are_in_microsofts_order)
{
    const struct bytes *const order[] = {&blob.rsa.e,  &blob.rsa.n,  &blob.rsa.p,    &blob.rsa.q,
                                         &blob.rsa.dp, &blob.rsa.dq, &blob.rsa.qinv, &blob.rsa.d};

    ck_assert_uint_eq(blob_read(u"RSAFULLPRIVATEBLOB",
                                BYTES("RSA3" RSA_SIZES "01123456"
                                      "77"),
                                &blob),
                      CNG_OK);
    ck_assert(blob.has_private);
    for (size_t i = 0; i < 8; i++) {
        ck_assert_uint_eq(order[i]->base[0], '0' + i);
        ck_assert_uint_eq(order[i]->size, i == 1 || i == 7 ? 2 : 1);
    }
}
END_TEST

START_TEST(a_blob_must_have_its_type_and_its_exact_size)
{
    struct bytes right = BYTES("RSA2" RSA_SIZES "ennpq");

    ck_assert_uint_eq(blob_read(u"RSAPRIVATEBLOB", right, &blob), CNG_OK);
    ck_assert_uint_eq(blob_read(u"PRIVATEBLOB", right, &blob), CNG_OK);
    ck_assert_uint_eq(blob_read(u"RSAPUBLICBLOB", right, &blob), CNG_BAD_TYPE);
    ck_assert_uint_eq(blob_read(u"ECCPRIVATEBLOB", right, &blob), CNG_BAD_TYPE);
    ck_assert_uint_eq(blob_read(u"DSAPRIVATEBLOB", right, &blob), CNG_NOT_SUPPORTED);
    for (size_t size = 0; size <= right.size + 1; size++) {
        ck_assert_uint_eq(blob_read(u"PRIVATEBLOB", (struct bytes){right.base, size}, &blob),
                          size == right.size ? CNG_OK : CNG_BAD_DATA);
    }
}
END_TEST

START_TEST(the_sizes_of_an_rsa_blob_have_limits)
{
    ck_assert_uint_eq(read_rsa(8192, BLOB_EXPONENT_SIZE_MAX, 1024), CNG_OK);
    ck_assert_uint_eq(read_rsa(8192, BLOB_EXPONENT_SIZE_MAX + 1, 1024), CNG_BAD_DATA);
    ck_assert_uint_eq(read_rsa(8200, 3, 1025), CNG_BAD_DATA);
    ck_assert_uint_eq(read_rsa(2047, 3, 256), CNG_OK);
    ck_assert_uint_eq(read_rsa(2040, 3, 256), CNG_BAD_DATA);
    ck_assert_uint_eq(read_rsa(2048, 0, 256), CNG_BAD_DATA);
    ck_assert_uint_eq(read_rsa(2048, UINT32_MAX, 257), CNG_BAD_DATA);
}
END_TEST

START_TEST(an_ec_blob_has_the_size_of_its_curve)
{
    uint8_t data[8 + 3 * 66] = "ECS6\x42";

    ck_assert_uint_eq(blob_read(u"ECCPRIVATEBLOB", (struct bytes){data, sizeof data}, &blob),
                      CNG_OK);
    ck_assert_ptr_eq(blob.algorithm, algorithm_by_name(u"ECDSA_P521"));
    ck_assert_ptr_eq(blob.value.base, data + 8 + 2 * 66);
    data[4]--;
    ck_assert_uint_eq(blob_read(u"ECCPRIVATEBLOB", (struct bytes){data, sizeof data}, &blob),
                      CNG_BAD_DATA);
    data[2] = 'K'; /* a key for ECDH */
    ck_assert_uint_eq(blob_read(u"ECCPRIVATEBLOB", (struct bytes){data, sizeof data}, &blob),
                      CNG_BAD_TYPE);
}
END_TEST

static void expect_written(const uint16_t *type, const struct key_public *public,
                           enum cng_status status, struct bytes expected)
{
    uint8_t data[BLOB_PUBLIC_SIZE_MAX];
    size_t size = 0;

    ck_assert_uint_eq(blob_write(type, algorithm_by_name(u"RSA"), public, data, &size), status);
    ck_assert_uint_eq(size, expected.size);
    ck_assert_mem_eq(data, expected.base, size);
}

START_TEST(only_public_blobs_are_written)
{
    struct key_public public = {.modulus = BYTES("\x7fN"), .public_exponent = BYTES("\1\2\3")};

    expect_written(u"RSAPUBLICBLOB", &public, CNG_OK,
                   BYTES("RSA1\x0f\0\0\0\3\0\0\0\2\0\0\0\0\0\0\0\0\0\0\0\1\2\3\x7fN"));
    expect_written(u"CAPIPUBLICBLOB", &public, CNG_OK,
                   BYTES("\6\2\0\0\0\xa4\0\0RSA1\x10\0\0\0\3\2\1\0N\x7f"));
    expect_written(u"ECCPUBLICBLOB", &public, CNG_BAD_TYPE, BYTES(""));
    expect_written(u"RSAFULLPRIVATEBLOB", &public, CNG_NOT_SUPPORTED, BYTES(""));
    expect_written(BLOB_PKCS8, &public, CNG_NOT_SUPPORTED, BYTES(""));
    public.public_exponent = BYTES("\1\2\3\4\5");
    expect_written(u"CAPIPUBLICBLOB", &public, CNG_NOT_SUPPORTED, BYTES(""));
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("blob");
    TCase *tcase = tcase_create("blob");

    tcase_add_test(tcase, the_numbers_of_a_full_rsa_blob_are_in_microsofts_order);
    tcase_add_test(tcase, a_blob_must_have_its_type_and_its_exact_size);
    tcase_add_test(tcase, the_sizes_of_an_rsa_blob_have_limits);
    tcase_add_test(tcase, an_ec_blob_has_the_size_of_its_curve);
    tcase_add_test(tcase, only_public_blobs_are_written);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
