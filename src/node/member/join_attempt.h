/* Lets a node that was interrupted while it joined use its token again. The node keeps a random
 * value in its data directory until it has joined, and sends the value with each attempt. The
 * member stores a hash of the value with the used token. The token alone therefore still works only
 * once.
 *
 * Thread: any, one at a time. */
#ifndef QH_NODE_JOIN_ATTEMPT_H
#define QH_NODE_JOIN_ATTEMPT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "proto/quadhsm.pb-c.h"

#define JOIN_ATTEMPT_SIZE 32u /* bytes, of the value and of its hash */

/* Read the value in @dir, or make and store one. Errors: those of folder_replace(). */
QH_RESULT join_attempt_obtain(const char *dir, uint8_t ret_attempt[JOIN_ATTEMPT_SIZE]);
/* The node has joined: remove the value. */
void join_attempt_end(const char *dir);

/* Hash the value in @join together with the node's name. Returns false if @join has no value. */
bool join_attempt_hash(const Quadhsm__Join *join, uint8_t ret_hash[JOIN_ATTEMPT_SIZE]);

#endif
