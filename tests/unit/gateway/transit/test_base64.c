/* Compares the gateway's Base64 with libsodium's. The buffers have exactly the promised room. */
#include "gateway/transit/base64.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

#define SIZE_MAX_TRIED 200u

static uint8_t data[SIZE_MAX_TRIED];

static int variant(bool url)
{
    return url ? sodium_base64_VARIANT_URLSAFE_NO_PADDING : sodium_base64_VARIANT_ORIGINAL;
}

static void set_up(void)
{
    static const uint8_t seed[randombytes_SEEDBYTES];

    randombytes_buf_deterministic(data, sizeof data, seed);
}

static bool decodes_alike(const char *text, size_t length, bool url)
{
    uint8_t expected[SIZE_MAX_TRIED + 3], *found = malloc(BASE64_DATA_ROOM(length));
    size_t expected_size = 0, size = 0;
    bool valid = sodium_base642bin(expected, sizeof expected, text, length, "\r\n", &expected_size,
                                   NULL, variant(url)) == 0;
    bool alike = found != NULL && base64_decode(text, length, url, found, &size) == valid &&
                 (!valid || (size == expected_size && memcmp(found, expected, size) == 0));

    free(found);
    return alike;
}

START_TEST(each_size_is_encoded_and_decoded_alike)
{
    for (size_t size = 0; size <= sizeof data; size++) {
        char expected[BASE64_TEXT_ROOM(SIZE_MAX_TRIED)], *text = malloc(BASE64_TEXT_ROOM(size));

        ck_assert_ptr_nonnull(text);
        (void)sodium_bin2base64(expected, sizeof expected, data, size, variant(_i == 1));
        base64_encode((struct bytes){data, size}, _i == 1, text);
        ck_assert_str_eq(text, expected);
        ck_assert(decodes_alike(text, strlen(text), _i == 1));
        ck_assert(decodes_alike(text, strlen(text) / 2, _i == 1));
        free(text);
    }
}
END_TEST

/* An inserted line end keeps the text valid, and so does a replaced digit. */
START_TEST(each_byte_at_each_place_is_judged_alike)
{
    char text[BASE64_TEXT_ROOM(100)], changed[sizeof text + 1];
    bool alike = true;
    size_t length;

    base64_encode((struct bytes){data, 100}, false, text);
    length = strlen(text);
    for (size_t at = 0; at < length; at++) {
        for (unsigned byte = 0; byte < 256; byte++) {
            memcpy(changed, text, length);
            changed[at] = (char)byte;
            alike = alike && decodes_alike(changed, length, false);
            memcpy(changed + at + 1, text + at, length - at);
            alike = alike && decodes_alike(changed, length + 1, false);
        }
    }
    ck_assert(alike);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("base64");
    TCase *tcase = tcase_create("base64");

    tcase_add_checked_fixture(tcase, set_up, NULL);
    tcase_add_loop_test(tcase, each_size_is_encoded_and_decoded_alike, 0, 2);
    tcase_add_test(tcase, each_byte_at_each_place_is_judged_alike);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
