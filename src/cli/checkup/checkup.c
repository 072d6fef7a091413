/* Runs the checks in the order in which an application would meet the faults. */
#include "cli/checkup/checkup.h"

#include "cli/checkup/folder.h"
#include "cli/checkup/nodes.h"
#include "client/api/client.h"

/* The handle gets no cache, because a cache that root wrote would be useless to the application.
 * Returns true if no node can be reached. Owns: @config. */
static bool check_client(struct cli *cli, struct checkup_report *report,
                         struct client_config *config)
{
    static struct survey survey; /* too large for the stack */
    MEMORY_SCOPED char *cache = config->cache;
    bool unreachable = false;
    enum qh_err err;

    config->cache = NULL;
    err = client_open_config(config, &cli->handle);
    if (err == QH_OK) {
        checkup_folder_certificate(report, config, SSL_CTX_get0_certificate(cli->handle->context));
        checkup_folder_cache(report, cache);
        survey_run(&survey, cli->handle, cache);
        checkup_nodes_judge(report, &survey, config);
        unreachable = checkup_nodes_unreachable(&survey);
        survey_close(&survey);
    } else {
        checkup_report_add(report, err == QH_ETLS ? "file" : "configuration", FINDING_CRITICAL,
                           err == QH_ETLS ? "copy the whole folder that `quadhsm client enroll` "
                                            "made, or correct this file"
                                          : "correct the configuration",
                           "%s: %s", err_message(err), quadhsm_error_detail());
        client_config_free(config);
    }
    return unreachable;
}

int checkup_run(struct cli *cli)
{
    struct checkup_report report = {.checks = json_array(), .worst = FINDING_OK};
    struct client_config *config;
    bool unreachable = false;

    checkup_folder_user(&report);
    config = checkup_folder_config(&report, options_text(&cli->options, "config"));
    if (config != NULL && checkup_folder_files(&report, config)) {
        unreachable = check_client(cli, &report, config);
    } else {
        client_config_free(config);
    }
    checkup_report_print(&report, &cli->output);
    return report.worst != FINDING_CRITICAL ? EXIT_DONE
           : unreachable                    ? EXIT_UNREACHABLE
                                            : EXIT_FAILED;
}
