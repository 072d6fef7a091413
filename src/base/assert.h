/* Assertions that are always on, for programmer errors only. Bytes from the network, the disk or
 * the log get errors, because an assertion on a committed entry would stop every node at once. */
#ifndef QH_BASE_ASSERT_H
#define QH_BASE_ASSERT_H

/* Assert one condition at a time, so that the message says which one failed. */
#define QH_ASSERT(condition) \
    ((condition) ? (void)0 : base_assert_fail(#condition, __FILE__, __LINE__, __func__))

/* Print to stderr and abort. In a call of the client library or the PKCS#11 module, fail the call
 * instead (base/shield.h). */
_Noreturn void base_assert_fail(const char *expression, const char *file, int line,
                                const char *function);

#endif
