/* Follows revoked gateways to their successors. See succession.h. */
#include "hsm/succession.h"

#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "hsm/directory_credential.h"
#include "hsm/directory_private.h"

static int id_order(const void *id, const void *element)
{
    return memcmp(id, ((const struct succession *)element)->revoked.id, CLIENT_ID_SIZE);
}

/* Find the revoked gateway @id, if it had the role of @user. */
static struct succession *find(const struct directory *directory, const struct directory_user *user,
                               const uint8_t id[CLIENT_ID_SIZE])
{
    struct succession *found = NULL;

    if (directory->succession_count > 0) {
        found = bsearch(id, directory->successions, directory->succession_count, sizeof *found,
                        id_order);
    }
    if (found == NULL ||
        (directory_client_roles(&found->revoked, user->partition) & (1u << user->role)) == 0) {
        return NULL;
    }
    return found;
}

static const struct succession_decision *decision_for(const struct succession *succession,
                                                      const struct directory_user *user)
{
    for (unsigned i = 0; i < succession->decision_count; i++) {
        if (memcmp(succession->decisions[i].partition, user->partition, PARTITION_ID_SIZE) == 0) {
            return &succession->decisions[i];
        }
    }
    return NULL;
}

/* The ids of the clients that @user names, and NULL after the last. A credential that is no client
 * has an id of zeroes. */
static uint8_t *named_id(const struct directory_user *user, unsigned index)
{
    if (index < user->gateway_count) {
        return user->gateways[index];
    }
    index -= user->gateway_count;
    return index < user->credential_count ? user->credentials[index].client : NULL;
}

/* ---- building the directory ---- */

static QH_RESULT read_decisions(const Qhrec__RevokedGateway *message, struct succession *succession)
{
    struct succession_decision *all = calloc(message->n_decisions + 1, sizeof *all);

    if (all == NULL) {
        return QH_ENOMEM;
    }
    for (size_t i = 0; i < message->n_decisions; i++) {
        const Qhrec__RevokedGateway__Decision *from = message->decisions[i];

        if (!directory_copy_bytes(all[i].partition, PARTITION_ID_SIZE, from->partition)) {
            free(all);
            return QH_ECORRUPT;
        }
        all[i].declined = !directory_copy_bytes(all[i].successor, CLIENT_ID_SIZE, from->successor);
    }
    succession->decisions = all;
    succession->decision_count = (unsigned)message->n_decisions;
    return QH_OK;
}

QH_RESULT directory_add_succession(struct directory *directory,
                                   const struct directory_client *revoked,
                                   const Qhrec__RevokedGateway *message)
{
    size_t count = directory->succession_count;
    struct succession *all = realloc(directory->successions, (count + 1) * sizeof *all);
    enum qh_err err;

    if (all == NULL) {
        return QH_ENOMEM;
    }
    directory->successions = all;
    all[count] = (struct succession){.revoked = *revoked, .number = message->number};
    err = read_decisions(message, &all[count]);
    if (err == QH_OK) {
        directory->succession_count++;
    }
    return err;
}

void directory_free_successions(struct directory *directory)
{
    for (unsigned i = 0; i < directory->succession_count; i++) {
        free(directory->successions[i].decisions);
    }
    free(directory->successions);
}

static void follow(struct directory *directory, struct directory_user *user,
                   uint8_t id[CLIENT_ID_SIZE])
{
    for (unsigned hops = 0; hops < directory->succession_count; hops++) {
        struct succession *succession = find(directory, user, id);
        const struct succession_decision *decision;

        if (succession == NULL) {
            return;
        }
        decision = decision_for(succession, user);
        if (decision == NULL) {
            succession->awaited = succession->needed = true;
        }
        if (decision == NULL || decision->declined) {
            return;
        }
        memcpy(id, decision->successor, CLIENT_ID_SIZE);
        succession->needed = true;
        user->reassigned = true;
    }
}

void directory_follow_successions(struct directory *directory, struct directory_user *user)
{
    uint8_t *id;

    for (unsigned i = 0; (id = named_id(user, i)) != NULL; i++) {
        follow(directory, user, id);
    }
}

/* ---- revoked gateways ---- */

const struct succession *succession_last(const struct directory *directory, const char *name)
{
    const struct succession *last = NULL;

    for (unsigned i = 0; i < directory->succession_count; i++) {
        const struct succession *one = &directory->successions[i];

        if (strcmp(one->revoked.name, name) == 0 && (last == NULL || one->number > last->number)) {
            last = one;
        }
    }
    return last;
}

uint64_t succession_next_number(const struct directory *directory)
{
    uint64_t number = 0;

    for (unsigned i = 0; i < directory->succession_count; i++) {
        number = number_max(number, directory->successions[i].number + 1);
    }
    return number;
}

const struct succession *succession_to_drop(const struct directory *directory)
{
    const struct succession *best = &directory->successions[0];

    for (unsigned i = 1; i < directory->succession_count; i++) {
        const struct succession *one = &directory->successions[i];

        if (one->needed == best->needed ? one->number < best->number : best->needed) {
            best = one;
        }
    }
    return best;
}

bool succession_name_is_awaited(const struct directory *directory, const char *name)
{
    for (unsigned i = 0; i < directory->succession_count; i++) {
        const struct succession *one = &directory->successions[i];

        if (one->awaited && strcmp(one->revoked.name, name) == 0) {
            return true;
        }
    }
    return false;
}

bool succession_is_idle(const struct directory *directory, const struct directory_client *client,
                        const uint8_t partition[PARTITION_ID_SIZE])
{
    bool idle = client->gateway && succession_name_is_awaited(directory, client->name);

    for (unsigned i = 0; idle && i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        idle = memcmp(user->partition, partition, PARTITION_ID_SIZE) != 0 ||
               !directory_credential_trusts(user, client);
    }
    return idle;
}

/* ---- users that wait ---- */

const struct succession *succession_awaited(const struct directory *directory,
                                            const struct directory_user *user,
                                            const uint8_t id[CLIENT_ID_SIZE])
{
    const struct succession *succession = find(directory, user, id);

    return succession != NULL && decision_for(succession, user) == NULL ? succession : NULL;
}

bool succession_user_waits(const struct directory *directory, const struct directory_user *user,
                           const char *gateway)
{
    const uint8_t *id;

    for (unsigned i = 0; (id = named_id(user, i)) != NULL; i++) {
        const struct succession *succession = succession_awaited(directory, user, id);

        if (succession != NULL && strcmp(succession->revoked.name, gateway) == 0) {
            return true;
        }
    }
    return false;
}

bool succession_is_awaited_in(const struct directory *directory,
                              const struct succession *succession,
                              const struct directory_partition *partition)
{
    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        if (memcmp(user->partition, partition->id, PARTITION_ID_SIZE) == 0 &&
            directory_credential_trusts(user, &succession->revoked) &&
            succession_awaited(directory, user, succession->revoked.id) != NULL) {
            return true;
        }
    }
    return false;
}

struct succession_wait succession_wait_of(const struct directory *directory, const char *gateway,
                                          const struct directory_partition *partition)
{
    struct succession_wait wait = {.gateway = gateway, .partition = partition};
    char names[SUCCESSION_USERS_ROOM] = "";

    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        if (memcmp(user->partition, partition->id, PARTITION_ID_SIZE) != 0 ||
            !succession_user_waits(directory, user, gateway)) {
            continue;
        }
        wait.roles |= 1u << user->role;
        if (wait.user_count++ < SUCCESSION_USERS_NAMED) {
            (void)text_join(names, sizeof names, ", ", "%s", user->name);
        }
    }
    (void)text_append(wait.users, sizeof wait.users, "user%s %s", wait.user_count == 1 ? "" : "s",
                      names);
    if (wait.user_count > SUCCESSION_USERS_NAMED) {
        (void)text_append(wait.users, sizeof wait.users, " and %u more",
                          wait.user_count - SUCCESSION_USERS_NAMED);
    }
    return wait;
}

bool succession_each_wait(const struct directory *directory,
                          bool (*visit)(const struct succession_wait *wait, void *data), void *data)
{
    for (unsigned i = 0; i < directory->succession_count; i++) {
        const char *name = directory->successions[i].revoked.name;

        if (!succession_name_is_awaited(directory, name) ||
            succession_last(directory, name) != &directory->successions[i]) {
            continue;
        }
        for (unsigned j = 0; j < directory->partition_count; j++) {
            struct succession_wait wait =
                succession_wait_of(directory, name, &directory->partitions[j]);

            if (wait.user_count > 0 && !visit(&wait, data)) {
                return false;
            }
        }
    }
    return true;
}
