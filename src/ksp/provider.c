/* Opens and frees the provider, and refuses the functions that it does not have. */
#include "ksp/provider.h"

#include <stdlib.h>

#include "ksp/functions.h"
#include "ksp/status.h"

#define IGNORE_DEVICE_STATE_FLAG 0x1000u

void provider_base_close(struct opened *opened)
{
    struct provider_base *base = (struct provider_base *)opened;

    buffer_free(&base->use_context);
    buffer_free(&base->window);
}

enum cng_status provider_check(uintptr_t provider, uint32_t flags, uint32_t allowed)
{
    enum cng_status status = opened_check(OPENED_PROVIDER, provider);

    return status != CNG_OK ? status : status_check_flags(flags, allowed);
}

/* This needs neither the configuration nor a node, so a program can list the algorithms
 * of all providers. The name is that under which the DLL was registered. */
enum cng_status ksp_open_provider(uintptr_t *ret_provider, const uint16_t *name, uint32_t flags)
{
    enum cng_status status = status_check_flags(flags, IGNORE_DEVICE_STATE_FLAG);
    struct provider_base *provider;

    entry_note(name);
    if (status != CNG_OK || ret_provider == NULL) {
        return status != CNG_OK ? status : CNG_INVALID_PARAMETER;
    }
    provider = calloc(1, sizeof *provider);
    if (provider == NULL) {
        return CNG_NO_MEMORY;
    }
    provider->opened = (struct opened){.kind = OPENED_PROVIDER, .close = provider_base_close};
    return opened_add(&provider->opened, ret_provider);
}

enum cng_status ksp_free_provider(uintptr_t provider)
{
    return opened_remove(OPENED_PROVIDER, provider);
}

/* ---- windows, notifications and key agreement ---- */

#define UNUSED __attribute__((unused))

static CNG_RESULT refuse(uintptr_t provider)
{
    return opened_check(OPENED_PROVIDER, provider) == CNG_OK ? CNG_NOT_SUPPORTED
                                                             : CNG_INVALID_HANDLE;
}

enum cng_status ksp_prompt_user(uintptr_t provider, UNUSED uintptr_t key,
                                UNUSED const uint16_t *operation, UNUSED uint32_t flags)
{
    return refuse(provider);
}

enum cng_status ksp_notify_change(uintptr_t provider, UNUSED void **event, UNUSED uint32_t flags)
{
    return refuse(provider);
}

enum cng_status ksp_agree_on_secret(uintptr_t provider, UNUSED uintptr_t private_key,
                                    UNUSED uintptr_t public_key, UNUSED uintptr_t *ret_secret,
                                    UNUSED uint32_t flags)
{
    return refuse(provider);
}

enum cng_status ksp_derive_key(uintptr_t provider, UNUSED uintptr_t secret,
                               UNUSED const uint16_t *kdf,
                               UNUSED const struct cng_parameters *parameters,
                               UNUSED uint8_t *output, UNUSED uint32_t room,
                               UNUSED uint32_t *ret_size, UNUSED uint32_t flags)
{
    return refuse(provider);
}

enum cng_status ksp_free_secret(uintptr_t provider, UNUSED uintptr_t secret)
{
    return refuse(provider);
}
