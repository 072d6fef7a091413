/* Opens the partition that the provider works with, and logs in to it. The provider and its command
 * both use this, so they agree on the configuration, the partition and the role.
 *
 * Thread: any. */
#ifndef QH_KSP_LINK_H
#define QH_KSP_LINK_H

#include "base/secret.h"
#include "client/quadhsm.h"
#include "config/client_config.h"
#include "ksp/cng.h"

struct link {
    struct client_config *config;
    struct quadhsm *cluster;
    struct quadhsm_partition partition;
    enum quadhsm_role role;
    struct quadhsm_token *token;
};

/* Read the configuration. @config_file may be NULL, as in quadhsm_open().
 * Errors: CNG_PROVIDER_DLL_FAIL, CNG_NO_MEMORY. Owns: client_config_free(). */
CNG_RESULT link_load_config(const char *config_file, struct client_config **ret_config);

/* If @partition is NULL, take that of the stored PIN, or else the client's only partition.
 * Errors: as above, and those of the cluster. Owns: link_close(). */
CNG_RESULT link_open(const char *config_file, const char *partition, struct link *ret_link);
void link_close(struct link *link);

/* Log @token in, a token of the link's partition. This uses at most one of the role's tries.
 * Errors: CNG_INCORRECT_PASSWORD, CNG_AUTHENTICATION_IGNORED, and those of the cluster. */
CNG_RESULT link_log_in(const struct link *link, struct quadhsm_token *token,
                       const struct secret *pin);

#endif
