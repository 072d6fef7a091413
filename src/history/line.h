/* Encodes and decodes the lines of a history file, which has one JSON object per line
 * (doc/history.md). The recorder writes the lines, and the checker reads them. Pure. Thread:
 * any. */
#ifndef QH_HISTORY_LINE_H
#define QH_HISTORY_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/limits.h"
#include "history/tag.h"

#define LINE_SIZE_MAX 32768u      /* bytes, with the line end */
#define LINE_FOUND_MAX 64u        /* keys that one call lists */
#define LINE_HOST_ROOM 65u        /* HOST_NAME_MAX is 64 */
#define LINE_BOOT_ROOM 37u        /* a UUID */
#define LINE_SIGNATURE_SIZE 64u   /* bytes: ECDSA on P-256, r and s */
#define LINE_PUBLIC_SIZE_MAX 128u /* bytes of a SubjectPublicKeyInfo; 91 for P-256 */
#define LINE_DATA_ROOM 64u

enum line_operation {
    LINE_CREATE,
    LINE_CHANGE,
    LINE_DESTROY,
    LINE_READ,
    LINE_LIST,
    LINE_SIGN,
    LINE_LOGIN,
    LINE_SET_PIN,
    LINE_ROTATE, /* gives a key a new version, and signs with it; its value names the signature */
    LINE_VERIFY, /* of such a signature */
    LINE_PROBE,  /* a new client tries the key in the place of a client that has failed */
    LINE_OPERATIONS
};

enum line_outcome {
    LINE_BEGUN, /* the line was written before the call; a second line follows after it */
    LINE_OK,
    LINE_ABSENT, /* there is no such key */
    LINE_WRONG_PIN,
    LINE_REFUSED, /* the call had no effect */
    LINE_UNKNOWN, /* the call may have taken effect, or may take effect later */
    LINE_INVALID, /* a gateway has called the data invalid */
    LINE_OUTCOMES
};

struct line_pair {
    struct tag key, value;
};

struct line_call {
    enum line_operation operation;
    enum line_outcome outcome;
    bool linearizable; /* the level that a read asked for; otherwise the level is "session" */
    struct tag client; /* calls of one client share the state of one client library */
    uint64_t number;   /* the call's number, unique within the client */
    struct tag key, value;
    uint8_t role;              /* of a login or PIN: QUADHSM_CO, QUADHSM_CU; otherwise 0 */
    unsigned error;            /* enum quadhsm_error or CK_RV */
    uint64_t start_us, end_us; /* since 1970; @end_us is 0 with LINE_BEGUN */
    char node[NODE_NAME_LENGTH_MAX + 1]; /* the node that answered; "" if unknown */
    unsigned count;                      /* objects that a read by name found */
    bool has_signature;
    uint8_t signature[LINE_SIGNATURE_SIZE];
    size_t public_size; /* 0: no public key was read */
    uint8_t public_key[LINE_PUBLIC_SIZE_MAX];
    unsigned found_count;
    struct line_pair found[LINE_FOUND_MAX];
};

enum line_through { LINE_LIBRARY, LINE_PKCS11, LINE_KMIP, LINE_TRANSIT, LINE_THROUGHS };

/* The first line of a run, which says where its calls were made. */
struct line_run {
    uint64_t run;
    char host[LINE_HOST_ROOM];
    char boot[LINE_BOOT_ROOM]; /* runs with the same boot id have the same clock */
    uint8_t partition[PARTITION_ID_SIZE];
    enum line_through through;
    /* The offset that the run added to the host's monotonic clock, and the maximum error of the
     * sum. */
    int64_t clock_offset_us;
    uint64_t clock_error_us;
};

struct line {
    bool is_run;
    union {
        struct line_run run;
        struct line_call call;
    };
};

/* Parse a line without its newline. Errors: QH_EMALFORMED, with a static message in *ret_why;
 * QH_ENOMEM. */
QH_RESULT line_read(const char *text, size_t size, struct line *ret_line, const char **ret_why);
/* Format a line with its newline. Errors: QH_ENOMEM. */
QH_RESULT line_write(const struct line *line, char ret_text[LINE_SIZE_MAX], size_t *ret_size);

/* Build the data that @call signs from its client and number, so the file need not store the
 * data. */
size_t line_signed_data(const struct line_call *call, char ret_data[LINE_DATA_ROOM]);

const char *line_operation_name(enum line_operation operation);
const char *line_outcome_name(enum line_outcome outcome);
bool line_is_change(enum line_operation operation);
/* Is it a change or a rotation? */
bool line_is_write(enum line_operation operation);

#endif
