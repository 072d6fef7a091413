/* Generates request ids. */
#include "client/core/request_ids.h"

#include <sodium.h>
#include <string.h>

void request_ids_take(struct request_ids *ids, uint8_t ret_id[ONCE_ID_SIZE])
{
    if (ids->left == 0) {
        randombytes_buf(ids->ids, sizeof ids->ids);
        ids->left = REQUEST_IDS_DRAWN;
    }
    memcpy(ret_id, ids->ids[--ids->left], ONCE_ID_SIZE);
}
