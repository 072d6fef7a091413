/* Reads an answer of HTTP/1.1 as the gateway sends it, with a Content-Length. It is no general
 * parser. Pure. Thread: any. */
#ifndef QH_HISTORY_REPLY_H
#define QH_HISTORY_REPLY_H

#include "base/bytes.h"

enum reply_state { REPLY_PARTIAL, REPLY_WHOLE, REPLY_BAD };

struct reply {
    unsigned status;
    bool last;         /* the server closes the connection */
    struct bytes body; /* borrowed */
};

/* @input is all that has arrived. Bytes after the body are bad. *ret_reply is set with
 * REPLY_WHOLE. */
enum reply_state reply_read(struct bytes input, struct reply *ret_reply);

#endif
