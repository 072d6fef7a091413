/* Tells an auditor how the trails before and after a reseal belong together (hsm/reseal/trail.h).
 *
 * Trust goes only backwards. The new trail names the old key and the last hash, and so shows which
 * old export the reseal has continued. Nothing with the old key's signature can introduce the new
 * key, because a thief may have the old one. Thread: one. */
#ifndef QH_CLI_AUDIT_RESEALED_H
#define QH_CLI_AUDIT_RESEALED_H

#include "cli/audit/verify_chain.h"
#include "cli/core/cli.h"

/* Describe the reseal with which the checked @trail begins, if any. */
void audit_resealed_say(const struct output *output, const struct audit_checker *trail);
/* The same for programs; null without a reseal. Owns: json_decref(). */
json_t *audit_resealed_json(const struct audit_checker *trail);
/* Note on stderr if a search from @since_unix_ms on cannot have found all events. */
void audit_resealed_notice(const struct output *output, const struct audit_checker *trail,
                           uint64_t since_unix_ms);

#endif
