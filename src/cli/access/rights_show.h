/* Shows rights: `quadhsm rights list`, `who` and `explain`. Thread: one. */
#ifndef QH_CLI_ACCESS_RIGHTS_SHOW_H
#define QH_CLI_ACCESS_RIGHTS_SHOW_H

#include "cli/access/rights_ask.h"

/* Print a user with @rights for people, and return the same as JSON. Owns: json_decref(). */
json_t *rights_show_user(const struct cli *cli, const Quadhsm__RightsInfo *info,
                         const struct key_rights *rights);

int rights_show_list(struct cli *cli);
int rights_show_who(struct cli *cli);
int rights_show_explain(struct cli *cli);

#endif
