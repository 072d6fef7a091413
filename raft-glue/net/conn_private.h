/* Functions that conn.c shares with conn_send.c, the sending half of a connection. Only these two
 * files include it. */
#ifndef QH_GLUE_NET_CONN_PRIVATE_H
#define QH_GLUE_NET_CONN_PRIVATE_H

#include "raft-glue/net/conn.h"

/* Encrypt a frame of the greeting. conn_send_flush() writes it.
 * Errors: QH_ETLS. */
QH_RESULT conn_send_now(struct conn *conn, struct bytes body);

/* Encrypt and write waiting frames, as far as the socket accepts them. In DRAINING, end the stream
 * when everything is written. May call conn_abort(). */
void conn_send_flush(struct conn *conn);

/* Try to write what is already encrypted. Errors are ignored, because the connection ends
 * anyway. */
void conn_send_last(struct conn *conn);

/* Let all queued frames fail. */
void conn_send_fail(struct conn *conn, enum qh_err status);

/* Close at once, without a word to the peer. Defined in conn.c. */
void conn_abort(struct conn *conn, enum qh_err status, const char *detail);

#endif
