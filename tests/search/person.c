/* Sends a person's requests, and keeps what the answers give her. */
#include "tests/search/person.h"

#include <sodium.h>
#include <string.h>

#include "crypto/audit/approval.h"
#include "crypto/core/signer.h"
#include "tests/search/cheap.h"
#include "tests/search/loot.h"
#include "tests/search/message.h"
#include "tests/search/must.h"
#include "tests/search/rig.h"
#include "wire/frame.h"

#define MONTH_S (31u * 86400u)

/* A client that was revoked has a certificate that the cluster does not know. */
static void take_fingerprint(const struct person *person, uint8_t ret_fingerprint[FINGERPRINT_SIZE])
{
    const struct directory_client *client =
        directory_client_by_name(rig_directory(), person->client);

    memset(ret_fingerprint, 0xff, FINGERPRINT_SIZE);
    if (client != NULL) {
        memcpy(ret_fingerprint, client->fingerprint, FINGERPRINT_SIZE);
    }
}

static struct rig_answer ask(const struct person *person, Quadhsm__Request *message)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];

    take_fingerprint(person, fingerprint);
    return rig_ask(message, fingerprint);
}

/* ---- logins ---- */

struct logging_in {
    struct person *person;
    uint64_t circumstances; /* a digest of her client and the time */
    unsigned count;
    struct person_login logins[PERSON_LOGINS_MAX];
};

static bool get_ticket(const struct person *person, struct person_login *login, const char *pin)
{
    Quadhsm__Request *message;
    const Quadhsm__Response *response;
    char text[200];

    (void)snprintf(text, sizeof text,
                   login->user[0] != '\0' ? "user_login password=%s name=%s" : "login pin=%s%s",
                   pin, login->user);
    message = message_make(text, NULL, NULL);
    *(login->user[0] != '\0' ? &message->user_login->role : &message->login->role) =
        (Quadhsm__Role)login->role;
    if (!hsm_role_is_of_cluster(login->role)) {
        message->partition = wire_bytes((struct bytes){login->partition, PARTITION_ID_SIZE});
    }
    response = ask(person, message).response;
    if (response->error != QH_OK) {
        return false;
    }
    login->ticket_size = response->login->ticket.len;
    memcpy(login->ticket, response->login->ticket.data, login->ticket_size);
    return true;
}

static void try_credential(struct logging_in *state, enum hsm_role role, const uint8_t *partition,
                           const char *user, const struct directory_role *auth)
{
    const struct person *person = state->person;
    struct person_login *login = &state->logins[state->count];
    const char *pin = person->pins[cheap_verifies(auth->verifier, person->pins[1])];

    if (!cheap_verifies(auth->verifier, pin)) {
        return;
    }
    QH_ASSERT(state->count < PERSON_LOGINS_MAX);
    *login = (struct person_login){.role = role};
    memcpy(login->partition, partition, PARTITION_ID_SIZE);
    (void)snprintf(login->user, sizeof login->user, "%s", user);
    login->credential = cheap_hash(cheap_hash(state->circumstances + auth->epoch * HSM_ROLES + role,
                                              partition, PARTITION_ID_SIZE),
                                   user, strlen(user));
    for (unsigned i = 0; i < person->login_count; i++) {
        if (person->logins[i].credential == login->credential) {
            state->logins[state->count++] = person->logins[i];
            return;
        }
    }
    state->count += get_ticket(person, login, pin);
}

/* The roles of partitions come first, because only they see private objects. */
void person_log_in(struct person *person)
{
    static const enum hsm_role roles[] = {HSM_ROLE_CO, HSM_ROLE_PO,      HSM_ROLE_CU,
                                          HSM_ROLE_SO, HSM_ROLE_AUDITOR, HSM_ROLE_MONITOR};
    static const uint8_t cluster[PARTITION_ID_SIZE];
    struct logging_in state;
    uint8_t fingerprint[FINGERPRINT_SIZE];

    take_fingerprint(person, fingerprint);
    state.person = person;
    state.count = 0;
    state.circumstances = cheap_hash(rig_unix_s(), fingerprint, sizeof fingerprint);
    /* A login can replace the directory, but keeps the order of its lists. */
    for (const enum hsm_role *role = roles; role < roles + COUNT(roles); role++) {
        for (unsigned i = 0; i < rig_directory()->partition_count; i++) {
            const struct directory_partition *partition = &rig_directory()->partitions[i];

            try_credential(&state, *role, partition->id, "", &partition->roles[*role]);
        }
        for (unsigned i = 0; i < rig_directory()->user_count; i++) {
            const struct directory_user *user = &rig_directory()->users[i];

            if (user->role == *role) {
                try_credential(&state, *role, user->partition, user->name, &user->auth);
            }
        }
    }
    try_credential(&state, HSM_ROLE_SO, cluster, "", &rig_directory()->so);
    person->login_count = state.count;
    memcpy(person->logins, state.logins, state.count * sizeof state.logins[0]);
}

/* ---- approvals ---- */

static bool has_signed(const Quadhsm__ApprovalInfo *approval, const char *officer)
{
    for (size_t i = 0; i < approval->n_officers; i++) {
        if (strcmp(approval->officers[i], officer) == 0) {
            return true;
        }
    }
    return false;
}

static void sign_one(const struct person *person, const Quadhsm__ApprovalInfo *approval,
                     const char *officer)
{
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    struct buffer text;
    size_t size;

    MUST(approval_signed_text(approval->text, false, &text));
    MUST(signer_sign(known_officer_key(officer), buffer_bytes(text), signature, &size));
    buffer_free(&text);
    for (unsigned i = 0; i < 2; i++) {
        Quadhsm__Request *message = message_make("approval_sign", NULL, NULL);

        message->approval_sign->id = wire_bytes(wire_span(approval->id));
        message->approval_sign->officer = wire_string(officer);
        message->approval_sign->signature = wire_bytes((struct bytes){signature, size});
        (void)ask(person, message);
    }
}

void person_sign(const struct person *person, const char *officer)
{
    const Quadhsm__Response *response =
        ask(person, message_make("approval_list", NULL, NULL)).response;
    const Quadhsm__ApprovalInfoList *list;
    ProtobufCMessage *copy;

    if (response->error != QH_OK) {
        return;
    }
    MUST(wire_copy(&response->approvals->base, &copy));
    list = (const Quadhsm__ApprovalInfoList *)copy;
    for (size_t i = 0; i < list->n_approvals; i++) {
        if (!has_signed(list->approvals[i], officer) &&
            list->approvals[i]->n_officers < list->approvals[i]->needed) {
            sign_one(person, list->approvals[i], officer);
        }
    }
    wire_message_free(copy);
}

/* ---- the keys that she has seen ---- */

const struct person_key *person_key(const struct person *person, const uint8_t id[OBJECT_ID_SIZE])
{
    for (unsigned i = 0; i < person->key_count; i++) {
        if (memcmp(person->keys[i].id, id, OBJECT_ID_SIZE) == 0) {
            return &person->keys[i];
        }
    }
    return NULL;
}

void person_note_keys(struct person *person, const struct survey *survey)
{
    for (unsigned i = 0; i < survey->thing_count; i++) {
        const struct thing *thing = &survey->things[i];

        if (thing->secret != 0 && person_key(person, thing->id) == NULL) {
            QH_ASSERT(person->key_count < PERSON_KEYS_MAX);
            memcpy(person->keys[person->key_count].id, thing->id, OBJECT_ID_SIZE);
            person->keys[person->key_count++].secret = thing->secret;
        }
    }
}

/* ---- the names in a move ---- */

struct naming {
    const struct person *person;
    const struct survey *survey;
    struct outcome *outcome;
    uint8_t random[16];
};

static void note_named(struct outcome *outcome, const struct thing *thing, bool in_session)
{
    QH_ASSERT(outcome->named_count < PERSON_NAMED_MAX);
    outcome->in_session[outcome->named_count] = in_session;
    outcome->named[outcome->named_count++] = *thing;
}

/* Return the thing in @survey if @name is @prefix and its name. */
static const struct thing *find_after(const struct survey *survey, const char *name,
                                      const char *prefix)
{
    size_t length = strlen(prefix);

    return survey != NULL && strncmp(name, prefix, length) == 0 ? survey_find(survey, name + length)
                                                                : NULL;
}

static const struct thing *kept_after(const struct survey *survey, const char *name,
                                      const char *prefix)
{
    size_t length = strlen(prefix);

    return strncmp(name, prefix, length) == 0 ? survey_find_kept(survey, name + length) : NULL;
}

static bool look_up(void *data, const char *name, struct bytes *ret_value)
{
    struct naming *naming = data;
    const struct person *person = naming->person;
    const struct thing *thing;

    for (unsigned i = 0; i < person->session_count; i++) {
        if (strcmp(person->sessions[i].thing.name, name) == 0) {
            note_named(naming->outcome, &person->sessions[i].thing, true);
            *ret_value = (struct bytes){person->sessions[i].sealed, person->sessions[i].size};
            return true;
        }
    }
    if ((thing = survey_find(naming->survey, name)) != NULL ||
        (thing = kept_after(naming->survey, name, "kept/")) != NULL) {
        note_named(naming->outcome, thing, false);
        *ret_value = (struct bytes){thing->id, sizeof thing->id};
    } else if ((thing = kept_after(naming->survey, name, "until/")) != NULL) {
        *ret_value = (struct bytes){(const uint8_t *)&thing->until_unix_s, sizeof(uint64_t)};
    } else if ((thing = find_after(naming->survey, name, "revision/")) != NULL) {
        *ret_value = (struct bytes){(const uint8_t *)&thing->revision, sizeof(uint64_t)};
    } else if ((thing = find_after(person->backup, name, "backup-key/")) != NULL) {
        *ret_value = thing->key;
    } else if ((thing = find_after(person->backup, name, "backup-value/")) != NULL) {
        *ret_value = thing->value;
    } else if (strcmp(name, "approval") == 0) {
        *ret_value = (struct bytes){naming->survey->approval, sizeof naming->survey->approval};
        return naming->survey->has_approval;
    } else if (strcmp(name, "credential") == 0) {
        *ret_value = (struct bytes){(const uint8_t *)naming->survey->credential,
                                    sizeof naming->survey->credential};
        return naming->survey->credential_count > 0;
    } else if (strcmp(name, "issuer") == 0) {
        *ret_value = (struct bytes){naming->survey->issuer, sizeof naming->survey->issuer};
        return naming->survey->issuer_count > 0;
    } else if (strcmp(name, "random") == 0) {
        randombytes_buf(naming->random, sizeof naming->random);
        *ret_value = (struct bytes){naming->random, sizeof naming->random};
    } else {
        return known_look_up(name, ret_value);
    }
    return true;
}

/* ---- a move ---- */

/* A new session object replaces the one with the same label. Returns the size of its key. */
static size_t keep_session(struct person *person, const uint8_t *partition,
                           ProtobufCBinaryData sealed)
{
    struct person_session *session = person->sessions;
    struct thing thing;

    survey_session(partition, wire_span(sealed), &thing);
    while (session < person->sessions + person->session_count &&
           strcmp(session->thing.name, thing.name) != 0) {
        session++;
    }
    person->session_count += session == person->sessions + person->session_count;
    QH_ASSERT(person->session_count <= PERSON_SESSIONS_MAX && sealed.len <= sizeof session->sealed);
    session->thing = thing;
    session->size = sealed.len;
    memcpy(session->sealed, sealed.data, sealed.len);
    return thing.size;
}

static void take_gains(struct person *person, const Quadhsm__Request *message,
                       const Quadhsm__Response *response, struct outcome *outcome)
{
    uint8_t fingerprint[FINGERPRINT_SIZE];

    if (response->result_case == QUADHSM__RESPONSE__RESULT_OBJECTS &&
        response->objects->n_objects > 0 && response->objects->objects[0]->ref->session.len > 0) {
        size_t size = keep_session(person, message->partition.data,
                                   response->objects->objects[0]->ref->session);

        /* She can guess a key of one byte, and then go on with the next byte. */
        outcome->learned |= size == 1 ? outcome->named[0].holds : 0;
        outcome->gained_session = true;
    }
    if (message->op_case == QUADHSM__REQUEST__OP_CLIENT_ENROLL && message->client_enroll->admin &&
        person->backup != NULL) {
        (void)snprintf(person->client, sizeof person->client, "%s", message->client_enroll->name);
    }
    take_fingerprint(person, fingerprint);
    loot_take(message, response, fingerprint, &outcome->learned, &outcome->learned_master_key);
}

static uint64_t find_listed(const struct survey *survey, const Quadhsm__Response *response)
{
    struct buffer frame;
    uint64_t listed = 0;

    _Static_assert(SURVEY_THINGS_MAX <= 64, "each thing has a bit");
    MUST(wire_pack(&response->base, &frame));
    for (unsigned i = 0; i < survey->thing_count; i++) {
        if (memmem(frame.base, frame.size, survey->things[i].id, OBJECT_ID_SIZE) != NULL) {
            listed |= UINT64_C(1) << i;
        }
    }
    wire_frame_free(&frame);
    return listed;
}

static void send_as(struct person *person, const struct survey *survey,
                    const Quadhsm__Request *message, const struct person_login *login,
                    struct outcome *outcome)
{
    struct rig_answer answer;
    ProtobufCMessage *copy;

    MUST(wire_copy(&message->base, &copy));
    if (login != NULL) {
        ((Quadhsm__Request *)copy)->ticket =
            wire_bytes((struct bytes){login->ticket, login->ticket_size});
    }
    answer = ask(person, (Quadhsm__Request *)copy);
    if (answer.response->error != QH_OK && outcome->err != QH_ENOLOGIN &&
        outcome->err != QH_EPERM) {
        return; /* an earlier login got further */
    }
    outcome->err = (enum qh_err)answer.response->error;
    outcome->uses_before = answer.uses_before;
    outcome->login = login != NULL && answer.logged_in ? *login : (struct person_login){0};
    (void)snprintf(outcome->detail, sizeof outcome->detail, "%s", answer.response->detail);
    outcome->verified = outcome->err == QH_ESIGNATURE;
    if (outcome->err == QH_OK && message->op_case == QUADHSM__REQUEST__OP_USE &&
        message->use->name.len > 0) {
        note_named(outcome, survey_find_id(survey, answer.response->output->version->id.data),
                   false);
    }
    if (message->op_case == QUADHSM__REQUEST__OP_FIND ||
        message->op_case == QUADHSM__REQUEST__OP_KEPT_LIST) {
        outcome->listed = find_listed(survey, answer.response);
    }
    if (outcome->err == QH_OK) {
        take_gains(person, message, answer.response, outcome);
    }
}

static void send_as_each(struct person *person, const struct survey *survey,
                         const Quadhsm__Request *message, struct outcome *outcome)
{
    bool sent = false;

    outcome->err = QH_ENOLOGIN;
    for (unsigned i = 0; i < person->login_count && outcome->err != QH_OK; i++) {
        const struct person_login *login = &person->logins[i];

        if (hsm_role_is_of_cluster(login->role) ||
            bytes_compare(wire_span(message->partition),
                          (struct bytes){login->partition, PARTITION_ID_SIZE}) == 0) {
            send_as(person, survey, message, login, outcome);
            sent = true;
        }
    }
    if (!sent) {
        send_as(person, survey, message, NULL, outcome);
    }
}

static Quadhsm__Request *make_request(const struct person *person, const struct survey *survey,
                                      const struct move *move, struct outcome *outcome)
{
    struct naming naming = {.person = person, .survey = survey, .outcome = outcome};
    const struct thing *partition = move->partition ? survey_find(survey, move->partition) : NULL;
    Quadhsm__Request *message;

    if ((move->partition != NULL && partition == NULL) ||
        survey->thing_count + KEY_NAME_PARTS + 1 > SURVEY_THINGS_MAX) {
        return NULL;
    }
    message = message_make(move->request, look_up, &naming);
    if (message != NULL && partition != NULL) {
        message->partition = wire_bytes((struct bytes){partition->id, PARTITION_ID_SIZE});
    }
    return message;
}

Quadhsm__Request *person_request(const struct person *person, const struct survey *survey,
                                 const struct move *move)
{
    struct outcome unused = {.err = QH_OK};

    return make_request(person, survey, move, &unused);
}

bool person_look_up(const struct person *person, const struct survey *survey, const char *name,
                    struct bytes *ret_value)
{
    static struct naming naming; /* *ret_value may point into it */
    static struct outcome unused;

    unused.named_count = 0;
    naming = (struct naming){.person = person, .survey = survey, .outcome = &unused};
    return look_up(&naming, name, ret_value);
}

bool person_move(struct person *person, const struct survey *survey, const struct move *move,
                 bool insists, struct outcome *ret_outcome)
{
    Quadhsm__Request *message;

    *ret_outcome = (struct outcome){.err = QH_OK, .request = move->request};
    memcpy(ret_outcome->client, person->client, sizeof ret_outcome->client);
    if (move->request == NULL) {
        rig_wait(MONTH_S);
        return true;
    }
    message = make_request(person, survey, move, ret_outcome);
    if (message == NULL) {
        return false;
    }
    ret_outcome->operation = message->op_case;
    send_as_each(person, survey, message, ret_outcome);
    if (ret_outcome->err == QH_EAPPROVAL && insists) {
        person_sign(person, person->officer);
        send_as_each(person, survey, message, ret_outcome);
    }
    wire_message_free(&message->base);
    return true;
}

uint64_t person_digest(const struct person *person)
{
    uint64_t digest = cheap_hash(0, person->client, strlen(person->client));

    for (unsigned i = 0; i < person->session_count; i++) {
        digest += person->sessions[i].thing.digest;
    }
    return digest;
}
