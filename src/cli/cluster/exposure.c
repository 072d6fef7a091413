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

static int read_pages(struct cli *cli, struct exposure_report *report)
{
    Quadhsm__ExposureList list = {.after = {0, NULL}};

    do {
        struct bytes before = wire_span(list.after);
        Quadhsm__Response *answer = NULL;
        int status = ask(cli, CLI_OP(exposure_list, &list), listing, &answer);

        if (status != EXIT_DONE) {
            return status;
        }
        list.after = answer->exposure->next;
        if (exposure_report_add(report, answer) != QH_OK) {
            return cli_report(cli, QH_ENOMEM, NULL, listing);
        }
        if (list.after.len > 0 && bytes_compare(wire_span(list.after), before) <= 0) {
            return cli_malformed(cli, listing);
        }
    } while (list.after.len > 0);
    return EXIT_DONE;
}

static int run_list(struct cli *cli)
{
    SCOPED(exposure_report_close) struct exposure_report report = {.objects = NULL};
    int status = cli_login_auditor(cli);

    if (status == EXIT_DONE) {
        status = read_pages(cli, &report);
    }
    if (status == EXIT_DONE) {
        exposure_report_print(&report, &cli->output);
    }
    return status;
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
