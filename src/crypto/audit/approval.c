/* Defines the statement that officers sign for an approval. */
#include "crypto/audit/approval.h"

#include <stdlib.h>
#include <string.h>

#include "crypto/core/signer.h"

QH_RESULT approval_signed_text(const char *text, bool refuse, struct buffer *ret_signed)
{
    const char *head = refuse ? SIGNER_APPROVAL "no\n" : SIGNER_APPROVAL "yes\n";
    const size_t head_size = strlen(head), text_size = strlen(text);
    uint8_t *both = malloc(head_size + text_size);

    if (both == NULL) {
        return QH_ENOMEM;
    }
    memcpy(both, head, head_size);
    memcpy(both + head_size, text, text_size);
    *ret_signed = (struct buffer){both, head_size + text_size};
    return QH_OK;
}
