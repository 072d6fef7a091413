/* Runs the guard, a process that holds one fault on a host and always undoes it. The guard ends the
 * fault when its time is over, when the controller says so, when the controller or its ssh is gone,
 * or on SIGTERM, whichever comes first.
 *
 *   controller                      guard
 *   one line: the task        ->
 *                             <-    {"state":"ready"}
 *   GUARD_GO                  ->
 *                             <-    {"state":"begun"}
 *   GUARD_BEAT, each second   ->
 *   GUARD_TOKEN and a line    ->           only to replace a node: a token to join with
 *   GUARD_END, to end early   ->
 *                             <-    {"state":"ended"}
 *
 * At any point the guard may answer {"state":"failed","why":...}. The guard has then undone the
 * fault as far as possible. Thread: one. */
#ifndef QH_CHAOS_AGENT_H
#define QH_CHAOS_AGENT_H

#define GUARD_GO 'g'
#define GUARD_BEAT '.'
#define GUARD_TOKEN 't'
#define GUARD_END 'e'
#define GUARD_CONTACT_MS 10000u /* silence after which the controller counts as gone */

/* Read one task from standard input and run it. Returns the exit status. */
int guard_run(void);

#endif
