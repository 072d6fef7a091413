/* Shows findings and the conditions of nodes. */
#include "cli/status/faults.h"

#include <stdio.h>

#include "base/family.h"
#include "cli/core/cli.h"
#include "cli/status/fill.h"
#include "health/describe.h"
#include "wire/kind.h"

const char *faults_level_name(enum finding_level level)
{
    static const char *const names[] = {
        [FINDING_OK] = "OK", [FINDING_WARNING] = "WARNING", [FINDING_CRITICAL] = "CRITICAL"};

    return names[level];
}

enum output_style faults_level_style(enum finding_level level)
{
    return level == FINDING_OK ? STYLE_GOOD : level == FINDING_WARNING ? STYLE_WARN : STYLE_BAD;
}

static json_t *name_json(const struct facts *facts, int index)
{
    return index == FINDING_NO_NODE ? json_null() : cli_json_text(facts->nodes[index].name);
}

json_t *faults_json(const struct facts *facts, const struct findings *findings)
{
    json_t *list = json_array();

    for (unsigned i = 0; i < findings->count; i++) {
        const struct finding *finding = &findings->all[i];

        (void)json_array_append_new(list, json_pack("{s:s, s:o, s:o, s:s, s:o, s:o}", "status",
                                                    faults_level_name(finding->level), "what",
                                                    cli_json_text(finding->what), "advice",
                                                    cli_json_text(finding->advice), "finding",
                                                    findings_kind_name(finding->kind), "node",
                                                    name_json(facts, finding->node), "peer",
                                                    name_json(facts, finding->peer)));
    }
    return list;
}

json_t *faults_master_key_json(const struct facts_master_key *key)
{
    if (!key->known) {
        return json_null();
    }
    return json_pack(
        "{s:I, s:o, s:b, s:o, s:I, s:I, s:I, s:b, s:b, s:b}", "reseals", (json_int_t)key->reseals,
        "made_unix_s", cli_json_nonzero(key->made_unix_s), "may_be_older", (int)key->made_earlier,
        "grace_ends_unix_s", cli_json_nonzero(key->grace_ends_unix_s), "exposed_keys",
        (json_int_t)key->exposed_objects, "exposed_pins", (json_int_t)key->exposed_pins,
        "exposed_credentials", (json_int_t)key->exposed_credentials, "acknowledged",
        (int)key->acknowledged, "recovery_pending", (int)key->recovery_pending, "shares_pending",
        (int)key->shares_pending);
}

json_t *faults_gateways_json(const struct facts *facts)
{
    json_t *list = json_array();

    for (unsigned i = 0; facts != NULL && i < facts->gateways.count; i++) {
        const struct facts_gateway *gateway = &facts->gateways.all[i];

        (void)json_array_append_new(
            list, json_pack("{s:o, s:b, s:b, s:o}", "name", cli_json_text(gateway->name), "present",
                            (int)gateway->present, "missing", (int)gateway->missing,
                            "last_seen_unix_s", cli_json_nonzero(gateway->seen_unix_s)));
    }
    return list;
}

static json_t *names_json(const struct facts *facts, uint64_t nodes)
{
    json_t *list = json_array();

    for (int i = 0; i < (int)facts->node_count; i++) {
        if ((nodes & FACTS_BIT(i)) != 0) {
            (void)json_array_append_new(list, name_json(facts, i));
        }
    }
    return list;
}

static json_t *families_json(uint32_t families)
{
    json_t *list = json_array();

    for (enum family family = 0; family < FAMILY_COUNT; family++) {
        if ((families & FAMILY_BIT(family)) != 0) {
            (void)json_array_append_new(list, json_string(family_name(family)));
        }
    }
    return list;
}

static json_t *peer_faults_json(const struct facts *facts, const struct facts_condition *condition)
{
    static const char *const names[] = {
#define X(fault, name) name,
        PEER_FAULTS(X)
#undef X
    };
    json_t *object = json_object();

    for (unsigned fault = 0; fault < PEER_FAULT_COUNT; fault++) {
        if (condition->peers[fault] != 0) {
            (void)json_object_set_new(object, names[fault],
                                      names_json(facts, condition->peers[fault]));
        }
    }
    return object;
}

static json_t *disk_json(const struct disk_state *disk)
{
#define X(constant, name, ...) name,
    static const char *const spaces[] = {DISK_SPACES(X)};
    static const char *const faults[] = {DISK_FAULTS(X)};
    static const char *const doubts[] = {DISK_DOUBTS(X)};
#undef X
    bool figures = disk->space != DISK_SPACE_ENOUGH;

    return json_pack("{s:s, s:o, s:o, s:s, s:s}", "space", spaces[disk->space], "free_mib",
                     figures ? json_integer(disk->free_mib) : json_null(), "needed_mib",
                     figures ? json_integer(disk->needed_mib) : json_null(), "fault",
                     faults[disk->fault], "doubt", doubts[disk->doubt]);
}

static json_t *name_or_null(const char *name)
{
    return name[0] != '\0' ? cli_json_text(name) : json_null();
}

static json_t *crash_json(const struct facts_crash *crash)
{
    if (crash->count == 0) {
        return json_null();
    }
    return json_pack("{s:I, s:I, s:o, s:o, s:o, s:o, s:o, s:o, s:I}", "count",
                     (json_int_t)crash->count, "last_unix_s", (json_int_t)crash->unix_s,
                     "quarantine_ends_unix_s", cli_json_nonzero(crash->quarantine_ends_unix_s),
                     "operation", name_or_null(crash->operation), "client",
                     name_or_null(crash->client), "partition", name_or_null(crash->partition),
                     "role", name_or_null(crash->role), "user", name_or_null(crash->user),
                     "other_causes", (json_int_t)crash->others);
}

/* Returns @object with a boolean for each flag. */
static json_t *with_flags(uint32_t flags, json_t *object)
{
#define X(flag, name) \
    (void)json_object_set_new(object, name, json_boolean(node_flag_in(flags, NODE_FLAG_##flag)));
    NODE_FLAGS(X)
#undef X
    return object;
}

json_t *faults_condition_json(const struct facts *facts, const struct facts_node *node)
{
    const struct facts_condition *condition = &node->condition;

    if (!condition->known) {
        return json_null();
    }
    return with_flags(
        condition->flags,
        json_pack("{s:o, s:b, s:o, s:o, s:o, s:o, s:o, s:o, s:I, s:o, s:o, s:o}", "disk_wait_ms",
                  cli_json_nonzero(condition->disk_wait_ms), "catching_up",
                  (int)condition->catching_up, "catch_up_percent",
                  condition->catching_up ? json_integer(condition->catch_up_percent) : json_null(),
                  "catch_up_left_s", cli_json_nonzero(condition->catch_up_left_s), "unheard",
                  names_json(facts, node->unheard), "unresolved",
                  names_json(facts, condition->unresolved), "forgotten",
                  names_json(facts, condition->forgotten), "failed_tests",
                  families_json(condition->failed_tests), "wrong_results",
                  (json_int_t)condition->wrong_results, "peer_faults",
                  peer_faults_json(facts, condition), "disk", disk_json(&condition->disk), "crash",
                  crash_json(&condition->crash)));
}

/* ---- notices ---- */

static void add_notice(void *array, const struct notices_entry *notice)
{
    json_t *object =
        json_pack("{s:s, s:o, s:o, s:o*, s:s*, s:s*}", "notice", notice->name, "what",
                  cli_json_text(notice->what), "advice", cli_json_text(notice->advice), "partition",
                  notice->partition != NULL ? cli_json_text(notice->partition) : NULL, "object",
                  notice->object, "role", notice->role);

    if (notice->unit != NULL) {
        (void)json_object_set_new(object, notice->unit, json_integer((json_int_t)notice->count));
    }
    (void)json_array_append_new(array, object);
}

struct notices_sink faults_notices_sink(json_t *array)
{
    return (struct notices_sink){add_notice, array};
}

json_t *faults_notices_json(const struct facts *facts)
{
    json_t *array = json_array();

    notices_of_zero_ivs(&facts->zero_ivs, faults_notices_sink(array));
    return array;
}

static void print_text(const struct output *output, const char *head, const json_t *text)
{
    char safe[NOTICES_TEXT_ROOM];

    output_safe(json_string_value(text), json_string_length(text), safe, sizeof safe);
    (void)fprintf(output->out, "%s%-7s%s  %s\n", output_style(output, STYLE_WARN), head,
                  output_plain(output), safe);
}

void faults_print_notices(const json_t *notices, const struct output *output)
{
    for (size_t i = 0; !output->json && i < json_array_size(notices); i++) {
        print_text(output, "notice", json_object_get(json_array_get(notices, i), "what"));
        print_text(output, "", json_object_get(json_array_get(notices, i), "advice"));
    }
}

/* ---- one node ---- */

/* The node is the first of @facts. The others have only their names and their stalled disks. */
struct own {
    struct facts facts;
    struct findings findings;
};

static void add_names(struct facts *facts, char *const *names, size_t count)
{
    for (size_t i = 0; i < count && facts->node_count < NODES_MAX; i++) {
        if (facts_find(facts, names[i]) < 0) {
            struct facts_node *node = &facts->nodes[facts->node_count++];

            (void)snprintf(node->name, sizeof(node->name), "%s", names[i]);
        }
    }
}

static void add_stalled_peers(struct facts *facts, const Quadhsm__NodeState *state)
{
    for (size_t i = 0; i < state->n_peer_links; i++) {
        const Quadhsm__PeerLink *link = state->peer_links[i];
        int index;

        add_names(facts, &link->node, 1);
        index = facts_find(facts, link->node);
        /* The last report of a silent peer is old. */
        if (index > 0 && (facts->nodes[0].unheard & FACTS_BIT(index)) == 0) {
            facts->nodes[index].condition.disk_wait_ms = link->disk_wait_ms;
        }
    }
}

/* The result is valid until the next call. */
static const struct own *judge_own(const Quadhsm__NodeState *state)
{
    static struct own own; /* too large for the stack */
    const Quadhsm__NodeCondition *condition = state->condition;

    own.facts = (struct facts){0};
    add_names(&own.facts, &state->node, 1);
    own.facts.nodes[0].self = true;
    own.facts.nodes[0].voter = state->member && node_kind_votes(wire_kind(&state->base));
    if (condition != NULL) {
        add_names(&own.facts, condition->unheard, condition->n_unheard);
        add_names(&own.facts, condition->unresolved, condition->n_unresolved);
        add_names(&own.facts, condition->forgotten, condition->n_forgotten);
        for (size_t i = 0; i < condition->n_faults; i++) {
            add_names(&own.facts, &condition->faults[i]->node, 1);
        }
        fill_condition(condition, &own.facts, 0);
    }
    own.facts.nodes[0].condition.failed_tests = state->failed_tests; /* also before it joins */
    add_stalled_peers(&own.facts, state);
    verdict_judge_node(&own.facts, 0, state->no_quorum, &own.findings);
    return &own;
}

static void say_line(const void *output, const char *line)
{
    output_say(output, "%s", line);
}

static void print_place(const Quadhsm__NodeState *state, const struct output *output)
{
    const struct describe_own own = {
        .name = state->node,
        .forged_by = state->forged_by,
        .left_out = state->left_out,
        .contradicted = state->contradicted,
        .differs = state->differs,
        .frozen = state->freeze_revision != 0,
        .alone = state->alone,
        .uses_keys = state->readiness != QUADHSM__READINESS__READINESS_LOCKED &&
                     node_kind_serves(wire_kind(&state->base)),
        .cannot_write = state->condition != NULL && state->condition->disk_fault != DISK_FAULT_NONE,
        .revision = state->revision,
        .heard_ms_ago = state->heard_ms_ago,
        .uncertain_entries = state->uncertain_entries,
        .survivor = state->survivor != NULL,
        .key_lost = state->survivor != NULL && state->survivor->key_lost,
        .last_index = state->last_index,
        .last_term = state->survivor != NULL ? state->survivor->last_term : 0,
    };

    describe_own(&own, (struct describe_lines){say_line, output});
}

void faults_print_node(const Quadhsm__NodeState *state, const struct output *output)
{
    const struct findings *findings = &judge_own(state)->findings;

    print_place(state, output);
    for (unsigned i = 0; i < findings->count; i++) {
        if (!findings->all[i].covered) {
            output_say(output, "%s: %s", findings->all[i].what, findings->all[i].advice);
        }
    }
}

json_t *faults_add_node_json(const Quadhsm__NodeState *state, json_t *object)
{
    const struct own *own = judge_own(state);

    (void)json_object_set_new(object, "condition",
                              faults_condition_json(&own->facts, &own->facts.nodes[0]));
    (void)json_object_set_new(object, "self_test",
                              state->passed_tests == 0 && state->failed_tests == 0
                                  ? json_null()
                                  : json_pack("{s:o, s:o, s:I}", "passed",
                                              families_json(state->passed_tests), "failed",
                                              families_json(state->failed_tests), "duration_ms",
                                              (json_int_t)state->tests_ms));
    (void)json_object_set_new(object, "free_bytes",
                              state->needed_size != 0 ? json_integer((json_int_t)state->free_size)
                                                      : json_null());
    (void)json_object_set_new(object, "needed_bytes", cli_json_nonzero(state->needed_size));
    (void)json_object_set_new(object, "findings", faults_json(&own->facts, &own->findings));
    return object;
}
