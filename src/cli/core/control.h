/* Sends requests to a node's control socket and returns their answers. While an answer is missing,
 * it pings the daemon on another connection. A long operation therefore goes on, and a frozen
 * daemon is given up. Thread: one. */
#ifndef QH_CLI_CORE_CONTROL_H
#define QH_CLI_CORE_CONTROL_H

#include "base/err.h"
#include "proto/quadhsm.pb-c.h"

#define CONTROL_DETAIL_ROOM 512u
#define CONTROL_PATH_ROOM 108u         /* of a Unix socket */
#define CONTROL_WAIT_MS 600000u        /* for each frame, while the daemon answers pings */
#define CONTROL_SILENCE_MS 10000u      /* while it answers nothing */
#define CONTROL_SILENCE_DISK_FACTOR 6u /* init, join and zeroize get this many times as long */

/* Connect to the socket @path, send @request, and wait for the answer. @progress is called with the
 * detail of each answer that is followed by another one.
 * Errors: the response's own, QH_ECONN, QH_EPERM, QH_EINVAL (the path), QH_ETIMEOUT, QH_EUNKNOWN,
 *         QH_EMALFORMED, QH_ENOMEM; @ret_detail has more.
 * Owns: *ret_response: wire_message_free(); only on QH_OK. */
QH_RESULT control_call(const char *path, const Quadhsm__Request *request,
                       void (*progress)(void *data, const char *text), void *data,
                       Quadhsm__Response **ret_response, char ret_detail[CONTROL_DETAIL_ROOM]);

/* A connection for several requests. A login at the control socket ends with its connection. */
struct control_link {
    int fd;
    unsigned silence_ms; /* CONTROL_SILENCE_MS; the caller may change it */
    char path[CONTROL_PATH_ROOM];
    char detail[CONTROL_DETAIL_ROOM]; /* of the last error */
};

/* Errors: QH_ECONN, QH_EPERM, QH_EINVAL, QH_ETIMEOUT, QH_ESYSTEM. Owns: control_close(), whatever
 * is returned.
 */
QH_RESULT control_open(const char *path, struct control_link *ret_link);
void control_close(struct control_link *link);
/* As control_call(), without progress. */
QH_RESULT control_ask(struct control_link *link, const Quadhsm__Request *request,
                      Quadhsm__Response **ret_response);

#endif
