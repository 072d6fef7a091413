/* The client with which a deployed gateway reaches the cluster: whether the cluster accepts it, and
 * how it is revoked, enrolled and delivered. Its key never leaves the gateway's host.
 *
 * Functions return an exit status. If it is not EXIT_DONE, they have reported what is wrong.
 * Thread: one. */
#ifndef QH_CLI_DEPLOY_GATEWAY_CLIENT_H
#define QH_CLI_DEPLOY_GATEWAY_CLIENT_H

#include "cli/deploy/plan.h"

/* Add the revoked gateways and the state of each gateway's client to @cluster, which must have its
 * clients and the gateways' hosts. */
int deploy_gateway_client_ask(struct deploy *deploy, struct deploy_cluster *cluster);

int deploy_gateway_client_revoke(struct deploy *deploy, const struct deploy_step *step);
/* Make a key on the host, and enroll a client for it. The answer stays in the output folder. */
int deploy_gateway_client_enroll(struct deploy *deploy, const struct deploy_step *step);
/* The same for a successor, with the partitions of the revoked client. The files of that client are
 * moved aside first, on the host and in the output folder. */
int deploy_gateway_client_succeed(struct deploy *deploy, const struct deploy_step *step);
/* Copy that answer to the host. */
int deploy_gateway_client_deliver(struct deploy *deploy, const struct deploy_step *step);
/* Add the file's hosts to the client.yaml on the host. STEP_GATEWAY_RECONNECT also restarts. */
int deploy_gateway_client_add_endpoints(struct deploy *deploy, const struct deploy_step *step);

#endif
