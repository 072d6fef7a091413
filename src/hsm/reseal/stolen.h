/* Keeps the list of stolen hosts, which may not join the cluster again. It is the record c/stolen,
 * which backups, restores and reseals keep.
 *
 * An entry bans a node's name, and each of its addresses whatever the name. An address is a whole
 * host. But if a sound member has the same host, the entry bans only the stolen node's ports.
 *
 * Copies of the list lie outside the cluster, because a backup from before a theft lacks the entry.
 * A forgiven entry therefore stays, so that merging an older copy does not ban the host again.
 *
 * Pure. Thread: any. */
#ifndef QH_HSM_RESEAL_STOLEN_H
#define QH_HSM_RESEAL_STOLEN_H

#include "hsm/directory.h"
#include "proto/exposure.pb-c.h"

#define STOLEN_HOSTS_MAX 64u
#define STOLEN_ADDRESSES_MAX 6u
#define STOLEN_HOST_ROOM 256u
#define STOLEN_SINCE_MAX (UINT64_C(1) << 52)
#define STOLEN_NOW UINT64_MAX /* in place of a time, for stolen_note() */

struct stolen_address {
    char host[STOLEN_HOST_ROOM];
    uint16_t port; /* 0: every port */
};

struct stolen_host {
    char name[NODE_NAME_LENGTH_MAX + 1];
    bool gateway; /* The name is a gateway's, so a node may have it. */
    bool forgiven;
    uint64_t since_unix_s; /* A later theft of the same name has a higher number. */
    unsigned address_count;
    struct stolen_address addresses[STOLEN_ADDRESSES_MAX];
};

struct stolen_list { /* too large for the stack */
    unsigned count;
    struct stolen_host hosts[STOLEN_HOSTS_MAX];
};

/* Add an address, unless @stolen bans it already. Errors: QH_EINVAL, QH_ELIMIT. */
QH_RESULT stolen_add_address(struct stolen_host *stolen, const char *host, uint16_t port);

/* Unite @host with the entry of its name. The later theft wins, and a forgiveness wins against its
 * own theft. A full list drops its oldest forgiven entry. Errors: QH_ELIMIT. */
QH_RESULT stolen_merge(struct stolen_list *list, const struct stolen_host *host);

/* The records of a cluster or a backup. */
struct stolen_cluster {
    const struct keyring *keyring;
    const struct store *store;
    const struct directory *directory;
    uint64_t now_unix_s;
};
/* Merge @host, together with the addresses that @cluster has for a present or removed node of this
 * name. With STOLEN_NOW the theft is new, and ends any forgiveness.
 * Errors: QH_ENOTFOUND (neither the name nor an address is known) and QH_ELIMIT, each with a
 *         detail; QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT stolen_note(struct stolen_list *list, const struct stolen_host *host,
                      const struct stolen_cluster *cluster, const char **ret_detail);

/* The entry of this name, also a forgiven one, or NULL. */
const struct stolen_host *stolen_named(const struct stolen_list *list, const char *name,
                                       bool gateway);
/* The entry that bans a node of this @name, or this address in any spelling (base/host.h), or NULL.
 * @name and @host may be empty. Port 0 matches only the ban of a whole host. */
const struct stolen_host *stolen_find(const struct stolen_list *list, const char *name,
                                      const char *host, uint16_t port);
/* The same for the name and both addresses of @node. */
const struct stolen_host *stolen_find_node(const struct stolen_list *list,
                                           const struct directory_node *node);

/* Errors: QH_EMALFORMED. */
QH_RESULT stolen_read_host(const Quadhsm__StolenHost *message, struct stolen_host *ret_host);
/* Errors: QH_EMALFORMED, QH_ENOMEM. Owns: free(). */
QH_RESULT stolen_read(const Quadhsm__StolenHosts *message, struct stolen_list **ret_list);
/* The same for the record. A missing or damaged record gives an empty list, and so does a NULL
 * @keyring. Errors: QH_ENOMEM, QH_ESYSTEM. */
QH_RESULT stolen_load(const struct keyring *keyring, const struct store *store,
                      struct stolen_list **ret_list);
/* Errors: QH_ELIMIT (it does not fit into a record), QH_ENOMEM. Owns: wire_message_free(). */
QH_RESULT stolen_write(const struct stolen_list *list, Quadhsm__StolenHosts **ret_message);

#endif
