/* The sentences about PINs, users and clients. */
#include "node/approval/sentence_private.h"

#include <sodium.h>
#include <string.h>

#include "base/role.h"
#include "node/approval/asker.h"
#include "wire/frame.h"

static const uint8_t *partition_of(const struct draft *draft)
{
    static const uint8_t cluster[PARTITION_ID_SIZE];

    return draft->message->partition.len == PARTITION_ID_SIZE ? draft->message->partition.data
                                                              : cluster;
}

static const char *secret_of(unsigned role)
{
    return hsm_role_is_of_cluster((enum hsm_role)role) ? "password" : "PIN";
}

/* ---- the shared PINs of roles ---- */

static bool has_shared(const struct draft *draft, unsigned role)
{
    const struct directory_partition *partition =
        directory_partition(draft->directory, partition_of(draft));

    if (role == HSM_ROLE_SO) {
        return draft->directory->so.verifier[0] != '\0';
    }
    return partition != NULL && role < HSM_ROLES && partition->roles[role].verifier[0] != '\0';
}

static void say_new_shared(struct draft *draft, unsigned role, uint32_t overlap_s)
{
    bool replaces = has_shared(draft, role);

    SAY(draft, replaces ? "replace the shared %s of " : "create a shared %s for ", secret_of(role));
    phrase_role(draft, role);
    SAY(draft, ", with a value that the asker has chosen");
    if (replaces && overlap_s > 0) {
        SAY(draft, "; the old one stays valid for ");
        approval_text_duration(draft->text, overlap_s);
    } else if (replaces) {
        SAY(draft, "; the old one ends at once");
    }
}

void sentence_role_init(struct draft *draft)
{
    say_new_shared(draft, draft->message->role_init->role, draft->message->role_init->overlap_s);
}

void sentence_role_passwd(struct draft *draft)
{
    const Quadhsm__RolePasswd *passwd = draft->message->role_passwd;

    if (passwd->new_pin.len > 0) {
        say_new_shared(draft, passwd->role, passwd->overlap_s);
        return;
    }
    SAY(draft, "end the previous shared %s of ", secret_of(passwd->role));
    phrase_role(draft, passwd->role);
}

void sentence_password_reset(struct draft *draft)
{
    SAY(draft, "use the recovery secret to ");
    say_new_shared(draft, HSM_ROLE_SO, 0);
}

/* ---- named users ---- */

/* An empty @name stands for the role's shared PIN. Returns NULL unless there is such a user. */
static const struct directory_user *say_user(struct draft *draft, unsigned role, const char *name)
{
    const struct directory_user *user =
        directory_user_by_name(draft->directory, (enum hsm_role)role, partition_of(draft), name);

    if (name[0] == '\0') {
        SAY(draft, "the shared %s", secret_of(role));
    } else if (user != NULL) {
        phrase_thing(draft, "user", name, user->id);
    } else {
        phrase_unknown(draft);
    }
    SAY(draft, " of ");
    phrase_role(draft, role);
    return user;
}

/* The form is that of `quadhsm user list`. */
static void say_public_key(struct draft *draft, struct bytes key)
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    char base64[sodium_base64_ENCODED_LEN(sizeof hash, sodium_base64_VARIANT_ORIGINAL_NO_PADDING)];

    if (key.size == 0) {
        SAY(draft, "none");
        return;
    }
    (void)crypto_hash_sha256(hash, key.base, key.size);
    SAY(draft, "SHA256:%s",
        sodium_bin2base64(base64, sizeof base64, hash, sizeof hash,
                          sodium_base64_VARIANT_ORIGINAL_NO_PADDING));
}

/* If two users had the same key, one person could act as both. */
static void say_new_key(struct draft *draft, struct bytes key)
{
    say_public_key(draft, key);
    for (unsigned i = 0; i < draft->directory->user_count; i++) {
        const struct directory_user *user = &draft->directory->users[i];

        if (bytes_compare((struct bytes){user->public_key, user->public_key_size}, key) == 0) {
            SAY(draft, ", which is already the key of ");
            phrase_thing(draft, "user", user->name, user->id);
        }
    }
}

static void say_new_user(struct draft *draft, const Quadhsm__UserSet *set)
{
    SAY(draft, "add the user ");
    approval_text_name(draft->text, set->name);
    SAY(draft, " to ");
    phrase_role(draft, set->role);
    SAY(draft, set->password.len > 0 ? ", with a password that the asker has chosen and "
                                     : ", with no password and ");
    if (set->public_key.len == 0) {
        SAY(draft, "no key");
        return;
    }
    SAY(draft, "the key ");
    say_new_key(draft, wire_span(set->public_key));
    if (set->role == QUADHSM__ROLE__ROLE_SO) {
        SAY(draft, ", which can sign approvals");
    }
}

void sentence_user_set(struct draft *draft)
{
    const Quadhsm__UserSet *set = draft->message->user_set;
    const struct directory_user *user;

    if (!set->change) {
        say_new_user(draft, set);
        return;
    }
    SAY(draft, "change ");
    user = say_user(draft, set->role, set->name);
    SAY(draft, ": ");
    if (user != NULL && set->password.len > 0) {
        phrase_clause(draft);
        SAY(draft, "the password from %s to one that the asker has chosen",
            user->auth.verifier[0] != '\0' ? "the present one" : "none");
    }
    if (user != NULL && set->public_key.len > 0) {
        phrase_clause(draft);
        SAY(draft, "the key from ");
        say_public_key(draft, (struct bytes){user->public_key, user->public_key_size});
        SAY(draft, " to ");
        say_new_key(draft, wire_span(set->public_key));
    }
}

void sentence_user_passwd(struct draft *draft)
{
    SAY(draft, "replace the password of ");
    (void)say_user(draft, draft->message->user_passwd->role, draft->message->user_passwd->name);
    SAY(draft, ", with a value that the asker has chosen");
}

void sentence_user_remove(struct draft *draft)
{
    SAY(draft, "remove ");
    (void)say_user(draft, draft->message->user_remove->role, draft->message->user_remove->name);
    SAY(draft, " for good");
}

static void say_unlock(struct draft *draft, unsigned role, const char *name)
{
    SAY(draft, "unlock ");
    (void)say_user(draft, role, name);
    SAY(draft, ", and forget its failed logins");
}

void sentence_user_unlock(struct draft *draft)
{
    say_unlock(draft, draft->message->user_unlock->role, draft->message->user_unlock->name);
}

void sentence_role_unlock(struct draft *draft)
{
    say_unlock(draft, draft->message->role_unlock->role, "");
}

/* ---- clients ---- */

static void say_new_client(struct draft *draft, const char *noun,
                           const Quadhsm__ClientEnroll *enroll)
{
    SAY(draft, "enroll the %s ", noun);
    approval_text_name(draft->text, enroll->name);
    if (enroll->fixed_csr) {
        SAY(draft, " with the certificate request that has the SHA-256 ");
        approval_text_sha256(draft->text, wire_span(enroll->csr));
    } else {
        SAY(draft, " with any key that the asker chooses");
    }
}

static void say_partitions(struct draft *draft, const Quadhsm__ClientEnroll *enroll)
{
    SAY(draft, enroll->n_partitions == 0 ? ", for all present and future partitions" : ", for ");
    for (size_t i = 0; i < enroll->n_partitions; i++) {
        phrase_clause(draft);
        phrase_partition_named(draft, enroll->partitions[i]);
    }
}

void sentence_client_enroll(struct draft *draft)
{
    const Quadhsm__ClientEnroll *enroll = draft->message->client_enroll;

    say_new_client(draft, enroll->admin ? "administrator's client" : "client", enroll);
    say_partitions(draft, enroll);
}

/* The handler refuses an administrator. */
void sentence_gateway_enroll(struct draft *draft)
{
    say_new_client(draft, "gateway", draft->message->gateway_enroll);
    say_partitions(draft, draft->message->gateway_enroll);
}

/* The handler refuses an administrator and partitions. */
void sentence_monitor_enroll(struct draft *draft)
{
    say_new_client(draft, "monitoring client", draft->message->monitor_enroll);
    SAY(draft, ", for health and metrics only");
}

void sentence_client_revoke(struct draft *draft)
{
    SAY(draft, "revoke ");
    phrase_client(draft, draft->message->client_revoke->name);
    SAY(draft, " for good");
}

static void say_roles(struct draft *draft, unsigned roles)
{
    const char *between = "";

    for (unsigned role = HSM_ROLE_PO; role <= HSM_ROLE_CU; role++) {
        if ((roles & (1u << role)) != 0) {
            SAY(draft, "%s%s", between, role_word(role, "none"));
            between = "+";
        }
    }
    if (between[0] == '\0') {
        SAY(draft, "none");
    }
}

/* A client for all partitions has no names, and one entry of roles. */
static unsigned roles_in(const Quadhsm__ClientInfo *client, const char *partition)
{
    for (size_t i = 0; i < client->n_partitions; i++) {
        if (strcmp(client->partitions[i], partition) == 0) {
            return client->roles[i];
        }
    }
    return client->n_partitions == 0 ? client->roles[0] : 0;
}

/* The answer has the client before and after the change. */
void sentence_client_access(struct draft *draft)
{
    const Quadhsm__ClientAccess *access = draft->message->client_access;
    const Quadhsm__ClientInfo *before = draft->request->response->clients->clients[0];
    const Quadhsm__ClientInfo *after = draft->request->response->clients->clients[1];

    SAY(draft, "change the roles of ");
    phrase_client(draft, access->name);
    SAY(draft, " in ");
    phrase_partition_named(draft, access->partition);
    SAY(draft, " from ");
    say_roles(draft, roles_in(before, access->partition));
    SAY(draft, " to ");
    say_roles(draft, roles_in(after, access->partition));
    if (before->n_partitions == 0 && after->n_partitions > 0) {
        SAY(draft, ", and end its access to partitions that are made later");
    }
}
