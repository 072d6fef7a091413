/* Counts the requests of all protocols for the metrics. Thread: the loop's. */
#ifndef QH_GATEWAY_CORE_STATS_H
#define QH_GATEWAY_CORE_STATS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

#define STATS_ROWS_MAX 512u /* combinations of labels; further ones are not counted */

struct identity;
struct promtext;
struct stats;

/* Errors: QH_ENOMEM. Owns: free(). */
QH_RESULT stats_new(struct stats **ret_stats);

/* Count an answered request. @code is the protocol's own status, of HTTP or gRPC. The texts are
 * static, so they never come from a caller. */
void stats_request(struct stats *stats, const char *protocol, const char *operation, unsigned code,
                   uint64_t duration_ns);
/* Count a connection that the gateway has ended or refused. @reason is a static word. */
void stats_dropped(struct stats *stats, const char *protocol, const char *reason);

/* Show the end of this certificate. @identity must live as long as @stats. */
void stats_watch_identity(struct stats *stats, const char *protocol,
                          const struct identity *identity);
bool stats_certificate_has_ended(const struct stats *stats, uint64_t now_unix_s);

void stats_show(const struct stats *stats, struct promtext *text);

#endif
