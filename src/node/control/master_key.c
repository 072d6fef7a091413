/* Dates the master key, and counts what is exposed. */
#include "node/control/master_key.h"

#include "crypto/pki/pki.h"
#include "hsm/former.h"
#include "hsm/reseal/custody.h"
#include "hsm/reseal/stolen.h"
#include "hsm/ticket.h"
#include "node/control/control.h"
#include "wire/frame.h"

#define KIND(kind) QUADHSM__EXPOSED_KIND__EXPOSED_##kind

/* ---- PINs and credentials ---- */

static void walk_pins(const struct exposed_walk *walk, const struct directory_role *auth,
                      struct exposed_login login)
{
    if (auth->exposed) {
        login.kind = KIND(PIN);
        walk->visit(walk->data, &login);
    }
    if (auth->old_exposed &&
        ticket_overlap_lasts(auth->old_until_unix_ms, node_unix_ms(walk->node))) {
        login.kind = KIND(PREVIOUS_PIN);
        login.ends_unix_ms = auth->old_until_unix_ms;
        walk->visit(walk->data, &login);
    }
}

void master_key_walk_roles(const struct exposed_walk *walk)
{
    const struct directory *directory = view_directory(walk->node->view);

    walk_pins(walk, &directory->so, (struct exposed_login){.role = HSM_ROLE_SO});
    for (unsigned i = 0; i < directory->partition_count; i++) {
        const struct directory_partition *partition = &directory->partitions[i];

        for (enum hsm_role role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
            walk_pins(walk, &partition->roles[role],
                      (struct exposed_login){.role = role, .partition = partition});
        }
    }
}

void master_key_walk_user(const struct exposed_walk *walk, const struct directory_user *user)
{
    struct exposed_login login = {
        .role = user->role,
        .partition = directory_partition(view_directory(walk->node->view), user->partition),
        .user = user};

    if (login.partition == NULL && !hsm_role_is_of_cluster(user->role)) {
        return;
    }
    walk_pins(walk, &user->auth, login);
    for (unsigned i = 0; i < user->credential_count; i++) {
        const struct directory_credential *credential = &user->credentials[i];

        if (credential->exposed &&
            !directory_credential_has_ended(credential, node_unix_ms(walk->node))) {
            login.kind = credential->kind == DIRECTORY_CREDENTIAL_KIND(TOKEN) ? KIND(TOKEN)
                                                                              : KIND(ACCESS_KEY);
            login.credential = credential;
            login.ends_unix_ms = credential->ends_unix_ms;
            walk->visit(walk->data, &login);
        }
    }
}

static void count_login(void *data, const struct exposed_login *login)
{
    struct facts_master_key *facts = data;

    if (login->credential != NULL) {
        facts->exposed_credentials++;
    } else {
        facts->exposed_pins++;
    }
}

static void count_exposed(const struct node *node, struct facts_master_key *facts)
{
    const struct directory *directory = view_directory(node->view);
    const struct exposed_walk walk = {node, count_login, facts};

    master_key_walk_roles(&walk);
    for (unsigned i = 0; i < directory->user_count; i++) {
        master_key_walk_user(&walk, &directory->users[i]);
    }
    for (unsigned i = 0; i < directory->partition_count; i++) {
        facts->exposed_objects +=
            view_tally(node->view, directory->partitions[i].id, VIEW_TALLY_EXPOSED);
    }
    facts->acknowledged = directory->exposure_acknowledged;
}

uint64_t master_key_stolen_nodes(const struct node *node)
{
    const struct directory *directory = view_directory(node->view);
    MEMORY_SCOPED struct stolen_list *list = NULL;
    uint64_t nodes = 0;

    if (stolen_load(control_keyring(node->control), control_store(node->control), &list) != QH_OK) {
        return 0;
    }
    for (unsigned i = 0; i < directory->node_count && i < NODES_MAX; i++) {
        nodes |= stolen_find_node(list, &directory->nodes[i]) != NULL ? FACTS_BIT(i) : 0;
    }
    return nodes;
}

/* ---- the age ---- */

/* The first master key was made together with the authority, whose renewals keep the start of its
 * certificate. An owner's authority is older than the cluster, so the oldest client gives a
 * bound instead. */
static void date_first_key(const struct node *node, struct facts_master_key *facts)
{
    const struct directory *directory = view_directory(node->view);
    struct record_key key = record_key_authority();
    MESSAGE_SCOPED Qhrec__Authority *authority = NULL;
    struct pki_life life;

    if (control_load_record(node->control, &key, &qhrec__authority__descriptor, &authority) ==
            QH_OK &&
        authority->owner_ends_unix_s == 0 &&
        pki_cert_life(wire_span(authority->certificate), &life) == QH_OK) {
        facts->made_unix_s = life.from_s + PKI_BACKDATED_S;
        return;
    }
    facts->made_earlier = true;
    for (unsigned i = 0; i < directory->client_count; i++) {
        facts->made_unix_s =
            directory_credential_earlier(facts->made_unix_s, directory->clients[i].enrolled_unix_s);
    }
}

struct facts_master_key master_key_facts(const struct node *node)
{
    struct facts_master_key facts = {.known = control_keyring(node->control) != NULL};
    const struct directory *directory = view_directory(node->view);
    const struct former *former = directory->former;
    uint64_t now_unix_s = node_unix_ms(node) / 1000;

    if (!facts.known) {
        return facts;
    }
    if (former == NULL) {
        date_first_key(node, &facts);
    } else {
        facts.reseals = former->reseals;
        facts.made_unix_s = former->resealed_unix_s;
        facts.grace_ends_unix_s =
            former->grace_ends_unix_s > now_unix_s ? former->grace_ends_unix_s : 0;
    }
    if (facts.made_unix_s != 0 && facts.made_unix_s < now_unix_s) {
        facts.age_s = now_unix_s - facts.made_unix_s;
    }
    count_exposed(node, &facts);
    facts.recovery_pending = directory->recovery_custody != CUSTODY(HANDED_OUT);
    facts.shares_pending = directory->shares_custody != CUSTODY(HANDED_OUT);
    return facts;
}

Quadhsm__MasterKeyState *master_key_state(const struct node *node, bool with_exposure)
{
    Quadhsm__MasterKeyState *state = wire_message_new(&quadhsm__master_key_state__descriptor);
    struct facts_master_key facts = master_key_facts(node);

    if (state == NULL) {
        return NULL;
    }
    state->reseals = facts.reseals;
    state->made_unix_s = facts.made_unix_s;
    state->made_earlier = facts.made_earlier;
    state->age_s = facts.age_s;
    state->grace_ends_unix_s = facts.grace_ends_unix_s;
    if (with_exposure) {
        state->exposed_objects = facts.exposed_objects;
        state->exposed_pins = facts.exposed_pins;
        state->exposed_credentials = facts.exposed_credentials;
        state->acknowledged = facts.acknowledged;
        state->recovery_pending = facts.recovery_pending;
        state->shares_pending = facts.shares_pending;
    }
    return state;
}
