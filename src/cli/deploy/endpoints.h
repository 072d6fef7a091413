/* Adds the serving hosts of a deploy file to the endpoints of a client.yaml. A client that was
 * enrolled before those hosts joined may otherwise know only lost nodes. Thread: one. */
#ifndef QH_CLI_DEPLOY_ENDPOINTS_H
#define QH_CLI_DEPLOY_ENDPOINTS_H

#include "config/deploy_config.h"

/* Insert the hosts that @yaml lacks before its endpoints, and keep all its text. If they do not all
 * fit, voters come first. *ret_yaml is NULL if there is nothing to add.
 * Errors: QH_ECONFIG if @yaml is no valid configuration, or its list has an unusual form;
 *         QH_ENOMEM. Owns: free(). */
QH_RESULT deploy_endpoints_add(const struct deploy_config *config, const char *yaml,
                               char **ret_yaml);

#endif
