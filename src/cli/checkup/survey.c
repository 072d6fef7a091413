/* Runs the visits of a survey side by side, so that silent nodes cost one timeout together. */
#include "cli/checkup/survey.h"

#include <errno.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/segment.h"
#include "cli/core/ask.h"
#include "client/cluster/lookup.h"
#include "wire/frame.h"
#include "wire/detail.h"

#define ENDPOINTS_ROOM (sizeof((struct survey *)NULL)->endpoints / sizeof(struct survey_endpoint))

const Quadhsm__Response *survey_answer(const struct survey_visit *visit,
                                       enum survey_question question)
{
    static const Quadhsm__Response__ResultCase results[SURVEY_QUESTIONS] = {
        QUADHSM__RESPONSE__RESULT_PONG, QUADHSM__RESPONSE__RESULT_ENDPOINTS,
        QUADHSM__RESPONSE__RESULT_SLOTS};
    const Quadhsm__Response *answer = visit->answers[question];

    return answer != NULL && answer->error == QH_OK && answer->result_case == results[question]
               ? answer
               : NULL;
}

/* ---- the client's authorities ---- */

static bool has_signed(const X509 *anchor, X509 *certificate)
{
    bool valid = X509_verify(certificate, X509_get0_pubkey(anchor)) == 1;

    ERR_clear_error();
    return valid;
}

/* A former key has signed a cross-certificate in the @chain, but not the node's own certificate. */
static bool is_former(const X509 *anchor, STACK_OF(X509) * chain)
{
    for (int i = 0; i < sk_X509_num(chain); i++) {
        if (has_signed(anchor, sk_X509_value(chain, i))) {
            return i > 0;
        }
    }
    return false;
}

/* All anchors count, and not only the one that the handshake has used, because a renewal adds the
 * new one and keeps the others. */
static void compare_anchors(struct survey *survey, const SSL *ssl)
{
    STACK_OF(X509) *anchors =
        X509_STORE_get1_all_certs(SSL_CTX_get_cert_store(SSL_get_SSL_CTX(ssl)));

    for (int i = 0; i < sk_X509_num(anchors) && survey->anchor != ACCESS_ANCHOR_FORMER; i++) {
        survey->anchor = is_former(sk_X509_value(anchors, i), SSL_get_peer_cert_chain(ssl))
                             ? ACCESS_ANCHOR_FORMER
                             : ACCESS_ANCHOR_CURRENT;
    }
    sk_X509_pop_free(anchors, X509_free);
}

/* ---- one visit ---- */

static void end(struct survey_visit *visit, enum qh_err err, const char *text)
{
    visit->err = visit->asked > SURVEY_QUESTIONS ? QH_OK : err;
    (void)snprintf(visit->text, sizeof visit->text, "%s", text);
    probe_channel_close(visit->channel);
    visit->channel = NULL;
}

/* The slot that the question with this index is about, or NULL if no questions are left. */
static const Quadhsm__Slot *slot_at(const struct survey_visit *visit, unsigned question)
{
    const Quadhsm__Response *answer = survey_answer(visit, SURVEY_SLOTS);
    unsigned index = question - SURVEY_QUESTIONS;

    return answer != NULL && index < answer->slots->n_slots && index < PARTITIONS_MAX
               ? answer->slots->slots[index]
               : NULL;
}

static void ask_next(struct survey_visit *visit)
{
    Quadhsm__Ping ping = {0};
    Quadhsm__Endpoints endpoints = {.nodes_max = NODES_MAX};
    Quadhsm__Slots slots = {0};
    const Quadhsm__Request questions[SURVEY_QUESTIONS] = {
        [SURVEY_PING] = CLI_OP(ping, &ping).message,
        [SURVEY_ENDPOINTS] = CLI_OP(endpoints, &endpoints).message,
        [SURVEY_SLOTS] = CLI_OP(slots, &slots).message,
    };
    Quadhsm__HealthCheck check = {0};
    Quadhsm__UserList users = {0};
    Quadhsm__Request request = visit->lacks_health_check ? CLI_OP(user_list, &users).message
                                                         : CLI_OP(health_check, &check).message;
    struct buffer frame;

    if (visit->asked < SURVEY_QUESTIONS) {
        request = questions[visit->asked];
    } else {
        request.partition = slot_at(visit, visit->asked)->partition;
    }
    request.id = ++visit->asked;
    if (wire_pack(&request.base, &frame) != QH_OK) {
        end(visit, QH_ENOMEM, err_message(QH_ENOMEM));
        return;
    }
    visit->sent_ns = clock_monotonic_ns();
    probe_channel_submit(visit->channel, frame, request.id);
}

/* A node that is behind may not know that a restore has begun or ended, so a newer node takes over.
 * Its answers replace the earlier ones. */
static void choose_asker(struct survey *survey, const struct survey_visit *visit)
{
    const Quadhsm__Response *answer = survey_answer(visit, SURVEY_SLOTS);

    if (answer != NULL && (survey->asker == NULL ||
                           answer->revision > survey->asker->answers[SURVEY_SLOTS]->revision)) {
        survey->asker = visit;
        for (size_t i = answer->slots->n_slots; i < PARTITIONS_MAX; i++) {
            survey->closed[i] = NULL;
        }
    }
}

/* The first answer may wait while this thread makes the handshakes with the other nodes. */
static void take_answer(struct survey *survey, struct survey_visit *visit)
{
    double took_ms = (double)(clock_monotonic_ns() - visit->sent_ns) / 1e6;

    if (visit->asked - 1 == SURVEY_PING) {
        visit->round_trip_ms = visit->ping_ms = took_ms;
        visit->pong_unix_ms = clock_unix_ms();
        compare_anchors(survey, channel_session(probe_channel_channel(visit->channel)));
    } else if (took_ms < visit->round_trip_ms) {
        visit->round_trip_ms = took_ms;
    }
    if (visit->asked <= SURVEY_QUESTIONS) {
        visit->answers[visit->asked - 1] = probe_channel_take(visit->channel);
        choose_asker(survey, visit);
    } else {
        MESSAGE_SCOPED Quadhsm__Response *answer = probe_channel_take(visit->channel);
        bool closed = detail_reason_of(answer->error, answer->reason, answer->detail) ==
                      DETAIL_REASON_PARTITION_RESTORING;

        if (answer->error == QH_EUNSUPPORTED && !visit->lacks_health_check) {
            visit->lacks_health_check = true;
            visit->asked--; /* The question is repeated in the older form. */
        } else if (survey->asker == visit) {
            survey->closed[visit->asked - 1 - SURVEY_QUESTIONS] =
                closed ? slot_at(visit, visit->asked - 1) : NULL;
        }
    }
    if (visit->asked >= SURVEY_QUESTIONS &&
        (survey->asker != visit || slot_at(visit, visit->asked) == NULL)) {
        end(visit, QH_OK, "");
    }
}

/* Continue until the visit has ended or must wait for its socket. */
static void advance(struct survey *survey, struct survey_visit *visit)
{
    while (visit->channel != NULL) {
        enum probe_channel_state state = probe_channel_step(visit->channel);
        const struct channel *channel = probe_channel_channel(visit->channel);

        if (state == PROBE_CHANNEL_IDLE) {
            ask_next(visit);
        } else if (state == PROBE_CHANNEL_ANSWERED) {
            take_answer(survey, visit);
        } else if (state == PROBE_CHANNEL_FAILED) {
            end(visit, channel_error(channel), channel_error_text(channel));
        } else {
            return;
        }
    }
}

static void time_out(struct survey_visit *visit)
{
    enum probe_channel_state state = probe_channel_state(visit->channel);

    end(visit, QH_ETIMEOUT,
        state == PROBE_CHANNEL_CONNECTING  ? "no answer to the connection"
        : state == PROBE_CHANNEL_HANDSHAKE ? "connected, but no answer to the TLS handshake"
                                           : "connected, but no answer to a request");
}

static void begin(struct survey_visit *visit, const struct quadhsm *handle)
{
    struct channel_target target = {.context = handle->context,
                                    .source = handle->source,
                                    .address = visit->address,
                                    .segment_size = SEGMENT_LEAST};
    struct channel *channel;
    enum qh_err err;

    /* Like the library, accept any node of the cluster at a seed. */
    if (!visit->endpoint->seed) {
        memcpy(target.node, visit->endpoint->node, sizeof target.node);
    }
    err = channel_open(&target, &channel);
    if (err == QH_OK && (err = probe_channel_new(channel, &visit->channel)) != QH_OK) {
        channel_close(channel);
    }
    if (err != QH_OK) {
        end(visit, err, err == QH_ESYSTEM || err == QH_ECONN ? strerror(errno) : err_message(err));
    }
}

/* ---- all visits ---- */

static void finish_visits(struct survey *survey, uint64_t until_ms)
{
    struct socket_poll fds[SURVEY_VISITS_MAX];
    size_t count;

    do {
        uint64_t now_ms = clock_monotonic_ms();

        count = 0;
        for (size_t i = 0; i < survey->visit_count; i++) {
            struct survey_visit *visit = &survey->visits[i];

            advance(survey, visit);
            if (visit->channel != NULL && now_ms >= until_ms) {
                time_out(visit);
            } else if (visit->channel != NULL) {
                fds[count++] =
                    (struct socket_poll){.fd = channel_fd(probe_channel_channel(visit->channel)),
                                         .events = probe_channel_events(visit->channel)};
            }
        }
        if (count > 0) {
            (void)socket_poll(fds, count, (int)(until_ms - now_ms));
        }
    } while (count > 0);
}

static void plan_visits(struct survey *survey, struct survey_endpoint *endpoint, uint64_t until_ms)
{
    struct resolver_answer answer;

    resolver_wait(endpoint->host, until_ms);
    resolver_peek(endpoint->host, endpoint->port, &answer);
    endpoint->visited = true;
    endpoint->address_count = answer.count;
    endpoint->problem = answer.problem != NULL                       ? answer.problem
                        : answer.count == 0 || answer.pending_ms > 0 ? "no name server answers"
                                                                     : NULL;
    for (unsigned i = 0; i < answer.count && survey->visit_count < SURVEY_VISITS_MAX; i++) {
        survey->visits[survey->visit_count++] =
            (struct survey_visit){.endpoint = endpoint, .address = answer.addresses[i]};
    }
}

static void visit_new_endpoints(struct survey *survey, const struct quadhsm *handle)
{
    uint64_t until_ms = clock_monotonic_ms() + handle->config->timeout_ms;
    size_t first = survey->visit_count;

    for (size_t i = 0; i < survey->endpoint_count; i++) {
        if (!survey->endpoints[i].visited) {
            resolver_start(survey->endpoints[i].host);
        }
    }
    for (size_t i = 0; i < survey->endpoint_count; i++) {
        if (!survey->endpoints[i].visited) {
            plan_visits(survey, &survey->endpoints[i], until_ms);
        }
    }
    for (size_t i = first; i < survey->visit_count; i++) {
        begin(&survey->visits[i], handle);
    }
    finish_visits(survey, clock_monotonic_ms() + handle->config->timeout_ms);
}

/* ---- the endpoints ---- */

/* @node is "" for a seed. */
static void add(struct survey *survey, const char *host, uint16_t port, const char *node)
{
    struct survey_endpoint *endpoint = survey->endpoints;
    const struct survey_endpoint *last = endpoint + survey->endpoint_count;

    while (endpoint < last && (endpoint->port != port || strcmp(endpoint->host, host) != 0)) {
        endpoint++;
    }
    if (endpoint == survey->endpoints + ENDPOINTS_ROOM) {
        return;
    }
    if (endpoint == last) {
        survey->endpoint_count++;
        (void)snprintf(endpoint->host, sizeof endpoint->host, "%s", host);
        endpoint->port = port;
        endpoint->seed = node[0] == '\0';
    }
    (void)snprintf(endpoint->node, sizeof endpoint->node, "%s", node);
}

static void visit_list(struct survey *survey, const struct quadhsm *handle,
                       const Quadhsm__EndpointList *list)
{
    for (size_t i = 0; i < list->n_endpoints; i++) {
        const Quadhsm__Endpoint *listed = list->endpoints[i];

        add(survey, listed->host, (uint16_t)listed->port, listed->node);
    }
    visit_new_endpoints(survey, handle);
}

/* Returns the newest valid list that a node has sent, or NULL. */
static const Quadhsm__EndpointList *newest_list(const struct survey *survey)
{
    const Quadhsm__EndpointList *newest = NULL;

    for (size_t i = 0; i < survey->visit_count; i++) {
        const Quadhsm__Response *answer = survey_answer(&survey->visits[i], SURVEY_ENDPOINTS);

        if (answer != NULL && endpoints_check(answer->endpoints) == QH_OK &&
            (newest == NULL ||
             answer->endpoints->endpoints_revision > newest->endpoints_revision)) {
            newest = answer->endpoints;
        }
    }
    return newest;
}

/* Applications use the last known addresses of a name while it does not resolve. */
static void import_addresses(const char *cache)
{
    SCOPED(buffer_free) struct buffer text = {NULL, 0};
    char *path;

    if (cache == NULL || asprintf(&path, "%s" LOOKUP_FILE_SUFFIX, cache) < 0) {
        return;
    }
    if (file_read(path, RESOLVER_TEXT_SIZE_MAX, &text) == QH_OK) {
        resolver_import(buffer_bytes(text));
    }
    free(path);
}

void survey_run(struct survey *survey, const struct quadhsm *handle, const char *cache)
{
    const struct client_config *config = handle->config;
    MESSAGE_SCOPED Quadhsm__EndpointList *cached = NULL;

    if (cache != NULL && endpoints_file_is_foreign(cache, &handle->endpoints.seeds)) {
        cache = NULL;
    }
    import_addresses(cache);
    for (unsigned i = 0; i < config->endpoint_count; i++) {
        add(survey, config->endpoints[i].host, config->endpoints[i].port, "");
    }
    visit_new_endpoints(survey, handle);
    if (newest_list(survey) == NULL && cache != NULL &&
        endpoints_file_read(cache, &cached) == QH_OK) {
        visit_list(survey, handle, cached);
    }
    if (newest_list(survey) != NULL) {
        visit_list(survey, handle, newest_list(survey));
    }
}

void survey_close(struct survey *survey)
{
    for (size_t i = 0; i < survey->visit_count; i++) {
        for (unsigned k = 0; k < SURVEY_QUESTIONS; k++) {
            cli_answer_cleanup(&survey->visits[i].answers[k]);
        }
    }
}
