/* Decides whether only root and this process's user can read a file.
 *
 * The mode is not enough for this. systemd gives a credential to a service with an ACL, whose mask
 * shows as mode 0440, and Kubernetes gives a secret to a group. A group counts as private if it is
 * root's or one of this process's, and has no other user: none in its list of members, and none in
 * /etc/passwd with it as primary group.
 *
 * Thread: any. A lookup of a group may wait for a directory service. */
#ifndef QH_NODE_DISK_READERS_H
#define QH_NODE_DISK_READERS_H

#include <stdbool.h>

#define READERS_WHO_ROOM 128u

/* If another user has access to the open file @fd, or if that cannot be ruled out, this returns
 * false, and @ret_who says who: for example "user 33" or "user anna of group 4". The owner of a
 * file that gives nobody else access may be any user. */
bool readers_are_trusted(int fd, char ret_who[READERS_WHO_ROOM]);

#endif
