/* Checks requests about the users and credentials of programs. */
#include <string.h>

#include "base/explain.h"
#include "crypto/pki/pki.h"
#include "hsm/bearer.h"
#include "hsm/directory_credential.h"
#include "node/request/shape_private.h"
#include "wire/frame.h"

static QH_RESULT check_user(const char *name, Quadhsm__Role role, const char **ret_detail)
{
    if (role != QUADHSM__ROLE__ROLE_CO && role != QUADHSM__ROLE__ROLE_CU) {
        return shape_fail(QH_EINVAL, "only users of co and cu have gateways and credentials",
                          ret_detail);
    }
    return shape_check_name(name, ret_detail);
}

static QH_RESULT check_program(const Quadhsm__ProgramSet *set, const char **ret_detail)
{
    enum qh_err err = check_user(set->name, set->role, ret_detail);

    if (err == QH_OK && set->n_gateways > USER_GATEWAYS_MAX) {
        return explain_limit(ret_detail, "a user has at most %u gateways: name fewer",
                             USER_GATEWAYS_MAX);
    }
    for (size_t i = 0; err == QH_OK && i < set->n_gateways; i++) {
        err = shape_check_name(set->gateways[i], ret_detail);
    }
    return err;
}

/* Each kind has its own fields and no others, so that officers see all that a request contains. */
static bool has_fields_of_kind(const Quadhsm__CredentialAdd *add)
{
    bool token = add->kind == DIRECTORY_CREDENTIAL_KIND(TOKEN);
    bool certificate = add->kind == DIRECTORY_CREDENTIAL_KIND(CERTIFICATE);
    bool authority = add->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY);
    bool client = add->kind == DIRECTORY_CREDENTIAL_KIND(CLIENT);
    bool access_key = add->kind == DIRECTORY_CREDENTIAL_KIND(ACCESS_KEY);

    return (token || certificate || authority || client || access_key) &&
           (token        ? bearer_is_token(wire_span(add->token))
            : access_key ? access_key_is_secret(wire_span(add->token))
                         : add->token.len == 0) &&
           (certificate || authority) == (add->certificate.len > 0) &&
           authority == (add->common_name[0] != '\0') && client == (add->client[0] != '\0');
}

static QH_RESULT check_sizes(const Quadhsm__CredentialAdd *add, const char **ret_detail)
{
    if (add->kind == DIRECTORY_CREDENTIAL_KIND(AUTHORITY) &&
        add->certificate.len > CREDENTIAL_AUTHORITY_SIZE_MAX) {
        return explain_limit(ret_detail,
                             "the certificate of an authority has at most %u bytes: add the "
                             "program's own certificate instead",
                             CREDENTIAL_AUTHORITY_SIZE_MAX);
    }
    if (add->certificate.len > PKI_DER_SIZE_MAX) {
        return explain_limit(ret_detail, "a certificate has at most %u bytes", PKI_DER_SIZE_MAX);
    }
    if (strlen(add->common_name) > CREDENTIAL_COMMON_NAME_SIZE_MAX) {
        return explain_limit(ret_detail, "a common name has at most %u bytes",
                             CREDENTIAL_COMMON_NAME_SIZE_MAX);
    }
    return QH_OK;
}

static QH_RESULT check_add(const Quadhsm__CredentialAdd *add, const char **ret_detail)
{
    enum qh_err err = check_user(add->user, add->role, ret_detail);

    if (err != QH_OK) {
        return err;
    }
    if (!has_fields_of_kind(add)) {
        return shape_fail(QH_EINVAL,
                          "a credential is a token, a certificate, an authority with a common "
                          "name, a client, or an access key",
                          ret_detail);
    }
    if (add->overlap_s > 0 && add->replaces[0] == '\0') {
        return shape_fail(QH_EINVAL, "an overlap needs a credential to replace", ret_detail);
    }
    if (add->overlap_s > QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S) {
        return explain_limit(ret_detail,
                             "an overlap lasts at most %u days: add the new credential, and "
                             "remove the old one later",
                             QUADHSM__ROLE_OVERLAP__ROLE_OVERLAP_MAX_S / 86400u);
    }
    err = check_sizes(add, ret_detail);
    if (err == QH_OK) {
        err = shape_check_name(add->client, ret_detail);
    }
    return err == QH_OK ? shape_check_name(add->replaces, ret_detail) : err;
}

/* A credential that is too large is as wrong as any other. */
static QH_RESULT check_login(const Quadhsm__CredentialLogin *login, const char **ret_detail)
{
    bool too_large = login->token.len > CREDENTIAL_TEXT_SIZE_MAX ||
                     login->n_chain > CREDENTIAL_CERTIFICATES_MAX ||
                     login->region.len > ACCESS_KEY_REGION_LENGTH_MAX;
    bool access_key = login->access_key_id.len > 0;

    if ((login->token.len > 0) + (login->n_chain > 0) + (login->user[0] != '\0') + access_key !=
            1 ||
        access_key != (login->region.len > 0) ||
        (login->user[0] != '\0') != (login->partition[0] != '\0')) {
        return shape_fail(
            QH_EINVAL,
            "a login has a token, certificates, a partition and a user, or an access key "
            "and a region",
            ret_detail);
    }
    for (size_t i = 0; i < login->n_chain; i++) {
        too_large = too_large || login->chain[i].len > PKI_DER_SIZE_MAX;
    }
    if (too_large || !shape_text_valid(login->user) || !shape_text_valid(login->partition)) {
        return shape_fail(QH_EPIN, "no credential is as large", ret_detail);
    }
    return QH_OK;
}

QH_RESULT shape_check_credentials(const Quadhsm__Request *message, const char **ret_detail)
{
    switch ((int)message->op_case) {
    case QUADHSM__REQUEST__OP_PROGRAM_SET:
        return check_program(message->program_set, ret_detail);
    case QUADHSM__REQUEST__OP_CREDENTIAL_ADD:
        return check_add(message->credential_add, ret_detail);
    case QUADHSM__REQUEST__OP_CREDENTIAL_REMOVE:
        return shape_check_name(message->credential_remove->id, ret_detail);
    case QUADHSM__REQUEST__OP_CREDENTIAL_LIST:
        return shape_check_name(message->credential_list->user, ret_detail);
    case QUADHSM__REQUEST__OP_CREDENTIAL_LOGIN:
        return check_login(message->credential_login, ret_detail);
    default:
        return QH_EUNSUPPORTED;
    }
}
