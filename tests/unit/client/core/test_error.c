/* Tests what an application learns about repeating a failed call. */
#include "client/core/error.h"

#include "client/quadhsm.h"
#include "tests/lib/test.h"

START_TEST(an_outage_is_retryable)
{
    static const enum qh_err errors[] = {QH_EBUSY,     QH_ECONN,       QH_ELOCKED,
                                         QH_ENOQUORUM, QH_ENOTLEADER,  QH_ESTALE,
                                         QH_ETIMEOUT,  QH_EGENERATION, QH_EUNRECORDED};

    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        ck_assert(quadhsm_error_is_retryable(error_public(errors[i])));
    }
}
END_TEST

START_TEST(a_repetition_that_is_harmful_or_useless_is_not_advised)
{
    static const int errors[] = {QUADHSM_OK,
                                 QUADHSM_EUNKNOWN,
                                 QUADHSM_EPIN,
                                 QUADHSM_ECONFLICT,
                                 QUADHSM_ETICKET,
                                 QUADHSM_EAPPROVAL,
                                 QUADHSM_ECRASHED,
                                 -1,
                                 1000};

    for (size_t i = 0; i < sizeof errors / sizeof errors[0]; i++) {
        ck_assert(!quadhsm_error_is_retryable(errors[i]));
    }
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("error");
    TCase *tcase = tcase_create("error");

    tcase_add_test(tcase, an_outage_is_retryable);
    tcase_add_test(tcase, a_repetition_that_is_harmful_or_useless_is_not_advised);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
