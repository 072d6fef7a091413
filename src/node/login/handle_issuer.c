/* Changes the issuers of JWTs (hsm/directory_credential.h). The partition officer adds, changes and
 * removes them. The refresher of an issuer replaces its keys, without a login or an approval. */
#include <sodium.h>
#include <string.h>

#include "base/text.h"
#include "hsm/bearer.h"
#include "hsm/formats.h"
#include "node/approval/judge.h"
#include "node/audit/details.h"
#include "node/change/room.h"
#include "node/login/issuer_list.h"
#include "node/login/role_record.h"
#include "wire/frame.h"

#define NAME_MARKS "-_."
#define LATE_AFTER_MAX_S (30u * 86400u)

static QH_RESULT load(const struct request *request, const struct directory_issuer *issuer,
                      Qhrec__Issuer **ret_record)
{
    struct record_key key = record_key_issuer(issuer->id);

    return control_load_record(request->node->control, &key, &qhrec__issuer__descriptor,
                               ret_record);
}

/* @record borrows @keys. */
static QH_RESULT set_keys(const struct request *request, ProtobufCBinaryData keys,
                          Qhrec__Issuer *record, const char **ret_detail)
{
    record->keys = keys;
    record->refreshed_unix_s = node_unix_ms(request->node) / 1000;
    return jwt_keys_check(wire_span(keys), ret_detail);
}

/* Write @record, and answer with it. */
static QH_RESULT put(struct request *request, const Qhrec__Issuer *record, struct change_list *list)
{
    struct record_key key = record_key_issuer(record->id.data);
    struct directory_issuer issuer;
    enum qh_err err = change_update_record(list, request->node->control, &key, &record->base);

    if (err == QH_OK) {
        err = directory_issuer_read(record, &issuer);
    }
    if (err != QH_OK) {
        return err;
    }
    err = issuer_list_answer(request, &issuer);
    buffer_free(&issuer.terms.keys);
    return err;
}

/* ---- by the partition officer ---- */

/* @record is a shallow copy, so it keeps the fields of later versions. */
static QH_RESULT put_settings(struct request *request, Qhrec__Issuer record,
                              struct change_list *list, const char **ret_detail)
{
    const Quadhsm__IssuerSet *set = request->message->issuer_set;
    const struct directory_client *refresher =
        directory_client_by_name(view_directory(request->node->view), set->refresher);
    enum qh_err err = set->keys.len > 0 ? set_keys(request, set->keys, &record, ret_detail) : QH_OK;

    if (err != QH_OK) {
        return err;
    }
    if (refresher == NULL && set->refresher[0] != '\0') {
        *ret_detail = "no client has the refresher's name: the security officer enrolls one with "
                      "quadhsm client enroll NAME --monitor --out DIR";
        return QH_ENOTFOUND;
    }
    /* The keys of a refresher are not kept without one, because no revocation could end them. */
    if (refresher == NULL && set->keys.len == 0 &&
        (record.keys.len == 0 || record.refresher.len > 0)) {
        *ret_detail = "the issuer would never have a key: give its keys, or name a refresher";
        return QH_EINVAL;
    }
    record.refresher = refresher != NULL ? wire_lend((struct bytes){refresher->id, CLIENT_ID_SIZE})
                                         : (ProtobufCBinaryData){0, NULL};
    record.leeway_s = set->leeway_s;
    record.jwt_lifetime_s = set->jwt_lifetime_s;
    record.session_lifetime_s = set->session_lifetime_s;
    record.late_after_s = set->late_after_s;
    return put(request, &record, list);
}

static QH_RESULT add(struct request *request, struct change_list *list, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    const Quadhsm__IssuerSet *set = request->message->issuer_set;
    uint8_t id[ISSUER_ID_SIZE];
    Qhrec__Issuer record;
    enum qh_err err;

    if (directory_issuer_by_name(directory, request->message->partition.data, set->name) != NULL) {
        *ret_detail = "the partition has an issuer of this name: take another name, or run quadhsm "
                      "issuer change NAME";
        return QH_EEXIST;
    }
    err = room_for_issuers(directory, 1, ret_detail);
    if (err != QH_OK) {
        return err;
    }
    randombytes_buf(id, sizeof id);
    qhrec__issuer__init(&record);
    record.id = wire_lend((struct bytes){id, sizeof id});
    record.partition = request->message->partition;
    record.name = set->name;
    record.url = set->url;
    return put_settings(request, record, list, ret_detail);
}

static QH_RESULT change(struct request *request, struct change_list *list, const char **ret_detail)
{
    const Quadhsm__IssuerSet *set = request->message->issuer_set;
    const struct directory_issuer *issuer;
    MESSAGE_SCOPED Qhrec__Issuer *record = NULL;
    Qhrec__Issuer changed;
    enum qh_err err = issuer_list_find(request, set->name, &issuer, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    /* Its credentials were checked for overlaps with this URL. */
    if (strcmp(set->url, issuer->url) != 0) {
        *ret_detail = "the URL of an issuer cannot change: add another issuer";
        return QH_EINVAL;
    }
    err = load(request, issuer, &record);
    if (err != QH_OK) {
        return err;
    }
    /* Unlike the directory, the record still has the keys of a revoked refresher. */
    changed = *record;
    changed.keys = wire_lend(buffer_bytes(issuer->terms.keys));
    changed.refreshed_unix_s = issuer->refreshed_unix_s;
    return put_settings(request, changed, list, ret_detail);
}

static enum qh_err build_set(struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    const struct view *view = request->node->view;
    enum qh_err err = formats_require(view_directory(view), FEATURE_ISSUERS, ret_detail);

    if (err == QH_OK) {
        err = role_record_touch_settings(view_keyring(view), store, list);
    }
    if (err != QH_OK) {
        return err;
    }
    return request->message->issuer_set->change ? change(request, list, ret_detail)
                                                : add(request, list, ret_detail);
}

static enum qh_err build_remove(struct request *request, const struct store *store,
                                struct change_list *list, const char **ret_detail)
{
    const struct directory_issuer *issuer;
    struct record_key key;
    enum qh_err err =
        issuer_list_find(request, request->message->issuer_remove->name, &issuer, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    key = record_key_issuer(issuer->id);
    change_compare_unchanged(list, store, &key);
    change_delete(list, record_key_bytes(&key));
    return issuer_list_answer(request, issuer);
}

/* ---- by the refresher ---- */

static enum qh_err build_refresh(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    const Quadhsm__IssuerRefresh *refresh = request->message->issuer_refresh;
    const struct directory_issuer *issuer =
        directory_issuer(view_directory(request->node->view), refresh->id.data);
    MESSAGE_SCOPED Qhrec__Issuer *record = NULL;
    Qhrec__Issuer changed;
    enum qh_err err;

    (void)store;
    if (issuer == NULL || !issuer_list_is_assigned(request, issuer)) {
        *ret_detail = "this client refreshes no such issuer: the partition officer names it with "
                      "quadhsm issuer change NAME --refresher CLIENT";
        return QH_ENOTFOUND;
    }
    err = load(request, issuer, &record);
    if (err != QH_OK) {
        return err;
    }
    changed = *record;
    err = set_keys(request, refresh->keys, &changed, ret_detail);
    return err == QH_OK ? put(request, &changed, list) : err;
}

/* ---- the descriptors ---- */

static void say_issuer(struct draft *draft, const char *name)
{
    const struct directory_issuer *issuer =
        directory_issuer_by_name(draft->directory, draft->message->partition.data, name);

    if (issuer != NULL) {
        phrase_thing(draft, "issuer", name, issuer->id);
    } else {
        SAY(draft, "the issuer ");
        approval_text_name(draft->text, name);
    }
    SAY(draft, " of ");
    phrase_partition(draft, draft->message->partition.data);
}

static void say_times(struct draft *draft, const Quadhsm__IssuerSet *set)
{
    SAY(draft, "; a JWT may begin %u s early, and last ", (unsigned)set->leeway_s);
    approval_text_duration(draft->text, set->jwt_lifetime_s);
    if (set->session_lifetime_s > 0) {
        SAY(draft, "; a session lasts ");
        approval_text_duration(draft->text, set->session_lifetime_s);
        SAY(draft, ", even if its JWT ends sooner");
    } else {
        SAY(draft, "; a session ends with its JWT");
    }
    SAY(draft, "; a refresh is late after ");
    approval_text_duration(draft->text, set->late_after_s);
}

/* Until the issuer names the client, one officer can renew it for another key. The approval must
 * not match after that. */
static void say_refresher(struct draft *draft, const char *name)
{
    const struct directory_client *client = directory_client_by_name(draft->directory, name);

    phrase_client(draft, name);
    if (client == NULL) {
        return;
    }
    SAY(draft, ", whose certificate has the SHA-256 ");
    approval_text_hex(draft->text, (struct bytes){client->fingerprint, FINGERPRINT_SIZE});
    if (client->old_ends_unix_s != 0) {
        SAY(draft, " or ");
        approval_text_hex(draft->text, (struct bytes){client->old_fingerprint, FINGERPRINT_SIZE});
    }
    SAY(draft, ",");
}

static void sentence_issuer_set(struct draft *draft)
{
    const Quadhsm__IssuerSet *set = draft->message->issuer_set;

    SAY(draft, set->change ? "change " : "add ");
    say_issuer(draft, set->name);
    SAY(draft, ", for JWTs of ");
    approval_text_name(draft->text, set->url);
    if (set->keys.len > 0) {
        SAY(draft, " from ");
        issuer_list_say_keys(draft, wire_span(set->keys));
    }
    if (set->refresher[0] != '\0') {
        SAY(draft, "; ");
        say_refresher(draft, set->refresher);
        SAY(draft, " may replace its keys at any time without an approval, and can thereby log in "
                   "as each user whose credential names this issuer");
    } else {
        SAY(draft, "; no client refreshes its keys");
    }
    say_times(draft, set);
}

static void sentence_issuer_remove(struct draft *draft)
{
    SAY(draft, "remove ");
    say_issuer(draft, draft->message->issuer_remove->name);
    SAY(draft, ", and end the credentials that name it");
}

static bool has_name(const void *message)
{
    const Quadhsm__IssuerSet *set = message;

    return text_is_name(set->name, DIRECTORY_ISSUER_NAME_LENGTH_MAX, NAME_MARKS);
}

static bool has_url(const void *message)
{
    const Quadhsm__IssuerSet *set = message;

    return jwt_is_claim(set->url);
}

#define LIMIT_KEYS \
    AT_MOST(JWT_ISSUER_KEYS_SIZE_MAX, QH_ELIMIT, "an issuer's keys have at most %u bytes as DER")

const struct descriptor descriptor_issuer_set = {
    .shape = SHAPE(
        FIELD(IssuerSet, name,
              AT_MOST(DIRECTORY_ISSUER_NAME_LENGTH_MAX, QH_EINVAL,
                      "an issuer's name has at most %u characters")),
        SHAPE_RULE(has_name, "an issuer's name has letters and digits, with '-', '_' or '.' "
                             "between them"),
        FIELD(
            IssuerSet, url,
            AT_MOST(JWT_CLAIM_LENGTH_MAX, QH_ELIMIT, "an issuer's URL has at most %u characters")),
        SHAPE_RULE(has_url, "the URL is empty or is not printable ASCII: give the claim \"iss\""),
        FIELD(IssuerSet, keys, LIMIT_KEYS), FIELD(IssuerSet, refresher, LIMIT_NAME),
        FIELD(IssuerSet, leeway_s,
              AT_MOST(JWT_LEEWAY_MAX_S, QH_ELIMIT, "the leeway is at most %u seconds")),
        FIELD(IssuerSet, jwt_lifetime_s,
              BETWEEN(1, JWT_LIFETIME_MAX_S, QH_ELIMIT,
                      "the lifetime of a JWT is 1 second to %u days", JWT_LIFETIME_MAX_S / 86400u)),
        FIELD(IssuerSet, session_lifetime_s,
              BETWEEN(0, BEARER_SESSION_LIFETIME_S, QH_ELIMIT, "a session lasts at most %u hours",
                      BEARER_SESSION_LIFETIME_S / 3600u)),
        FIELD(IssuerSet, late_after_s,
              BETWEEN(1, LATE_AFTER_MAX_S, QH_ELIMIT, "a refresh is late after 1 second to %u days",
                      LATE_AFTER_MAX_S / 86400u))),
    .build = build_set,
    .judge = judge_by_objects,
    .sentence = {sentence_issuer_set, .fields = "name change url keys refresher leeway_s "
                                                "jwt_lifetime_s session_lifetime_s late_after_s"},
    .audit.details = audit_issuer_details,
};

const struct descriptor descriptor_issuer_remove = {
    .shape = SHAPE(FIELD(IssuerRemove, name, LIMIT_NAME)),
    .build = build_remove,
    .sentence = {sentence_issuer_remove, .fields = "name"},
};

const struct descriptor descriptor_issuer_refresh = {
    .shape = SHAPE(FIELD(IssuerRefresh, id, EXACTLY(ISSUER_ID_SIZE, "an issuer's id has %u bytes")),
                   FIELD(IssuerRefresh, keys, LIMIT_KEYS)),
    .build = build_refresh,
    .audit.details = audit_issuer_details,
};
