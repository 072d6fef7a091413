/* The certificate of the node. */
#include "node/disk/tls_cert.h"

#include "base/number.h"
#include "base/os/folder.h"
#include "base/scoped.h"
#include "node/disk/tls_key.h"

#define CERT_FILE "tls/node.crt"
#define CA_FILE "tls/ca.crt"
#define CROSS_FILE "tls/cross.crt"
#define CERT_FILE_SIZE_MAX (16u * PKI_DER_SIZE_MAX) /* bytes */
#define DAY_S 86400u

/* A test builds a daemon that renews its certificate after seconds. */
#ifndef NODE_CERT_AGE_MAX_S
#define NODE_CERT_AGE_MAX_S (PKI_LEAF_DAYS * DAY_S / 3 * 2)
#endif

/* Write the file of @authorities, which is PEM text. Then write the chain: the node's certificate,
 * any cross-certificates, and the same text. OpenSSL follows the first issuer that it finds, so a
 * root before the cross-certificates would end the path. */
static QH_RESULT write_chain(const char *dir, struct bytes cert, struct bytes authorities)
{
    SCOPED(buffer_free) struct buffer crosses = {0};
    SCOPED(buffer_free) struct buffer issuers = {0};
    SCOPED(buffer_free) struct buffer chain = {0};
    enum qh_err err = folder_read(dir, CROSS_FILE, CERT_FILE_SIZE_MAX, &crosses);

    if (err == QH_OK || err == QH_ENOTFOUND) {
        err = buffer_join(buffer_bytes(crosses), authorities, &issuers);
    }
    if (err == QH_OK) {
        err = pki_cert_prepend(cert, buffer_bytes(issuers), &chain);
    }
    if (err == QH_OK) {
        err = folder_replace(dir, CA_FILE, authorities);
    }
    return err == QH_OK ? folder_replace(dir, CERT_FILE, buffer_bytes(chain)) : err;
}

QH_RESULT tls_cert_write_former(const char *dir, const struct rollover_former *former)
{
    enum qh_err err;

    if (former->roots.size == 0) {
        return QH_OK;
    }
    err = folder_replace(dir, TLS_CERT_FORMER_FILE, former->roots);
    return err == QH_OK ? folder_replace(dir, CROSS_FILE, former->crosses) : err;
}

QH_RESULT tls_cert_write(const char *dir, struct bytes cert, struct bytes ca_cert)
{
    SCOPED(buffer_free) struct buffer ca = {0};
    enum qh_err err = pki_cert_to_pem(ca_cert, &ca);

    return err == QH_OK ? write_chain(dir, cert, buffer_bytes(ca)) : err;
}

/* ---- reading ---- */

/* Read the first certificate of a file in the data directory. Owns: buffer_free(). */
static QH_RESULT read_file(const struct node_config *config, const char *name,
                           struct buffer *ret_cert)
{
    SCOPED(buffer_free) struct buffer text = {0};
    enum qh_err err = folder_read(config->data, name, CERT_FILE_SIZE_MAX, &text);

    return err == QH_OK ? pki_cert_from_pem(buffer_bytes(text), ret_cert) : err;
}

QH_RESULT tls_cert_read(const struct node_config *config, struct buffer *ret_cert,
                        struct pki_life *ret_life)
{
    SCOPED(buffer_free) struct buffer cert = {0};
    enum qh_err err = read_file(config, CERT_FILE, &cert);

    if (err == QH_OK) {
        err = pki_cert_life(buffer_bytes(cert), ret_life);
    }
    if (err == QH_OK && ret_cert != NULL) {
        *ret_cert = cert;
        cert = (struct buffer){0};
    }
    return err;
}

QH_RESULT tls_cert_check(const struct node_config *config, uint64_t now_unix_s, bool *ret_due,
                         unsigned *ret_days_left)
{
    struct pki_life life;
    uint64_t age_max_s;
    bool valid;
    enum qh_err err = tls_cert_read(config, NULL, &life);

    if (err != QH_OK) {
        return err;
    }
    /* The life may be short, because a certificate never outlives its authority. */
    age_max_s = number_min((life.until_s - life.from_s) / 3 * 2, NODE_CERT_AGE_MAX_S);
    valid = life.from_s <= now_unix_s && now_unix_s < life.until_s;
    *ret_due = !valid || now_unix_s - life.from_s > age_max_s;
    *ret_days_left = valid ? (unsigned)((life.until_s - now_unix_s) / DAY_S) : 0;
    return QH_OK;
}

QH_RESULT tls_cert_read_authority(const struct node_config *config, struct buffer *ret_cert)
{
    return read_file(config, CA_FILE, ret_cert);
}

bool tls_cert_trusts(const struct node_config *config, struct bytes ca_cert)
{
    SCOPED(buffer_free) struct buffer first = {0};

    return tls_cert_read_authority(config, &first) == QH_OK &&
           bytes_compare(buffer_bytes(first), ca_cert) == 0;
}

QH_RESULT tls_cert_authority(const struct node_config *config,
                             uint8_t ret_fingerprint[FINGERPRINT_SIZE])
{
    SCOPED(buffer_free) struct buffer first = {0};
    enum qh_err err = tls_cert_read_authority(config, &first);

    return err == QH_OK ? pki_fingerprint(buffer_bytes(first), ret_fingerprint) : err;
}

/* ---- renewing ---- */

QH_RESULT tls_cert_request(const struct node_config *config, const uint8_t cluster[16],
                           struct buffer *ret_csr)
{
    SECRET_SCOPED struct secret *key = NULL;
    enum qh_err err = tls_key_load(config, cluster, &key);

    return err == QH_OK ? pki_request_for(config->node, key, ret_csr) : err;
}

/* Build the content of ca.crt: the authority's newest certificate, followed by its earlier ones. A
 * peer may know only one of them, and looks for it in the chain that this node presents. */
static QH_RESULT list_authorities(const struct node_config *config, struct bytes ca_cert,
                                  struct buffer *ret_text)
{
    SCOPED(buffer_free) struct buffer before = {0};
    SCOPED(buffer_free) struct buffer first = {0};
    enum qh_err err = folder_read(config->data, CA_FILE, CERT_FILE_SIZE_MAX, &before);

    if (err == QH_OK) {
        err = pki_cert_from_pem(buffer_bytes(before), &first);
    }
    if (err != QH_OK) {
        return err;
    }
    if (bytes_compare(buffer_bytes(first), ca_cert) == 0) {
        return buffer_copy(buffer_bytes(before), ret_text);
    }
    return pki_cert_prepend(ca_cert, buffer_bytes(before), ret_text);
}

QH_RESULT tls_cert_install(const struct node_config *config, struct bytes cert,
                           struct bytes ca_cert)
{
    SCOPED(buffer_free) struct buffer authorities = {0};
    enum qh_err err = list_authorities(config, ca_cert, &authorities);

    return err == QH_OK ? write_chain(config->data, cert, buffer_bytes(authorities)) : err;
}

QH_RESULT tls_cert_renew(const struct node_config *config, const uint8_t cluster[16],
                         struct bytes ca_cert, const struct secret *ca_key, uint64_t now_unix_s)
{
    SCOPED(buffer_free) struct buffer request = {0};
    SCOPED(buffer_free) struct buffer cert = {0};
    struct pki_life authority;
    enum qh_err err = pki_cert_life(ca_cert, &authority);

    /* Many machines boot with a clock that is years behind. Keep the old certificate then. */
    if (err == QH_OK && now_unix_s < authority.from_s) {
        err = QH_ECLOCK;
    }
    if (err == QH_OK) {
        err = tls_cert_request(config, cluster, &request);
    }
    if (err == QH_OK) {
        err =
            pki_issue_node(ca_cert, ca_key, buffer_bytes(request), config->node, now_unix_s, &cert);
    }
    return err == QH_OK ? tls_cert_install(config, buffer_bytes(cert), ca_cert) : err;
}
