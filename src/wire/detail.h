/* The details of errors that a program looks for. They are part of the protocol, and never
 * change. */
#ifndef QH_WIRE_DETAIL_H
#define QH_WIRE_DETAIL_H

#define DETAIL_DISK_STALLED "the disk of this node has stalled"

#endif
