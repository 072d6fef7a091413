/* Loads the calls of all history files into memory, and puts them on one timeline.
 *
 * Runs on one host share its clock. The clocks of different hosts differ by a known error, so with
 * several hosts the checks extend each call by @slack_us at both ends. The checks then accept more,
 * and never accuse a correct cluster. Thread: one. */
#ifndef QH_HISTORY_TRACE_H
#define QH_HISTORY_TRACE_H

#include "history/line.h"
#include "history/tag.h"

#define TRACE_NEVER UINT64_MAX
#define TRACE_FILES_MAX 1000u
#define TRACE_RUNS_MAX 10000u
#define TRACE_NODES_MAX 1000u
#define TRACE_CALLS_MAX UINT32_C(1000000000)

struct trace_call {
    uint64_t start_us, end_us;
    uint32_t key;   /* index in trace.keys, or TAGS_NONE; a role's PIN counts as a key */
    uint32_t value; /* index in trace.values, or TAGS_NONE */
    uint32_t client;
    uint32_t line; /* from 1 */
    uint16_t file;
    uint16_t node; /* 0: not known */
    uint8_t operation, outcome;
    uint8_t count; /* objects that a read found, capped at 255 */
    bool linearizable;
    bool denied; /* a use through KMIP has decrypted, but was not allowed to encrypt */
    bool listed; /* a read derived from one key of a list call, which has its own entry */
};

struct trace_signature {
    uint32_t key, client, line;
    uint16_t file;
    uint64_t number; /* of the call */
    uint8_t bytes[LINE_SIGNATURE_SIZE];
};

struct trace_public {
    uint8_t size; /* 0: not known */
    bool differs; /* two calls have read different public keys */
    uint32_t line;
    uint16_t file;
    uint8_t bytes[LINE_PUBLIC_SIZE_MAX];
};

struct trace_client {
    uint32_t run;     /* index */
    int64_t shift_us; /* from the times in its file to the common time line */
};

struct trace {
    char **files;
    unsigned file_count;
    struct line_run *runs;
    unsigned run_count;
    char (*nodes)[NODE_NAME_LENGTH_MAX + 1]; /* from 1 */
    unsigned node_count;
    struct tags keys, values, clients;
    struct trace_client *client_list; /* by client */
    struct trace_public *public_keys; /* by key */
    struct trace_call *calls;
    uint32_t call_count;
    struct trace_signature *signatures;
    uint32_t signature_count;
    uint64_t slack_us; /* see above; 0 with one host */
    struct tags begun; /* client and number of changes */
    uint32_t *begun_calls;
};

void trace_close(struct trace *trace);
/* Add the lines of a file. A last line without a newline is ignored. Failures are explained on
 * standard error, with the line number. Errors: QH_EMALFORMED, QH_EIO, QH_ELIMIT, QH_ENOMEM. */
QH_RESULT trace_read(struct trace *trace, const char *path);
/* Read any file of lines in that way. @take gets each line without its newline. */
typedef enum qh_err (*trace_take_line)(void *data, const char *text, size_t length, uint32_t number,
                                       const char **ret_why);
QH_RESULT trace_read_lines(const char *path, trace_take_line take, void *data);
/* These steps of trace_read() are public for tests. *ret_why is a static string.
 * Errors: QH_EMALFORMED, QH_ELIMIT, QH_ENOMEM. */
QH_RESULT trace_add_file(struct trace *trace, const char *path);
QH_RESULT trace_add_line(struct trace *trace, const struct line *line, uint32_t number,
                         const char **ret_why);
/* Put all calls on one timeline, sorted by key and start. Call this after the last line.
 * @clock_error_us is the clock error of each host, or TRACE_NEVER to use the errors in the
 * files. */
void trace_finish(struct trace *trace, uint64_t clock_error_us);

/* Count the calls, without the reads that are derived from lists. */
uint64_t trace_count_calls(const struct trace *trace);

/* Was the run of @tag recorded in these files? */
bool trace_has_run(const struct trace *trace, struct tag tag);
enum line_through trace_through(const struct trace *trace, const struct trace_call *call);

#endif
