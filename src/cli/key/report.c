/* Reports the objects that a command has imported into a partition. See report.h. */
#include "cli/key/report.h"

#include <stdio.h>

#include "base/assert.h"
#include "cli/object/describe.h"

void keyreport_add(struct keyreport *report, struct quadhsm_object *object, bool made)
{
    QH_ASSERT(report->count < KEYREPORT_MAX);
    report->objects[report->count] = object;
    report->made[report->count++] = made;
}

/* Leave only the new objects that cannot be destroyed. The first failure ends the attempts, because
 * each of them may wait for a cluster that does not answer. */
static void take_back(struct keyreport *report, const struct cli *cli, struct quadhsm_token *token)
{
    unsigned destroyed = 0;
    int err = QUADHSM_OK;

    for (unsigned i = report->count; i-- > 0;) {
        if (report->made[i] && err == QUADHSM_OK) {
            err = quadhsm_destroy(token, report->objects[i]->id);
            destroyed += err == QUADHSM_OK ? 1 : 0;
        }
        if (!report->made[i] || err == QUADHSM_OK) {
            quadhsm_object_free(report->objects[i]);
            report->objects[i] = NULL;
        }
    }
    if (err != QUADHSM_OK) {
        (void)fprintf(cli->output.err,
                      "quadhsm: warning: a part of the import stays, because it cannot be "
                      "destroyed (%s); run the command again to complete it\n",
                      quadhsm_error_message(err));
    } else if (destroyed > 0) {
        (void)fprintf(
            cli->output.err,
            "quadhsm: the objects that were imported before the failure are destroyed again\n");
    }
}

static void print_table(const struct keyreport *report, const struct cli *cli)
{
    static const char *const heads[] = {"id",    "label",       "type", "size",
                                        "usage", "check value", "",     NULL};
    struct table table;
    bool any = false;

    table_init(&table, heads);
    for (unsigned i = 0; i < report->count; i++) {
        struct keyinfo info;

        if (report->objects[i] == NULL) {
            continue;
        }
        any = true;
        keyinfo_of(report->objects[i], &info);
        keyinfo_add_cells(&info, &table);
        table_cell(&table, STYLE_PLAIN, "%s", info.check_value[0] != '\0' ? info.check_value : "-");
        table_cell(&table, report->made[i] ? STYLE_GOOD : STYLE_DIM, "%s",
                   report->made[i] ? "imported" : "was there already");
    }
    table_print(&table, &cli->output, 0, any);
}

static void print_json(const struct keyreport *report, const struct cli *cli)
{
    json_t *made = json_array();
    json_t *there = json_array();

    for (unsigned i = 0; i < report->count; i++) {
        struct keyinfo info;

        keyinfo_of(report->objects[i], &info);
        (void)json_array_append_new(report->made[i] ? made : there, keyinfo_json(&info));
    }
    output_json(&cli->output, json_pack("{s:o, s:o}", "imported", made, "present", there));
}

void keyreport_end(struct keyreport *report, const struct cli *cli, struct quadhsm_token *token,
                   int status)
{
    bool stops_libp11 = false;

    if (status != EXIT_DONE) {
        take_back(report, cli, token);
    }
    if (!cli->output.json) {
        print_table(report, cli);
    } else if (status == EXIT_DONE) {
        print_json(report, cli);
    }
    for (unsigned i = 0; i < report->count; i++) {
        stops_libp11 = stops_libp11 || (report->objects[i] != NULL && report->made[i] &&
                                        keyinfo_object_stops_libp11(report->objects[i]));
        quadhsm_object_free(report->objects[i]);
    }
    report->count = 0;
    if (stops_libp11) {
        keyinfo_warn_libp11(&cli->output);
    }
}
