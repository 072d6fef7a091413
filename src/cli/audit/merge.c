/* Chooses the next event among the lanes. */
#include "cli/audit/merge.h"

#include <stdlib.h>

#include "wire/frame.h"

QH_RESULT audit_merge_put(struct spool *spool, const Quadhsm__AuditEvent *event)
{
    SCOPED(wire_frame_free) struct buffer frame = {0};
    enum qh_err err = wire_pack(&event->base, &frame);

    return err == QH_OK ? spool_write(spool, buffer_bytes(frame)) : err;
}

static QH_RESULT load_head(struct audit_lane *lane)
{
    uint8_t header[FRAME_HEADER_SIZE], *body;
    ProtobufCMessage *message;
    size_t size;
    enum qh_err err = spool_read(lane->spool, lane->at, header, sizeof header);

    if (err == QH_OK) {
        err = wire_header_read(header, WIRE_FRAME_SIZE_MAX, &size);
    }
    if (err != QH_OK) {
        return err;
    }
    body = malloc(size);
    err = body != NULL ? spool_read(lane->spool, lane->at + sizeof header, body, size) : QH_ENOMEM;
    if (err == QH_OK) {
        err = wire_unpack_whole(&quadhsm__audit_event__descriptor, (struct bytes){body, size},
                                &message);
    }
    if (err == QH_OK) {
        lane->head = (Quadhsm__AuditEvent *)message;
        lane->at += sizeof header + size;
    }
    free(body);
    return err;
}

static uint64_t time_of(const struct audit_lane *lane)
{
    return lane->head != NULL ? lane->head->unix_ms : lane->read_unix_ms;
}

QH_RESULT audit_merge_next(struct audit_lane *lanes, size_t count, size_t *ret_index)
{
    size_t first = count;

    for (size_t i = 0; i < count; i++) {
        struct audit_lane *lane = &lanes[i];
        enum qh_err err = lane->head == NULL && lane->at < lane->end ? load_head(lane) : QH_OK;

        if (err != QH_OK) {
            return err;
        }
        if ((lane->head != NULL || lane->open) &&
            (first == count || time_of(lane) < time_of(&lanes[first]))) {
            first = i;
        }
    }
    *ret_index = first;
    return QH_OK;
}

void audit_merge_drop(struct audit_lane *lane)
{
    if (lane->head != NULL) {
        wire_message_free(&lane->head->base);
        lane->head = NULL;
    }
}
