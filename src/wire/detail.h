/* The details of errors that a program looks for. They are part of the protocol, and never
 * change. */
#ifndef QH_WIRE_DETAIL_H
#define QH_WIRE_DETAIL_H

#define DETAIL_DISK_STALLED "the disk of this node has stalled"
/* With QH_ENOQUORUM. The try stays pending at the node. */
#define DETAIL_PIN_WRONG "the PIN is wrong, which no majority can record now"
/* With QH_ENOQUORUM, for the credential of a program. */
#define DETAIL_CREDENTIAL_UNKNOWN "this node does not know the credential, and has no leader"

#endif
