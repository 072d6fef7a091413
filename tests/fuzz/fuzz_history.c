/* Fuzzes a line of a history, a fault, and an answer of a gateway. A parsed line must survive a
 * round trip through writing and reading. */
#include <string.h>

#include "base/assert.h"
#include "history/faults.h"
#include "history/line.h"
#include "history/remote.h"
#include "tests/fuzz/fuzz.h"

static void read_fault(const uint8_t *data, size_t size)
{
    const char *why = NULL;
    struct fault fault;

    if (faults_parse((const char *)data, size, &fault, &why) == QH_OK) {
        QH_ASSERT(fault.start_us <= fault.end_us);
        QH_ASSERT(strlen(fault.fault) < FAULT_TEXT_ROOM && strlen(fault.target) < FAULT_TEXT_ROOM);
    } else {
        QH_ASSERT(why != NULL);
    }
}

static void read_reply(const uint8_t *data, size_t size)
{
    struct reply reply;

    if (reply_read((struct bytes){data, size}, &reply) == REPLY_WHOLE) {
        QH_ASSERT(reply.body.base > data && reply.body.base + reply.body.size == data + size);
        QH_ASSERT(reply_read((struct bytes){data, size - 1}, &reply) == REPLY_PARTIAL);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char text[LINE_SIZE_MAX];
    struct line line, again;
    const char *why = NULL;
    size_t text_size;

    read_fault(data, size);
    read_reply(data, size);
    if (line_read((const char *)data, size, &line, &why) != QH_OK) {
        QH_ASSERT(why != NULL);
        return 0;
    }
    QH_ASSERT(line_write(&line, text, &text_size) == QH_OK);
    QH_ASSERT(line_read(text, text_size - 1, &again, &why) == QH_OK);
    QH_ASSERT(line.is_run == again.is_run);
    QH_ASSERT(line.is_run ? line.run.run == again.run.run
                          : line.call.start_us == again.call.start_us &&
                                tag_equal(line.call.key, again.call.key));
    return 0;
}
