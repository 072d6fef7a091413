/* Finds the age of the master key, and what is still exposed after a theft
 * (hsm/reseal/exposure.h). Thread: control, inside view_enter(). */
#ifndef QH_NODE_CONTROL_MASTER_KEY_H
#define QH_NODE_CONTROL_MASTER_KEY_H

#include "health/facts.h"
#include "hsm/directory_credential.h"
#include "node/request/node.h"
#include "proto/exposure.pb-c.h"

/* A locked node knows nothing. The cost does not depend on the number of objects. */
struct facts_master_key master_key_facts(const struct node *node);
/* The same as a message, or NULL without memory. Owns: wire_message_free(). */
Quadhsm__MasterKeyState *master_key_state(const struct node *node, bool with_exposure);

/* The members that are on stolen hosts, as a FACTS_BIT() for each index in directory.nodes. */
uint64_t master_key_stolen_nodes(const struct node *node);

/* An exposed PIN, password or credential that has not ended. */
struct exposed_login {
    Quadhsm__ExposedKind kind;
    enum hsm_role role;
    const struct directory_partition *partition; /* Each of these three may be NULL. */
    const struct directory_user *user;
    const struct directory_credential *credential;
    uint64_t ends_unix_ms; /* 0: never */
};
struct exposed_walk {
    const struct node *node;
    void (*visit)(void *data, const struct exposed_login *login);
    void *data;
};

/* Visit the shared PINs of all roles, or the password and the credentials of one user. Deleted
 * partitions are left out. */
void master_key_walk_roles(const struct exposed_walk *walk);
void master_key_walk_user(const struct exposed_walk *walk, const struct directory_user *user);

#endif
