/* Judges a client's access to a partition. */
#include "health/access.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"

__attribute__((format(printf, 4, 5))) static void say(struct access_verdict *verdict,
                                                      enum finding_level level, const char *advice,
                                                      const char *format, ...)
{
    verdict->level = level;
    (void)snprintf(verdict->advice, sizeof verdict->advice, "%s", advice);
    TEXT_FORMAT(verdict->what, sizeof verdict->what, format);
}

/* Only a login shows whether a user exists, and a login without the password would cost a try. */
static void judge_user(const struct access_facts *facts, struct access_verdict *verdict)
{
    verdict->user_unchecked = true;
    if (strcmp(facts->user, "co") == 0 || strcmp(facts->user, "cu") == 0) {
        say(verdict, FINDING_WARNING,
            "to choose the role, write \"user:\" indented below \"pkcs11:\"",
            "%s: \"user: %s\" at the top level means a user with this name, not the role; logins "
            "fail unless %s has such a user",
            facts->partition, facts->user, facts->role);
    } else {
        say(verdict, FINDING_OK, "",
            "%s: this client may log in as %s; whether the user %s exists and may log in is not "
            "checked: see `quadhsm user list`",
            facts->partition, facts->role, facts->user);
    }
}

static void judge_pin(const struct access_facts *facts, struct access_verdict *verdict)
{
    const char *partition = facts->partition, *role = facts->role;
    bool last = facts->tries_left == 1;
    char advice[FINDING_TEXT_ROOM];

    (void)snprintf(
        advice, sizeof advice,
        "%scorrect the PIN, and have po run `quadhsm role unlock --partition %s --role %s`",
        last ? "pkcs11-provider tries no PIN on the last try; " : "", partition, role);
    if (!facts->has_pin) {
        (void)snprintf(
            advice, sizeof advice,
            "have po set its first PIN with `quadhsm role init --partition %s --role %s`",
            partition, role);
        say(verdict, FINDING_WARNING, advice, "%s: applications log in as %s, which has no PIN",
            partition, role);
    } else if (facts->tries > 0 && facts->tries_left == 0) {
        say(verdict, FINDING_WARNING, advice,
            "%s: applications log in as %s, which is locked after wrong PINs", partition, role);
    } else if (facts->tries_left < facts->tries) {
        say(verdict, FINDING_WARNING,
            last ? advice : "correct the PIN in the application before it locks the role",
            "%s: a wrong PIN of %s was given, and %u of %u tries are left%s", partition, role,
            facts->tries_left, facts->tries, last ? ", so the PIN is on its last try" : "");
    } else {
        say(verdict, FINDING_OK, "", "%s: applications log in with the PIN of %s", partition, role);
    }
}

void access_judge(const struct access_facts *facts, struct access_verdict *ret_verdict)
{
    struct access_verdict *verdict = ret_verdict;

    verdict->user_unchecked = false;
    if (facts->closed) {
        say(verdict, FINDING_CRITICAL, "",
            "%s: no key can be used, because it is still being restored", facts->partition);
        (void)snprintf(verdict->advice, sizeof verdict->advice, "see `quadhsm partition show %s`",
                       facts->partition);
    } else if (!facts->served && facts->unrecorded) {
        say(verdict, FINDING_CRITICAL,
            "mend the disks of these nodes; see `quadhsm cluster status`",
            "%s: uses or hand-outs of keys fail, because no node can record them",
            facts->partition);
    } else if (!facts->served) {
        say(verdict, FINDING_CRITICAL,
            "connect these nodes to a majority of the voters; see `quadhsm cluster status`",
            "%s: no key can be used, because no node has heard from a majority within its "
            "max-staleness",
            facts->partition);
    } else if (!facts->allowed) {
        say(verdict, FINDING_WARNING,
            "change \"user:\" under \"pkcs11:\" in the configuration, or have an administrator run "
            "`quadhsm client grant NAME --partition P`",
            "%s: this client may not log in as %s", facts->partition, facts->role);
    } else if (facts->user[0] != '\0') {
        judge_user(facts, verdict);
    } else {
        judge_pin(facts, verdict);
    }
}
