/* Defines the exported functions of PKCS#11. This is the one place for work that must happen around
 * every call. */
#include <string.h>

#include "pkcs11/call_log.h"
#include "pkcs11/functions.h"
#include "pkcs11/module.h"

#define PARAMETERS_1(A) A a
#define PARAMETERS_2(A, B) A a, B b
#define PARAMETERS_3(A, B, C) A a, B b, C c
#define PARAMETERS_4(A, B, C, D) A a, B b, C c, D d
#define PARAMETERS_5(A, B, C, D, E) A a, B b, C c, D d, E e
#define PARAMETERS_6(A, B, C, D, E, F) A a, B b, C c, D d, E e, F f
#define PARAMETERS_7(A, B, C, D, E, F, G) A a, B b, C c, D d, E e, F f, G g
#define PARAMETERS_8(A, B, C, D, E, F, G, H) A a, B b, C c, D d, E e, F f, G g, H h
#define PARAMETERS_9(A, B, C, D, E, F, G, H, I) A a, B b, C c, D d, E e, F f, G g, H h, I i
#define PARAMETERS_10(A, B, C, D, E, F, G, H, I, J) A a, B b, C c, D d, E e, F f, G g, H h, I i, J j

#define ARGUMENTS_1 a
#define ARGUMENTS_2 a, b
#define ARGUMENTS_3 a, b, c
#define ARGUMENTS_4 a, b, c, d
#define ARGUMENTS_5 a, b, c, d, e
#define ARGUMENTS_6 a, b, c, d, e, f
#define ARGUMENTS_7 a, b, c, d, e, f, g
#define ARGUMENTS_8 a, b, c, d, e, f, g, h
#define ARGUMENTS_9 a, b, c, d, e, f, g, h, i
#define ARGUMENTS_10 a, b, c, d, e, f, g, h, i, j

#define SECOND(first, second, ...) second
#define SECOND_OF(...) SECOND(__VA_ARGS__, NULL, NULL)

/* The log shows a first argument that is a handle, and a second one that is a mechanism. */
#define CALL_LOG(name, second)                                                               \
    {                                                                                        \
        .function = #name,                                                                   \
        .opens_log = strcmp(#name, "C_Initialize") == 0 || strcmp(#name, "C_Finalize") == 0, \
        .subject = _Generic(a, CK_ULONG                                                      \
                            : &a, default                                                    \
                            : NULL),                                                         \
        .mechanism = _Generic(second, CK_MECHANISM_PTR                                       \
                              : second, default                                              \
                              : NULL),                                                       \
    }

#define DEFINE(name, count, ...)                                            \
    MODULE_API CK_RV name(PARAMETERS_##count(__VA_ARGS__))                  \
    {                                                                       \
        struct call_log log = CALL_LOG(name, SECOND_OF(ARGUMENTS_##count)); \
        CK_RV rv;                                                           \
                                                                            \
        call_log_begin(&log);                                               \
        rv = impl_##name(ARGUMENTS_##count);                                \
        call_log_end(&log, rv);                                             \
        return rv;                                                          \
    }

FUNCTIONS_TABLE(DEFINE)
