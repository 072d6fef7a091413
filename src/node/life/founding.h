/* Lets an empty node found or join a cluster without a person, from the files of `quadhsm cluster
 * prepare` (config/founding_file.h). The node sends itself the NodeInit or NodeJoin that an
 * operator would send.
 *
 * The file's first node founds, but only with `found: true`, and after each other node has proved
 * at its probe port that it is empty. The cluster's first change also has the others' join tokens.
 * These tokens cannot name the authority, which did not exist yet. A joiner recognizes the cluster
 * only by the member's proof of the secret, and therefore stops trying when the file expires. */
#ifndef QH_NODE_LIFE_FOUNDING_H
#define QH_NODE_LIFE_FOUNDING_H

#include "config/founding_file.h"
#include "hsm/join_token.h"
#include "node/control/job.h"

#define FOUNDING_PROOF_ROOM (2u * JOIN_TOKEN_PROOF_SIZE + 1u) /* hex; also of a challenge */

extern const struct job_type founding_job;

/* Read the files of `join`, before any thread starts. Only an empty node reports a problem. */
void founding_load(const struct node_config *config);

/* Write this node's answer to the @challenge of the first node. The caller has checked that this
 * node is empty. Returns false if there is no answer. Thread: any. */
bool founding_prove(const char *challenge, char ret_proof[FOUNDING_PROOF_ROOM]);

/* The functions below run on the control thread. */

/* What this empty node waits for, or "" if it has no `join`. */
const char *founding_waits_for(void);
/* If the node is trying to join by itself, take an operator's @request and return true. Its handler
 * runs again when the attempt has ended. A refusal would lose a token that came through a pipe. */
bool founding_holds(struct request *request, void (*handler)(struct request *request));
/* The request that founds the file's cluster. It has no password. NULL if there is no file. */
const Quadhsm__NodeInit *founding_request(void);
/* The file while this node has leave to found its cluster, and otherwise NULL. */
const struct founding_file *founding_due(void);
/* Make the token of the node at @index, without addresses. Only the first node can make those of
 * the others. Errors: those of secret_new(). Owns: join_token_close(). */
QH_RESULT founding_token(unsigned index, struct join_token *ret_token);

#endif
