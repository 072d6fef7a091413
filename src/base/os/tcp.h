/* Tells what the kernel has measured about a TCP connection. Thread: any. */
#ifndef QH_BASE_OS_TCP_H
#define QH_BASE_OS_TCP_H

#include <stdbool.h>

/* Returns false unless the connection @fd is established. The time does not depend on when the
 * processes at both ends get a processor. A system that does not measure it gives 0. */
bool tcp_round_trip(int fd, double *ret_ms);

#endif
