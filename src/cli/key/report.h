/* Collects the objects of an import: those that it has made, and those that were already there.
 * It reports them if the import succeeds, and takes the new ones back if it fails. */
#ifndef QH_CLI_KEY_REPORT_H
#define QH_CLI_KEY_REPORT_H

#include "cli/core/cli.h"
#include "cli/keyfile/keyfile.h"

#define KEYREPORT_MAX (2 * KEYFILE_KEYS_MAX + KEYFILE_CERTIFICATES_MAX)

/* All zero at first. */
struct keyreport {
    struct quadhsm_object *objects[KEYREPORT_MAX]; /* NULL: taken back */
    bool made[KEYREPORT_MAX];
    unsigned count;
};

/* Owns: @report owns @object until keyreport_end(). */
void keyreport_add(struct keyreport *report, struct quadhsm_object *object, bool made);
/* Print the report and release it. If @status is a failure, destroy the new objects first, and
 * print only those that remain, or nothing with --json. */
void keyreport_end(struct keyreport *report, const struct cli *cli, struct quadhsm_token *token,
                   int status);

#endif
