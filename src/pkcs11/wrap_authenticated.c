/* C_WrapKeyAuthenticated, C_UnwrapKeyAuthenticated: AES-GCM and AES-CCM with associated data. The
 * tag is separate from the wrapped key (PKCS#11 v3.2, "AES-GCM Authenticated Wrap / Unwrap"). */
#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"
#include "pkcs11/operation.h"
#include "pkcs11/wrap.h"

#define TAG_SIZE_MAX 16u
#define ROOM (MECH_WRAP_SIZE_MAX + TAG_SIZE_MAX)

static size_t tag_size(const struct mechanism *mechanism)
{
    return mechanism->params.tag_bits / 8;
}

/* ---- C_WrapKeyAuthenticated ---- */

/* The node's answer is the wrapped key and then the tag. @both has it unless the caller's room was
 * too small. */
static CKR_RESULT give(const struct mechanism *mechanism, const uint8_t *both, size_t both_size,
                       CK_BYTE *out, CK_ULONG *out_size)
{
    size_t size = both_size - tag_size(mechanism);
    CK_RV rv;

    if (operation_answer_size(out, out_size, size, size, &rv)) {
        return rv;
    }
    memcpy(out, both, size);
    memcpy(mechanism->aead.tag, both + size, tag_size(mechanism));
    wrap_give_iv(mechanism);
    template_set_ulong(out_size, (CK_ULONG)size);
    return CKR_OK;
}

/* The node learns the caller's room, so that a size query spends no approval. */
static CKR_RESULT wrap(struct session *session, struct mechanism *mechanism,
                       CK_OBJECT_HANDLE wrapping_key, CK_OBJECT_HANDLE key, CK_BYTE *out,
                       CK_ULONG *out_size)
{
    CK_ULONG room = out != NULL ? template_get_ulong(out_size) : 0;
    CK_ULONG made = room < MECH_WRAP_SIZE_MAX ? room + (CK_ULONG)tag_size(mechanism) : ROOM;
    MEMORY_SCOPED CK_BYTE *both = malloc(ROOM);
    struct wrapping what = {wrapping_key, key, NULL, NULL, both, &made};
    CK_RV rv = CKR_HOST_MEMORY;

    if (both != NULL) {
        rv = wrap_with(session, mechanism, &what);
    }
    if (rv == CKR_OK || rv == CKR_BUFFER_TOO_SMALL) {
        rv = made >= tag_size(mechanism) && made <= ROOM
                 ? give(mechanism, both, made, out, out_size)
                 : ckr_wrong_size();
    }
    return rv;
}

CK_RV impl_C_WrapKeyAuthenticated(struct session *session, CK_MECHANISM_PTR mechanism,
                                  CK_OBJECT_HANDLE wrapping_key, CK_OBJECT_HANDLE key,
                                  CK_BYTE_PTR aad, CK_ULONG aad_size, CK_BYTE_PTR wrapped,
                                  CK_ULONG_PTR wrapped_size)
{
    SCOPED(mechanism_close) struct mechanism opened = {0};
    CK_RV rv =
        wrapped_size == NULL
            ? CKR_ARGUMENTS_BAD
            : mechanism_open_authenticated(mechanism, (struct bytes){aad, aad_size}, &opened);

    return rv == CKR_OK ? wrap(session, &opened, wrapping_key, key, wrapped, wrapped_size) : rv;
}

/* ---- C_UnwrapKeyAuthenticated ---- */

static CKR_RESULT unwrap(struct session *session, const struct mechanism *mechanism,
                         const CK_ATTRIBUTE *list, CK_ULONG count, struct unwrapping *what)
{
    struct bytes wrapped = what->wrapped;
    MEMORY_SCOPED uint8_t *both = NULL;

    if (wrapped.size > WRAPPED_SIZE_MAX) {
        return CKR_WRAPPED_KEY_LEN_RANGE;
    }
    both = malloc(wrapped.size + tag_size(mechanism));
    if (both == NULL) {
        return CKR_HOST_MEMORY;
    }
    memcpy(both, wrapped.base, wrapped.size);
    memcpy(both + wrapped.size, mechanism->aead.tag, tag_size(mechanism));
    what->wrapped = (struct bytes){both, wrapped.size + tag_size(mechanism)};
    return unwrap_with(session, mechanism, list, count, what);
}

CK_RV impl_C_UnwrapKeyAuthenticated(struct session *session, CK_MECHANISM_PTR mechanism,
                                    CK_OBJECT_HANDLE unwrapping_key, CK_BYTE_PTR wrapped,
                                    CK_ULONG wrapped_size, CK_ATTRIBUTE_PTR list, CK_ULONG count,
                                    CK_BYTE_PTR aad, CK_ULONG aad_size, CK_OBJECT_HANDLE_PTR key)
{
    struct unwrapping what = {unwrapping_key, {wrapped, wrapped_size}, {.count = 0}, key};
    SCOPED(mechanism_close) struct mechanism opened = {0};
    CK_RV rv =
        wrapped == NULL || key == NULL
            ? CKR_ARGUMENTS_BAD
            : mechanism_open_authenticated(mechanism, (struct bytes){aad, aad_size}, &opened);

    return rv == CKR_OK ? unwrap(session, &opened, list, count, &what) : rv;
}
