/* Reads the counts of wrong PINs. hsm/logins.h has the rules. */
#include "node/control/wrong_pins.h"

#include <stdio.h>

#include "base/clock.h"
#include "hsm/directory_credential.h"

struct listing {
    const struct directory *directory;
    struct wrong_pins_reader reader;
    struct facts_pins *locked, *last_tries;
};

/* The shared PIN of a role, or one of its users. */
struct holder {
    const struct directory_partition *partition; /* NULL: the role belongs to the cluster */
    enum hsm_role role;
    const char *user; /* NULL: the shared PIN */
    const struct directory_logins *logins;
};

/* @client is NULL if the state holds for all clients. */
static void add(const struct listing *listing, struct facts_pins *list, const struct holder *holder,
                const struct directory_client *client)
{
    const struct directory_client *application = listing->reader.application;
    struct facts_pin *pin;

    if (application != NULL &&
        (holder->partition == NULL || !directory_client_may(application, holder->partition->id) ||
         (client != NULL && client != application))) {
        return;
    }
    if (list->count == FACTS_PINS_MAX) {
        list->omitted++;
        return;
    }
    pin = &list->all[list->count++];
    *pin = (struct facts_pin){.role = holder->role, .of_user = holder->user != NULL};
    (void)snprintf(pin->partition, sizeof pin->partition, "%s",
                   holder->partition != NULL ? holder->partition->name : "");
    (void)snprintf(pin->user, sizeof pin->user, "%s",
                   holder->user != NULL && listing->reader.administers ? holder->user : "");
    (void)snprintf(pin->client, sizeof pin->client, "%s", client != NULL ? client->name : "");
}

/* Only the shared PINs of a partition have CKF_USER_PIN_FINAL_TRY or CKF_SO_PIN_FINAL_TRY. The
 * failures of a revoked client stay in the record, but concern nobody. */
static void examine(const struct listing *listing, const struct holder *holder)
{
    const struct directory_partition *partition = holder->partition;
    const struct directory_logins *logins = holder->logins;
    const struct logins_rule rule = {
        holder->role, partition != NULL ? partition->tries : LOGINS_TRIES,
        partition != NULL ? partition->tries_total : LOGINS_TRIES_TOTAL};
    bool has_token = partition != NULL && holder->user == NULL;
    bool last_for_all = has_token && logins->failed > 0 && logins->failed + 1 == rule.tries_total;
    uint64_t now_ms = clock_monotonic_ms();

    if (logins_locked(logins, &rule, now_ms)) {
        add(listing, listing->locked, holder, NULL);
        return;
    }
    if (last_for_all) {
        add(listing, listing->last_tries, holder, NULL);
    }
    for (unsigned i = 0; i < logins->client_count; i++) {
        const uint8_t *id = logins->clients[i].client;
        uint32_t left = logins_tries_left(logins, &rule, id, now_ms);
        const struct directory_client *client =
            left == 0 || (left == 1 && has_token && !last_for_all)
                ? directory_credential_client(listing->directory, id)
                : NULL;

        if (client != NULL) {
            add(listing, left == 0 ? listing->locked : listing->last_tries, holder, client);
        }
    }
}

static void examine_shared(const struct listing *listing,
                           const struct directory_partition *partition, enum hsm_role role,
                           const struct directory_role *shared)
{
    if (shared->verifier[0] != '\0') {
        examine(listing, &(struct holder){partition, role, NULL, &shared->logins});
    }
}

void wrong_pins_list(const struct directory *directory, struct wrong_pins_reader reader,
                     struct facts_pins *ret_locked, struct facts_pins *ret_last_tries)
{
    const struct listing listing = {directory, reader, ret_locked, ret_last_tries};

    *ret_locked = *ret_last_tries = (struct facts_pins){0};
    examine_shared(&listing, NULL, HSM_ROLE_SO, &directory->so);
    for (unsigned i = 0; i < directory->partition_count; i++) {
        const struct directory_partition *partition = &directory->partitions[i];

        for (enum hsm_role role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
            examine_shared(&listing, partition, role, &partition->roles[role]);
        }
    }
    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];
        const struct holder holder = {directory_partition(directory, user->partition), user->role,
                                      user->name, &user->auth.logins};

        /* The users of a deleted partition log in nowhere. */
        if (holder.partition != NULL || user->role < HSM_ROLE_PO || user->role > HSM_ROLE_CU) {
            examine(&listing, &holder);
        }
    }
}
