/* Cuts one follower off for a while, and judges what it costs to catch up. Only scenarios with
 * away_s do this. */
#ifndef QH_SIM_AWAY_H
#define QH_SIM_AWAY_H

#include <stdbool.h>

struct node;

void away_setup(void);

/* Returns true from the time when @node is cut off until it has caught up. Clients avoid it. */
bool away_is_behind(const struct node *node);

#endif
