/* Reads stolen hosts from a command line, and shows them. Thread: one. */
#ifndef QH_CLI_BACKUP_STOLEN_TEXT_H
#define QH_CLI_BACKUP_STOLEN_TEXT_H

#include "cli/core/cli.h"
#include "hsm/reseal/stolen.h"

/* Read NAME or NAME=ADDRESS,... as a new theft. An address is a host, HOST:PORT or [V6]:PORT.
 * Errors: QH_EINVAL, QH_ELIMIT (too many addresses). */
QH_RESULT stolen_text_parse(const char *text, struct stolen_host *ret_host);
/* The same for each value of @option. Returns an exit status.
 * Owns: free() *ret_list, whatever is returned. */
int stolen_text_read_option(struct cli *cli, const char *option, struct stolen_list **ret_list);

/* Print a line for each host that is banned. */
void stolen_text_say(const struct output *output, const struct stolen_list *list);
/* A list of objects with "name", "gateway", "forgiven", "since_unix_s" and "addresses".
 * Owns: json_decref(). */
json_t *stolen_json(const struct stolen_list *list);

#endif
