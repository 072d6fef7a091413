/* Records clients and faults as a game day of quadhsm-chaos does. The drill causes the faults
 * itself, because it must know their moments exactly and cuts the network without root. */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "tests/drill/drill.h"
#include "tests/lib/driver.h"

/* A separate source address keeps the client out of the search for the application's node. The
 * client changes no PIN, because hashing PINs would disturb the measured gaps. */
static bool add_client(struct drill *drill, const char *name, const char *source, bool module)
{
    struct plan_workload *plan = &drill->history.plan;
    struct plan_client *client = &plan->clients[plan->client_count++];

    *client = (struct plan_client){
        .config = stage_client_config(&drill->stage, STAGE_RECORDED, name, NULL, source),
        .pin_file = stage_path(&drill->stage, "pin/co"),
        .module = module ? driver_format("%s", drill->stage.module) : NULL,
        .processes = 1,
        .threads = 3,
        .rate = 20};
    (void)snprintf(client->name, sizeof client->name, "%s", name);
    return client->config != NULL;
}

bool drill_history_start(struct drill *drill)
{
    struct drill_history *history = &drill->history;
    struct workload_options options = {.plan = &history->plan, .program = drill->stage.recorder};

    history->plan.partition = driver_format(STAGE_RECORDED);
    history->folder = stage_path(&drill->stage, DRILL_HISTORY);
    options.folder = history->folder;
    return add_client(drill, "east", "127.0.1.103", true) &&
           add_client(drill, "west", "127.0.2.103", false) &&
           workload_start(&options, &history->workload) == QH_OK;
}

void drill_history_fault_begin(struct drill *drill, enum fault_kind kind, const char *target)
{
    drill->history.fault = kind;
    drill->history.target = target;
    drill->history.fault_ms = clock_unix_ms();
}

void drill_history_fault_end(struct drill *drill)
{
    struct drill_history *history = &drill->history;

    if (history->target != NULL) {
        fault_log(workload_faults(history->workload), history->fault, history->target, "",
                  history->fault_ms);
        history->target = NULL;
    }
}

void drill_history_close(struct drill *drill)
{
    workload_free(drill->history.workload);
    for (unsigned i = 0; i < drill->history.plan.client_count; i++) {
        free(drill->history.plan.clients[i].config);
        free(drill->history.plan.clients[i].pin_file);
        free(drill->history.plan.clients[i].module);
    }
    free(drill->history.plan.partition);
    free(drill->history.folder);
}
