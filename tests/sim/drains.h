/* Gives one leader after the other a reason to leave: a drain, a stop, or a lack of space. Checks
 * that it is gone in time, and that its heir is in the preferred region if a voter there is left.
 */
#ifndef QH_SIM_DRAINS_H
#define QH_SIM_DRAINS_H

void drains_setup(void);

#endif
