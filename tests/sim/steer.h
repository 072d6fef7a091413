/* Lets the leaders repair the voters (membership/placement.h). Injects the faults that cause
 * repairs and hand-overs to a preferred region, and judges the outcome. */
#ifndef QH_SIM_STEER_H
#define QH_SIM_STEER_H

struct node;

void steer_setup(void);
/* Call this at the end, when there is a leader. */
void steer_end(void);

#endif
