/* `quadhsm key request`: a certificate request (RFC 2986) or a self-signed certificate (RFC 5280).
 * OpenSSL builds and encodes both, and the cluster signs the encoded content. The public key is
 * copied without being decoded, so this OpenSSL need not have its algorithm. */
#include <openssl/rsa.h>
#include <openssl/sha.h>
#include <sodium.h>

#include "base/os/terminal.h"
#include "cli/use/subject.h"
#include "cli/use/use.h"
#include "cli/use/usekey.h"
#include "crypto/core/scoped.h"

#define DAYS_DEFAULT 365u
#define DAYS_MAX 36500u
#define SERIAL_SIZE 16u

const struct option_spec use_request_options[] = {
    OPT_TEXT("subject", "NAME", "as for openssl: /O=Example/CN=www (default: /CN=LABEL)"),
    OPT_MANY("san", "NAME", "an alternative name: DNS:..., IP:..., email:... or URI:..."),
    OPT_FLAG("self-signed", "make a certificate instead of a request"),
    OPT_NUMBER("days", "N", 1, DAYS_MAX, "how long the certificate is valid (default: 365)"),
    OPT_FLAG("ca", "for a certificate authority, which signs certificates"),
    USE_OPT_OUT("the PEM text"),
    USE_OPT_HASH("by the key"),
    USE_OPT_PSS,
    OPT_END,
};

/* The parts that a request and a certificate share. */
struct draft {
    struct usekey key;
    X509_NAME *subject;
    GENERAL_NAMES *names;
    X509_PUBKEY *public;
    X509_ALGOR *algorithm; /* of the signature */
    STACK_OF(X509_EXTENSION) * extensions;
    uint8_t *der; /* the result */
    int der_size;
};

static void draft_close(struct draft *draft)
{
    OPENSSL_free(draft->der);
    sk_X509_EXTENSION_pop_free(draft->extensions, X509_EXTENSION_free);
    X509_ALGOR_free(draft->algorithm);
    X509_PUBKEY_free(draft->public);
    GENERAL_NAMES_free(draft->names);
    X509_NAME_free(draft->subject);
    usekey_close(&draft->key);
}

static int status_of_openssl(const struct draft *draft, bool done)
{
    return done ? EXIT_DONE
                : usekey_fail(&draft->key, QH_ESYSTEM, "OpenSSL cannot encode the result");
}

/* ---- names ---- */

static int read_options(struct cli *cli, struct draft *draft)
{
    const char *subject = options_text(&cli->options, "subject");
    char problem[SUBJECT_PROBLEM_ROOM];
    const char *name;
    enum qh_err err;

    if (cli_given(cli, "days") && !options_flag(&cli->options, "self-signed")) {
        return output_misuse(&cli->output, "a request has no lifetime, which its authority "
                                           "chooses; leave --days out, or give --self-signed");
    }
    draft->names = GENERAL_NAMES_new();
    err = draft->names != NULL ? QH_OK : QH_ENOMEM;
    if (err == QH_OK && subject != NULL) {
        err = subject_parse(subject, &draft->subject, problem);
    }
    for (unsigned i = 0; err == QH_OK && (name = options_many(&cli->options, "san", i)) != NULL;
         i++) {
        err = subject_add_names(name, draft->names, problem);
    }
    if (err == QH_EINVAL) {
        return output_misuse(&cli->output, "%s", problem);
    }
    return err == QH_OK ? EXIT_DONE : output_fail(&cli->output, err, NULL, "reading the names");
}

static int take_label(struct draft *draft)
{
    struct bytes label = attribute_bytes(draft->key.object, CKA_LABEL);

    draft->subject = X509_NAME_new();
    if (draft->subject == NULL || label.size == 0 ||
        X509_NAME_add_entry_by_NID(draft->subject, NID_commonName, MBSTRING_UTF8, label.base,
                                   (int)label.size, -1, 0) != 1) {
        return output_misuse(&draft->key.cli->output,
                             "the key's label cannot be a common name, which has 1 to 64 "
                             "characters; give --subject");
    }
    return EXIT_DONE;
}

/* ---- the algorithm ---- */

/* Set @algorithm to @nid, with the encoded @value as its parameter. */
static bool set_packed(X509_ALGOR *algorithm, int nid, void *value, const ASN1_ITEM *item)
{
    ASN1_STRING *packed = ASN1_item_pack(value, item, NULL);

    if (packed == NULL ||
        X509_ALGOR_set0(algorithm, OBJ_nid2obj(nid), V_ASN1_SEQUENCE, packed) != 1) {
        ASN1_STRING_free(packed);
        return false;
    }
    return true;
}

/* RSASSA-PSS-params (RFC 4055, 3.1). DER leaves out the defaults, which are those for SHA-1. */
static bool set_pss(X509_ALGOR *algorithm, const struct scheme *scheme)
{
    RSA_PSS_PARAMS *params = RSA_PSS_PARAMS_new();
    bool done = params != NULL;

    if (done && scheme->hash->nid != NID_sha1) {
        params->hashAlgorithm = X509_ALGOR_new();
        params->maskGenAlgorithm = X509_ALGOR_new();
        params->saltLength = ASN1_INTEGER_new();
        done = params->hashAlgorithm != NULL && params->maskGenAlgorithm != NULL &&
               params->saltLength != NULL &&
               X509_ALGOR_set0(params->hashAlgorithm, OBJ_nid2obj(scheme->hash->nid), V_ASN1_NULL,
                               NULL) == 1 &&
               set_packed(params->maskGenAlgorithm, NID_mgf1, params->hashAlgorithm,
                          ASN1_ITEM_rptr(X509_ALGOR)) &&
               ASN1_INTEGER_set(params->saltLength, (long)scheme->mechanism.salt_size) == 1;
    }
    done = done && set_packed(algorithm, NID_rsassaPss, params, ASN1_ITEM_rptr(RSA_PSS_PARAMS));
    RSA_PSS_PARAMS_free(params);
    return done;
}

/* EdDSA, ML-DSA and SLH-DSA have one identifier for the key and its signatures. */
static int choose_algorithm(struct draft *draft)
{
    const struct scheme *scheme = &draft->key.scheme;
    bool rsa = scheme->key_type == CKK_RSA;
    X509_ALGOR *of_key = NULL;
    int nid = NID_undef;

    if (scheme->hash == NULL) {
        return status_of_openssl(
            draft, X509_PUBKEY_get0_param(NULL, NULL, NULL, &of_key, draft->public) == 1 &&
                       X509_ALGOR_copy(draft->algorithm, of_key) == 1);
    }
    if (scheme->pss) {
        return status_of_openssl(draft, set_pss(draft->algorithm, scheme));
    }
    if (OBJ_find_sigid_by_algs(&nid, scheme->hash->nid,
                               rsa ? NID_rsaEncryption : NID_X9_62_id_ecPublicKey) != 1) {
        return output_misuse(&draft->key.cli->output,
                             "this OpenSSL has no certificates with %s; give another --hash",
                             draft->key.algorithm);
    }
    return status_of_openssl(draft, X509_ALGOR_set0(draft->algorithm, OBJ_nid2obj(nid),
                                                    rsa ? V_ASN1_NULL : V_ASN1_UNDEF, NULL) == 1);
}

/* ---- extensions ---- */

static bool add_text(struct draft *draft, int nid, const char *text)
{
    X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, nid, text);
    bool done = extension != NULL && X509v3_add_ext(&draft->extensions, extension, -1) != NULL;

    X509_EXTENSION_free(extension);
    return done;
}

static bool add_value(struct draft *draft, int nid, void *value)
{
    return X509V3_add1_i2d(&draft->extensions, nid, value, 0, X509V3_ADD_APPEND) == 1;
}

/* The identifier is the SHA-1 of the public key (RFC 5280, 4.2.1.2). */
static bool add_key_ids(struct draft *draft)
{
    AUTHORITY_KEYID *authority = AUTHORITY_KEYID_new();
    uint8_t id[SHA_DIGEST_LENGTH];
    const uint8_t *bits = NULL;
    int size = 0;
    bool done = authority != NULL;

    if (done) {
        authority->keyid = ASN1_OCTET_STRING_new();
        done = authority->keyid != NULL &&
               X509_PUBKEY_get0_param(NULL, &bits, &size, NULL, draft->public) == 1 &&
               SHA1(bits, (size_t)size, id) != NULL &&
               ASN1_OCTET_STRING_set(authority->keyid, id, sizeof(id)) == 1 &&
               add_value(draft, NID_subject_key_identifier, authority->keyid) &&
               add_value(draft, NID_authority_key_identifier, authority);
    }
    AUTHORITY_KEYID_free(authority);
    return done;
}

static bool add_extensions(struct draft *draft, bool self_signed)
{
    bool done = true;

    if (options_flag(&draft->key.cli->options, "ca")) {
        done = add_text(draft, NID_basic_constraints, "critical,CA:TRUE") &&
               add_text(draft, NID_key_usage, "critical,digitalSignature,keyCertSign,cRLSign");
    } else if (self_signed) {
        done = add_text(draft, NID_basic_constraints, "critical,CA:FALSE");
    }
    if (done && sk_GENERAL_NAME_num(draft->names) > 0) {
        done = add_value(draft, NID_subject_alt_name, draft->names);
    }
    return done && (!self_signed || add_key_ids(draft));
}

/* ---- building and signing ---- */

static int begin(struct draft *draft, bool self_signed)
{
    struct bytes der = {0};
    int status = usekey_public_info(&draft->key, &der);

    if (status == EXIT_DONE && draft->subject == NULL) {
        status = take_label(draft);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    draft->public = d2i_X509_PUBKEY(NULL, &der.base, (long)der.size);
    draft->algorithm = X509_ALGOR_new();
    status = status_of_openssl(draft, draft->public != NULL && draft->algorithm != NULL &&
                                          add_extensions(draft, self_signed));
    return status == EXIT_DONE ? choose_algorithm(draft) : status;
}

static bool copy_public(X509_PUBKEY *to, const X509_PUBKEY *from)
{
    X509_ALGOR *algorithm = NULL, *target = NULL;
    const uint8_t *bits = NULL;
    uint8_t *copy;
    int size = 0;

    if (X509_PUBKEY_get0_param(NULL, &bits, &size, &algorithm, from) != 1) {
        return false;
    }
    copy = OPENSSL_memdup(bits, (size_t)size);
    if (copy == NULL ||
        X509_PUBKEY_set0_param(to, OBJ_nid2obj(NID_undef), V_ASN1_UNDEF, NULL, copy, size) != 1) {
        OPENSSL_free(copy);
        return false;
    }
    return X509_PUBKEY_get0_param(NULL, NULL, NULL, &target, to) == 1 &&
           X509_ALGOR_copy(target, algorithm) == 1;
}

/* Sign the @size bytes of @content, and release them. A @size below 1 is an error of OpenSSL. */
static int sign(struct draft *draft, uint8_t *content, int size, const ASN1_BIT_STRING *place)
{
    /* OpenSSL has no function that sets the signature of a certificate. */
    ASN1_BIT_STRING *bits = (ASN1_BIT_STRING *)(uintptr_t)place;
    SCOPED(buffer_free) struct buffer signature = {0};
    int status = status_of_openssl(draft, size > 0);
    struct data_in in;

    if (status == EXIT_DONE) {
        data_in_of(draft->key.cli, (struct bytes){content, (size_t)size}, &in);
        status = usekey_sign(&draft->key, &in, &signature);
        data_in_close(&in);
    }
    if (status == EXIT_DONE) {
        status = status_of_openssl(draft,
                                   ASN1_STRING_set(bits, signature.base, (int)signature.size) == 1);
        /* Without this flag, OpenSSL would drop the trailing zero bits. */
        bits->flags = ASN1_STRING_FLAG_BITS_LEFT;
    }
    OPENSSL_free(content);
    return status;
}

static int make_request(struct draft *draft)
{
    SCOPED_BY(X509_REQ_free) X509_REQ *request = X509_REQ_new();
    const ASN1_BIT_STRING *signature = NULL;
    uint8_t *content = NULL;
    int size = 0;
    int status;

    if (request != NULL && X509_REQ_set_version(request, X509_REQ_VERSION_1) == 1 &&
        X509_REQ_set_subject_name(request, draft->subject) == 1 &&
        copy_public(X509_REQ_get_X509_PUBKEY(request), draft->public) &&
        (draft->extensions == NULL || X509_REQ_add_extensions(request, draft->extensions) == 1) &&
        X509_REQ_set1_signature_algo(request, draft->algorithm) == 1) {
        X509_REQ_get0_signature(request, &signature, NULL);
        size = i2d_re_X509_REQ_tbs(request, &content);
    }
    status = sign(draft, content, size, signature);
    if (status == EXIT_DONE) {
        draft->der_size = i2d_X509_REQ(request, &draft->der);
    }
    return status;
}

static bool fill_certificate(struct draft *draft, X509 *certificate)
{
    int days = (int)options_number(&draft->key.cli->options, "days", DAYS_DEFAULT);
    uint8_t serial[SERIAL_SIZE];
    time_t now = time(NULL);
    bool done;

    randombytes_buf(serial, sizeof(serial));
    serial[0] = (uint8_t)((serial[0] & 0x7f) | 0x40); /* positive, and without a leading zero */
    done = X509_set_version(certificate, X509_VERSION_3) == 1 &&
           ASN1_STRING_set(X509_get_serialNumber(certificate), serial, sizeof(serial)) == 1 &&
           X509_set_subject_name(certificate, draft->subject) == 1 &&
           X509_set_issuer_name(certificate, draft->subject) == 1 &&
           X509_time_adj_ex(X509_getm_notBefore(certificate), 0, 0, &now) != NULL &&
           X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, &now) != NULL &&
           copy_public(X509_get_X509_PUBKEY(certificate), draft->public);
    for (int i = 0; done && i < sk_X509_EXTENSION_num(draft->extensions); i++) {
        done = X509_add_ext(certificate, sk_X509_EXTENSION_value(draft->extensions, i), -1) == 1;
    }
    return done;
}

static int make_certificate(struct draft *draft)
{
    SCOPED_BY(X509_free) X509 *certificate = X509_new();
    const ASN1_BIT_STRING *signature = NULL;
    const X509_ALGOR *outer = NULL;
    uint8_t *content = NULL;
    int size = 0;
    int status;

    if (certificate != NULL && fill_certificate(draft, certificate)) {
        X509_get0_signature(&signature, &outer, certificate);
        if (X509_ALGOR_copy((X509_ALGOR *)(uintptr_t)outer, draft->algorithm) == 1 &&
            X509_ALGOR_copy((X509_ALGOR *)(uintptr_t)X509_get0_tbs_sigalg(certificate),
                            draft->algorithm) == 1) {
            size = i2d_re_X509_tbs(certificate, &content);
        }
    }
    status = sign(draft, content, size, signature);
    if (status == EXIT_DONE) {
        draft->der_size = i2d_X509(certificate, &draft->der);
    }
    return status;
}

/* ---- the command ---- */

static int write_result(struct draft *draft, struct data_out *out, bool self_signed)
{
    const struct usekey *key = &draft->key;
    int status = status_of_openssl(draft, draft->der_size > 0);

    if (status == EXIT_DONE) {
        status = data_out_pem(out, self_signed ? "CERTIFICATE" : "CERTIFICATE REQUEST",
                              (struct bytes){draft->der, (size_t)draft->der_size});
    }
    if (status == EXIT_DONE) {
        status = data_out_commit(out, usekey_json(key), "pem");
    }
    if (status == EXIT_DONE && out->path != NULL) {
        output_say(&key->cli->output, "%s has the %s (%s)", out->path,
                   self_signed ? "self-signed certificate" : "certificate request", key->algorithm);
        output_say(&key->cli->output,
                   "to store the certificate beside the key: quadhsm key import FILE --label "
                   "%c%s%c%s%s%s%s",
                   terminal_quote, key->info.label, terminal_quote,
                   key->info.id[0] != '\0' ? " --id " : "", key->info.id,
                   key->info.folder[0] != '\0' ? " --folder " : "", key->info.folder);
    }
    return status;
}

int use_run_request(struct cli *cli)
{
    bool self_signed = options_flag(&cli->options, "self-signed");
    SCOPED(data_out_close) struct data_out out = {.file = {.fd = -1}, .fd = -1};
    SCOPED(draft_close) struct draft draft = {.der = NULL};
    int status = read_options(cli, &draft);

    if (status == EXIT_DONE) {
        status = data_out_open(cli, DATA_TEXT, &out);
    }
    if (status == EXIT_DONE) {
        status = usekey_open(cli, CKF_SIGN, &draft.key);
    }
    if (status == EXIT_DONE) {
        keyinfo_warn_exposed(&cli->output, draft.key.first, "use its certificate");
        status = begin(&draft, self_signed);
    }
    if (status == EXIT_DONE) {
        status = self_signed ? make_certificate(&draft) : make_request(&draft);
    }
    return status == EXIT_DONE ? write_result(&draft, &out, self_signed) : status;
}
