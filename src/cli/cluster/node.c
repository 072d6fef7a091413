/* These `quadhsm node` commands use the node's control socket, because they must work before a
 * cluster exists. The commands that ask the cluster are in members.c. */
#include <inttypes.h>
#include <string.h>

#include "base/explain.h"
#include "cli/access/credentials.h"
#include "cli/cluster/commands.h"
#include "cli/cluster/join_token.h"
#include "cli/core/ask.h"
#include "cli/core/pemfile.h"
#include "cli/status/faults.h"
#include "health/describe.h"
#include "health/digest.h"
#include "health/facts.h"
#include "wire/frame.h"
#include "wire/kind.h"

#define CLUSTER_ID_SIZE 16u

/* ---- status ---- */

static const struct rsa_batches {
    const char *name, *text;
} rsa_batches[] = {
    [QUADHSM__RSA_BATCHES__RSA_BATCHES_USED] = {"used", "up to 8 waiting operations at a time"},
    [QUADHSM__RSA_BATCHES__RSA_BATCHES_OFF] =
        {"off", "one operation at a time, because threads.rsa_batches is false"},
    [QUADHSM__RSA_BATCHES__RSA_BATCHES_UNSUPPORTED] =
        {"unsupported",
         "one operation at a time, because the processor or the build has no fast vector code"},
    [QUADHSM__RSA_BATCHES__RSA_BATCHES_FAILED] =
        {"failed", "one operation at a time, because a self-test or a result was wrong"},
};

/* Both texts are NULL if the node has no RSA batches or is too old to report them. */
static struct rsa_batches rsa_batches_of(const Quadhsm__NodeState *state)
{
    unsigned index = (unsigned)state->rsa_batches;

    return rsa_batches[index < sizeof rsa_batches / sizeof rsa_batches[0] ? index : 0];
}

/* Return an object that maps each connected peer to the key exchange group of its connection. */
static json_t *links_json(const Quadhsm__NodeState *state)
{
    json_t *links = json_object();

    for (size_t i = 0; i < state->n_peer_links; i++) {
        (void)json_object_set_new(links, state->peer_links[i]->node,
                                  cli_json_text(state->peer_links[i]->group));
    }
    return links;
}

static json_t *survivor_json(const Quadhsm__Survivor *survivor)
{
    if (survivor == NULL) {
        return json_null();
    }
    return json_pack("{s:I, s:o, s:b}", "last_term", (json_int_t)survivor->last_term, "shares",
                     cli_json_maybe_text(survivor->shares), "key_lost", (int)survivor->key_lost);
}

static json_t *state_json(const Quadhsm__NodeState *state)
{
    return json_pack(
        "{s:o, s:o, s:s, s:s, s:b, s:b, s:o, s:I, s:I, s:I, s:I, s:I, s:o, s:o, s:o, s:o, s:I, "
        "s:o, s:o, s:b, s:I, s:b, s:o, s:b, s:o, s:b, s:s?, s:o, s:b, s:o, s:o, s:b, s:o, s:I}",
        "node", cli_json_text(state->node), "region", cli_json_text(state->region), "role",
        node_kind_name(wire_kind(&state->base)), "state",
        describe_readiness(state->readiness, state->drained), "member", (int)state->member,
        "leading", (int)state->leading, "leader", cli_json_text(state->leader), "raft_id",
        (json_int_t)state->raft_id, "term", (json_int_t)state->term, "revision",
        (json_int_t)state->revision, "last_index", (json_int_t)state->last_index, "applied_index",
        (json_int_t)state->applied_index, "cluster", cli_json_text(state->cluster_name),
        "cluster_id", cli_json_hex(state->cluster.data, state->cluster.len), "unlock",
        cli_json_text(state->unlock), "version", cli_json_text(state->version), "uptime_ms",
        (json_int_t)state->uptime_ms, "client_address", cli_json_text(state->client_address),
        "peer_address", cli_json_text(state->peer_address), "alone", (int)state->alone,
        "uncertain_entries", (json_int_t)state->uncertain_entries, "contradicted",
        (int)state->contradicted, "heard_ms_ago", cli_json_nonzero(state->heard_ms_ago), "drained",
        (int)state->drained, "forged_by", cli_json_text(state->forged_by), "differs",
        (int)state->differs, "rsa_batches", rsa_batches_of(state).name, "peer_groups",
        links_json(state), "left_out", (int)state->left_out, "waits_for",
        cli_json_maybe_text(state->waits_for), "survivor", survivor_json(state->survivor), "frozen",
        state->freeze_revision != 0, "freeze_revision", cli_json_nonzero(state->freeze_revision),
        "reseals", (json_int_t)state->reseals);
}

static void add_self_test(struct table *table, const Quadhsm__NodeState *state)
{
    char names[FACTS_TEXT_ROOM];

    if (state->failed_tests != 0) {
        facts_families(state->failed_tests, names);
        table_pair(table, "self-test", STYLE_WARN, "failed: %s", names);
    } else if (state->passed_tests != 0) {
        table_pair(table, "self-test", STYLE_PLAIN, "%u families passed in %" PRIu32 " ms",
                   facts_count(state->passed_tests), state->tests_ms);
    }
}

/* Format the cluster's name, or its id if the node has no keys to read the name. */
static void cluster_text(const Quadhsm__NodeState *state, char *ret_text, size_t room)
{
    if (state->cluster_name[0] == '\0' && state->cluster.len <= CLUSTER_ID_SIZE) {
        cli_hex(state->cluster.data, state->cluster.len, ret_text, room);
    } else {
        (void)snprintf(ret_text, room, "%s", state->cluster_name);
    }
}

/* Count the first @count links that use the key exchange @group. */
static size_t count_group(const Quadhsm__NodeState *state, size_t count, const char *group)
{
    size_t found = 0;

    for (size_t i = 0; i < count; i++) {
        found += strcmp(state->peer_links[i]->group, group) == 0;
    }
    return found;
}

/* Many peers with the same key exchange share a row. */
static void add_links(struct table *table, const Quadhsm__NodeState *state)
{
    for (size_t i = 0; i < state->n_peer_links; i++) {
        const Quadhsm__PeerLink *link = state->peer_links[i];
        const char *head = i == 0 ? "TLS with peers" : "";
        size_t count = count_group(state, state->n_peer_links, link->group);

        if (count < DIGEST_ROWS_MAX) {
            table_pair(table, head, STYLE_PLAIN, "%s: %s", link->node, link->group);
        } else if (count_group(state, i, link->group) == 0) {
            table_pair(table, head, STYLE_PLAIN, "%zu nodes: %s", count, link->group);
        }
    }
}

static void print_state(const struct cli *cli, const Quadhsm__NodeState *state)
{
    char cluster[TABLE_CELL_ROOM];
    bool good = state->readiness == QUADHSM__READINESS__READINESS_READY;
    struct table table;

    cluster_text(state, cluster, sizeof(cluster));
    table_init(&table, TABLE_PAIRS);
    table_pair(&table, "node", STYLE_BOLD, "%s, %s in region %s", state->node,
               node_kind_label(wire_kind(&state->base)), state->region);
    table_pair(&table, "state",
               good || !node_kind_serves(wire_kind(&state->base)) ? STYLE_GOOD : STYLE_WARN, "%s%s",
               describe_readiness(state->readiness, state->drained),
               state->leading ? ", leads the cluster" : "");
    if (state->readiness != QUADHSM__READINESS__READINESS_UNINITIALIZED) {
        table_pair(&table, "cluster", STYLE_PLAIN, "%s%s", cluster,
                   state->member                              ? ""
                   : node_kind_votes(wire_kind(&state->base)) ? " (not a voter yet)"
                                                              : " (not a member yet)");
        table_pair(&table, "leader", STYLE_PLAIN, "%s",
                   state->leader[0] != '\0' ? state->leader : "none known");
        table_pair(&table, "log", STYLE_PLAIN,
                   "revision %" PRIu64 ", term %" PRIu64 ", entry %" PRIu64 " applied of %" PRIu64,
                   state->revision, state->term, state->applied_index, state->last_index);
    }
    if (state->needed_size != 0) {
        table_pair(&table, "disk", state->free_size < state->needed_size ? STYLE_WARN : STYLE_PLAIN,
                   "%" PRIu64 " MiB free, %" PRIu64 " MiB needed", state->free_size >> 20,
                   state->needed_size >> 20);
    }
    if (state->client_address[0] != '\0') {
        table_pair(&table, "clients", STYLE_PLAIN, "%s", state->client_address);
    }
    table_pair(&table, "peers", STYLE_PLAIN, "%s", state->peer_address);
    add_links(&table, state);
    table_pair(&table, "unlock", STYLE_PLAIN, "%s", state->unlock);
    if (rsa_batches_of(state).name != NULL) {
        table_pair(&table, "batches", STYLE_PLAIN, "%s", rsa_batches_of(state).text);
    }
    add_self_test(&table, state);
    table_pair(&table, "version", STYLE_PLAIN, "%s, up %" PRIu64 " s", state->version,
               state->uptime_ms / 1000);
    table_print(&table, &cli->output, 0, false);
    faults_print_node(state, &cli->output);
    if (state->waits_for[0] != '\0') {
        output_say(&cli->output, "waiting: %s", state->waits_for);
    } else if (state->readiness == QUADHSM__READINESS__READINESS_UNINITIALIZED) {
        output_say(&cli->output, "next: `quadhsm node init --cluster NAME --admin NAME` makes a "
                                 "new cluster, `quadhsm node join --token-file FILE` joins one");
    } else if (state->readiness == QUADHSM__READINESS__READINESS_LOCKED &&
               node_kind_has_master_key(wire_kind(&state->base))) {
        output_say(&cli->output, strcmp(state->unlock, "member") == 0
                                     ? "it asks the running nodes for its keys; if all nodes were "
                                       "down, `quadhsm node unlock --share FILE` opens them"
                                     : "next: `quadhsm node unlock` opens its keys");
    }
}

/* @word is the detail of the node's answer, and the same as at /readyz. */
static int tell_ready(struct cli *cli, const char *word)
{
    bool ready = strcmp(word, "ready") == 0;

    if (word[0] == '\0') {
        return output_fail(&cli->output, QH_EUNSUPPORTED,
                           "the node runs an older build: upgrade it, or leave --ready out",
                           "asking whether the node is ready");
    }
    (void)output_result(&cli->output,
                        json_pack("{s:b, s:o}", "ready", (int)ready, "state", cli_json_text(word)),
                        "%s", word);
    return ready ? EXIT_DONE : EXIT_FAILED;
}

int node_run_status(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    int status = cli_ask_node_state(cli, &answer);

    if (status == EXIT_DONE && options_maybe_given(&cli->options, "ready")) {
        status = tell_ready(cli, answer->detail);
    } else if (status == EXIT_DONE && cli->output.json) {
        output_json(&cli->output, faults_add_node_json(answer->node, state_json(answer->node)));
    } else if (status == EXIT_DONE) {
        print_state(cli, answer->node);
    }
    return status;
}

int node_run_clear_crashes(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *answer = NULL;
    Quadhsm__NodeClearCrashes empty = {0};
    int status = cli_ask_node_state(cli, &answer);
    bool had_crashes;

    if (status != EXIT_DONE) {
        return status;
    }
    had_crashes = answer->node->condition != NULL && answer->node->condition->crash != NULL;
    if (had_crashes) { /* An older node has none, and does not know the operation. */
        status = cli_ask(cli, CLI_OP(node_clear_crashes, &empty), CLI_ANY_RESULT,
                         "clearing the crashes", NULL);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    return output_result(
        &cli->output,
        json_pack("{s:o, s:b}", "node", cli_json_text(answer->node->node), "cleared", had_crashes),
        had_crashes ? "%s has forgotten its crashes, and has no quarantine"
                    : "%s has not crashed lately, and has no quarantine",
        answer->node->node);
}

/* ---- init ---- */

/* Ask for a new passphrase if the node unlocks with one. */
static int ask_passphrase(struct cli *cli, const Quadhsm__NodeState *state,
                          struct secret **ret_passphrase)
{
    if (strcmp(state->unlock, "passphrase") != 0) {
        return !cli_given(cli, "passphrase-file")
                   ? EXIT_DONE
                   : output_misuse(&cli->output, "the node unlocks without a passphrase; leave "
                                                 "--passphrase-file out, or write method: "
                                                 "passphrase in its configuration");
    }
    return cli_password(cli, "passphrase-file", "passphrase of this node", true, PASSWORD_SIZE_MIN,
                        ret_passphrase);
}

/* The secrets and files that `quadhsm node init` reads. */
struct init_answers {
    struct secret *password, *passphrase;
    struct buffer ca_cert; /* an existing authority, with @ca_key */
    struct secret *ca_key;
};

static void init_answers_close(struct init_answers *answers)
{
    secret_free(answers->password);
    secret_free(answers->passphrase);
    secret_free(answers->ca_key);
    buffer_free(&answers->ca_cert);
}

static int ask_secrets(struct cli *cli, const Quadhsm__NodeState *state,
                       struct init_answers *answers)
{
    int status = cli_password(cli, "password-file", "new password of the security officer", true,
                              PASSWORD_SIZE_MIN, &answers->password);

    return status == EXIT_DONE ? ask_passphrase(cli, state, &answers->passphrase) : status;
}

static int send_init(struct cli *cli, const char *cluster, const char *admin,
                     const struct credentials *credentials, struct init_answers *answers,
                     Quadhsm__Response **ret_response)
{
    static const struct cli_advice advice[] = {
        {QH_EUNKNOWN, "run the same command again: it completes, or says what to do"},
        {QH_EEXIST, "to repeat an init, unlock the node and give the same names and request; a new "
                    "cluster needs an empty data directory"},
        {QH_OK, NULL},
    };
    Quadhsm__NodeInit init = {
        .cluster_name = wire_borrow(cluster),
        .admin_name = wire_borrow(admin),
        .admin_csr = {.data = credentials->csr.base, .len = credentials->csr.size},
        .so_password = cli_borrow(answers->password),
        .passphrase = cli_borrow(answers->passphrase),
        .ca_certificate = {.data = answers->ca_cert.base, .len = answers->ca_cert.size},
        .ca_key = cli_borrow(answers->ca_key),
    };

    cli->advice = advice;
    return cli_ask(cli, CLI_OP(node_init, &init), CLI_RESULT(CLIENT_CERTIFICATE),
                   "making the cluster", ret_response);
}

/* Write the certificates from the response, and the configuration, to the client's folder. */
static int take_init(struct cli *cli, struct credentials *credentials,
                     const Quadhsm__Response *response, const char *address)
{
    const char *cluster = options_text(&cli->options, "cluster");
    const char *admin = options_text(&cli->options, "admin");
    const char *dir = credentials->dir;
    int status = credentials_finish(cli, credentials, response->client_certificate, &address, 1);

    if (status != EXIT_DONE) {
        return status;
    }
    (void)output_result(&cli->output,
                        json_pack("{s:o, s:o, s:o, s:o}", "cluster", cli_json_text(cluster),
                                  "admin", cli_json_text(admin), "folder", cli_json_text(dir),
                                  "endpoint", cli_json_text(address)),
                        "cluster %s is made, with this node at %s", cluster, address);
    output_say(&cli->output, "%s's certificate and configuration are in %s", admin, dir);
    output_say(&cli->output, "next: quadhsm cluster status --config %s/client.yaml", dir);
    return EXIT_DONE;
}

static int init_node(struct cli *cli, const Quadhsm__NodeState *state)
{
    struct credentials credentials = {0};
    struct init_answers answers = {0};
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = pemfile_read_authority(cli, &answers.ca_cert, &answers.ca_key);

    if (status == EXIT_DONE) {
        status = credentials_begin(cli, options_text(&cli->options, "out"),
                                   options_text(&cli->options, "admin"), &credentials);
    }
    if (status == EXIT_DONE) {
        status = ask_secrets(cli, state, &answers);
    }
    if (status == EXIT_DONE) {
        status = send_init(cli, options_text(&cli->options, "cluster"),
                           options_text(&cli->options, "admin"), &credentials, &answers, &response);
    }
    init_answers_close(&answers);
    if (status == EXIT_DONE) {
        status = take_init(cli, &credentials, response, state->client_address);
    }
    credentials_close(&credentials, response != NULL || cli->unsure);
    return status;
}

static int print_init(struct cli *cli, const Quadhsm__ClientCertificate *answer,
                      const char *address)
{
    SCOPED(buffer_free) struct buffer cert = {0};
    SCOPED(buffer_free) struct buffer ca = {0};

    if (pki_cert_to_pem(wire_span(answer->certificate), &cert) != QH_OK ||
        pki_cert_to_pem(wire_span(answer->ca), &ca) != QH_OK) {
        return cli_malformed(cli, "reading the certificates");
    }
    if (cli->output.json) {
        output_json(&cli->output,
                    json_pack("{s:o, s:o, s:o, s:s, s:s}", "cluster",
                              cli_json_text(options_text(&cli->options, "cluster")), "admin",
                              cli_json_text(options_text(&cli->options, "admin")), "endpoint",
                              cli_json_text(address), "certificate", (const char *)cert.base, "ca",
                              (const char *)ca.base));
        return EXIT_DONE;
    }
    (void)fprintf(cli->output.out, "%s%s", (const char *)cert.base, (const char *)ca.base);
    cli_notice(cli,
               "save the first certificate as client.crt and the second as ca.crt, beside the "
               "request's key; client.yaml needs the endpoint %s",
               address);
    return EXIT_DONE;
}

/* The request is read last, so that standard input can have the secrets before it. A repeated init
 * sets no secrets, and the PEM parser skips their lines. */
static int init_for_request(struct cli *cli, const Quadhsm__NodeState *state)
{
    bool again = state->readiness != QUADHSM__READINESS__READINESS_UNINITIALIZED;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    struct init_answers answers = {0};
    struct credentials request = {0};
    int status = again ? EXIT_DONE : pemfile_read_authority(cli, &answers.ca_cert, &answers.ca_key);

    if (status == EXIT_DONE && !again) {
        status = ask_secrets(cli, state, &answers);
    }
    if (status == EXIT_DONE) {
        status = pemfile_read_request(cli, options_text(&cli->options, "csr"), &request.csr);
    }
    if (status == EXIT_DONE) {
        status = send_init(cli, options_text(&cli->options, "cluster"),
                           options_text(&cli->options, "admin"), &request, &answers, &response);
    }
    init_answers_close(&answers);
    credentials_close(&request, true);
    if (status == EXIT_DONE && again) {
        cli_notice(cli,
                   "the cluster exists already, so nothing has changed, and no password was set");
    }
    return status == EXIT_DONE
               ? print_init(cli, response->client_certificate, state->client_address)
               : status;
}

/* An interrupted command has made the cluster, and has lost the administrator's certificate. Get
 * another one, as `quadhsm client renew` does. */
static int finish_init(struct cli *cli, const Quadhsm__NodeState *state)
{
    SECRET_SCOPED struct secret *password = NULL;
    const char *admin = options_text(&cli->options, "admin");
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    struct credentials credentials;
    int status = credentials_begin(cli, options_text(&cli->options, "out"), admin, &credentials);

    if (status == EXIT_DONE) {
        cli_notice(cli, "the cluster exists already, so this only finishes %s", credentials.dir);
        status = cli_password(cli, "password-file", "password of the security officer", false,
                              PASSWORD_SIZE_MIN, &password);
    }
    if (status == EXIT_DONE) {
        Quadhsm__ClientReissue reissue = {.name = wire_borrow(admin),
                                          .csr = {credentials.csr.size, credentials.csr.base},
                                          .so_password = cli_borrow(password)};

        status = cli_ask(cli, CLI_OP(client_reissue, &reissue), CLI_RESULT(CLIENT_CERTIFICATE),
                         "getting the certificate", &response);
    }
    if (status == EXIT_DONE) {
        status = take_init(cli, &credentials, response, state->client_address);
    }
    credentials_close(&credentials, true);
    return status;
}

/* A locked node does not know its cluster's name. */
static bool was_interrupted(const struct cli *cli, const Quadhsm__NodeState *state)
{
    return state->readiness != QUADHSM__READINESS__READINESS_UNINITIALIZED &&
           node_kind_has_master_key(wire_kind(&state->base)) &&
           credentials_are_unfinished(options_text(&cli->options, "out")) &&
           (state->cluster_name[0] == '\0' ||
            strcmp(state->cluster_name, options_text(&cli->options, "cluster")) == 0);
}

int node_init(struct cli *cli, const char *cluster, const char *admin, const char *out,
              struct secret *password)
{
    ANSWER_SCOPED Quadhsm__Response *state = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    struct credentials credentials = {0};
    int status = cli_ask_node_state(cli, &state);

    if (status == EXIT_DONE) {
        status = credentials_begin(cli, out, admin, &credentials);
    }
    if (status == EXIT_DONE) {
        status = send_init(cli, cluster, admin, &credentials,
                           &(struct init_answers){.password = password}, &response);
    }
    if (status == EXIT_DONE) {
        const char *address = state->node->client_address;

        status = credentials_finish(cli, &credentials, response->client_certificate, &address, 1);
    }
    credentials_close(&credentials, response != NULL || cli->unsure);
    return status;
}

int node_run_init(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    bool has_request = cli_given(cli, "csr");
    int status = has_request != cli_given(cli, "out")
                     ? cli_ask_node_state(cli, &response)
                     : output_misuse(&cli->output, "give either --out DIR or --csr FILE");
    const Quadhsm__NodeState *state;

    if (status != EXIT_DONE || response == NULL) {
        return status;
    }
    state = response->node;
    if (has_request) {
        return init_for_request(cli, state);
    }
    if (was_interrupted(cli, state)) {
        return finish_init(cli, state);
    }
    if (state->readiness != QUADHSM__READINESS__READINESS_UNINITIALIZED) {
        return output_fail(
            &cli->output, QH_EEXIST,
            "the node belongs to a cluster already; a new one needs an empty data directory",
            "making a cluster of %s", state->node);
    }
    if (!node_kind_may_lead(wire_kind(&state->base))) {
        return output_fail(
            &cli->output, QH_EREFUSED,
            explain_text(
                "a %s cannot begin a cluster: init a node of role hsm, and join this one to it",
                node_kind_name(wire_kind(&state->base))),
            "making a cluster of %s", state->node);
    }
    return init_node(cli, state);
}

int node_run_show_admin(struct cli *cli)
{
    static const char advice[] = "ask an unlocked hsm node that is in the cluster of its "
                                 "founding file; `quadhsm node status` says what it waits for";
    static const struct cli_advice table[] = {
        {QH_EEXIST, advice}, {QH_EUNINITIALIZED, advice}, {QH_OK, NULL}};
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    SCOPED(buffer_free) struct buffer pem = {0};
    Quadhsm__NodeInit init = {.cluster_name = NULL};
    int status;

    cli->advice = table;
    status = cli_ask(cli, CLI_OP(node_init, &init), CLI_RESULT(CLIENT_CERTIFICATE),
                     "getting the certificate", &response);
    if (status != EXIT_DONE) {
        return status;
    }
    if (pki_cert_to_pem(wire_span(options_flag(&cli->options, "ca")
                                      ? response->client_certificate->ca
                                      : response->client_certificate->certificate),
                        &pem) != QH_OK) {
        return cli_malformed(cli, "reading the certificate");
    }
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:s}", "certificate", (const char *)pem.base));
    } else {
        (void)fputs((const char *)pem.base, cli->output.out);
    }
    return EXIT_DONE;
}

/* ---- join ---- */

static int join_node(struct cli *cli, const Quadhsm__NodeState *state)
{
    SECRET_SCOPED struct secret *token = NULL;
    SECRET_SCOPED struct secret *passphrase = NULL;
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = join_token_read(cli, &token);

    if (status == EXIT_DONE) {
        status = ask_passphrase(cli, state, &passphrase);
    }
    if (status == EXIT_DONE) {
        Quadhsm__NodeJoin join = {.token = (char *)secret_bytes(token),
                                  .passphrase = cli_borrow(passphrase)};

        status = cli_ask(cli, CLI_OP(node_join, &join), CLI_ANY_RESULT,
                         state->member ? "checking the node's membership" : "joining the cluster",
                         &response);
    }
    if (status == EXIT_DONE && state->member) {
        cli_notice(cli,
                   "%s is a member of this cluster already, so nothing has changed; to add "
                   "another node, run the command on that node's machine",
                   state->node);
    }
    if (status == EXIT_DONE && response->detail[0] != '\0') {
        (void)fprintf(cli->output.err, "quadhsm: warning: %s\n", response->detail);
    }
    return status;
}

int node_run_join(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = cli_ask_node_state(cli, &response);

    if (status == EXIT_DONE) {
        status = join_node(cli, response->node);
    }
    return status == EXIT_DONE ? node_run_status(cli) : status;
}
