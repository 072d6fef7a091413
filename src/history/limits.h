/* The limits of the options of quadhsm-history. quadhsm-chaos checks its plans against them. */
#ifndef QH_HISTORY_LIMITS_H
#define QH_HISTORY_LIMITS_H

#define RUN_PROCESSES_MAX 32u
#define RUN_THREADS_MAX 64u
#define RUN_GATEWAYS_MAX 8u
#define RUN_RATE_MAX 10000u
#define CLOCK_ERROR_MAX_MS 3600000u

#endif
