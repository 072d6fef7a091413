/* Asks for and changes the cluster's list of stolen hosts (hsm/reseal/stolen.h). The functions
 * report nothing, and have the errors of cli_try(). The changes need cli_login_so().
 * Thread: one. */
#ifndef QH_CLI_CLUSTER_STOLEN_H
#define QH_CLI_CLUSTER_STOLEN_H

#include "cli/backup/stolen_text.h"

/* Owns: free(). */
QH_RESULT stolen_ask(struct cli *cli, struct stolen_list **ret_list);
/* Add each host of @list that is not forgiven. A @carried entry comes from a copy of the list, and
 * keeps its time. Any other one is a new theft. */
QH_RESULT stolen_send(struct cli *cli, const struct stolen_list *list, bool carried);
QH_RESULT stolen_forgive(struct cli *cli, const char *name);

#endif
