/* Founds or joins a cluster from prepared files. See founding.h. */
#include "node/life/founding.h"

#include <errno.h>
#include <sodium.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/clocks.h"
#include "base/log.h"
#include "base/os/fd.h"
#include "base/os/file.h"
#include "base/os/ip_socket.h"
#include "base/paste.h"
#include "base/resolver.h"
#include "base/scoped.h"
#include "base/segment.h"
#include "base/text.h"
#include "node/control/control_private.h"
#include "wire/frame.h"

#define RETRY_MS 1000u
#define RETRY_MAX_MS 60000u /* after repeated refusals */
#define ASK_MS 2000u        /* for each step of a question to a probe port */
#define TEXT_ROOM 768u

#define OTHERWISE                                                                            \
    "; for an existing cluster, pass a token of `quadhsm node replace` or `quadhsm cluster " \
    "token` to `quadhsm node join --token-file -`, or restore a backup if all nodes are lost"

/* This does not change after founding_load(). */
static struct {
    struct founding_file file;
    Quadhsm__NodeInit init;
    unsigned index;        /* of this node in the file */
    struct secret *secret; /* NULL: the node cannot use the files */
} prepared;

/* Thread: control, except that a pool thread writes @obstacle while the job is busy. */
static struct {
    char waits_for[TEXT_ROOM];
    unsigned retry_ms;
    bool due;
    struct request *held; /* an operator's join, which waits for the attempt's end */
    uv_work_t work;
    char obstacle[TEXT_ROOM]; /* "": the other nodes are empty */
} attempt;

static enum node_kind kind_at(unsigned index)
{
    return index < prepared.file.hsm_count ? NODE_KIND_HSM : NODE_KIND_WITNESS;
}

/* ---- the files ---- */

/* Always returns false. */
static __attribute__((format(printf, 1, 2))) bool obstruct(const char *format, ...)
{
    TEXT_FORMAT(attempt.obstacle, sizeof attempt.obstacle, format);
    return false;
}

static bool load_file(const struct node_config *config)
{
    struct founding_file *file = &prepared.file;
    SCOPED(buffer_free) struct buffer text = {0};
    MEMORY_SCOPED char *error = NULL;

    if (config_read_file(config->join_founding, &text, &error) != QH_OK ||
        founding_file_parse(config->join_founding, buffer_bytes(text), file, &error) != QH_OK) {
        return obstruct("%s", error != NULL ? error : err_message(QH_ENOMEM));
    }
    quadhsm__node_init__init(&prepared.init);
    prepared.init.cluster_name = file->cluster;
    prepared.init.admin_name = file->admin;
    prepared.init.admin_csr = wire_lend((struct bytes){file->request, file->request_size});
    for (unsigned i = 0; i < file->count; i++) {
        if (strcmp(file->nodes[i], config->node) == 0 && kind_at(i) == config->kind) {
            prepared.index = i;
            return true;
        }
    }
    return obstruct("the founding file has no node %s with the role %s", config->node,
                    node_kind_name(config->kind));
}

static bool load_secret(const char *path)
{
    SECRET_SCOPED struct secret *text = NULL;
    SECRET_SCOPED struct secret *secret = NULL;
    size_t size = 0;

    if (secret_new(TEXT_ROOM, &text) != QH_OK ||
        secret_new(FOUNDING_FILE_SECRET_SIZE, &secret) != QH_OK ||
        file_read_into(path, secret_bytes(text), TEXT_ROOM, &size) != QH_OK) {
        return obstruct("%s cannot be read: %s", path, strerror(errno));
    }
    if (paste_hex((struct bytes){secret_view(text), size}, secret_bytes(secret),
                  secret_size(secret)) != 2 * secret_size(secret)) {
        return obstruct("%s is not a join secret of `quadhsm cluster prepare`", path);
    }
    prepared.secret = secret;
    secret = NULL;
    return true;
}

void founding_load(const struct node_config *config)
{
    if (config->join_founding != NULL && load_file(config)) {
        (void)(config->unlock == CONFIG_UNLOCK_PASSPHRASE
                   ? obstruct("unlock.method is passphrase, which needs a person")
                   : load_secret(config->join_secret));
    }
}

const char *founding_waits_for(void)
{
    return attempt.waits_for;
}

const Quadhsm__NodeInit *founding_request(void)
{
    return prepared.init.cluster_name != NULL ? &prepared.init : NULL;
}

const struct founding_file *founding_due(void)
{
    return attempt.due ? &prepared.file : NULL;
}

QH_RESULT founding_token(unsigned index, struct join_token *ret_token)
{
    const struct founding_file *file = &prepared.file;

    *ret_token = (struct join_token){.kind = kind_at(index)};
    memcpy(ret_token->cluster, file->hash, sizeof ret_token->cluster);
    memcpy(ret_token->id, file->hash + sizeof ret_token->cluster, sizeof ret_token->id);
    ret_token->id[0] = (uint8_t)index;
    /* At place 0, the function copies the secret. */
    return founding_file_secret(file, prepared.secret, index == prepared.index ? 0 : index,
                                &ret_token->secret);
}

/* ---- whether the other nodes are empty ---- */

static bool prove(unsigned index, const char *challenge, char ret_proof[FOUNDING_PROOF_ROOM])
{
    SCOPED(join_token_close) struct join_token token = {.secret = NULL};
    uint8_t hash[32], proof[JOIN_TOKEN_PROOF_SIZE];

    if (founding_token(index, &token) != QH_OK) {
        return false;
    }
    /* The proof also shows that both nodes have the same file. */
    (void)crypto_generichash(hash, sizeof hash, (const uint8_t *)challenge, strcspn(challenge, " "),
                             prepared.file.hash, sizeof prepared.file.hash);
    join_token_proof(token.secret, hash, "empty", proof);
    (void)sodium_bin2hex(ret_proof, FOUNDING_PROOF_ROOM, proof, sizeof proof);
    return true;
}

bool founding_prove(const char *challenge, char ret_proof[FOUNDING_PROOF_ROOM])
{
    return prepared.secret != NULL && prepared.index > 0 &&
           prove(prepared.index, challenge, ret_proof);
}

/* The zeroed @answer stays empty if nobody answers. */
static void ask(const struct config_address *address, const char *source, const char *challenge,
                char answer[TEXT_ROOM])
{
    struct resolver_answer found;
    FD_SCOPED int fd = -1;
    char text[128];
    int length = snprintf(text, sizeof text, "GET /empty?%s HTTP/1.0\r\n\r\n", challenge);

    resolver_start(address->host);
    resolver_wait(address->host, clock_monotonic_ms() + ASK_MS);
    resolver_peek(address->host, address->port, &found);
    for (unsigned i = 0; i < found.count && fd < 0; i++) {
        fd = ip_socket_connect(&found.addresses[i], source, SEGMENT_LEAST, ASK_MS);
    }
    if (fd >= 0) {
        ip_socket_limit(fd, ASK_MS, ASK_MS);
        (void)send(fd, text, (size_t)length, MSG_NOSIGNAL);
        (void)recv(fd, answer, TEXT_ROOM - 1, MSG_WAITALL);
    }
}

/* An answer says by its proof whose it is. Thread: one of the pool. */
static void ask_others(uv_work_t *work)
{
    const struct node_config *config = ((const struct job *)work->data)->node->config;
    char challenge[FOUNDING_PROOF_ROOM], proof[FOUNDING_PROOF_ROOM];
    bool empty[FOUNDING_FILE_NODES_MAX] = {false};
    uint8_t random[JOIN_TOKEN_PROOF_SIZE];

    randombytes_buf(random, sizeof random);
    (void)sodium_bin2hex(challenge, sizeof challenge, random, sizeof random);
    for (unsigned i = 0; i < config->join_probe_count; i++) {
        const struct config_address *address = &config->join_probes[i];
        char answer[TEXT_ROOM] = "";

        ask(address, config->peer_source, challenge, answer);
        if (answer[0] != '\0' && strstr(answer, "\r\n\r\nuninitialized") == NULL) {
            (void)obstruct("the node at %s:%u does not say that it is empty" OTHERWISE,
                           address->host, (unsigned)address->port);
            return;
        }
        for (unsigned node = 1; node < prepared.file.count; node++) {
            empty[node] |= prove(node, challenge, proof) && strstr(answer, proof) != NULL;
        }
    }
    attempt.obstacle[0] = '\0';
    for (unsigned node = prepared.file.count - 1; node > 0; node--) {
        if (!empty[node]) {
            (void)obstruct(
                "%s has not proved that it is empty; start it, check that join.probes reaches it, "
                "and give both nodes their own files of the same `quadhsm cluster prepare`",
                prepared.file.nodes[node]);
        }
    }
}

/* ---- the job ---- */

static __attribute__((format(printf, 1, 2))) void wait_for(const char *format, ...)
{
    char text[TEXT_ROOM];

    TEXT_FORMAT(text, sizeof text, format);
    text_make_printable(text); /* It may quote a stranger. */
    if (strcmp(text, attempt.waits_for) != 0) {
        memcpy(attempt.waits_for, text, sizeof text);
        log_info("waiting: %s", text);
    }
}

static void found(uv_work_t *work, int status)
{
    struct job *job = work->data;
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;

    (void)status;
    job->busy = false;
    if (attempt.obstacle[0] != '\0') {
        wait_for("%s", attempt.obstacle);
    } else if (job->control->replica == NULL) {
        log_info("founding the cluster, because all nodes are empty: cluster=%s",
                 prepared.file.cluster);
        request.id = 1;
        request.op_case = QUADHSM__REQUEST__OP_NODE_INIT;
        request.node_init = &prepared.init;
        attempt.due = true;
        job_ask(job, &request);
        attempt.due = false; /* The handler has admitted the request, or refused it. */
    }
}

static void join(struct job *job)
{
    const struct node_config *config = job->node->config;
    SCOPED(join_token_close) struct join_token token = {.secret = NULL};
    SECRET_SCOPED struct secret *text = NULL;
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__NodeJoin message;
    enum qh_err err = founding_token(prepared.index, &token);

    quadhsm__node_join__init(&message);
    for (unsigned i = 0; i < config->join_endpoint_count; i++) {
        memcpy(token.addresses[i].host, config->join_endpoints[i].host,
               sizeof config->join_endpoints[i].host);
        token.addresses[token.address_count++].port = config->join_endpoints[i].port;
    }
    if (err == QH_OK) {
        err = join_token_make(&token, &text);
    }
    if (err != QH_OK) {
        wait_for("no token can be made for join.endpoints: %s", err_message(err));
        return;
    }
    message.token = (char *)secret_bytes(text);
    request.id = 1;
    request.op_case = QUADHSM__REQUEST__OP_NODE_JOIN;
    request.node_join = &message;
    job_ask(job, &request);
}

static void run(struct job *job)
{
    const struct node_config *config = job->node->config;

    if (config->join_founding == NULL || control_is_booting(job->control)) {
        return;
    }
    if (prepared.secret == NULL) {
        wait_for("%s; correct that and restart the node" OTHERWISE, attempt.obstacle);
    } else if (!clocks_before(clock_unix_ms(), prepared.file.expires_unix_s * UINT64_C(1000),
                              FOUNDING_FILE_LIFETIME_S * UINT64_C(1000))) {
        wait_for("the founding file has expired, or this clock is wrong; for a new cluster, run "
                 "`quadhsm cluster prepare --cluster NAME --admin NAME --nodes A,B --out DIR` "
                 "again" OTHERWISE);
    } else if (prepared.index > 0) {
        join(job);
    } else if (!config->found) {
        wait_for("found is not true; for a new cluster, set it and restart this node" OTHERWISE);
    } else {
        attempt.work.data = job;
        job->busy = uv_queue_work(job->control->loop, &attempt.work, ask_others, found) == 0;
    }
}

/* Only a new process can go on from here. It removes an unfinished init, and continues a join. */
static bool is_half_started(const struct control *control)
{
    return !sodium_is_zero(control->cluster, sizeof control->cluster) &&
           (control->founding || control->replica == NULL ||
            (node_kind_serves(control->node->config->kind) && control->node->services == NULL));
}

bool founding_holds(struct request *request, void (*handler)(struct request *request))
{
    const struct control *control = request->node->control;

    /* The first node never joins by itself, and is also busy while it only asks the others. */
    if (prepared.index == 0 || !control_is_booting(control) ||
        !job_find(control, &founding_job)->busy || attempt.held != NULL) {
        return false;
    }
    request_progress(request, "waiting for the node's own attempt to join");
    request->run = handler;
    attempt.held = request;
    return true;
}

static void answered(struct job *job, enum qh_err err, const char *detail)
{
    struct request *held = attempt.held;

    attempt.held = NULL;
    if (held != NULL && job->control->state == CONTROL_STOPPING) {
        request_answer(held, QH_ECANCELED, "the node is stopping");
    } else if (held != NULL) {
        request_run_on(held, REQUEST_CONTROL, held->run);
    }
    attempt.retry_ms =
        err == QH_ECONN ? RETRY_MS : MIN(2 * attempt.retry_ms + RETRY_MS, RETRY_MAX_MS);
    job->next_ms = clock_monotonic_ms() + attempt.retry_ms;
    detail = detail[0] != '\0' ? detail : err_message(err);
    if (err == QH_OK) {
        log_info("this node is in the cluster: cluster=%s", prepared.file.cluster);
    } else if (err == QH_ECANCELED) {
        return;
    } else if (is_half_started(job->control)) {
        log_error("the node ends, and tries again when it is started: %s", err_message(err));
        _exit(REPLICA_EXIT_RESTART);
    } else if (err == QH_ECONN) {
        wait_for("no member answers (%s); %s founds a new cluster only with found: true" OTHERWISE,
                 detail, prepared.file.nodes[0]);
    } else {
        wait_for("the last attempt failed: %s" OTHERWISE, detail);
    }
}

const struct job_type founding_job = {
    .every_ms = RETRY_MS, .needs = JOB_EMPTY, .run = run, .answered = answered};
