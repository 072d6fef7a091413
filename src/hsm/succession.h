/* Tells which users wait for the successor of a revoked gateway, and which have got it.
 *
 * Users name their gateways and client credentials by id. A successor has the name of the revoked
 * gateway and a new id, so the security officer who enrolls it gains no user.
 *
 * 1. Revoking a gateway copies its record to f/<id>. A user who still names this id waits, if the
 *    gateway had the user's role in the user's partition.
 * 2. The partition's officer adds a decision to that record: the successor's id, or none. This is
 *    one small transaction for any number of users.
 * 3. The directory then shows the successor wherever these users' records have the old id. If the
 *    successor is revoked in turn, the users wait for it.
 * 4. A job writes the new ids into the users' records (node/jobs/successors.c), because older
 *    builds ignore f/, and because only SUCCESSIONS_MAX records are kept.
 *
 * Pure. Thread: any. */
#ifndef QH_HSM_SUCCESSION_H
#define QH_HSM_SUCCESSION_H

#include "hsm/directory.h"

#define SUCCESSIONS_MAX 128u
#define SUCCESSION_USERS_NAMED 3u
#define SUCCESSION_USERS_ROOM (SUCCESSION_USERS_NAMED * (USER_NAME_LENGTH_MAX + 2u) + 24u)

/* The fields are those of RevokedGateway in records.proto. */
struct succession {
    struct directory_client revoked;
    uint64_t number;
    unsigned decision_count;
    struct succession_decision {
        uint8_t partition[PARTITION_ID_SIZE];
        uint8_t successor[CLIENT_ID_SIZE];
        bool declined;
    } * decisions;
    bool awaited; /* by any user, also of a deleted partition */
    bool needed;  /* A user waits for it, or has a successor only through it. */
};

/* The last revoked gateway with this name, or NULL. */
const struct succession *succession_last(const struct directory *directory, const char *name);
/* RevokedGateway.number for the next revocation. */
uint64_t succession_next_number(const struct directory *directory);
/* The one to drop when there are SUCCESSIONS_MAX: the oldest, if possible of those not needed. */
const struct succession *succession_to_drop(const struct directory *directory);

/* Does any user wait for a gateway with this name? */
bool succession_name_is_awaited(const struct directory *directory, const char *name);
/* Is @client a successor that users wait for, and that can act for nobody in @partition? */
bool succession_is_idle(const struct directory *directory, const struct directory_client *client,
                        const uint8_t partition[PARTITION_ID_SIZE]);
/* Does a user of @partition wait for the successor of this very gateway? */
bool succession_is_awaited_in(const struct directory *directory,
                              const struct succession *succession,
                              const struct directory_partition *partition);
/* The revoked gateway @id if @user waits for its successor, or NULL. */
const struct succession *succession_awaited(const struct directory *directory,
                                            const struct directory_user *user,
                                            const uint8_t id[CLIENT_ID_SIZE]);

/* The users of one partition that wait for a gateway of one name. */
struct succession_wait {
    const char *gateway;
    const struct directory_partition *partition;
    unsigned user_count;
    unsigned roles;                    /* of these users, as bits 1 << enum hsm_role */
    char users[SUCCESSION_USERS_ROOM]; /* "users a, b, c and 2 more" */
};

/* Does @user wait for any gateway with this name? */
bool succession_user_waits(const struct directory *directory, const struct directory_user *user,
                           const char *gateway);
struct succession_wait succession_wait_of(const struct directory *directory, const char *gateway,
                                          const struct directory_partition *partition);
/* Call @visit for each wait that has users. Returns false as soon as @visit does. */
bool succession_each_wait(const struct directory *directory,
                          bool (*visit)(const struct succession_wait *wait, void *data),
                          void *data);

#endif
