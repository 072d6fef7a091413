/* The paths below sys/ that need no login. A gateway without a cluster appears as sealed. */
#include "base/clock.h"
#include "gateway/transit/operations.h"

/* Anybody can read these answers, so they do not tell which build this is. */
#define VERSION "quadhsm"

void status_health(struct call *call)
{
    call->status = call->gateway->healthy ? 200 : 503;
    call->bare =
        json_pack("{s:b, s:b, s:b, s:b, s:s, s:s, s:I, s:s}", "initialized", true, "sealed",
                  !call->gateway->healthy, "standby", false, "performance_standby", false,
                  "replication_performance_mode", "disabled", "replication_dr_mode", "disabled",
                  "server_time_utc", (json_int_t)(clock_unix_ms() / 1000), "version", VERSION);
}

void status_seal(struct call *call)
{
    call->bare = json_pack("{s:s, s:b, s:b, s:i, s:i, s:i, s:s, s:s, s:b, s:b, s:s}", "type",
                           "quadhsm", "initialized", true, "sealed", !call->gateway->healthy, "t",
                           0, "n", 0, "progress", 0, "nonce", "", "version", VERSION, "migration",
                           false, "recovery_seal", false, "storage_type", "quadhsm");
}

void status_leader(struct call *call)
{
    call->bare =
        json_pack("{s:b, s:b, s:s, s:s, s:b}", "ha_enabled", false, "is_self", false,
                  "leader_address", "", "leader_cluster_address", "", "performance_standby", false);
}
