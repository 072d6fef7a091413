/* Reads and deletes the pods of the Helm chart, from another pod of the same Kubernetes cluster.
 * Each StatefulSet has one pod, whose container "node" has a port "probe". Thread: one. */
#ifndef QH_CLI_CLUSTER_PODS_H
#define QH_CLI_CLUSTER_PODS_H

#include "cli/access/https.h"
#include "config/address.h"

struct pods {
    const char *namespace;
    char problem[HTTPS_DETAIL_ROOM]; /* after an error */
};

enum pods_revision {
    PODS_CHANGING, /* The pod is missing or ends, or the set's controller is behind. */
    PODS_OUTDATED,
    PODS_CURRENT,
};

struct pods_state {
    enum pods_revision revision;
    bool running;                /* the node's container */
    bool available;              /* It has been ready for the set's minReadySeconds. */
    struct config_address probe; /* The host is "" while the pod is changing or has no address. */
};

/* Whether this process is in a pod that has the token of a service account. */
bool pods_have_account(void);

/* Errors: QH_ENOTFOUND without this set, and those of keyfile_read() and https_call(). */
QH_RESULT pods_read(struct pods *pods, const char *set, struct pods_state *ret_state);

/* The set then makes a pod of its newest revision. Errors: as pods_read(). */
QH_RESULT pods_delete(struct pods *pods, const char *set);

#endif
