/* Selects audit events by the filter options. */
#include "cli/audit/filter.h"

#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/duration.h"
#include "wire/operation.h"

const struct option_spec audit_filter_options[] = {AUDIT_FILTER_OPTIONS, OPT_END};

bool audit_filter_time(const char *text, uint64_t now_unix_ms, uint64_t *ret_unix_ms)
{
    static const char *const forms[] = {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M",
                                        "%Y-%m-%d %H:%M", "%Y-%m-%d"};
    uint32_t ago_s;

    if (duration_parse(text, &ago_s)) {
        *ret_unix_ms = now_unix_ms - (uint64_t)ago_s * 1000u;
        return true;
    }
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        struct tm parts = {0};
        const char *rest = strptime(text, forms[i], &parts);
        uint64_t ms = 0;
        struct tm zone = {0};

        if (i == 0 && rest != NULL && *rest == '.') {
            for (unsigned worth = 100; *++rest >= '0' && *rest <= '9'; worth /= 10) {
                ms += (uint64_t)(*rest - '0') * worth;
            }
        }
        rest = i == 0 && rest != NULL ? strptime(rest, "%z", &zone) : rest;
        if (rest != NULL && *rest == '\0' && timegm(&parts) >= zone.tm_gmtoff) {
            *ret_unix_ms = (uint64_t)(timegm(&parts) - zone.tm_gmtoff) * 1000u + ms;
            return true;
        }
    }
    return false;
}

static int read_time(struct cli *cli, const char *option, uint64_t otherwise, uint64_t *ret_unix_ms)
{
    const char *text = options_text(&cli->options, option);

    *ret_unix_ms = otherwise;
    if (text != NULL && !audit_filter_time(text, clock_unix_ms(), ret_unix_ms)) {
        return output_misuse(&cli->output,
                             "--%s %s is not a time: write 2026-01-31, \"2026-01-31 12:00\", or 2h",
                             option, text);
    }
    return EXIT_DONE;
}

static int read_role(struct cli *cli, int *ret_role)
{
    const char *text = options_text(&cli->options, "role");

    *ret_role = text != NULL ? (int)cli_role_of(text) : -1;
    return *ret_role != QUADHSM__ROLE__ROLE_NONE
               ? EXIT_DONE
               : output_misuse(&cli->output,
                               "\"%s\" is not a role: write so, auditor, monitor, po, co or cu",
                               text);
}

int audit_filter_read(struct cli *cli, struct audit_filter *ret_filter)
{
    struct audit_filter filter = {
        .client = options_text(&cli->options, "client"),
        .user = options_text(&cli->options, "by-user"),
        .partition = options_text(&cli->options, "partition"),
        .operation = options_text(&cli->options, "operation"),
        .key = options_text(&cli->options, "key"),
        .refused = options_flag(&cli->options, "refused"),
    };
    int status = read_time(cli, "since", 0, &filter.since_unix_ms);

    if (status == EXIT_DONE) {
        status = read_time(cli, "until", UINT64_MAX, &filter.until_unix_ms);
    }
    if (status == EXIT_DONE) {
        status = read_role(cli, &filter.role);
    }
    filter.chooses = filter.client != NULL || filter.user != NULL || filter.partition != NULL ||
                     filter.operation != NULL || filter.key != NULL || filter.refused ||
                     filter.role >= 0 || filter.since_unix_ms > 0 ||
                     filter.until_unix_ms < UINT64_MAX;
    keyref_read(filter.key != NULL ? filter.key : "", &filter.keys.ref);
    *ret_filter = filter;
    return status;
}

/* The usage logs have the uses, the refusals of logins and changes, and backups and unlocks without
 * a majority. A list of changes of the cluster waits for no node unless it asks for refusals. */
bool audit_filter_wants_usage(const struct audit_filter *filter)
{
    static const char *const uses[] = {
        "sign",       "verify",           "encrypt",           "decrypt",           "read_value",
        "uses_gap",   "credential_login", "partition_delete",  "backup_read",       "node_key",
        "node_rekey", "node_unlock",      "node_unlock_share", "node_clear_crashes"};
    bool wants = filter->operation == NULL || filter->refused;

    for (size_t i = 0; !wants && i < sizeof uses / sizeof uses[0]; i++) {
        wants = strcmp(filter->operation, uses[i]) == 0;
    }
    for (unsigned i = 0; !wants && i < quadhsm__request__descriptor.n_fields; i++) {
        const struct operation *operation =
            operation_find(quadhsm__request__descriptor.fields[i].id);

        wants = operation != NULL && operation->partition != OPERATION_PARTITION_IGNORED &&
                strcmp(filter->operation, operation->name) == 0;
    }
    return wants;
}

static bool is_same(const char *wanted, const char *found)
{
    return wanted == NULL || strcmp(wanted, found) == 0;
}

/* Hide anchor events by default, because they are numerous and serve only the check. */
static bool is_noise(const struct audit_filter *filter, const Quadhsm__AuditEvent *event)
{
    return filter->operation == NULL && strcmp(event->operation, "uses_anchor") == 0;
}

/* An older node has recorded the votes of officers without a role. */
static int role_of(const Quadhsm__AuditEvent *event)
{
    return event->role == QUADHSM__ROLE__ROLE_NONE && event->user[0] != '\0' &&
                   strcmp(event->operation, "approval_sign") == 0
               ? QUADHSM__ROLE__ROLE_SO
               : (int)event->role;
}

bool audit_filter_may_have(const struct audit_filter *filter, const Quadhsm__AuditEvent *event)
{
    return !is_noise(filter, event) && event->unix_ms >= filter->since_unix_ms &&
           event->unix_ms <= filter->until_unix_ms && is_same(filter->client, event->client) &&
           is_same(filter->user, event->user) &&
           is_same(filter->partition, event->partition_name) &&
           is_same(filter->operation, event->operation) &&
           (filter->role < 0 || role_of(event) == filter->role) &&
           (!filter->refused || event->error != 0);
}

bool audit_filter_has(const struct audit_filter *filter, const Quadhsm__AuditEvent *event)
{
    return audit_filter_may_have(filter, event) &&
           (filter->key == NULL || audit_keys_have(&filter->keys, event));
}
