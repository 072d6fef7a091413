/* The work of `quadhsm deploy` on the hosts of gateways. It handles one gateway after the other, so
 * that the other gateways serve meanwhile. Functions return an exit status. If it is not EXIT_DONE,
 * they have reported what is wrong. Thread: one. */
#ifndef QH_CLI_DEPLOY_GATEWAY_H
#define QH_CLI_DEPLOY_GATEWAY_H

#include "cli/deploy/host.h"

/* The logins of the partitions' officers, who give a replaced gateway its users back. */
#define DEPLOY_GATEWAY_OPTIONS                                                                     \
    OPT_MANY("pin-file", "[P=]FILE", "the PIN of po, to give replaced gateways their users back"), \
        OPT_MANY("po-user", "[P=]NAME", "the named partition officer whose password that is")

/* Inspect the hosts of all gateways. With @needed, fail if one is not reached. */
int deploy_gateway_look(const struct deploy *deploy, bool needed,
                        struct deploy_seen ret_seen[DEPLOY_GATEWAYS_MAX]);

#define DEPLOY_GATEWAY_FILE_SIZE_MAX 32768u /* of a certificate, a key or a client.yaml */
/* Read such a file of this machine. A NULL @path gives an empty text. Owns: free(), in any case. */
int deploy_gateway_read_text(const struct deploy *deploy, const char *path, char **ret_text);

enum deploy_gateway_change {
    GATEWAY_CONFIGURE, /* write the configuration and the server's certificate, and restart */
    GATEWAY_RELOAD,    /* write only the certificate, and reload or start */
    GATEWAY_RESTART,   /* write nothing */
};
int deploy_gateway_start(const struct deploy *deploy, unsigned index,
                         enum deploy_gateway_change change);

#endif
