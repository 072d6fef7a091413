/* Starts and drives the replicas of a test. */
#include "tests/unit/raft-glue/replicas.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/log.h"
#include "store/txn.h"
#include "tests/lib/certs.h"
#include "tests/lib/driver.h"
#include "tests/lib/test.h"

#define FORMAT 2u /* the first version with MACs */
#define KEY_SIZE 32u

const char *const names[NODES] = {"alpha", "beta", "gamma", "delta"};
char base_dir[128];
char dirs[NODES][PATH_ROOM];
struct replica_member members[NODES];
struct replica *replicas[NODES];
uv_loop_t loop;
unsigned peer_format = IDENTITY_FORMAT_MANY_NODES;
bool locked[NODES];
bool busy;

void turn(uint64_t begin_ms, const char *condition)
{
    ck_assert_msg(uv_now(&loop) < begin_ms + PATIENCE_MS, "never true: %s", condition);
    (void)uv_run(&loop, UV_RUN_ONCE);
}

static void on_log(void *data, enum log_level level, const char *line)
{
    (void)data;
    (void)level;
    (void)line;
}

void setup(void)
{
    static const uint8_t cluster[16] = "0123456789abcde";

    log_set_sink(on_log, NULL);
    test_make_dir(base_dir, sizeof base_dir);
    certs_make_ca(base_dir);
    for (unsigned i = 0; i < NODES; i++) {
        certs_make_node(base_dir, names[i]);
        (void)snprintf(dirs[i], PATH_ROOM, "%s/%s", base_dir, names[i]);
        (void)snprintf(members[i].name, sizeof members[i].name, "%s", names[i]);
        ck_assert_int_eq(replica_create(dirs[i], cluster, names[i], &members[i].id), QH_OK);
    }
}

void teardown(void)
{
    test_remove_dir(base_dir);
}

void run(void (*body)(void))
{
    pid_t pid = driver_fork();
    int status = -1;

    if (pid == 0) {
        (void)signal(SIGPIPE, SIG_IGN);
        ck_assert_int_eq(uv_loop_init(&loop), 0);
        body();
        _exit(0);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_int_eq(status, 0);
}

void introduce(unsigned from, unsigned to)
{
    struct replica_node node = replicas[to]->self;

    node.port = transport_port(replicas[to]->transport);
    ck_assert_int_eq(replica_set_address(replicas[from], &node), QH_OK);
}

void unlock(unsigned i)
{
    struct secret *key;

    ck_assert_int_eq(secret_new(KEY_SIZE, &key), QH_OK);
    replica_set_key(replicas[i], key);
}

void start(unsigned i)
{
    char ca[PATH_ROOM], certificate[PATH_ROOM], private_key[PATH_ROOM];
    struct replica_config config = {.dir = dirs[i],
                                    .self = {.host = "127.0.0.1"},
                                    .tls = {.ca_file = ca,
                                            .cert_file = certificate,
                                            .key_file = private_key,
                                            .format = peer_format},
                                    .mac_format = FORMAT};

    certs_path(ca, PATH_ROOM, base_dir, "ca", "crt");
    certs_path(certificate, PATH_ROOM, base_dir, names[i], "crt");
    certs_path(private_key, PATH_ROOM, base_dir, names[i], "key");
    memcpy(config.self.name, members[i].name, sizeof config.self.name);
    ck_assert_int_eq(replica_start(&loop, &config, (struct replica_callbacks){0}, &replicas[i]),
                     QH_OK);
    replica_set_format(replicas[i], FORMAT);
    if (!locked[i]) {
        unlock(i);
    }
    for (unsigned k = 0; k < NODES; k++) {
        if (replicas[k] != NULL) {
            introduce(i, k);
            introduce(k, i);
        }
    }
}

void tell_pins(unsigned i)
{
    struct pins pins = {0};

    for (unsigned k = 0; k < NODES && replicas[k] != NULL; k++) {
        pins_add(&pins, members[k].id, transport_peer_pin(replicas[k]->transport, 0));
    }
    replica_set_pins(replicas[i], &pins);
}

struct replica *find_leader(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        if (replicas[i] != NULL && guard_leader_ready(&replicas[i]->guard)) {
            return replicas[i];
        }
    }
    return NULL;
}

struct replica_peer_status view(const struct replica *replica, unsigned i)
{
    struct replica_status status;

    replica_status(replica, &status);
    for (unsigned k = 0; k < status.peer_count; k++) {
        if (status.peers[k].id == members[i].id) {
            return status.peers[k];
        }
    }
    return (struct replica_peer_status){0};
}

bool has_role(const struct replica *replica, unsigned i, enum role role)
{
    struct replica_peer_status peer = view(replica, i);

    return role == ROLE_NONE ? peer.id == 0 : role == ROLE_VOTER ? peer.voter : peer.standby;
}

void on_changed(void *data, enum qh_err status)
{
    (void)data;
    ck_assert_msg(status == QH_OK || status == QH_ENOTLEADER || status == QH_EUNKNOWN ||
                      status == QH_ETIMEOUT,
                  "%s", err_name(status));
    busy = false;
}

/* Like the node, the test repeats a change at whichever node leads. */
static void submit_change(unsigned i, enum role role)
{
    struct replica *leader = find_leader();
    uint64_t id = members[i].id;
    enum qh_err err;

    if (busy || leader == NULL || has_role(leader, i, role)) {
        return;
    }
    if (leader == replicas[i]) {
        (void)!replica_transfer(leader, replica_heir(leader));
        return;
    }
    if (role == ROLE_NONE) {
        err = replica_remove(leader, id, on_changed, NULL);
    } else if (role == ROLE_VOTER) {
        err = replica_promote(leader, id, on_changed, NULL);
    } else if (has_role(leader, i, ROLE_VOTER)) {
        err = replica_demote(leader, id, on_changed, NULL);
    } else {
        err = replica_add_standby(leader, id, names[i], on_changed, NULL);
    }
    ck_assert_int_eq(err, QH_OK);
    busy = true;
}

struct replica *give_role(unsigned i, enum role role)
{
    struct replica *leader = NULL;

    UNTIL(!busy && (leader = find_leader()) != NULL && has_role(leader, i, role),
          submit_change(i, role));
    return leader;
}

bool has_record(unsigned i, uint8_t key)
{
    struct store_record record;

    return store_get(replica_store(replicas[i]), (struct bytes){&key, 1}, &record);
}

static void on_proposed(void *data, const struct propose_result *result)
{
    (void)data;
    ck_assert(result->outcome == PROPOSE_APPLIED || result->outcome == PROPOSE_DUPLICATE);
    busy = false;
}

void put_value(unsigned i, uint8_t key, struct bytes value)
{
    static uint8_t count;
    const uint8_t id[ONCE_ID_SIZE] = {key, count++};
    struct bytes bytes = {&key, 1};
    struct txn_builder builder;
    struct buffer encoded;

    txn_build_once(&builder, id, store_revision(replica_store(replicas[i])), bytes);
    txn_build_put(&builder, bytes, value, 0);
    ck_assert_int_eq(txn_build_end(&builder, &encoded), QH_OK);
    WAIT(replica_propose(replicas[i], buffer_bytes(encoded),
                         &(struct propose_terms){.timeout_ms = PATIENCE_MS}, on_proposed,
                         NULL) == QH_OK);
    busy = true;
    WAIT(!busy);
    buffer_free(&encoded);
    ck_assert(has_record(i, key));
}

void put(unsigned i, uint8_t key)
{
    put_value(i, key, (struct bytes){&key, 1});
}
