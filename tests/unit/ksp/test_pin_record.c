/* Tests the record in the provider's PIN file. */
#include "ksp/pin_record.h"

#include <string.h>

#include "tests/lib/test.h"

static enum qh_err decode(const char *data, size_t size)
{
    struct pin_record record = {.pin = NULL};
    enum qh_err err;

    ck_assert_int_eq(secret_setup(), QH_OK);
    err = pin_record_decode((struct bytes){(const uint8_t *)data, size}, &record);
    secret_free(record.pin);
    return err;
}
#define DECODE(text) decode(text, sizeof(text) - 1)

static enum qh_err round_trip(const char *partition, size_t pin_size)
{
    SECRET_SCOPED struct secret *pin = NULL, *data = NULL;
    struct pin_record record = {.pin = NULL}, again;
    enum qh_err err;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(secret_new(pin_size, &pin), QH_OK);
    memset(secret_bytes(pin), 'p', pin_size);
    memcpy(record.partition, partition, strlen(partition));
    record.pin = pin;
    err = pin_record_encode(&record, &data);
    if (err == QH_OK) {
        ck_assert_int_eq(
            pin_record_decode((struct bytes){secret_view(data), secret_size(data)}, &again), QH_OK);
        ck_assert_str_eq(again.partition, partition);
        ck_assert(secret_equal(again.pin, pin));
        secret_free(again.pin);
    }
    return err;
}

START_TEST(all_sizes_of_a_pin_and_a_name_come_back)
{
    ck_assert_int_eq(round_trip("a", PIN_SIZE_MIN), QH_OK);
    ck_assert_int_eq(round_trip("0123456789abcdef0123456789abcdef", PIN_SIZE_MAX), QH_OK);
    ck_assert_int_eq(round_trip("a", PIN_SIZE_MIN - 1), QH_EPINRANGE);
    ck_assert_int_eq(round_trip("a", PIN_SIZE_MAX + 1), QH_EPINRANGE);
}
END_TEST

START_TEST(a_damaged_or_newer_record_is_refused)
{
    ck_assert_int_eq(DECODE("\1\1a\4pppp"), QH_OK);
    ck_assert_int_eq(DECODE("\2\1a\4pppp"), QH_EVERSION);
    ck_assert_int_eq(DECODE(""), QH_ECORRUPT);
    ck_assert_int_eq(DECODE("\1\1a\4ppp"), QH_ECORRUPT);
    ck_assert_int_eq(DECODE("\1\1a\4ppppp"), QH_ECORRUPT);
    ck_assert_int_eq(DECODE("\1\1a\3ppp"), QH_ECORRUPT);
    ck_assert_int_eq(DECODE("\1\0\4pppp"), QH_ECORRUPT);
    ck_assert_int_eq(DECODE("\1\1\0\4pppp"), QH_ECORRUPT);
    ck_assert_int_eq(DECODE("\1\41x0123456789abcdef0123456789abcdef\4pppp"), QH_ECORRUPT);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pin_record");
    TCase *tcase = tcase_create("pin_record");

    tcase_add_test(tcase, all_sizes_of_a_pin_and_a_name_come_back);
    tcase_add_test(tcase, a_damaged_or_newer_record_is_refused);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
