/* What the parts of qh-ksp share. The first expectation that fails ends the program. */
#ifndef QH_TESTS_PORTS_KSP_HARNESS_H
#define QH_TESTS_PORTS_KSP_HARNESS_H

#include <stdbool.h>
#include <wchar.h>

#include "tests/ports/ksp/table.h"

#define SHA256_SIZE 32u

extern const struct table *ksp;
extern PROV provider;
extern const char *folder; /* with the files that the scenario and this program exchange */

void harness_expect(SECURITY_STATUS got, SECURITY_STATUS wanted, const char *call, int line);
#define EXPECT(status, call) harness_expect(call, status, #call, __LINE__)
#define DONE(call) harness_expect(call, ERROR_SUCCESS, #call, __LINE__)
#define TRUE_THAT(condition) harness_expect((condition) ? 0 : NTE_FAIL, 0, #condition, __LINE__)

struct data {
    BYTE base[4096];
    DWORD size;
};
/* The last parameters of a function that returns data. */
#define INTO(data) (data).base, sizeof(data).base, &(data).size
#define FROM(data) (data).base, (data).size

bool harness_same(const struct data *left, const struct data *right);
struct data harness_read(const char *name);
void harness_write(const char *name, const struct data *data);
bool harness_exists(const char *name);
struct data harness_sha256(const char *text);

KEY harness_open(LPCWSTR name);
KEY harness_make(LPCWSTR algorithm, LPCWSTR name);
/* Sign the SHA-256 of @text, for RSA with PKCS#1 v1.5. */
SECURITY_STATUS harness_sign(KEY key, const char *text, struct data *ret_signature);
SECURITY_STATUS harness_verify(KEY key, const char *text, const struct data *signature);
/* Write a signature as OpenSSL reads it. */
void harness_write_signature(KEY key, const char *name, const struct data *signature);
/* How often EnumKeys lists @name with @algorithm, or with any if that is NULL. */
unsigned harness_count_listed(LPCWSTR name, LPCWSTR algorithm);

/* The groups of calls. tests/ports/run-windows-ksp.sh has made the keys and files that they read.
 */
void objects_test(void);
void operations_test(void);
void failover_run(const char *label);

#endif
