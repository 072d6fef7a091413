/* Fetches one small document over HTTPS. It checks the server's certificate and name, obeys
 * https_proxy and no_proxy, and follows no redirection. OpenSSL's own client is not used, because
 * it speaks only HTTP/1.0, which some proxies in front of issuers refuse. Thread: one. */
#ifndef QH_CLI_ACCESS_HTTPS_H
#define QH_CLI_ACCESS_HTTPS_H

#include "base/buffer.h"

#define HTTPS_ANSWER_SIZE_MAX 262144u /* with its head */
#define HTTPS_DETAIL_ROOM 320u

struct https_request {
    const char *url;
    const char *ca_file; /* NULL: the authorities of the system */
    struct bytes token;  /* a bearer token; empty: none */
    unsigned timeout_s;  /* for each step, and for the whole answer */
};

/* A body may be cut off, so its format must show where it ends.
 * Errors: QH_EREFUSED with a detail, QH_ENOMEM. Owns: buffer_free(). */
QH_RESULT https_call(const char *method, const struct https_request *request, unsigned *ret_status,
                     struct buffer *ret_body, char ret_detail[HTTPS_DETAIL_ROOM]);
/* The same for an issuer's document. Any status except 200 is an error. */
QH_RESULT https_get(const struct https_request *request, struct buffer *ret_body,
                    char ret_detail[HTTPS_DETAIL_ROOM]);

/* Replace a whole answer of HTTP/1.1 by its body. Returns its status, or 0 if it is malformed. */
unsigned https_unpack(struct buffer *answer);

#endif
