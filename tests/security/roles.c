/* Prints doc/roles.md, or asks a real node for everything on it: each operation and each right, as
 * each role, from an administrator, from an ordinary client, and from a client that only monitors
 * the cluster.
 *
 *   qh-roles
 *   qh-roles PARTITION PASSWORD-FILE CONTROL-SOCKET ADMINISTRATOR.yaml CLIENT.yaml MONITOR.yaml
 *
 * No other program may use the partition, because this program changes the PINs there. Exit status
 * 0 if every answer is what the page says. */
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "base/cryptoki.h"
#include "cli/core/control.h"
#include "client/call/call.h"
#include "tests/security/rights_fill.h"
#include "wire/frame.h"

#define PIN_SIZE 12u /* zeroes, as rights_fill() sets them */
#define TIMEOUT_MS 30000u

struct side {
    const char *name;
    struct quadhsm *handle;
    bool admin, monitor;
    struct {
        uint8_t base[192];
        size_t size; /* 0: this client cannot be the role */
    } tickets[RIGHTS_ROLES];
};

static struct side sides[3] = {{.name = "an administrator's client", .admin = true},
                               {.name = "a client"},
                               {.name = "a client that monitors", .monitor = true}};
static struct rights_scenario scenario;
static uint8_t partition[PARTITION_ID_SIZE];
static char password[256];
static unsigned asked, wrong;

static void need(int error, const char *what)
{
    if (error != QUADHSM_OK) {
        (void)fprintf(stderr, "qh-roles: %s: %s: %s\n", what, quadhsm_error_message(error),
                      quadhsm_error_detail());
        exit(2);
    }
}

/* ---- one request ---- */

/* Takes ownership of @message. With @of_cluster, the request names no partition. */
static enum qh_err send_as(struct side *side, unsigned role, Quadhsm__Request *message,
                           bool of_cluster, Quadhsm__Response **ret_response)
{
    enum qh_err err;

    if (!of_cluster) {
        message->partition = wire_bytes((struct bytes){partition, sizeof partition});
    }
    message->ticket =
        wire_bytes((struct bytes){side->tickets[role].base, side->tickets[role].size});
    err = client_call(side->handle, message, ret_response);
    if (err == QH_OK && message->op_case == QUADHSM__REQUEST__OP_USE_MANY) {
        err = (enum qh_err)(*ret_response)->use_results->results[0]->error;
        wire_message_free(err != QH_OK ? &(*ret_response)->base : NULL);
    }
    wire_message_free(&message->base);
    return err;
}

/* Takes ownership of @message, which is a Login or UserLogin. */
static enum qh_err take_ticket(struct side *side, unsigned role, Quadhsm__Request *message,
                               bool of_cluster)
{
    Quadhsm__Response *response;
    enum qh_err err;

    side->tickets[role].size = 0;
    err = send_as(side, role, message, of_cluster, &response);
    if (err == QH_OK) {
        QH_ASSERT(response->login->ticket.len <= sizeof side->tickets[role].base);
        side->tickets[role].size = response->login->ticket.len;
        memcpy(side->tickets[role].base, response->login->ticket.data, response->login->ticket.len);
        wire_message_free(&response->base);
    }
    return err;
}

static enum qh_err log_in(struct side *side, unsigned role, const char *pin, size_t pin_size)
{
    Quadhsm__Request *message = rights_fill(QUADHSM__REQUEST__OP_LOGIN, 0, &scenario);

    message->login->role = (Quadhsm__Role)role;
    message->login->pin = wire_bytes((struct bytes){(const uint8_t *)pin, pin_size});
    return take_ticket(side, role, message, role == QUADHSM__ROLE__ROLE_SO);
}

/* ---- the subjects of the requests ---- */

static void set_pin(unsigned by, Quadhsm__Role role)
{
    Quadhsm__Request *message = rights_fill(QUADHSM__REQUEST__OP_ROLE_INIT, 0, &scenario);
    Quadhsm__Response *response;

    message->role_init->role = role;
    need((int)send_as(&sides[0], by, message, false, &response), "setting a PIN");
    wire_message_free(&response->base);
}

/* Log in with the PINs that rights_fill() sets. */
static void log_in_all(void)
{
    static const char pin[PIN_SIZE];

    for (unsigned i = 0; i < 2; i++) {
        for (unsigned role = QUADHSM__ROLE__ROLE_PO; role <= QUADHSM__ROLE__ROLE_CU; role++) {
            need((int)log_in(&sides[i], role, pin, sizeof pin), "logging in");
        }
    }
}

/* Create a user for a cluster role, and log it in from both clients. */
static void make_user(Quadhsm__Role role)
{
    Quadhsm__Request *message =
        rights_fill(QUADHSM__REQUEST__OP_USER_SET, ABOUT_CLUSTER, &scenario);
    Quadhsm__Response *response;

    message->user_set->role = role;
    message->user_set->name[0] = 'S'; /* another name */
    message->user_set->change = false;
    need((int)send_as(&sides[0], QUADHSM__ROLE__ROLE_SO, message, true, &response),
         "making a user");
    wire_message_free(&response->base);
    for (unsigned i = 0; i < 2; i++) {
        message = rights_fill(QUADHSM__REQUEST__OP_USER_LOGIN, ABOUT_CLUSTER, &scenario);
        message->user_login->role = role;
        message->user_login->name[0] = 'S';
        need((int)take_ticket(&sides[i], role, message, true), "logging in as a user");
    }
}

static void make_roles(void)
{
    static const char pin[PIN_SIZE];

    need((int)log_in(&sides[0], QUADHSM__ROLE__ROLE_SO, password, strlen(password)),
         "logging in as the security officer");
    make_user(QUADHSM__ROLE__ROLE_AUDITOR);
    make_user(QUADHSM__ROLE__ROLE_MONITOR);
    set_pin(QUADHSM__ROLE__ROLE_SO, QUADHSM__ROLE__ROLE_PO);
    need((int)log_in(&sides[0], QUADHSM__ROLE__ROLE_PO, pin, sizeof pin), "logging in as po");
    set_pin(QUADHSM__ROLE__ROLE_PO, QUADHSM__ROLE__ROLE_CO);
    set_pin(QUADHSM__ROLE__ROLE_PO, QUADHSM__ROLE__ROLE_CU);
    log_in_all();
}

static void make_key(struct quadhsm_token *token, bool is_private, uint8_t ret_id[OBJECT_ID_SIZE])
{
    static const uint8_t yes = 1, size[8] = {16};
    const uint8_t private = is_private;
    const struct quadhsm_attribute attributes[] = {
        {CKA_TOKEN, &yes, 1},       {CKA_PRIVATE, &private, 1}, {CKA_VALUE_LEN, size, 8},
        {CKA_SIGN, &yes, 1},        {CKA_WRAP, &yes, 1},        {CKA_UNWRAP, &yes, 1},
        {CKA_EXTRACTABLE, &yes, 1}, {CKA_DERIVE, &yes, 1}};
    const struct quadhsm_mechanism mechanism = {.type = CKM_AES_KEY_GEN};
    struct quadhsm_object *key;

    need(quadhsm_generate(token, &mechanism, attributes, sizeof attributes / sizeof *attributes,
                          &key),
         "making a key");
    memcpy(ret_id, key->id, OBJECT_ID_SIZE);
    quadhsm_object_free(key);
}

static void make_keys(void)
{
    static const char pin[PIN_SIZE];
    struct quadhsm_token *token;
    Quadhsm__Response *response;

    need(quadhsm_token_open(sides[0].handle, partition, &token), "opening the partition");
    need(quadhsm_login(token, QUADHSM_CO, pin, sizeof pin), "logging in as co");
    make_key(token, false, scenario.public_key);
    make_key(token, true, scenario.private_key);
    quadhsm_token_close(token);
    need((int)send_as(&sides[0], QUADHSM__ROLE__ROLE_CO,
                      rights_fill(QUADHSM__REQUEST__OP_WRAP, ABOUT_PRIVATE, &scenario), false,
                      &response),
         "wrapping a key");
    QH_ASSERT(response->output->data.len == sizeof scenario.wrapped);
    memcpy(scenario.wrapped, response->output->data.data, sizeof scenario.wrapped);
    wire_message_free(&response->base);
}

/* Tighten the rule that the request of rights_fill() loosens. */
static void tighten(void)
{
    Quadhsm__Request *message =
        rights_fill(QUADHSM__REQUEST__OP_PARTITION_RULES, ABOUT_SO, &scenario);
    Quadhsm__Response *response;

    message->partition_rules->legacy = false;
    need((int)send_as(&sides[0], QUADHSM__ROLE__ROLE_SO, message, false, &response), "a rule");
    wire_message_free(&response->base);
}

/* A permitted request really takes effect, so restore the state that it changed. */
static void restore_scenario(unsigned op)
{
    if (op == QUADHSM__REQUEST__OP_ROLE_INIT) {
        log_in_all();
    } else if (op == QUADHSM__REQUEST__OP_DESTROY) {
        make_keys();
    } else if (op == QUADHSM__REQUEST__OP_PARTITION_RULES) {
        tighten();
    }
}

/* ---- the page against the node ---- */

/* A search succeeds for every role, but hides objects from some roles. */
static bool shows_nothing(unsigned op, const Quadhsm__Response *response)
{
    return ((op == QUADHSM__REQUEST__OP_FIND || op == QUADHSM__REQUEST__OP_RESOLVE) &&
            response->objects->n_objects == 0) ||
           (op == QUADHSM__REQUEST__OP_KEPT_LIST && response->kept->n_kept == 0);
}

static bool is_refusal(enum qh_err err)
{
    return err == QH_EPERM || err == QH_ENOLOGIN || err == QH_ETICKET;
}

static void ask(struct side *side, unsigned role, unsigned op, const struct right *right)
{
    const struct operation *operation = operation_find(op);
    unsigned about = right != NULL ? right->about : 0;
    unsigned roles = right != NULL ? right->roles : operation->roles != 0 ? operation->roles : ~0u;
    bool may = (roles & 1u << role) != 0 &&
               (side->admin || !(operation->admin || (about & ABOUT_ADMIN) != 0)) &&
               (!side->monitor || operation->monitors);
    bool of_cluster = (operation->partition == OPERATION_PARTITION_IGNORED &&
                       op != QUADHSM__REQUEST__OP_USE_MANY) ||
                      (about & ABOUT_CLUSTER) != 0;
    Quadhsm__Response *response = NULL;
    enum qh_err err = send_as(side, role, rights_fill(op, about, &scenario), of_cluster, &response);
    bool refused = is_refusal(err) || (err == QH_OK && shows_nothing(op, response));

    asked++;
    if (may == refused || (may && right != NULL && err != right->answer)) {
        wrong++;
        (void)printf("%s%s%s: %s with the role %u %s: %s\n", operation->name,
                     right != NULL ? ", " : "", right != NULL ? right->what : "", side->name, role,
                     may ? "should be served" : "should be refused", err_message(err));
    }
    if (err == QH_OK) {
        wire_message_free(&response->base);
        restore_scenario(op);
    }
}

static void ask_as_all(unsigned op, const struct right *right)
{
    for (unsigned i = 0; i < 3; i++) {
        for (unsigned role = 0; role < RIGHTS_ROLES; role++) {
            if (role == QUADHSM__ROLE__ROLE_NONE || sides[i].tickets[role].size > 0) {
                ask(&sides[i], role, op, right);
            }
        }
    }
}

static void ask_control(const char *socket, unsigned op, const struct right_proof *proof)
{
    Quadhsm__Request *message = rights_fill(op, 0, &scenario);
    Quadhsm__Response *response;
    char detail[CONTROL_DETAIL_ROOM];
    enum qh_err err;

    message->id = 1;
    err = control_call(socket, message, NULL, NULL, &response, detail);
    wire_message_free(&message->base);
    if (err == QH_OK) {
        wire_message_free(&response->base);
    }
    asked++;
    if (err != proof->answer) {
        wrong++;
        (void)printf("%s at the control socket, without its proof: %s\n", operation_find(op)->name,
                     err_message(err));
    }
}

static void ask_everything(const char *socket)
{
    const char *name;

    for (unsigned op = 0; (op = rights_next_operation(op, &name)) != 0;) {
        const struct operation *operation = operation_find(op);
        const struct right_proof *proof = rights_proof(op);
        unsigned index = 0;
        const struct right *right = rights_next(op, &index);

        if ((operation->from & (OPERATION_FROM_CONTROL | OPERATION_FROM_LOCAL_ADMIN)) != 0 &&
            proof != NULL) {
            ask_control(socket, op, proof);
        }
        if ((operation->from & OPERATION_FROM_CLIENT) == 0) {
            continue;
        }
        do {
            ask_as_all(op, right);
        } while (right != NULL && (right = rights_next(op, &index)) != NULL);
    }
}

/* ---- setup ---- */

static void read_password(const char *path)
{
    FILE *file = fopen(path, "re");

    if (file == NULL || fgets(password, sizeof password, file) == NULL) {
        (void)fprintf(stderr, "qh-roles: %s cannot be read\n", path);
        exit(2);
    }
    password[strcspn(password, "\n")] = '\0';
    (void)fclose(file);
}

static void find_partition(const char *name)
{
    struct quadhsm_partition *list;
    size_t count;

    need(quadhsm_partitions(sides[0].handle, &list, &count), "listing the partitions");
    for (size_t i = 0; i < count; i++) {
        if (strcmp(list[i].name, name) == 0) {
            memcpy(partition, list[i].id, sizeof partition);
        }
    }
    free(list);
}

int main(int argc, char **argv)
{
    if (argc == 1) {
        return rights_write_page(stdout) == QH_OK ? 0 : 1;
    }
    if (argc != 7) {
        (void)fprintf(stderr,
                      "usage: qh-roles [PARTITION PASSWORD-FILE SOCKET CONFIG CONFIG CONFIG]\n");
        return 2;
    }
    read_password(argv[2]);
    for (unsigned i = 0; i < 3; i++) {
        need(quadhsm_open(argv[4 + i], &sides[i].handle), argv[4 + i]);
        need(quadhsm_set_timeout(sides[i].handle, TIMEOUT_MS), "setting the timeout");
    }
    find_partition(argv[1]);
    make_roles();
    make_keys();
    ask_everything(argv[3]);
    (void)printf("%u requests, %u with another answer than doc/roles.md says\n", asked, wrong);
    return wrong == 0 ? 0 : 1;
}
