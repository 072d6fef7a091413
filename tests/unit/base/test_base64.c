/* Compares Base64 with the examples of RFC 4648 and with a plain reading of its rules. The buffers
 * have exactly the promised room. */
#include "base/base64.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "tests/lib/test.h"

#define SIZE_MAX_TRIED 200u
#define SKIPPED "\r\n"
#define FIRST_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

static uint8_t data[SIZE_MAX_TRIED];

static void set_up(void)
{
    static const uint8_t seed[randombytes_SEEDBYTES];

    randombytes_buf_deterministic(data, sizeof data, seed);
}

/* Sections 3.2 to 3.5, 4 and 5. */
static bool decode_plainly(const char *text, size_t length, enum base64_form form,
                           uint8_t *ret_data, size_t *ret_size)
{
    const char *alphabet = form == BASE64_URL ? FIRST_DIGITS "-_" : FIRST_DIGITS "+/";
    unsigned value = 0, bits = 0, pads = 0;

    *ret_size = 0;
    for (size_t i = 0; i < length; i++) {
        const char *digit = memchr(alphabet, text[i], 64);

        if (text[i] == '=') {
            pads++;
        } else if (digit != NULL && pads == 0) {
            value = value << 6 | (unsigned)(digit - alphabet);
            bits += 6;
        } else if (memchr(SKIPPED, text[i], strlen(SKIPPED)) == NULL) {
            return false;
        }
        if (bits >= 8) {
            bits -= 8;
            ret_data[(*ret_size)++] = (uint8_t)(value >> bits);
            value &= (1u << bits) - 1;
        }
    }
    return bits < 6 && value == 0 && pads == (form == BASE64_PADDED ? bits / 2 : 0);
}

static bool decodes_alike(const char *text, size_t length, enum base64_form form)
{
    uint8_t expected[SIZE_MAX_TRIED + 3], *found = malloc(BASE64_DATA_ROOM(length));
    size_t expected_size = 0, size = 0;
    bool valid = decode_plainly(text, length, form, expected, &expected_size);
    bool alike = found != NULL &&
                 base64_decode(text, length, form, SKIPPED, found, BASE64_DATA_ROOM(length),
                               &size) == valid &&
                 (!valid || (size == expected_size && memcmp(found, expected, size) == 0));

    free(found);
    return alike;
}

/* Section 10. */
START_TEST(the_examples_of_the_standard_hold)
{
    static const char *const texts[] = {"",         "Zg==",     "Zm8=",    "Zm9v",
                                        "Zm9vYg==", "Zm9vYmE=", "Zm9vYmFy"};
    char text[BASE64_TEXT_ROOM(6)];
    uint8_t found[6];

    for (size_t size = 0; size <= sizeof found; size++) {
        base64_encode((struct bytes){(const uint8_t *)"foobar", size}, BASE64_PADDED, text);
        ck_assert_str_eq(text, texts[size]);
        ck_assert(base64_decode_exactly(text, strlen(text), BASE64_PADDED, found, size));
        ck_assert(memcmp(found, "foobar", size) == 0);
    }
}
END_TEST

START_TEST(each_size_comes_back_and_needs_its_room)
{
    const enum base64_form form = (enum base64_form)_i;

    for (size_t size = 1; size <= sizeof data; size++) {
        char *text = malloc(BASE64_TEXT_ROOM(size));
        uint8_t *found = malloc(size + 1);

        ck_assert(text != NULL && found != NULL);
        base64_encode((struct bytes){data, size}, form, text);
        ck_assert(base64_decode_exactly(text, strlen(text), form, found + 1, size));
        ck_assert_mem_eq(found + 1, data, size);
        ck_assert(!base64_decode_exactly(text, strlen(text), form, found + 2, size - 1) &&
                  !base64_decode_exactly(text, strlen(text), form, found, size + 1));
        ck_assert(decodes_alike(text, strlen(text), form) &&
                  decodes_alike(text, strlen(text) / 2, form));
        free(text);
        free(found);
    }
}
END_TEST

/* An inserted line end keeps the text valid, and so does a replaced digit. */
START_TEST(each_byte_at_each_place_is_judged_as_the_standard_says)
{
    const enum base64_form form = (enum base64_form)_i;
    char text[BASE64_TEXT_ROOM(100)], changed[sizeof text + 1];
    bool alike = true;
    size_t length;

    base64_encode((struct bytes){data, 100}, form, text);
    length = strlen(text);
    for (size_t at = 0; at < length; at++) {
        for (unsigned byte = 0; byte < 256; byte++) {
            memcpy(changed, text, length);
            changed[at] = (char)byte;
            alike = alike && decodes_alike(changed, length, form);
            memcpy(changed + at + 1, text + at, length - at);
            alike = alike && decodes_alike(changed, length + 1, form);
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
    tcase_add_test(tcase, the_examples_of_the_standard_hold);
    tcase_add_loop_test(tcase, each_size_comes_back_and_needs_its_room, 0, BASE64_URL + 1);
    tcase_add_loop_test(tcase, each_byte_at_each_place_is_judged_as_the_standard_says, 0,
                        BASE64_URL + 1);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
