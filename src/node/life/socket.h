/* The node's Unix socket. Thread: control. */
#ifndef QH_NODE_LIFE_SOCKET_H
#define QH_NODE_LIFE_SOCKET_H

#include "node/control/control.h"

/* Errors: QH_ESYSTEM, QH_EEXIST; logged. */
QH_RESULT control_socket_open(struct control *control);
void control_socket_close(struct control *control);

#endif
