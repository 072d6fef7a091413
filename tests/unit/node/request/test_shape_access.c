/* Tests which malformed access requests are refused before they reach a handler. */
#include <string.h>

#include "base/limits.h"
#include "node/descriptors.h"
#include "tests/lib/test.h"

static enum qh_err check_access(uint32_t roles, int change)
{
    Quadhsm__ClientAccess access;
    Quadhsm__Request request;
    const char *detail = NULL;

    quadhsm__request__init(&request);
    request.id = 1;
    quadhsm__client_access__init(&access);
    access.roles = roles;
    access.change = (Quadhsm__ClientAccessChange)change;
    request.op_case = QUADHSM__REQUEST__OP_CLIENT_ACCESS;
    request.client_access = &access;
    return descriptor_check(descriptors, &request, &detail);
}

START_TEST(a_client_has_the_roles_of_partitions_only)
{
    ck_assert_int_eq(check_access(0, 0), QH_OK);
    ck_assert_int_eq(check_access(1u << QUADHSM__ROLE__ROLE_PO | 1u << QUADHSM__ROLE__ROLE_CU, 1),
                     QH_OK);
    ck_assert_int_eq(check_access(1u << QUADHSM__ROLE__ROLE_SO, 0), QH_EINVAL);
    ck_assert_int_eq(check_access(1u, 0), QH_EINVAL);
    ck_assert_int_eq(check_access(1u << 31, 0), QH_EINVAL);
    ck_assert_int_eq(check_access(0, 2), QH_EINVAL);
    ck_assert_int_eq(check_access(0, -1), QH_EINVAL);
}
END_TEST

static enum qh_err check_rekey(int method, const char *file, size_t passphrase_size)
{
    static uint8_t passphrase[PIN_SIZE_MAX + 1];
    Quadhsm__NodeRekey rekey;
    Quadhsm__Request request;
    const char *detail = NULL;

    quadhsm__request__init(&request);
    request.id = 1;
    quadhsm__node_rekey__init(&rekey);
    rekey.method = (Quadhsm__UnlockMethod)method;
    rekey.file = (char *)(uintptr_t)file;
    rekey.passphrase = (ProtobufCBinaryData){passphrase_size, passphrase};
    request.op_case = QUADHSM__REQUEST__OP_NODE_REKEY;
    request.node_rekey = &rekey;
    return descriptor_check(descriptors, &request, &detail);
}

START_TEST(a_key_file_has_a_whole_path)
{
    char long_path[5000];

    ck_assert_int_eq(check_rekey(1, "/etc/quadhsm/unlock.key", 0), QH_OK);
    ck_assert_int_eq(check_rekey(1, "", 0), QH_OK);
    ck_assert_int_eq(check_rekey(1, "unlock.key", 0), QH_EINVAL);
    memset(long_path, '/', sizeof long_path);
    long_path[4001] = '\0';
    ck_assert_int_eq(check_rekey(1, long_path, 0), QH_EINVAL);
    long_path[4000] = '\0';
    ck_assert_int_eq(check_rekey(1, long_path, 0), QH_OK);
}
END_TEST

START_TEST(methods_and_passphrases_have_limits)
{
    ck_assert_int_eq(check_rekey(2, "", PIN_SIZE_MAX), QH_OK);
    ck_assert_int_eq(check_rekey(2, "", PIN_SIZE_MAX + 1), QH_EPINRANGE);
    ck_assert_int_eq(check_rekey(3, "", 0), QH_OK);
    ck_assert_int_eq(check_rekey(4, "", 0), QH_EINVAL);
    ck_assert_int_eq(check_rekey(-1, "", 0), QH_EINVAL);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("shape_access");
    TCase *tcase = tcase_create("shape_access");

    tcase_add_test(tcase, a_client_has_the_roles_of_partitions_only);
    tcase_add_test(tcase, a_key_file_has_a_whole_path);
    tcase_add_test(tcase, methods_and_passphrases_have_limits);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
