/* Defines exported functions that run their implementation as a guest (client/core/guest.h).
 * Thread: any. */
#ifndef QH_CLIENT_API_ENTRY_H
#define QH_CLIENT_API_ENTRY_H

#include "base/shield.h"
#include "client/core/guest.h"
#include "client/quadhsm.h"

/* Returns false, with an error detail, if an assertion has broken the token's handle. */
bool entry_token_works(const struct quadhsm_token *token);

/* These two are only for the macros. */
int entry_end(int result);
void entry_end_failed(const char *function);

/* Define a function that returns @call. It returns @failure if the call cannot begin or end. */
#define ENTRY_DEFINE(type, name, parameters, call, failure) \
    type name parameters                                    \
    {                                                       \
        if (!guest_begin()) {                               \
            return failure;                                 \
        }                                                   \
        if (setjmp(*shield_point()) != 0) {                 \
            entry_end_failed(#name);                        \
            return failure;                                 \
        }                                                   \
        return (type)entry_end((int)(call));                \
    }

/* Define a function without a result, which does nothing unless @condition holds. */
#define ENTRY_DEFINE_VOID(name, type, condition) \
    void name(type a)                            \
    {                                            \
        if (!guest_begin()) {                    \
            return;                              \
        }                                        \
        if (setjmp(*shield_point()) == 0) {      \
            if (condition) {                     \
                impl_##name(a);                  \
            }                                    \
        }                                        \
        guest_end();                             \
    }

#endif
