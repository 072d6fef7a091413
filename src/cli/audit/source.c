/* Reads audit trails from clusters and files. */
#include "cli/audit/source.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "wire/frame.h"

#define PATIENCE_MS 5000u /* for events that are in no block yet */
#define POLL_MS 100u

/* ---- the cluster ---- */

struct walk {
    struct cli *cli;
    audit_take take;
    void *data;
    uint64_t after;
    bool more;
    struct audit_rest *rest;
};

static int take_page(struct walk *walk, const Quadhsm__AuditPage *page, bool last)
{
    int status = EXIT_DONE;

    for (size_t i = 0; i < page->n_blocks && status == EXIT_DONE; i++) {
        walk->after = page->blocks[i]->number;
        status = walk->take(walk->data, page->blocks[i]);
    }
    walk->more = page->more;
    walk->rest->pending = page->pending_count;
    if (page->public_key.len == sizeof walk->rest->public_key) {
        memcpy(walk->rest->public_key, page->public_key.data, page->public_key.len);
    }
    if (status == EXIT_DONE && !page->more && page->end != NULL &&
        (last || page->pending_count == 0)) {
        status = walk->take(walk->data, page->end);
    }
    return status;
}

static int read_page(struct walk *walk, bool last)
{
    Quadhsm__Response *response = NULL;
    Quadhsm__Request request;
    Quadhsm__AuditRead read;
    int status;

    quadhsm__request__init(&request);
    quadhsm__audit_read__init(&read);
    read.after = walk->after;
    request.op_case = QUADHSM__REQUEST__OP_AUDIT_READ;
    request.audit_read = &read;
    status = cli_call(walk->cli, &request, "reading the audit trail", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    status = response->result_case == QUADHSM__RESPONSE__RESULT_AUDIT
                 ? take_page(walk, response->audit, last)
                 : output_fail(&walk->cli->output, QH_EMALFORMED,
                               "use the same version of quadhsm as the nodes",
                               "reading the audit trail");
    wire_message_free(&response->base);
    return status;
}

int audit_source_cluster(struct cli *cli, audit_take take, void *data, struct audit_rest *ret_rest)
{
    const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
    struct walk walk = {.cli = cli, .take = take, .data = data, .rest = ret_rest};
    uint64_t until_ms = clock_monotonic_ms() + PATIENCE_MS;
    bool last = false;
    int status;

    memset(ret_rest, 0, sizeof *ret_rest);
    for (;;) {
        status = read_page(&walk, last);
        if (status != EXIT_DONE || (!walk.more && (last || ret_rest->pending == 0))) {
            return status;
        }
        if (!walk.more) {
            last = clock_monotonic_ms() >= until_ms;
            (void)nanosleep(&pause, NULL);
        }
    }
}

/* ---- the uses of keys, from each node ---- */

struct usage_walk {
    struct cli *cli;
    const char *node;
    audit_take take;
    void *data;
    Quadhsm__UsesRead read;
    bool more;
};

static int take_uses(struct usage_walk *walk, const Quadhsm__UsesPage *page)
{
    int status = EXIT_DONE;

    for (size_t i = 0; i < page->n_blocks && status == EXIT_DONE; i++) {
        const Quadhsm__AuditBlock *block = page->blocks[i];

        if (!block->end) {
            walk->read.after = block->first_event + block->n_events - 1;
        }
        status = walk->take(walk->data, block);
    }
    walk->more = page->more && page->n_blocks > 0;
    return status;
}

/* If the call to the node fails, this sets *ret_err and still returns EXIT_DONE. */
static int read_usage_page(struct usage_walk *walk, enum qh_err *ret_err)
{
    struct cli *cli = walk->cli;
    Quadhsm__Response *response = NULL;
    Quadhsm__Request request;
    int status;

    quadhsm__request__init(&request);
    request.op_case = QUADHSM__REQUEST__OP_USES_READ;
    request.uses_read = &walk->read;
    request.ticket = (ProtobufCBinaryData){.data = cli->so_ticket, .len = cli->so_ticket_size};
    request.ticket_left_ms = cli->so_ticket_left_ms;
    *ret_err = client_call_node(cli->handle, walk->node, &request, &response);
    if (*ret_err != QH_OK) {
        return EXIT_DONE;
    }
    status = response->result_case == QUADHSM__RESPONSE__RESULT_USES
                 ? take_uses(walk, response->uses)
                 : output_fail(&cli->output, QH_EMALFORMED, NULL, "reading the uses of keys of %s",
                               walk->node);
    wire_message_free(&response->base);
    return status;
}

static int read_node(struct cli *cli, const char *node, uint64_t since_unix_ms, audit_take take,
                     void *data, bool *ret_missing)
{
    struct usage_walk walk = {.cli = cli, .node = node, .take = take, .data = data, .more = true};
    enum qh_err err = QH_OK;
    int status = EXIT_DONE;

    quadhsm__uses_read__init(&walk.read);
    walk.read.since_unix_ms = since_unix_ms;
    while (status == EXIT_DONE && err == QH_OK && walk.more) {
        status = read_usage_page(&walk, &err);
    }
    if (err != QH_OK) {
        (void)fprintf(cli->output.err,
                      "quadhsm: the uses of keys at node %s are missing here: %s\n", node,
                      err_message(err));
        *ret_missing = true;
    }
    return status;
}

/* Return true for the first entry of each node, because a node may have several addresses. */
static bool is_first(const struct quadhsm_endpoint *nodes, size_t index)
{
    for (size_t i = 0; i < index; i++) {
        if (strcmp(nodes[i].node, nodes[index].node) == 0) {
            return false;
        }
    }
    return nodes[index].node[0] != '\0';
}

int audit_source_usage(struct cli *cli, uint64_t since_unix_ms, audit_take take, void *data,
                       bool *ret_missing)
{
    struct quadhsm_endpoint *nodes = NULL;
    size_t count = 0;
    int err = quadhsm_endpoints(cli->handle, true, &nodes, &count);
    int status = err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "looking for the nodes");

    *ret_missing = false;
    for (size_t i = 0; i < count && status == EXIT_DONE; i++) {
        if (is_first(nodes, i)) {
            status = read_node(cli, nodes[i].node, since_unix_ms, take, data, ret_missing);
        }
    }
    free(nodes);
    return status;
}

/* ---- files ---- */

static int damaged(struct cli *cli, const char *path, const char *detail)
{
    return output_fail(&cli->output, QH_ECORRUPT, detail, "reading %s", path);
}

/* Pass the next block to @take. At the end of the file, sets *ret_end and returns EXIT_DONE. */
static int read_block(struct cli *cli, const char *path, FILE *file, audit_take take, void *data,
                      bool *ret_end)
{
    static uint8_t bytes[WIRE_FRAME_SIZE_MAX];
    struct bytes_reader reader;
    ProtobufCMessage *message;
    uint8_t head[4];
    size_t got = fread(head, 1, sizeof head, file);
    uint32_t size;
    int status;

    if (got == 0 && feof(file) != 0) {
        *ret_end = true;
        return EXIT_DONE;
    }
    bytes_reader_init(&reader, head, got);
    size = bytes_read_u32(&reader);
    if (reader.failed || size == 0 || size > sizeof bytes || fread(bytes, 1, size, file) != size) {
        return damaged(cli, path, "the file was cut off or changed in the middle of a block");
    }
    if (wire_unpack(&quadhsm__audit_block__descriptor, (struct bytes){bytes, size}, &message) !=
        QH_OK) {
        return damaged(cli, path, "a block cannot be read: the file was changed");
    }
    status = take(data, (const Quadhsm__AuditBlock *)message);
    wire_message_free(message);
    return status;
}

int audit_source_file(struct cli *cli, const char *path, audit_take take, void *data)
{
    char magic[sizeof AUDIT_FILE_MAGIC - 1];
    FILE *file = fopen(path, "re");
    bool end = false;
    int status = EXIT_DONE;

    if (file == NULL) {
        return output_fail(&cli->output, errno == ENOENT ? QH_ENOTFOUND : QH_EIO, strerror(errno),
                           "reading %s", path);
    }
    if (fread(magic, 1, sizeof magic, file) != sizeof magic ||
        (memcmp(magic, AUDIT_FILE_MAGIC, sizeof magic) != 0 &&
         memcmp(magic, AUDIT_FILE_MAGIC_1, sizeof magic) != 0)) {
        status =
            damaged(cli, path, "it is not an audit trail; `quadhsm audit export FILE` writes one");
    }
    while (status == EXIT_DONE && !end) {
        status = read_block(cli, path, file, take, data, &end);
    }
    (void)fclose(file);
    return status;
}
