/* Prints the plan of a reseal. */
#include "cli/backup/reseal_plan.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "base/duration.h"
#include "base/text.h"
#include "cli/backup/stolen_text.h"
#include "hsm/directory_credential.h"

#define CLOCK_SLACK_S 300u /* by which this machine may be behind the node that made the backup */

/* ---- the list ---- */

struct listing {
    const struct restored *backup;
    json_t *rows; /* the highest revision first */
};

/* The order is that of the revisions, because a thief could forge times and events. A revoked
 * client has no record any more. */
__attribute__((format(printf, 6, 7))) static void add_row(struct listing *listing,
                                                          struct record_key key, const char *kind,
                                                          const char *name, uint64_t added_unix_s,
                                                          const char *format, ...)
{
    size_t place = json_array_size(listing->rows);
    char details[TABLE_CELL_ROOM];
    struct store_record record;

    if (!store_get(listing->backup->store, record_key_bytes(&key), &record)) {
        return;
    }
    TEXT_FORMAT(details, sizeof details, format);
    while (place > 0 && (uint64_t)cli_json_field(json_array_get(listing->rows, place - 1),
                                                 "revision") < record.mod_revision) {
        place--;
    }
    (void)json_array_insert_new(
        listing->rows, place,
        json_pack("{s:I, s:s, s:o, s:o, s:o}", "revision", (json_int_t)record.mod_revision, "kind",
                  kind, "name", cli_json_text(name), "added_unix_s", cli_json_nonzero(added_unix_s),
                  "details", cli_json_text(details)));
}

static const char *partition_name(const struct directory *directory, const uint8_t *id)
{
    const struct directory_partition *partition = directory_partition(directory, id);

    if (partition != NULL) {
        return partition->name;
    }
    return sodium_is_zero(id, PARTITION_ID_SIZE) ? "no partition" : "a deleted partition";
}

static void add_client(struct listing *listing, const struct directory_client *client)
{
    const char *kind = client->admin ? "administrator" : client->gateway ? "gateway" : "client";
    char names[TABLE_CELL_ROOM] = "";

    for (unsigned i = 0; i < client->partition_count; i++) {
        (void)text_join(names, sizeof names, ", ", "%s",
                        partition_name(listing->backup->directory, client->partitions[i]));
    }
    add_row(listing, record_key_client(client->id), kind, client->name, client->enrolled_unix_s,
            "for %s",
            client->monitor    ? "health and metrics"
            : names[0] != '\0' ? names
                               : "all partitions");
}

static const char *credential_kind(unsigned kind)
{
    static const char *const names[] = {
        [DIRECTORY_CREDENTIAL_KIND(TOKEN)] = "bearer token",
        [DIRECTORY_CREDENTIAL_KIND(CERTIFICATE)] = "certificate",
        [DIRECTORY_CREDENTIAL_KIND(AUTHORITY)] = "authority",
        [DIRECTORY_CREDENTIAL_KIND(CLIENT)] = "client",
        [DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)] = "access key",
        [DIRECTORY_CREDENTIAL_KIND(JWT)] = "JWT issuer",
    };

    return kind < sizeof names / sizeof names[0] && names[kind] != NULL ? names[kind] : "unknown";
}

static void add_user(struct listing *listing, const struct directory_user *user)
{
    struct record_key key = record_key_user(user->id);

    add_row(listing, key, "user", user->name, user->created_unix_s, "%s of %s%s%s",
            cli_role_word((int)user->role),
            hsm_role_is_of_cluster(user->role)
                ? "the cluster"
                : partition_name(listing->backup->directory, user->partition),
            user->auth.verifier[0] != '\0' ? ", with a password" : "",
            user->public_key_size > 0 ? ", with a key" : "");
    for (unsigned i = 0; i < user->credential_count; i++) {
        char id[DIRECTORY_CREDENTIAL_ID_LENGTH + 1];

        directory_credential_id_text(user->credentials[i].id, id);
        add_row(listing, key, "credential", id, user->credentials[i].created_unix_ms / 1000,
                "%s of %s", credential_kind(user->credentials[i].kind), user->name);
    }
}

static void add_issuer(struct listing *listing, const struct directory_issuer *issuer)
{
    const struct directory *directory = listing->backup->directory;
    const struct directory_client *refresher = directory_issuer_refresher(directory, issuer);

    add_row(listing, record_key_issuer(issuer->id), "issuer", issuer->name, 0,
            "of %s, refreshed by %s, for %s", partition_name(directory, issuer->partition),
            refresher != NULL ? refresher->name : "no client", issuer->url);
}

static void add_settings(struct listing *listing, const struct directory *directory,
                         const struct reseal_made *made)
{
    char period[DURATION_WORDS_ROOM];

    (void)duration_words(directory->keep_s, period);
    add_row(listing, record_key_settings(), "settings", directory->cluster_name, 0,
            "approvals: %u, trash keep: %s, shared password: %s, members unlock: %s",
            directory->approvals_needed, directory->keep_s > 0 ? period : "not set",
            directory->so.verifier[0] != '\0' ? "yes" : "no",
            made->unlock_by_member ? "yes" : "no");
}

json_t *reseal_plan_rows(const struct reseal_job *job, const struct restored *backup)
{
    const struct directory *directory = backup->directory;
    struct listing listing = {backup, json_array()};

    for (unsigned i = 0; i < directory->client_count; i++) {
        add_client(&listing, &directory->clients[i]);
    }
    for (unsigned i = 0; i < directory->user_count; i++) {
        add_user(&listing, &directory->users[i]);
    }
    for (unsigned i = 0; i < directory->issuer_count; i++) {
        add_issuer(&listing, &directory->issuers[i]);
    }
    for (unsigned i = 0; i < directory->partition_count; i++) {
        const struct directory_partition *partition = &directory->partitions[i];

        add_row(&listing, record_key_partition(partition->id), "partition", partition->name, 0,
                "PINs and rules; objects: %" PRIu64,
                record_count(backup->store, record_prefix_objects(partition->id)));
    }
    add_settings(&listing, directory, reseal_made(job->reseal));
    return listing.rows;
}

/* ---- the warnings ---- */

static void warn_of_access_keys(const struct output *output, const struct directory *directory,
                                uint32_t grace_s, const char *end)
{
    for (unsigned i = 0; i < directory->user_count; i++) {
        const struct directory_user *user = &directory->users[i];

        for (unsigned k = 0; k < user->credential_count; k++) {
            char id[ACCESS_KEY_ID_LENGTH + 1];

            if (user->credentials[k].kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
                access_key_id(user->credentials[k].id, id);
                output_say(output, "WARNING: access key %s of user %s ends %s%s: replace it", id,
                           user->name, end,
                           grace_s > 0 ? ", and the thief can use it at a gateway until then" : "");
            }
        }
    }
}

static void warn_of_thief(const struct output *output, uint32_t grace_s)
{
    output_say(output, "the thief can still use:");
    output_say(output, "  - each key of this backup, without the cluster: `quadhsm cluster "
                       "exposure` will list them");
    output_say(output, "  - PINs, passwords and bearer tokens that the node saw or the thief "
                       "guesses, until you replace them");
    output_say(output,
               "  - each client whose key was on the stolen machine, unless --revoke names it");
    if (grace_s > 0) {
        output_say(output,
                   "  - with such a client, forged logins of co and cu, until the grace ends");
    }
    output_say(
        output,
        "  - the old authority, to pose as a node to each client that still has the old ca.crt");
}

static void warn_of_issuers(const struct output *output, const struct directory *directory,
                            const char *revoked)
{
    const struct directory_client *client = directory_client_by_name(directory, revoked);

    for (unsigned i = 0; client != NULL && i < directory->issuer_count; i++) {
        const struct directory_issuer *issuer = &directory->issuers[i];

        if (directory_issuer_has_refresher(issuer, client->id)) {
            output_say(output, "WARNING: issuer %s of %s loses its keys: name another refresher",
                       issuer->name, partition_name(directory, issuer->partition));
        }
    }
}

static void say_revoked(const struct output *output, const struct reseal_wish *wish)
{
    for (size_t i = 0; i < wish->revoked_count; i++) {
        output_say(output, "client %s is revoked for good", wish->revoked[i]);
    }
}

void reseal_plan_warn(const struct output *output, const struct directory *directory,
                      const struct reseal_wish *wish)
{
    char period[DURATION_WORDS_ROOM], end[DURATION_WORDS_ROOM + 32] = "with the restore";

    if (wish->grace_s > 0) {
        (void)duration_words(wish->grace_s, period);
        (void)snprintf(end, sizeof end, "%s after the reseal", period);
    }
    if (wish->stolen) {
        warn_of_access_keys(output, directory, wish->grace_s, end);
    }
    say_revoked(output, wish);
    for (size_t i = 0; i < wish->revoked_count; i++) {
        warn_of_issuers(output, directory, wish->revoked[i]);
    }
    output_say(
        output,
        "the logins of officers, session tokens, join tokens and approvals end with the restore");
    if (wish->stolen) {
        output_say(output, "the logins of applications and their session keys end %s", end);
    } else {
        output_say(output, "the logins of applications go on, and their session keys end %s", end);
    }
    if (directory->so.verifier[0] != '\0') {
        output_say(output, "the security officer's shared password is replaced%s",
                   wish->stolen ? ": never set the old one again, because the thief has its hash"
                                : "");
    }
    output_say(output,
               "the audit trail begins anew with another key, so only an export keeps the old one");
    output_say(
        output,
        "Go programs that connect to nodes, such as Prometheus, need the new ca.crt at once");
    if (wish->stolen) {
        warn_of_thief(output, wish->grace_s);
    }
}

/* ---- the whole plan ---- */

static void say_findings(const struct output *output, const struct reseal_job *job)
{
    const struct reseal_made *made = reseal_made(job->reseal);

    if (made->damaged_count > 0) {
        output_say(output, "damaged records are left out, a partition with all its objects: %s",
                   made->damaged);
    }
    if (made->had_owner_authority) {
        output_say(output,
                   "the old authority is yours: revoke its certificate in your PKI afterwards");
    }
    if (made->had_owner_authority && job->wish.ca_key == NULL) {
        output_say(output,
                   "without --ca-cert and --ca-key, the new authority is outside of your PKI");
    }
}

/* A difference is not refused, because the node's clock may have been the wrong one. */
static void say_clock(const struct output *output, const struct restored *backup, uint32_t grace_s)
{
    uint64_t now_unix_s = backup->now_unix_ms / 1000;
    char now[OUTPUT_TIME_ROOM], then[OUTPUT_TIME_ROOM];

    if (grace_s > 0) {
        output_say(output, "this machine's clock says %s, so the grace ends at about %s",
                   output_time(now_unix_s, TIME_MINUTE, now),
                   output_time(now_unix_s + grace_s, TIME_MINUTE, then));
    }
    if (now_unix_s + CLOCK_SLACK_S < backup->head.made_unix_s) {
        output_say(output,
                   "WARNING: this machine's clock is behind the backup of %s, so logins "
                   "may end too early: set the clock first",
                   output_time(backup->head.made_unix_s, TIME_MINUTE, then));
    }
}

static void say_conversion(const struct output *output, const struct reseal_job *job,
                           const struct directory *directory)
{
    say_revoked(output, &job->wish);
    for (unsigned i = 0; i < directory->client_count; i++) {
        if (reseal_job_readmits(job, &directory->clients[i])) {
            output_say(output,
                       "WARNING: client %s was revoked since, but stays because a cluster needs "
                       "an administrator: if you restore the whole cluster, revoke it again",
                       directory->clients[i].name);
        }
    }
    if (reseal_made(job->reseal)->exposes) {
        output_say(output, "a theft came after this backup, so its keys, PINs and credentials are "
                           "marked as exposed");
        output_say(
            output,
            "the thief can forge such a backup: use only a copy that the thief could not write");
    }
}

static void cell_added(struct table *table, const json_t *value)
{
    table_day(table, (uint64_t)json_integer_value(value));
}

void reseal_plan_show(const struct output *output, const struct reseal_job *job,
                      const struct restored *backup)
{
    static const struct column columns[] = {
        {">revision", "revision", STYLE_DIM, NULL},
        {"kind", "kind", STYLE_PLAIN, NULL},
        {"name", "name", STYLE_BOLD, NULL},
        {"added", "added_unix_s", STYLE_PLAIN, cell_added},
        {"details", "details", STYLE_PLAIN, NULL},
        {.head = NULL},
    };

    if (output->json) {
        return;
    }
    output_say(output, "the new backup keeps these, of which the first was written last:");
    output_rows(output, columns, reseal_plan_rows(job, backup));
    if (job->wish.stolen) {
        output_say(output,
                   "if the thief has added or changed any of them, reseal an earlier backup. Check "
                   "all rows, because ordinary work also writes users and settings");
    }
    say_findings(output, job);
    stolen_text_say(output, reseal_made(job->reseal)->hosts);
    if (job->wish.like == NULL) {
        reseal_plan_warn(output, backup->directory, &job->wish);
        say_clock(output, backup, job->wish.grace_s);
    } else {
        say_conversion(output, job, backup->directory);
    }
}
