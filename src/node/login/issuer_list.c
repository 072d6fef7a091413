/* Lists the issuers of JWTs. */
#include "node/login/issuer_list.h"

#include <sodium.h>
#include <string.h>

#include "hsm/formats.h"
#include "wire/frame.h"

QH_RESULT issuer_list_find(const struct request *request, const char *name,
                           const struct directory_issuer **ret_issuer, const char **ret_detail)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_issuer *issuer =
        directory_issuer_by_name(directory, request->message->partition.data, name);
    enum qh_err err = formats_require(directory, FEATURE_ISSUERS, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (issuer == NULL) {
        *ret_detail = "the partition has no issuer of this name: see quadhsm issuer list, or add "
                      "it with quadhsm issuer add NAME --url URL";
        return QH_ENOTFOUND;
    }
    *ret_issuer = issuer;
    return QH_OK;
}

bool issuer_list_is_assigned(const struct request *request, const struct directory_issuer *issuer)
{
    return directory_issuer_has_refresher(issuer, request->client) &&
           directory_partition(view_directory(request->node->view), issuer->partition) != NULL;
}

void issuer_list_say_keys(struct draft *draft, struct bytes keys)
{
    SAY(draft, "a key that has the SHA-256 ");
    for (struct bytes key; (key = jwt_take_key(&keys)).size > 0;) {
        approval_text_sha256(draft->text, key);
        SAY(draft, "%s", keys.size > 0 ? " or " : "");
    }
}

static unsigned count_credentials(const struct directory *directory, const uint8_t *id)
{
    const struct directory_issuer *issuer = directory_issuer(directory, id);
    unsigned count = 0;

    for (unsigned i = 0; issuer != NULL && i < directory->user_count; i++) {
        for (unsigned j = 0; j < directory->users[i].credential_count; j++) {
            count += directory->users[i].credentials[j].issuer == issuer;
        }
    }
    return count;
}

static QH_RESULT add_info(const struct request *request, const struct directory_issuer *issuer,
                          Quadhsm__IssuerInfoList *list)
{
    const struct directory *directory = view_directory(request->node->view);
    const struct directory_partition *partition = directory_partition(directory, issuer->partition);
    const struct directory_client *refresher = directory_issuer_refresher(directory, issuer);
    Quadhsm__IssuerInfo *info = wire_message_new(&quadhsm__issuer_info__descriptor);
    uint64_t now_unix_s = node_unix_ms(request->node) / 1000;
    struct bytes keys = buffer_bytes(issuer->terms.keys);
    uint8_t hash[FINGERPRINT_SIZE];

    if (info == NULL) {
        return QH_ENOMEM;
    }
    list->issuers[list->n_issuers++] = info;
    (void)crypto_hash_sha256(hash, keys.base, keys.size);
    while (jwt_take_key(&keys).size > 0) {
        info->key_count++;
    }
    info->id = wire_bytes((struct bytes){issuer->id, sizeof issuer->id});
    info->name = wire_string(issuer->name);
    info->partition = wire_string(partition != NULL ? partition->name : "");
    info->url = wire_string(issuer->url);
    info->fingerprint = wire_bytes((struct bytes){hash, sizeof hash});
    info->refresher = wire_string(refresher != NULL ? refresher->name : "");
    info->refresher_revoked = issuer->refreshed && refresher == NULL;
    info->leeway_s = issuer->terms.leeway_s;
    info->jwt_lifetime_s = issuer->terms.lifetime_s;
    info->session_lifetime_s = issuer->terms.session_lifetime_s;
    info->late_after_s = issuer->late_after_s;
    info->refreshed_unix_s = issuer->refreshed_unix_s;
    info->due = directory_issuer_is_due(issuer, now_unix_s);
    info->late = directory_issuer_is_late(directory, issuer, now_unix_s);
    info->credential_count = count_credentials(directory, issuer->id);
    return info->id.data != NULL && info->name != NULL && info->partition != NULL &&
                   info->url != NULL && info->fingerprint.data != NULL && info->refresher != NULL
               ? QH_OK
               : QH_ENOMEM;
}

QH_RESULT issuer_list_answer(struct request *request, const struct directory_issuer *issuer)
{
    Quadhsm__IssuerInfoList *list =
        request_result_list(request->response, QUADHSM__RESPONSE__RESULT_ISSUERS, 1);

    return list != NULL ? add_info(request, issuer, list) : QH_ENOMEM;
}

static bool is_listed(const struct request *request, const struct directory_issuer *issuer)
{
    return request->message->op_case == QUADHSM__REQUEST__OP_ISSUER_ASSIGNED
               ? issuer_list_is_assigned(request, issuer)
               : memcmp(issuer->partition, request->message->partition.data, PARTITION_ID_SIZE) ==
                     0;
}

static QH_RESULT fill(struct request *request)
{
    const struct directory *directory = view_directory(request->node->view);
    Quadhsm__IssuerInfoList *list = request_result_list(
        request->response, QUADHSM__RESPONSE__RESULT_ISSUERS, directory->issuer_count);
    enum qh_err err = list != NULL ? QH_OK : QH_ENOMEM;

    for (unsigned i = 0; err == QH_OK && i < directory->issuer_count; i++) {
        if (is_listed(request, &directory->issuers[i])) {
            err = add_info(request, &directory->issuers[i], list);
        }
    }
    return err;
}

const struct descriptor descriptor_issuer_list = {.read = fill};
const struct descriptor descriptor_issuer_assigned = {.read = fill};
