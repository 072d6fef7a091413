/* Reads audit trails from clusters and files. */
#include "cli/audit/source.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/distance.h"
#include "cli/core/ask.h"

/* For events that are in no block yet. The leader looks for them once a second, and a block takes
 * three round trips from there to this command. */
#define PATIENCE_MS 5000u
_Static_assert(PATIENCE_MS >= 1000 + DISTANCE_FARTHEST_MS(3), "too short for far nodes");
#define POLL_MS 100u

/* ---- the cluster ---- */

struct walk {
    struct cli *cli;
    audit_take take;
    void *data;
    Quadhsm__AuditRead read;
    bool more;
    uint64_t pending;
};

static int take_page(struct walk *walk, const Quadhsm__AuditPage *page, bool last)
{
    int status = EXIT_DONE;

    for (size_t i = 0; i < page->n_blocks && status == EXIT_DONE; i++) {
        walk->read.after = page->blocks[i]->number;
        status = walk->take(walk->data, page->blocks[i]);
    }
    walk->more = page->more;
    walk->pending = page->pending_count;
    if (status == EXIT_DONE && !page->more && page->end != NULL &&
        (last || page->pending_count == 0)) {
        status = walk->take(walk->data, page->end);
    }
    return status;
}

static int read_page(struct walk *walk, bool last)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = cli_ask(walk->cli, CLI_OP(audit_read, &walk->read), CLI_RESULT(AUDIT),
                         "reading the audit trail", &answer);

    return status == EXIT_DONE ? take_page(walk, answer->audit, last) : status;
}

int audit_source_cluster(struct cli *cli, audit_take take, void *data, uint64_t *ret_pending)
{
    const struct timespec pause = {.tv_nsec = POLL_MS * 1000000L};
    struct walk walk = {.cli = cli, .take = take, .data = data, .read = {.jumps = true}};
    uint64_t until_ms = clock_monotonic_ms() + PATIENCE_MS;
    bool last = false;
    int status;

    for (;;) {
        status = read_page(&walk, last);
        if (status != EXIT_DONE || (!walk.more && (last || walk.pending == 0))) {
            *ret_pending = walk.pending;
            return status;
        }
        if (!walk.more) {
            last = clock_monotonic_ms() >= until_ms;
            (void)nanosleep(&pause, NULL);
        }
    }
}

/* ---- the uses of keys, from each node ---- */

/* Pass the blocks of @page to @take, and set @read to continue after them. */
static int take_uses(const Quadhsm__UsesPage *page, audit_take take, void *data,
                     Quadhsm__UsesRead *read)
{
    int status = EXIT_DONE;

    for (size_t i = 0; i < page->n_blocks && status == EXIT_DONE; i++) {
        const Quadhsm__AuditBlock *block = page->blocks[i];

        if (!block->end) {
            read->after = block->first_event + block->n_events - 1;
        }
        status = take(data, block);
    }
    return status;
}

static int read_node(struct cli *cli, const char *node, uint64_t since_unix_ms, audit_take take,
                     void *data)
{
    Quadhsm__UsesRead read = {.since_unix_ms = since_unix_ms};
    struct cli_request request = CLI_OP(uses_read, &read);
    int status = EXIT_DONE;

    request.node = node;
    for (bool more = true; more && status == EXIT_DONE;) {
        ANSWER_SCOPED Quadhsm__Response *answer = NULL;
        enum qh_err err = cli_try(cli, request, CLI_RESULT(USES), &answer);

        if (err != QH_OK) {
            (void)fprintf(cli->output.err,
                          "quadhsm: the uses of keys at node %s are missing here: %s\n", node,
                          err_message(err));
            break;
        }
        status = take_uses(answer->uses, take, data, &read);
        more = answer->uses->more && answer->uses->n_blocks > 0;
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

int audit_source_usage(struct cli *cli, uint64_t since_unix_ms, audit_take take, void *data)
{
    struct quadhsm_endpoint *nodes = NULL;
    size_t count = 0;
    int err = quadhsm_endpoints(cli->handle, true, &nodes, &count);
    int status = err == QUADHSM_OK ? EXIT_DONE : cli_fail(cli, err, "looking for the nodes");

    for (size_t i = 0; i < count && status == EXIT_DONE; i++) {
        if (is_first(nodes, i)) {
            status = read_node(cli, nodes[i].node, since_unix_ms, take, data);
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
