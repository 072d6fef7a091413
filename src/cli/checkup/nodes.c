/* Words what the nodes have answered, and what to do about it. */
#include "cli/checkup/nodes.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/host.h"
#include "cli/core/cli.h"
#include "cli/status/fill.h"

#define PLACE_ROOM (NODE_NAME_LENGTH_MAX + CONFIG_HOST_LENGTH_MAX + SOCKET_ADDRESS_TEXT_ROOM + 32u)

static const Quadhsm__Pong *pong_of(const struct survey_visit *visit)
{
    const Quadhsm__Response *answer = survey_answer(visit, SURVEY_PING);

    return answer != NULL ? answer->pong : NULL;
}

/* Each client may ask for the endpoints, also one that only monitors. */
static bool serves(const struct survey_visit *visit)
{
    return visit->err == QH_OK && pong_of(visit) != NULL &&
           survey_answer(visit, SURVEY_ENDPOINTS) != NULL;
}

/* Returns the serving node with the newest records, or NULL. */
static const struct survey_visit *best_visit(const struct survey *survey)
{
    const struct survey_visit *best = NULL;

    for (size_t i = 0; i < survey->visit_count; i++) {
        const struct survey_visit *visit = &survey->visits[i];

        if (serves(visit) && (best == NULL || visit->answers[SURVEY_SLOTS]->revision >
                                                  best->answers[SURVEY_SLOTS]->revision)) {
            best = visit;
        }
    }
    return best;
}

bool checkup_nodes_unreachable(const struct survey *survey)
{
    for (size_t i = 0; i < survey->visit_count; i++) {
        if (survey->visits[i].err != QH_ECONN && survey->visits[i].err != QH_ETIMEOUT) {
            return false;
        }
    }
    return true;
}

/* ---- names and nodes ---- */

static void judge_name(struct checkup_report *report, const struct survey_endpoint *endpoint,
                       enum finding_level fault)
{
    if (endpoint->problem != NULL) {
        checkup_report_add(
            report, "name", fault,
            endpoint->seed ? "correct \"endpoints:\" in the configuration, or this machine's DNS"
                           : "make this machine resolve the name, which the cluster lists",
            "%s does not resolve: %s%s", endpoint->host, endpoint->problem,
            endpoint->address_count > 0 ? "; its last known address is used" : "");
    } else if (host_is_name(endpoint->host)) {
        checkup_report_add(report, "name", FINDING_OK, NULL, "%s has %u address%s", endpoint->host,
                           endpoint->address_count, endpoint->address_count == 1 ? "" : "es");
    }
}

static void describe_place(const struct survey_visit *visit, char ret_place[PLACE_ROOM])
{
    const struct survey_endpoint *endpoint = visit->endpoint;
    const Quadhsm__Pong *pong = pong_of(visit);
    const char *node = pong != NULL ? pong->node : endpoint->node;
    bool named = host_is_name(endpoint->host);
    char address[SOCKET_ADDRESS_TEXT_ROOM];

    socket_address_text(&visit->address, address);
    (void)snprintf(ret_place, PLACE_ROOM, "%.63s%s%s%s%s%s port %u", node,
                   node[0] != '\0' ? " at " : "", endpoint->host, named ? " (" : "",
                   named ? address : "", named ? ")" : "", endpoint->port);
}

/* OpenSSL begins the text with "certificate verify failed" if this side refuses, and has the word
 * "alert" in it if the other side does. */
static const char *advise_tls(const char *text)
{
    bool refused_here = strstr(text, "verify failed") != NULL;

    if (strstr(text, "expired") != NULL) {
        return refused_here ? "correct this machine's clock; if it is right, the node's "
                              "certificate has ended: see `quadhsm node status` there"
                            : "by the node's clock this client's certificate has ended; run "
                              "`quadhsm client renew NAME --dir DIR` on the machine of a node";
    }
    if (refused_here) {
        return "\"ca:\" must name the cluster's own ca.crt from `quadhsm client enroll`, not your "
               "company's root or another authority; if it does, the folder and the node belong to "
               "different clusters: correct \"endpoints:\"; a node from before a reseal is also "
               "refused";
    }
    if (strstr(text, "unknown ca") != NULL) {
        return "the node does not know the issuer of this client's certificate; use the "
               "client.crt and client.key that `quadhsm client enroll` made in this cluster";
    }
    return "check that this is the node's port for clients, and that no proxy ends TLS before it";
}

static const char *advise(const struct survey_visit *visit, enum qh_err err)
{
    switch ((int)err) {
    case QH_ECONN:
    case QH_ETIMEOUT:
        return visit->endpoint->node[0] != '\0'
                   ? "check that the node runs, that no firewall blocks the port, and that the "
                     "node's log names no limit of connections"
                   : "check \"endpoints:\" in the configuration, that the node runs, and that no "
                     "firewall blocks the port";
    case QH_ETLS:
        return advise_tls(visit->text);
    case QH_EPEER:
        return "make this address lead to the node that the cluster lists for it";
    case QH_ENOTENROLLED:
        return "the client was revoked, or the node is behind or cut off; if `quadhsm cluster "
               "status` shows it in step, an administrator can run `quadhsm client enroll NAME "
               "--out DIR`";
    case QH_ELOCKED:
        return "run `quadhsm node unlock` on that node";
    case QH_ESYSTEM:
        return strcmp(visit->text, strerror(EADDRNOTAVAIL)) == 0
                   ? "check that \"source:\" in the configuration is an address of this machine"
                   : "let this process open a socket: check `ulimit -n` and its sandbox";
    default:
        return "see `quadhsm node status` on that node";
    }
}

static bool refuses(const struct survey_visit *visit, const Quadhsm__Slot *slot)
{
    return slot->unrecorded ||
           facts_is_too_stale(slot->max_staleness_s, fill_majority_age_ms(pong_of(visit)));
}

/* Returns the first of this client's partitions that the node refuses, or NULL. */
static const Quadhsm__Slot *find_refused(const struct survey_visit *visit)
{
    const Quadhsm__Response *answer = survey_answer(visit, SURVEY_SLOTS);

    for (size_t i = 0; answer != NULL && i < answer->slots->n_slots; i++) {
        if (refuses(visit, answer->slots->slots[i])) {
            return answer->slots->slots[i];
        }
    }
    return NULL;
}

/* Returns true if a node would use the keys of @partition, by the rules that this node has. */
static bool is_served(const struct survey *survey, const char *partition)
{
    for (size_t i = 0; i < survey->visit_count; i++) {
        const struct survey_visit *visit = &survey->visits[i];
        const Quadhsm__Response *answer = serves(visit) ? survey_answer(visit, SURVEY_SLOTS) : NULL;

        for (size_t k = 0; answer != NULL && k < answer->slots->n_slots; k++) {
            if (strcmp(answer->slots->slots[k]->name, partition) == 0 &&
                !refuses(visit, answer->slots->slots[k])) {
                return true;
            }
        }
    }
    return false;
}

static void judge_visit(struct checkup_report *report, const struct survey_visit *visit,
                        enum finding_level fault)
{
    const Quadhsm__Response *refusal = visit->answers[SURVEY_ENDPOINTS];
    const Quadhsm__Pong *pong = pong_of(visit);
    char place[PLACE_ROOM];

    describe_place(visit, place);
    if (visit->err != QH_OK) {
        checkup_report_add(report, "node", fault, advise(visit, visit->err), "%s: %s", place,
                           visit->text);
    } else if (!serves(visit)) {
        enum qh_err err = refusal->error != QH_OK ? (enum qh_err)refusal->error : QH_EMALFORMED;
        bool detailed = refusal->detail[0] != '\0' && err != QH_ENOTENROLLED && err != QH_ELOCKED;

        checkup_report_add(report, "node", fault, advise(visit, err), "%s: %s", place,
                           detailed ? refusal->detail : err_message(err));
    } else if (find_refused(visit) != NULL) {
        checkup_report_add(report, "node", FINDING_WARNING, "see `quadhsm cluster status`",
                           "%s: it refuses %s because of %s", place, find_refused(visit)->name,
                           find_refused(visit)->unrecorded ? "its usage log" : "max-staleness");
    } else if (!pong->has_leader) {
        checkup_report_add(report, "node", FINDING_WARNING, "see `quadhsm cluster status`",
                           "%s: " ACCESS_NO_MAJORITY_TEXT, place);
    } else if (pong->frozen) {
        checkup_report_add(report, "node", FINDING_WARNING, "see `quadhsm cluster status`",
                           "%s: " ACCESS_FROZEN_TEXT, place);
    } else {
        checkup_report_add(report, "node", FINDING_OK, NULL, "%s: ready, %.1f ms away", place,
                           visit->round_trip_ms);
    }
}

/* ---- partitions, and the role in which a PKCS#11 application logs in to each ---- */

/* An older node names no role, and gives the client all of them. */
static Quadhsm__Role user_role(const Quadhsm__Slot *slot, const struct client_config *config)
{
    bool cu = config->user == CLIENT_CONFIG_USER_ANY ? slot->user_role == QUADHSM__ROLE__ROLE_CU
                                                     : config->user == CLIENT_CONFIG_USER_CU;

    return cu ? QUADHSM__ROLE__ROLE_CU : QUADHSM__ROLE__ROLE_CO;
}

static bool is_closed(const struct survey *survey, const char *name)
{
    for (unsigned i = 0; i < PARTITIONS_MAX; i++) {
        if (survey->closed[i] != NULL && strcmp(survey->closed[i]->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static void judge_slot(struct checkup_report *report, const Quadhsm__Slot *slot,
                       const struct client_config *config, const struct survey *survey)
{
    Quadhsm__Role role = user_role(slot, config);
    bool cu = role == QUADHSM__ROLE__ROLE_CU;
    const struct access_facts facts = {
        .partition = slot->name,
        .role = cli_role_word((int)role),
        .user = config->user_name,
        .closed = is_closed(survey, slot->name),
        .served = is_served(survey, slot->name),
        .unrecorded = slot->unrecorded,
        .allowed = slot->roles == 0 || (slot->roles & 1u << role) != 0,
        .has_pin = cu ? slot->cu_ready : slot->co_ready,
        .tries = cu ? slot->cu_tries : slot->co_tries,
        .tries_left = cu ? slot->cu_tries_left : slot->co_tries_left,
    };
    struct access_verdict verdict;

    access_judge(&facts, &verdict);
    report->user_unchecked = report->user_unchecked || verdict.user_unchecked;
    checkup_report_add(report, "partition", verdict.level,
                       verdict.level != FINDING_OK ? verdict.advice : NULL, "%s", verdict.what);
}

static int compare_names(const void *left, const void *right)
{
    const Quadhsm__Slot *a = *(Quadhsm__Slot *const *)left;
    const Quadhsm__Slot *b = *(Quadhsm__Slot *const *)right;

    return strcmp(a->name, b->name);
}

/* Judge the partitions that a node shows to the client, without trying a PIN.
 * @answer is the node's answer to Slots, which may be a refusal. */
static void judge_partitions(struct checkup_report *report, const Quadhsm__Response *answer,
                             const struct client_config *config, const struct survey *survey)
{
    if (answer->error != QH_OK || answer->result_case != QUADHSM__RESPONSE__RESULT_SLOTS) {
        checkup_report_add(report, "partition", FINDING_WARNING,
                           answer->error == QH_EPERM
                               ? "give applications a client that was enrolled without --monitor"
                               : "run the check again",
                           "the partitions cannot be listed: %s",
                           answer->detail[0] != '\0' ? answer->detail
                                                     : err_message((enum qh_err)answer->error));
        return;
    }
    if (answer->slots->n_slots == 0) {
        checkup_report_add(report, "partition", FINDING_WARNING,
                           "an administrator can run `quadhsm partition create NAME` or `quadhsm "
                           "client grant NAME --partition P`",
                           "this client may use no partition, so applications see no token");
    }
    cli_sort(answer->slots->slots, answer->slots->n_slots, sizeof(Quadhsm__Slot *), compare_names);
    for (size_t i = 0; i < answer->slots->n_slots; i++) {
        judge_slot(report, answer->slots->slots[i], config, survey);
    }
}

/* ---- the clock and the settings ---- */

/* One node's clock may be wrong itself, so the node that agrees best counts. A node that is locked
 * also tells its time, and an older node does not. */
static void judge_clock(struct checkup_report *report, const struct survey *survey)
{
    long long ahead_ms = 0;
    bool known = false, agrees = false;

    for (size_t i = 0; i < survey->visit_count; i++) {
        const struct survey_visit *visit = &survey->visits[i];
        const Quadhsm__Pong *pong = pong_of(visit);
        long long here_ms;

        if (pong == NULL || pong->unix_ms == 0 || pong->unix_ms > INT64_MAX) {
            continue;
        }
        here_ms = (long long)visit->pong_unix_ms - (long long)pong->unix_ms;
        ahead_ms = !known || llabs(here_ms) < llabs(ahead_ms) ? here_ms : ahead_ms;
        agrees = agrees || llabs(here_ms) <= CHECKUP_CLOCK_TOLERANCE_MS + (long long)visit->ping_ms;
        known = true;
    }
    if (agrees) {
        checkup_report_add(report, "clock", FINDING_OK, NULL, "it agrees with the cluster's");
    } else if (known) {
        checkup_report_add(
            report, "clock", FINDING_WARNING,
            "set the clocks with NTP, because certificates end and are renewed by them",
            "this machine's clock is %lld s %s the cluster's", llabs(ahead_ms) / 1000,
            ahead_ms > 0 ? "ahead of" : "behind");
    } else if (best_visit(survey) != NULL) {
        checkup_report_add(report, "clock", FINDING_OK, NULL,
                           "not compared, because nodes of this version do not tell their time");
    }
}

static void judge_region(struct checkup_report *report, const Quadhsm__EndpointList *list,
                         const char *region)
{
    for (size_t i = 0; i < list->n_endpoints; i++) {
        if (strcmp(list->endpoints[i]->region, region) == 0) {
            return;
        }
    }
    checkup_report_add(report, "configuration", FINDING_WARNING,
                       "correct or remove \"region:\"; `quadhsm cluster status` shows the regions",
                       "no node is in the region %s", region);
}

void checkup_nodes_judge(struct checkup_report *report, const struct survey *survey,
                         const struct client_config *config)
{
    const struct survey_visit *best = best_visit(survey);
    enum finding_level fault = best != NULL ? FINDING_WARNING : FINDING_CRITICAL;

    for (size_t i = 0; i < survey->endpoint_count; i++) {
        judge_name(report, &survey->endpoints[i], fault);
    }
    for (size_t i = 0; i < survey->visit_count; i++) {
        judge_visit(report, &survey->visits[i], fault);
    }
    if (survey->anchor == ACCESS_ANCHOR_FORMER) {
        checkup_report_add(report, "authority", FINDING_WARNING, ACCESS_FORMER_ADVICE,
                           "%s " ACCESS_FORMER_TEXT, config->ca);
    }
    judge_clock(report, survey);
    if (best == NULL) {
        return;
    }
    if (config->region[0] != '\0') {
        judge_region(report, best->answers[SURVEY_ENDPOINTS]->endpoints, config->region);
    }
    judge_partitions(report, best->answers[SURVEY_SLOTS], config, survey);
}
