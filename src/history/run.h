/* Runs the commands `run` and `clean` of quadhsm-history. */
#ifndef QH_HISTORY_RUN_H
#define QH_HISTORY_RUN_H

#include "history/access.h"
#include "history/work.h"
#include "history/limits.h"

struct run_options {
    struct access_options access;
    const char *pin_file, *po_pin_file, *cu_pin_file;
    const char *out;
    bool attached; /* instead of out: write to standard output, and stop when standard input ends */
    unsigned seconds, processes, threads;
    struct work_options work;
};

/* Return an exit status. */
int run_record(const struct run_options *options);
int run_clean(const struct run_options *options);

#endif
