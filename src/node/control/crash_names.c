/* Looks up the client, the partition and the user of a crash. */
#include "node/control/crash_names.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/role.h"
#include "wire/operation.h"

#define ID_SIZE 16u

_Static_assert(CLIENT_ID_SIZE == ID_SIZE, "one size of ids");
_Static_assert(PARTITION_ID_SIZE == ID_SIZE, "one size of ids");
_Static_assert(USER_ID_SIZE == ID_SIZE, "one size of ids");

const char *crash_names_operation(const struct crash_cause *cause)
{
    const struct operation *operation = operation_find(cause->operation);

    if (cause->source == CRASH_OF_NOBODY) {
        return "";
    }
    if (cause->use > 0 && operation_use_name(cause->use - 1u) != NULL) {
        return operation_use_name(cause->use - 1u);
    }
    return operation != NULL ? operation->name : "unknown";
}

/* @name is NULL if the directory lacks the id. */
static void put_name(const char *name, const uint8_t id[ID_SIZE], char *ret_text, size_t room)
{
    char hex[2 * ID_SIZE + 1];

    if (sodium_is_zero(id, ID_SIZE) == 0) {
        (void)snprintf(ret_text, room, "%s",
                       name != NULL ? name : sodium_bin2hex(hex, sizeof hex, id, ID_SIZE));
    }
}

static const char *client_name(const struct directory *directory, const uint8_t id[ID_SIZE])
{
    for (unsigned i = 0; i < directory->client_count; i++) {
        if (memcmp(directory->clients[i].id, id, ID_SIZE) == 0) {
            return directory->clients[i].name;
        }
    }
    return NULL;
}

struct facts_crash crash_names_describe(const struct directory *directory,
                                        const struct crash *crash, unsigned others)
{
    const struct crash_cause *cause = &crash->cause;
    struct facts_crash facts = {.count = crash->count,
                                .others = others,
                                .unix_s = crash->unix_s,
                                .quarantine_ends_unix_s = crash->quarantine_ends_unix_s};
    const struct directory_partition *partition;
    const struct directory_user *user;

    if (crash->count == 0) {
        return facts;
    }
    partition = directory_partition(directory, cause->partition);
    user = directory_user(directory, cause->user);
    (void)snprintf(facts.operation, sizeof facts.operation, "%s", crash_names_operation(cause));
    (void)snprintf(facts.role, sizeof facts.role, "%s", role_word(cause->role, ""));
    put_name(client_name(directory, cause->client), cause->client, facts.client,
             sizeof facts.client);
    put_name(partition != NULL ? partition->name : NULL, cause->partition, facts.partition,
             sizeof facts.partition);
    put_name(user != NULL ? user->name : NULL, cause->user, facts.user, sizeof facts.user);
    return facts;
}
