/* The sentences about the gateways and credentials of programs. */
#include "node/approval/sentence_private.h"

#include "hsm/directory_credential.h"
#include "wire/frame.h"

static const struct directory_user *say_user(struct draft *draft, Quadhsm__Role role,
                                             const char *name)
{
    const struct directory_user *user = directory_user_by_name(
        draft->directory, (enum hsm_role)role, draft->message->partition.data, name);

    if (user == NULL) {
        phrase_unknown(draft);
        return NULL;
    }
    phrase_thing(draft, "user", name, user->id);
    SAY(draft, " of ");
    phrase_role(draft, role);
    return user;
}

static void say_gateways(struct draft *draft, const struct directory_user *user)
{
    const char *between = "";

    for (unsigned i = 0; i < user->gateway_count; i++) {
        const struct directory_client *client =
            directory_credential_client(draft->directory, user->gateways[i]);

        if (client != NULL) {
            SAY(draft, "%s", between);
            phrase_client(draft, client->name);
            between = " and ";
        }
    }
    SAY(draft, "%s", between[0] == '\0' ? "none" : "");
}

void sentence_program_set(struct draft *draft)
{
    const Quadhsm__ProgramSet *set = draft->message->program_set;
    const struct directory_user *user;

    if (set->change) {
        SAY(draft, "change the gateways that may act for ");
        user = say_user(draft, set->role, set->name);
        if (user == NULL) {
            return;
        }
        SAY(draft, " from ");
        say_gateways(draft, user);
        SAY(draft, " to ");
    } else {
        SAY(draft, "add the user ");
        approval_text_name(draft->text, set->name);
        SAY(draft, " to ");
        phrase_role(draft, set->role);
        SAY(draft, ", with no password and no key; the gateways that may act for it: ");
    }
    for (size_t i = 0; i < set->n_gateways; i++) {
        SAY(draft, "%s", i > 0 ? " and " : "");
        phrase_client(draft, set->gateways[i]);
    }
    SAY(draft, "%s", set->n_gateways == 0 ? "none" : "");
}

static void say_credential(struct draft *draft, const Quadhsm__CredentialAdd *add)
{
    if (add->kind == DIRECTORY_CREDENTIAL_KIND(TOKEN)) {
        SAY(draft, "a token that the asker chooses");
    } else if (add->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY)) {
        SAY(draft, "an access key whose secret the asker chooses");
    } else if (add->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT)) {
        phrase_client(draft, add->client);
        SAY(draft, ", without a password,");
    } else {
        if (add->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY)) {
            SAY(draft, "each certificate with the common name ");
            approval_text_name(draft->text, add->common_name);
            SAY(draft, " from the authority of ");
        }
        SAY(draft, "the certificate that has the SHA-256 ");
        approval_text_sha256(draft->text, wire_span(add->certificate));
    }
}

void sentence_credential_add(struct draft *draft)
{
    const Quadhsm__CredentialAdd *add = draft->message->credential_add;
    const struct directory_user *user;

    SAY(draft, "let ");
    say_credential(draft, add);
    SAY(draft, " log in as ");
    user = say_user(draft, add->role, add->user);
    if (add->lifetime_s > 0) {
        SAY(draft, ", for ");
        approval_text_duration(draft->text, add->lifetime_s);
    } else {
        SAY(draft, ", until it is removed");
    }
    if (user != NULL && add->kind != DIRECTORY_CREDENTIAL_KIND(CLIENT)) {
        SAY(draft, "; the gateways that may act for the user: ");
        say_gateways(draft, user);
    }
    if (add->replaces[0] != '\0') {
        SAY(draft, "; the credential ");
        approval_text_name(draft->text, add->replaces);
        SAY(draft, add->overlap_s > 0 ? " stays valid for " : " ends at once");
    }
    if (add->overlap_s > 0) {
        approval_text_duration(draft->text, add->overlap_s);
    }
}

void sentence_credential_remove(struct draft *draft)
{
    const char *id = draft->message->credential_remove->id;
    const struct directory_user *user =
        directory_credential_named(draft->directory, draft->message->partition.data, id).user;

    if (user == NULL) {
        phrase_unknown(draft);
        return;
    }
    SAY(draft, "remove the credential ");
    approval_text_name(draft->text, id);
    SAY(draft, " of ");
    (void)say_user(draft, (Quadhsm__Role)user->role, user->name);
    SAY(draft, " for good");
}
