/* What the handle of a provider stands for. All handles of a process share one connection. */
#ifndef QH_KSP_PROVIDER_H
#define QH_KSP_PROVIDER_H

#include "base/buffer.h"
#include "ksp/opened.h"

/* The start of a provider and of a key. It has the properties that are meant for windows, which
 * the provider never shows. Callers may still set them and read them back. */
struct provider_base {
    struct opened opened;
    struct buffer use_context, window; /* the base is NULL until they are set */
};

void provider_base_close(struct opened *opened);

/* Errors: CNG_INVALID_HANDLE, and those of status_check_flags(). */
CNG_RESULT provider_check(uintptr_t provider, uint32_t flags, uint32_t allowed);

#endif
