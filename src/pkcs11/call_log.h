/* Logs the module's calls: the reason of each failure that its code does not explain, and each call
 * if QUADHSM_LOG asks for a trace. The code that knows a reason passes it to client/core/reason.h.
 *
 * Thread: any, without the module's lock. */
#ifndef QH_PKCS11_CALL_LOG_H
#define QH_PKCS11_CALL_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cryptoki.h"

/* Of the arguments, only these are shown. Even a size can tell something about a PIN. */
struct call_log {
    const char *function;
    bool opens_log;                /* the call may run while no handle of the library is open */
    const CK_ULONG *subject;       /* the session or slot, or NULL */
    const CK_MECHANISM *mechanism; /* may be NULL or misaligned */
    uint64_t begun_ns;             /* 0 without a trace */
};

void call_log_begin(struct call_log *call);
void call_log_end(const struct call_log *call, CK_RV rv);

#endif
