/* Asks every address of every node what an application would ask first. Unlike a call of the
 * library, it keeps each node's answer or error, writes no cache, and renews no certificate. It
 * does not judge; nodes.h does. Thread: one. */
#ifndef QH_CLI_CHECKUP_SURVEY_H
#define QH_CLI_CHECKUP_SURVEY_H

#include "client/cluster/handle.h"
#include "client/net/probe_channel.h"
#include "health/access.h"

/* Further addresses are not asked. */
#define SURVEY_VISITS_MAX (4u * NODES_MAX)

/* The questions, in their order. */
enum survey_question { SURVEY_PING, SURVEY_ENDPOINTS, SURVEY_SLOTS, SURVEY_QUESTIONS };

/* One address of an endpoint. */
struct survey_visit {
    const struct survey_endpoint *endpoint;
    struct socket_address address;
    struct probe_channel *channel; /* NULL once the visit has ended */
    unsigned asked;                /* the number of questions that were sent */
    bool lacks_health_check;       /* the node is older; see client/api/serving.c */
    uint64_t sent_ns;
    Quadhsm__Response *answers[SURVEY_QUESTIONS]; /* NULL: none came */
    double round_trip_ms;                         /* of the quickest answer */
    double ping_ms;                               /* until the ping was answered */
    uint64_t pong_unix_ms;                        /* when the Pong came, by this machine's clock */
    enum qh_err err;                              /* of the connection; QH_OK if all answers came */
    char text[CLIENT_TLS_TEXT_ROOM];
};

struct survey_endpoint {
    char host[CONFIG_HOST_LENGTH_MAX + 1];
    uint16_t port;
    char node[NODE_NAME_LENGTH_MAX + 1]; /* as the cluster lists it; "" if it does not */
    bool seed;                           /* the configuration names it */
    bool visited;
    unsigned address_count;
    const char *problem; /* why the name does not resolve, or NULL */
};

struct survey {
    /* The seeds, and the lists of the cache and of the cluster. */
    struct survey_endpoint endpoints[ENDPOINTS_MAX + NODES_MAX];
    size_t endpoint_count;
    struct survey_visit visits[SURVEY_VISITS_MAX];
    size_t visit_count;
    /* The visit with the newest slots then asks about each, and notes those being restored. */
    const struct survey_visit *asker;
    const Quadhsm__Slot *closed[PARTITIONS_MAX];
    enum access_anchor anchor;
};

/* Visit the seeds of @handle, and then the nodes that they list. If no seed answers, use the list
 * in the file @cache, which may be NULL. Each of these steps takes at most the handle's timeout for
 * names, and as much for nodes. @survey must be zeroed.
 * Owns: release it with survey_close(). */
void survey_run(struct survey *survey, const struct quadhsm *handle, const char *cache);
void survey_close(struct survey *survey);

/* The answer to @question if it came and is no refusal, or NULL. */
const Quadhsm__Response *survey_answer(const struct survey_visit *visit,
                                       enum survey_question question);

#endif
