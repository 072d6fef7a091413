/* Fuzzes the hello, a member's condition, a relayed report, an offer, the frame reader, and the
 * list of crashes whose entries reports carry. A hello, a condition or an offer is refused, or
 * encodes again to the same bytes, and a report to the same values. A stream yields whole frames
 * within the limit, or an error. */
#include <string.h>

#include "base/assert.h"
#include "node/disk/crash_list.h"
#include "raft-glue/base/report.h"
#include "raft-glue/log/offer.h"
#include "raft-glue/net/frame.h"
#include "raft-glue/net/hello.h"
#include "tests/fuzz/fuzz.h"

#define LIMIT 300u

static void try_hello(struct bytes body)
{
    struct transport_hello hello;
    uint8_t again[HELLO_SIZE_MAX];
    enum qh_err code;

    if (hello_decode(body, &hello, &code) != QH_OK) {
        return;
    }
    QH_ASSERT(hello_encode(&hello, code, again) == body.size);
    QH_ASSERT(memcmp(again, body.base, body.size) == 0);
}

static void try_condition(const uint8_t *data, size_t size)
{
    struct replica_condition condition;
    uint8_t again[CONDITION_SIZE_MAX];
    struct bytes_reader reader;
    struct bytes_writer writer;

    bytes_reader_init(&reader, data, size);
    if (!condition_decode(&reader, &condition)) {
        return;
    }
    bytes_writer_init(&writer, again, sizeof again);
    condition_encode(&condition, &writer);
    QH_ASSERT(writer.size == size - reader.left);
    QH_ASSERT(memcmp(again, data, writer.size) == 0);
}

static void try_row(const uint8_t *data, size_t size)
{
    struct report report, report_again;
    struct report_row row, row_again;
    uint8_t again[REPORT_ROW_SIZE_MAX];
    struct bytes_reader reader;
    struct bytes_writer writer;

    bytes_reader_init(&reader, data, size);
    if (!report_decode_row(&reader, &row, &report)) {
        return;
    }
    QH_ASSERT(row.position < NODES_MAX);
    bytes_writer_init(&writer, again, sizeof again);
    report_encode_row(&row, &report, &writer);
    bytes_reader_init(&reader, again, writer.size);
    QH_ASSERT(report_decode_row(&reader, &row_again, &report_again));
    QH_ASSERT(reader.left == 0);
    QH_ASSERT(row_again.id == row.id && row_again.heard == row.heard);
    QH_ASSERT(report_equal(&report, &report_again));
}

/* Whatever the file says, each quarantine ends in time. */
static void try_crashes(struct bytes bytes)
{
    static struct crash_list list;
    const uint64_t now_unix_s = 1800000000u;
    unsigned others;

    crash_list_decode(bytes, &list);
    QH_ASSERT(list.count <= bytes.size / CRASH_LIST_ENTRY_SIZE);
    if (list.count > 0) {
        const struct crash again = list.entries[0].crash;

        QH_ASSERT(crash_list_add(&list, &again, now_unix_s)->crash.count > 0);
    }
    (void)crash_list_expire(&list, now_unix_s, false);
    (void)crash_list_expire(&list, now_unix_s + CRASH_LIST_KEEP_S, false);
    QH_ASSERT(crash_list_worst(&list, &others).quarantine_ends_unix_s == 0);
}

static void try_offer(struct bytes body)
{
    uint8_t again[OFFER_HEAD_SIZE];
    struct bytes_writer writer;
    struct offer offer;

    if (!offer_decode(body, &offer)) {
        return;
    }
    QH_ASSERT(offer.transaction.size == body.size - OFFER_HEAD_SIZE);
    offer.transaction.size = 0;
    bytes_writer_init(&writer, again, sizeof again);
    offer_encode(&offer, &writer);
    QH_ASSERT(memcmp(again, body.base, sizeof again) == 0);
}

/* The first byte sets the size of the pieces in which the rest is fed to the reader. */
static void try_frames(const uint8_t *data, size_t size)
{
    size_t part = size > 0 ? data[0] + 1u : 1u;
    struct frame_reader reader;

    frame_reader_init(&reader, LIMIT);
    for (size_t at = 1; at < size; at += part) {
        struct bytes input = {.base = data + at, .size = at + part < size ? part : size - at};

        while (input.size > 0) {
            struct bytes body = {0};
            bool whole = false;

            if (frame_reader_take(&reader, &input, &whole, &body) != QH_OK) {
                frame_reader_close(&reader);
                return;
            }
            QH_ASSERT(reader.room <= LIMIT);
            if (whole) {
                QH_ASSERT(body.size >= 1);
                QH_ASSERT(body.size <= LIMIT);
                try_hello(body);
            }
        }
    }
    frame_reader_close(&reader);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    try_hello((struct bytes){.base = data, .size = size});
    try_condition(data, size);
    try_row(data, size);
    try_offer((struct bytes){.base = data, .size = size});
    try_crashes((struct bytes){.base = data, .size = size});
    try_frames(data, size);
    return 0;
}
