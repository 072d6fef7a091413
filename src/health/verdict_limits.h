/* The limits at which a figure becomes a finding. */
#ifndef QH_HEALTH_VERDICT_LIMITS_H
#define QH_HEALTH_VERDICT_LIMITS_H

struct verdict_pair {
    unsigned warning, critical;
};

struct verdict_limits {
    struct verdict_pair certificate_days; /* A certificate is valid for fewer days. */
    struct verdict_pair spare;            /* Fewer nodes can be lost before changes stop. */
    struct verdict_pair behind;           /* A node lacks this many log entries. */
    struct verdict_pair full_percent;     /* A partition or the cluster is this full. */
    unsigned backup_days;                 /* The last backup is this old. 0: no limit */
};

#endif
