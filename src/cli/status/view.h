/* Prints the facts about a cluster and the verdict on them, as `quadhsm cluster status` shows them.
 * It judges nothing, and does not use the network. Thread: one. */
#ifndef QH_CLI_STATUS_VIEW_H
#define QH_CLI_STATUS_VIEW_H

#include <stddef.h>
#include <stdint.h>

#include "cli/term/output.h"
#include "health/verdict.h"

/* "format 1; format 2 waits for omega (reads 1)", or "format 15, held; 16 is ready". Empty if an
 * older node answered. */
void status_view_format(const struct facts *facts, char ret_text[FACTS_TEXT_ROOM]);

/* "post-quantum keys wait for OpenSSL 3.5 on gamma". Empty if all data nodes can use such keys, or
 * none, which is the case as long as all run Debian 12. A hold can also keep such keys back. */
void status_view_post_quantum(const struct facts *facts, char ret_text[FACTS_TEXT_ROOM]);

void status_view_print(const struct facts *facts, const struct verdict *verdict,
                       const struct output *output);
/* Print the plain table of `node list`. */
void status_view_print_nodes(const struct facts *facts, const struct output *output);
json_t *status_view_nodes_json(const struct facts *facts);
json_t *status_view_json(const struct facts *facts, const struct verdict *verdict);
/* "1.2 MiB". */
void status_view_size(uint64_t size, char *ret_text, size_t room);

#endif
