/* Lets the leaders repair the voters and hand over to a preferred region (log/placement.h), injects
 * the faults that make them do so, and judges the outcome. */
#ifndef QH_SIM_STEER_H
#define QH_SIM_STEER_H

struct node;

void steer_setup(void);
/* Call this at the end, when there is a leader. */
void steer_end(void);

#endif
