/* Gives a change from the control socket what a client would have sent. See change.h. */
#include "node/change/change.h"

#include <sodium.h>

#include "base/clock.h"
#include "wire/frame.h"

#define LOCAL_MS 60000u

QH_RESULT change_begin_local(struct request *request)
{
    ProtobufCBinaryData *id = &request->message->request_id;
    uint8_t new_id[ONCE_ID_SIZE];

    request->deadline_ms = clock_monotonic_ms() + LOCAL_MS;
    if (id->len == 0) {
        randombytes_buf(new_id, sizeof new_id);
        *id = wire_bytes((struct bytes){new_id, sizeof new_id});
    }
    return id->data != NULL ? QH_OK : QH_ENOMEM;
}
