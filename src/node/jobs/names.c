/* Watches and saves the addresses of host names. It makes no lookup itself. */
#include "node/jobs/names.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/host.h"
#include "base/log.h"
#include "base/os/folder.h"
#include "base/resolver.h"
#include "node/jobs/addresses.h"

#define LISTENERS 3u
#define NAMES_MAX (2u * NODES_MAX + LISTENERS)

struct name {
    char host[RESOLVER_NAME_LENGTH_MAX + 1];
    char node[NODE_NAME_LENGTH_MAX + 1];
    uint64_t raft_id;
    bool failing; /* the fault was logged, and its end was not */
};

struct name_list {
    struct name names[NAMES_MAX];
    unsigned count;
};

struct names {
    struct name_list list;
    uint64_t refresh_ms;                     /* when all names are looked up again */
    uint64_t nodes_revision;                 /* of the directory from which @list was made */
    bool unwritten;                          /* the last write of the file has failed */
    uint8_t saved[crypto_generichash_BYTES]; /* a hash of the text that was last written */
};

/* ---- listening ---- */

struct listener_name {
    const char *key; /* of the configuration */
    const char *host;
    unsigned wait_ms;
};

static void list_listeners(const struct node_config *config, struct listener_name ret[LISTENERS])
{
    ret[0] = (struct listener_name){"peer", config->peer_listen.host, NAMES_NEEDED_WAIT_MS};
    ret[1] = (struct listener_name){"client", config->client_listen.host, NAMES_NEEDED_WAIT_MS};
    ret[2] = (struct listener_name){"metrics", config->metrics_listen.host, NAMES_METRICS_WAIT_MS};
}

/* Returns false if the listener has no address. */
static bool await_one(const struct listener_name *listener, uint64_t begun_ms)
{
    char text[SOCKET_ADDRESS_TEXT_ROOM];
    struct socket_address address;
    const char *problem = resolver_local(listener->host, 0, &address);

    resolver_wait(listener->host,
                  begun_ms + (problem == NULL ? NAMES_KNOWN_WAIT_MS : listener->wait_ms));
    problem = resolver_local(listener->host, 0, &address);
    if (problem != NULL) {
        log_error("the name in %s.listen gives no address to listen on: %s host=%s; correct the "
                  "name or its DNS record, or listen on an address and advertise the name",
                  listener->key, problem, listener->host);
        return false;
    }
    if (socket_address_is_loopback(&address) && !host_equal(listener->host, "localhost")) {
        socket_address_text(&address, text);
        log_warning("no other machine can connect, because the name in %s.listen has only a "
                    "loopback address here: host=%s address=%s; correct /etc/hosts, or listen on "
                    "\"[::]\" and advertise the name",
                    listener->key, listener->host, text);
    }
    return true;
}

bool names_await(const struct node_config *config)
{
    struct listener_name listeners[LISTENERS];
    uint64_t begun_ms = clock_monotonic_ms();
    bool usable = true;

    list_listeners(config, listeners);
    for (unsigned i = 0; i < LISTENERS; i++) {
        resolver_start(listeners[i].host);
    }
    for (unsigned i = 0; i < LISTENERS; i++) {
        if (host_is_name(listeners[i].host) && !await_one(&listeners[i], begun_ms) &&
            listeners[i].host != config->metrics_listen.host) {
            usable = false;
        }
    }
    return usable;
}

/* ---- the file ---- */

void names_load(const struct node_config *config)
{
    SCOPED(buffer_free) struct buffer text = {0};

    if (folder_read(config->data, NAMES_FILE, RESOLVER_TEXT_SIZE_MAX, &text) == QH_OK) {
        resolver_import(buffer_bytes(text));
    }
}

static void write_file(struct names *names, const char *dir, struct bytes text)
{
    enum qh_err err = folder_replace(dir, NAMES_FILE, text);

    if (err != QH_OK && !names->unwritten) {
        log_warning("cannot write the addresses of host names: %s dir=%s; check the disk, because "
                    "the node now needs DNS for a restart",
                    err_message(err), dir);
    }
    names->unwritten = err != QH_OK;
}

/* A write that has failed is repeated only with @again. */
static void save(struct names *names, const char *dir, bool again)
{
    const char *hosts[NAMES_MAX];
    uint8_t hash[sizeof names->saved];
    SCOPED(buffer_free) struct buffer text = {NULL, 0};

    for (unsigned i = 0; i < names->list.count; i++) {
        hosts[i] = names->list.names[i].host;
    }
    if (names->list.count == 0 || resolver_export(hosts, names->list.count, &text) != QH_OK) {
        return;
    }
    (void)crypto_generichash(hash, sizeof hash, text.base, text.size, NULL, 0);
    if (memcmp(hash, names->saved, sizeof hash) != 0 || (names->unwritten && again)) {
        memcpy(names->saved, hash, sizeof hash);
        write_file(names, dir, buffer_bytes(text));
    }
}

/* ---- the names ---- */

static const struct name *find(const struct name_list *list, uint64_t raft_id, const char *host)
{
    for (unsigned i = 0; i < list->count; i++) {
        if (list->names[i].raft_id == raft_id && host_equal(list->names[i].host, host)) {
            return &list->names[i];
        }
    }
    return NULL;
}

static void add(struct name_list *list, uint64_t raft_id, const char *node, const char *host)
{
    if (host_is_name(host) && find(list, raft_id, host) == NULL) {
        struct name *name = &list->names[list->count++];

        name->raft_id = raft_id;
        (void)snprintf(name->host, sizeof name->host, "%s", host);
        (void)snprintf(name->node, sizeof name->node, "%s", node);
    }
}

/* A node uses the client addresses of the others to announce itself, and to ask for its key and its
 * certificate. It never connects to its own advertised names. It rarely needs the client address of
 * a replica, and looks that name up only then. Replicas do not connect to each other. */
static void add_others(struct name_list *list, uint64_t self, const struct directory_node *nodes,
                       unsigned count)
{
    bool votes = true;

    for (unsigned i = 0; i < count; i++) {
        votes = votes && (nodes[i].raft_id != self || node_kind_votes(nodes[i].kind));
    }
    for (unsigned i = 0; i < count; i++) {
        if (nodes[i].raft_id != self && (votes || node_kind_votes(nodes[i].kind))) {
            add(list, nodes[i].raft_id, nodes[i].name, nodes[i].peer_host);
        }
        if (nodes[i].raft_id != self && node_kind_votes(nodes[i].kind)) {
            add(list, nodes[i].raft_id, nodes[i].name, nodes[i].client_host);
        }
    }
}

/* A witness and a locked node have no records, and use the file of addresses.h. Inside
 * view_enter(). */
static void list_names(const struct job *job, const struct directory *directory,
                       struct name_list *list)
{
    const struct node_config *config = job->node->config;
    struct listener_name listeners[LISTENERS];
    struct directory_node saved[NODES_MAX];
    uint64_t self = control_raft_id(job->control);
    unsigned count;

    list_listeners(config, listeners);
    for (unsigned i = 0; i < LISTENERS; i++) {
        add(list, self, config->node, listeners[i].host);
    }
    if (directory->node_count > 0) {
        add_others(list, self, directory->nodes, directory->node_count);
    } else if (addresses_read(config->data, saved, &count) == QH_OK) {
        add_others(list, self, saved, count);
    }
}

/* Make the list anew and look its names up, if that is due. Returns whether it was. */
static bool refresh(struct job *job)
{
    struct names *names = job->state;
    struct name_list list = {.count = 0};
    const struct directory *directory;
    uint64_t revision;
    bool due;

    view_enter();
    directory = view_directory(job->node->view);
    revision = directory->nodes_revision;
    due = job->now_ms >= names->refresh_ms || revision != names->nodes_revision;
    if (due) {
        list_names(job, directory, &list);
    }
    view_leave();
    if (!due) {
        return false;
    }
    for (unsigned i = 0; i < list.count; i++) {
        const struct name *old = find(&names->list, list.names[i].raft_id, list.names[i].host);

        list.names[i].failing = old != NULL && old->failing;
        resolver_start(list.names[i].host);
    }
    names->list = list;
    names->nodes_revision = revision;
    names->refresh_ms = job->now_ms + NAMES_REFRESH_MS;
    return true;
}

static void check(struct name *name)
{
    struct resolver_answer answer;

    resolver_peek(name->host, 0, &answer);
    if (answer.problem != NULL && !name->failing) {
        log_warning("a host name does not resolve, and %s: %s node=%s host=%s; check the name "
                    "servers and the DNS record",
                    answer.count > 0 ? "its last good addresses are used" : "it has no address",
                    answer.problem, name->node, name->host);
    } else if (answer.problem == NULL && name->failing) {
        log_info("a host name resolves again: node=%s host=%s", name->node, name->host);
    }
    name->failing = answer.problem != NULL;
}

static void run(struct job *job)
{
    struct names *names = job->state;
    struct condition_members unresolved = {.count = 0};
    bool refreshed = refresh(job);

    for (unsigned i = 0; i < names->list.count; i++) {
        struct name *name = &names->list.names[i];

        check(name);
        if (name->failing && unresolved.count < NODES_MAX &&
            !condition_has_member(&unresolved, name->raft_id)) {
            unresolved.ids[unresolved.count++] = name->raft_id;
        }
    }
    replica_set_unresolved(control_replica(job->control), &unresolved);
    save(names, job->node->config->data, refreshed);
}

const struct job_type names_job = {.every_ms = 250, .state_size = sizeof(struct names), .run = run};
