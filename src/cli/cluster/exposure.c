/* `quadhsm cluster exposure` lists what a stolen node had, acknowledges that list, or ends the
 * grace period. */
#include "base/scoped.h"
#include "cli/cluster/commands.h"
#include "cli/cluster/exposure_report.h"
#include "cli/core/ask.h"

static const char listing[] = "listing what is exposed";

static int ask(struct cli *cli, struct cli_request request, const char *doing,
               Quadhsm__Response **ret_page)
{
    request.if_unsupported = "a node runs a version that cannot replace the master key, so nothing "
                             "is marked as exposed: quadhsm cluster status names that node";
    return cli_ask(cli, request, ret_page != NULL ? CLI_RESULT(EXPOSURE) : CLI_ANY_RESULT, doing,
                   ret_page);
}

/* Replace *page, which is NULL at first, by the next one. */
static int turn_page(struct cli *cli, Quadhsm__Response **page)
{
    ANSWER_SCOPED Quadhsm__Response *before = *page;
    Quadhsm__ExposureList list = {.after = {0, NULL}};
    int status;

    if (before != NULL) {
        list.after = before->exposure->next;
    }
    *page = NULL;
    status = ask(cli, CLI_OP(exposure_list, &list), listing, page);
    if (status == EXIT_DONE && (*page)->exposure->next.len > 0 &&
        bytes_compare(wire_span((*page)->exposure->next), wire_span(list.after)) <= 0) {
        return cli_malformed(cli, listing);
    }
    return status;
}

static int run_list(struct cli *cli)
{
    SCOPED(exposure_report_close) struct exposure_report report = {.objects = NULL};
    ANSWER_SCOPED Quadhsm__Response *page = NULL;
    int status = cli_login_auditor(cli);

    if (status != EXIT_DONE) {
        return status;
    }
    do {
        status = turn_page(cli, &page);
        if (status != EXIT_DONE) {
            return status;
        }
        if (exposure_report_add(&report, page->exposure) != QH_OK) {
            return cli_report(cli, QH_ENOMEM, NULL, listing);
        }
    } while (page->exposure->next.len > 0);
    exposure_report_print(&report, &cli->output);
    return EXIT_DONE;
}

static int end_grace(struct cli *cli)
{
    Quadhsm__GraceEnd message = QUADHSM__GRACE_END__INIT;
    int status = ask(cli, CLI_OP(grace_end, &message), "ending the grace period", NULL);

    if (status == EXIT_DONE) {
        output_say(&cli->output, "the grace period has ended");
    }
    return status;
}

static int acknowledge(struct cli *cli)
{
    Quadhsm__ExposureAcknowledge message = QUADHSM__EXPOSURE_ACKNOWLEDGE__INIT;
    int status = ask(cli, CLI_OP(exposure_acknowledge, &message), "acknowledging the list", NULL);

    if (status == EXIT_DONE) {
        output_say(&cli->output, "the list is acknowledged: the marks stay, and the status warns "
                                 "again only after another theft");
    }
    return status;
}

int cluster_run_exposure(struct cli *cli)
{
    bool ends_grace = options_flag(&cli->options, "end-grace");
    bool acknowledges = options_flag(&cli->options, "acknowledge");
    int status;

    if (!ends_grace && !acknowledges) {
        return run_list(cli);
    }
    status = cli_login_so(cli);
    if (status == EXIT_DONE && ends_grace) {
        status = end_grace(cli);
    }
    if (status == EXIT_DONE && acknowledges) {
        status = acknowledge(cli);
    }
    if (status == EXIT_DONE) {
        output_json_only(&cli->output, json_pack("{s:b, s:b}", "grace_ended", (int)ends_grace,
                                                 "acknowledged", (int)acknowledges));
    }
    return status;
}
