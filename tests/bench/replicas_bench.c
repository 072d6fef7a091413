/* An application that makes keys in the partition "apps" of a cluster with replicas.
 *
 *   qh-bench-replicas change PIN COUNT   Makes COUNT key pairs. It searches for each at once, and
 *                                        signs with it. Prints the medians of the change and of the
 *                                        signature in ms, and the node of the last signature.
 *   qh-bench-replicas spread PIN COUNT   Makes COUNT key pairs, and waits until each node serves
 *                                        the revision of each. Prints the medians of the change and
 *                                        of the whole time in ms, and the number of nodes.
 *   qh-bench-replicas idle PIN SECONDS   Logs in, and makes no further call.
 *
 * PIN is the crypto officer's. The program exits with 1 as soon as a call fails. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/cryptoki.h"
#include "client/call/call.h"
#include "client/quadhsm.h"
#include "tests/bench/timing.h"
#include "wire/frame.h"

#define COUNT_MAX 10000u
#define LABEL_ROOM 40u
#define POLL_US 2000u
#define SPREAD_MAX_MS 60000.0

static struct quadhsm *handle;
static struct quadhsm_token *token;
static double change_ms[COUNT_MAX], other_ms[COUNT_MAX];

static void need(int error, const char *what)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-bench-replicas: %s: %s: %s\n", what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(1);
    }
}

static double now_ms(void)
{
    return (double)clock_monotonic_ns() / 1e6;
}

/* Returns the time that the change took. */
static double make_key(char ret_label[LABEL_ROOM])
{
    const struct quadhsm_mechanism mechanism = {.type = CKM_EC_KEY_PAIR_GEN};
    const struct quadhsm_attribute public[] = {quadhsm_flag(CKA_TOKEN, true),
                                               quadhsm_curve("P-256")};
    struct quadhsm_attribute private[3] = {quadhsm_flag(CKA_TOKEN, true),
                                           quadhsm_flag(CKA_SIGN, true)};
    struct quadhsm_object *public_key, *private_key;
    double begun_ms = now_ms();

    (void)snprintf(ret_label, LABEL_ROOM, "key-%.6f", begun_ms);
    private[2] = quadhsm_text(CKA_LABEL, ret_label);
    need(quadhsm_generate_pair(token, &mechanism, public, 2, private, 3, &public_key, &private_key),
         "making a key");
    quadhsm_object_free(public_key);
    quadhsm_object_free(private_key);
    return now_ms() - begun_ms;
}

/* Returns the time that the signature took. */
static double use_key(const char *label)
{
    const struct quadhsm_mechanism mechanism = {.type = CKM_ECDSA_SHA256};
    struct quadhsm_object *key;
    uint8_t signature[64];
    double begun_ms;
    size_t size;

    need(quadhsm_find_key(token, CKO_PRIVATE_KEY, label, &key), "finding the new key");
    begun_ms = now_ms();
    need(quadhsm_sign(token, key, &mechanism, "text", 4, signature, sizeof signature, &size),
         "signing");
    quadhsm_object_free(key);
    return now_ms() - begun_ms;
}

static void run_change(unsigned count)
{
    char label[LABEL_ROOM];

    for (unsigned i = 0; i < count; i++) {
        change_ms[i] = make_key(label);
        other_ms[i] = use_key(label);
    }
    printf("%.2f %.2f %s\n", timing_median(change_ms, count), timing_median(other_ms, count),
           quadhsm_last_node());
}

static bool serves(const char *node, uint64_t revision)
{
    Quadhsm__Request request = QUADHSM__REQUEST__INIT;
    Quadhsm__Slots slots = QUADHSM__SLOTS__INIT;
    Quadhsm__Response *response;
    bool has;

    request.op_case = QUADHSM__REQUEST__OP_SLOTS;
    request.slots = &slots;
    if (client_call_node(handle, node, &request, &response) != QH_OK) {
        return false;
    }
    has = response->revision >= revision;
    wire_message_free(&response->base);
    return has;
}

static double wait_for_all(const struct quadhsm_endpoint *nodes, size_t count)
{
    uint64_t revision = quadhsm_revision(handle);
    double begun_ms = now_ms();

    for (size_t i = 0; i < count; i++) {
        while (!serves(nodes[i].node, revision)) {
            need(now_ms() < begun_ms + SPREAD_MAX_MS ? QUADHSM_OK : QUADHSM_ETIMEOUT,
                 nodes[i].node);
            (void)usleep(POLL_US);
        }
    }
    return now_ms() - begun_ms;
}

static void run_spread(unsigned count)
{
    struct quadhsm_endpoint *nodes;
    char label[LABEL_ROOM];
    size_t node_count;

    need(quadhsm_endpoints(handle, true, &nodes, &node_count), "listing the nodes");
    /* At this level a node answers at once, and does not ask the leader for news. */
    quadhsm_set_level(handle, QUADHSM_LOCAL);
    (void)wait_for_all(nodes, node_count); /* opens the connections */
    for (unsigned i = 0; i < count; i++) {
        change_ms[i] = make_key(label);
        other_ms[i] = change_ms[i] + wait_for_all(nodes, node_count);
    }
    printf("%.0f %.0f %zu\n", timing_median(change_ms, count), timing_median(other_ms, count),
           node_count);
    free(nodes);
}

static void run_idle(unsigned seconds)
{
    (void)sleep(seconds);
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        void (*run)(unsigned count);
    } modes[] = {{"change", run_change}, {"spread", run_spread}, {"idle", run_idle}};
    unsigned long count = argc == 4 ? strtoul(argv[3], NULL, 10) : 0;

    for (size_t i = 0; count > 0 && count <= COUNT_MAX && i < sizeof modes / sizeof modes[0]; i++) {
        if (strcmp(argv[1], modes[i].name) == 0) {
            need(quadhsm_open(NULL, &handle), "opening");
            need(quadhsm_token_open_name(handle, "apps", &token), "opening the partition");
            need(quadhsm_login(token, QUADHSM_CO, argv[2], strlen(argv[2])), "logging in");
            modes[i].run((unsigned)count);
            quadhsm_token_close(token);
            quadhsm_close(handle);
            return 0;
        }
    }
    (void)fprintf(stderr, "usage: qh-bench-replicas change|spread|idle PIN COUNT\n");
    return 2;
}
