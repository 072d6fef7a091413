/* Fuzzes an exported audit trail. An input is a public key and then the file, so that the corpus
 * has real exports, whose mutations pass the first signatures. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "cli/audit/file.h"
#include "cli/audit/verify_file.h"
#include "tests/fuzz/fuzz.h"

struct run {
    struct output output;
    struct audit_chains chains;
};

static void see(void *data, const Quadhsm__AuditEvent *event)
{
    QH_ASSERT(data == NULL && event->operation != NULL && event->node != NULL);
}

static int judge(struct run *run, enum qh_err err)
{
    QH_ASSERT(err == QH_OK || run->chains.problem[0] != '\0');
    return err == QH_OK ? EXIT_DONE : audit_chains_fail(&run->chains, &run->output, err);
}

static int take(void *data, const Quadhsm__AuditBlock *block)
{
    struct run *run = data;

    return judge(run, audit_chains_add(&run->chains, block, see, NULL));
}

/* Each part of an accepted file has its signed end, and each member is there or is missed. */
static void check_accepted(const struct audit_chains *chains)
{
    QH_ASSERT(chains->trail.ended);
    for (size_t i = 0; i < chains->nodes.count; i++) {
        const struct audit_node *node = &chains->nodes.list[i];
        struct audit_missing missing;
        bool missed = audit_missing_find(&chains->nodes, node, &missing);

        QH_ASSERT(node->uses != NULL ? node->uses->ended : missed || !node->member);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct run run = {.chains = {.public = data}};
    char *said = NULL;
    size_t said_size;
    FILE *file;
    int status;

    if (size <= AUDIT_PUBLIC_SIZE) {
        return 0;
    }
    file = fmemopen((void *)(uintptr_t)(data + AUDIT_PUBLIC_SIZE), size - AUDIT_PUBLIC_SIZE, "r");
    run.output.err = open_memstream(&said, &said_size);
    QH_ASSERT(file != NULL && run.output.err != NULL);
    status = audit_file_read(file, "file", &run.output, take, &run);
    if (status == EXIT_DONE) {
        status = judge(&run, audit_chains_end(&run.chains));
    }
    if (status == EXIT_DONE) {
        check_accepted(&run.chains);
    }
    (void)fclose(file);
    (void)fclose(run.output.err);
    QH_ASSERT((status == EXIT_DONE) == (said_size == 0));
    free(said);
    audit_chains_close(&run.chains);
    return 0;
}
