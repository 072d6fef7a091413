/* Counts the requests of all protocols for the metrics. Thread: the loop's. */
#ifndef QH_GATEWAY_CORE_STATS_H
#define QH_GATEWAY_CORE_STATS_H

#include <stdbool.h>
#include <stdint.h>

#define STATS_ROWS_MAX 512u /* combinations of labels; further ones are not counted */

struct identity;
struct promtext;

/* Count an answered request. @code is the protocol's own status, of HTTP or gRPC. The texts are
 * static, so they never come from a caller. */
void stats_request(const char *protocol, const char *operation, unsigned code,
                   uint64_t duration_ns);
/* Count a connection that the gateway has ended or refused. @reason is a static word. */
void stats_dropped(const char *protocol, const char *reason);

/* Show the end of this certificate. @identity must live as long as the process. */
void stats_watch_identity(const char *protocol, const struct identity *identity);
bool stats_certificate_has_ended(uint64_t now_unix_s);

void stats_show(struct promtext *text);

#endif
