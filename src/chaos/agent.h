/* Runs the agent, a process that holds one fault on a host and always undoes it. The agent ends the
 * fault when its time is over, when the controller says so, when the controller or its ssh is gone,
 * or on SIGTERM, whichever comes first.
 *
 *   controller                      agent
 *   one line: the task        ->
 *                             <-    {"state":"ready"}
 *   AGENT_GO                  ->
 *                             <-    {"state":"begun"}
 *   AGENT_BEAT, each second   ->
 *   AGENT_TOKEN and a line    ->           replace: a token to join with; restore: the path of the
 *                                         recovery secret; recover: any text
 *   AGENT_END, to end early   ->
 *                             <-    {"state":"ended"}
 *
 * At any point the agent may answer {"state":"failed","why":...}. The agent has then undone the
 * fault as far as possible. Thread: one. */
#ifndef QH_CHAOS_AGENT_H
#define QH_CHAOS_AGENT_H

/* The argument that starts an agent. Hosts with a released version know only this word. */
#define AGENT_COMMAND "guard"

#define AGENT_GO 'g'
#define AGENT_BEAT '.'
#define AGENT_TOKEN 't'
#define AGENT_END 'e'
#define AGENT_CONTACT_MS 10000u /* silence after which the controller counts as gone */

/* Read one task from standard input and run it. Returns the exit status. */
int agent_run(void);

#endif
