/* Tests renewing the authority's certificate with an overlap, and adopting an owner's
 * certificate. */
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "crypto/pki/dates.h"
#include "crypto/pki/pki.h"
#include "crypto/pki/rollover.h"
#include "tests/lib/test.h"

#define NOW 1900000000u
#define DAY 86400u

static struct bytes span(struct buffer der)
{
    return buffer_bytes(der);
}

static X509 *parse(struct buffer der)
{
    const unsigned char *next = der.base;
    X509 *cert = d2i_X509(NULL, &next, (long)der.size);

    ck_assert_ptr_nonnull(cert);
    return cert;
}

/* Returns X509_V_OK, or why a client or node that trusts @root rejects @leaf at @time. */
static int verify(struct buffer leaf, struct buffer root, uint64_t time)
{
    X509 *cert = parse(leaf);
    X509 *anchor = parse(root);
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    int result;

    ck_assert_int_eq(X509_STORE_add_cert(store, anchor), 1);
    ck_assert_int_eq(X509_STORE_CTX_init(context, store, cert, NULL), 1);
    X509_VERIFY_PARAM_set_time(X509_STORE_CTX_get0_param(context), (time_t)time);
    result = X509_verify_cert(context) == 1 ? X509_V_OK : X509_STORE_CTX_get_error(context);
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    X509_free(anchor);
    X509_free(cert);
    return result;
}

static struct buffer issue(struct buffer ca, const struct secret *key, uint64_t now)
{
    struct buffer csr, cert;
    struct secret *leaf_key;

    ck_assert_int_eq(pki_request_new("alpha", &leaf_key, &csr), QH_OK);
    ck_assert_int_eq(pki_issue_node(span(ca), key, span(csr), "alpha", now, &cert), QH_OK);
    buffer_free(&csr);
    secret_free(leaf_key);
    return cert;
}

START_TEST(old_and_new_trust_what_the_other_has_issued)
{
    uint64_t later = NOW + 6000ull * DAY;
    struct buffer old, renewed, first, second;
    struct pki_life life;
    struct secret *key;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", NOW, &old, &key), QH_OK);
    first = issue(old, key, later);
    ck_assert_int_eq(pki_authority_renew(span(old), key, later, &renewed), QH_OK);
    second = issue(renewed, key, later);
    ck_assert_int_eq(verify(first, renewed, later), X509_V_OK);
    ck_assert_int_eq(verify(second, old, later), X509_V_OK);
    ck_assert_int_eq(verify(second, old, NOW + 7301ull * DAY), X509_V_ERR_CERT_HAS_EXPIRED);
    ck_assert_int_eq(pki_cert_life(span(renewed), &life), QH_OK);
    ck_assert_uint_eq(life.until_s, later + 7300ull * DAY);
    buffer_free(&old);
    buffer_free(&renewed);
    buffer_free(&first);
    buffer_free(&second);
    secret_free(key);
}
END_TEST

START_TEST(no_certificate_outlives_its_authority)
{
    uint64_t later = NOW + 7000ull * DAY;
    struct buffer ca, leaf;
    struct pki_life ca_life, life;
    struct secret *key;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", NOW, &ca, &key), QH_OK);
    leaf = issue(ca, key, later);
    ck_assert_int_eq(pki_cert_life(span(ca), &ca_life), QH_OK);
    ck_assert_int_eq(pki_cert_life(span(leaf), &life), QH_OK);
    ck_assert_uint_eq(life.until_s, ca_life.until_s);
    buffer_free(&ca);
    buffer_free(&leaf);
    secret_free(key);
}
END_TEST

START_TEST(renewal_by_a_wrong_clock_keeps_the_old_validity)
{
    const uint64_t clocks[] = {NOW - 9000ull * DAY, NOW + 9000ull * DAY};
    struct pki_life before, after;
    struct buffer ca, renewed;
    struct secret *key;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", NOW, &ca, &key), QH_OK);
    ck_assert_int_eq(pki_cert_life(span(ca), &before), QH_OK);
    for (unsigned i = 0; i < 2; i++) {
        ck_assert_int_eq(pki_authority_renew(span(ca), key, clocks[i], &renewed), QH_OK);
        ck_assert_int_eq(pki_cert_life(span(renewed), &after), QH_OK);
        ck_assert(after.from_s <= before.from_s && after.until_s >= before.until_s);
        ck_assert(after.from_s < clocks[i] && after.until_s > clocks[i]);
        buffer_free(&renewed);
    }
    buffer_free(&ca);
    secret_free(key);
}
END_TEST

START_TEST(an_authority_at_its_end_issues_whole_certificates)
{
    static const unsigned ages[] = {PKI_AUTHORITY_DAYS - PKI_OWN_AUTHORITY_DAYS_MIN,
                                    PKI_AUTHORITY_DAYS - PKI_OWN_AUTHORITY_DAYS_MIN + 1, 7700};
    struct buffer ca, leaf;
    struct pki_life life;
    struct secret *key;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", NOW, &ca, &key), QH_OK);
    for (unsigned i = 0; i < sizeof ages / sizeof ages[0]; i++) {
        uint64_t later = NOW + (uint64_t)ages[i] * DAY;

        leaf = issue(ca, key, later);
        ck_assert_int_eq(pki_cert_life(span(leaf), &life), QH_OK);
        ck_assert_uint_eq((life.until_s - later) / DAY,
                          i == 0 ? PKI_OWN_AUTHORITY_DAYS_MIN : PKI_LEAF_DAYS);
        buffer_free(&leaf);
    }
    buffer_free(&ca);
    secret_free(key);
}
END_TEST

/* ---- an owner's authority ---- */

struct own {
    const char *basic, *usage;
    int from_days, until_days;
};

static const struct own good = {"critical,CA:TRUE,pathlen:0", "critical,keyCertSign", -10, 1000};

/* An intermediate certificate of @key that an authority outside has signed. */
static struct buffer make_own(const struct own *own, EVP_PKEY *key)
{
    EVP_PKEY *outside = EVP_EC_gen("P-256");
    X509 *cert = X509_new();
    X509_NAME *issuer = X509_NAME_new();
    struct buffer der = {NULL, 0};
    unsigned char *base = NULL;

    ck_assert_int_eq(X509_set_version(cert, X509_VERSION_3), 1);
    ck_assert_int_eq(ASN1_INTEGER_set(X509_get_serialNumber(cert), 77), 1);
    ck_assert_ptr_nonnull(
        ASN1_TIME_set(X509_getm_notBefore(cert), (time_t)NOW + own->from_days * (time_t)DAY));
    ck_assert_ptr_nonnull(
        ASN1_TIME_set(X509_getm_notAfter(cert), (time_t)NOW + own->until_days * (time_t)DAY));
    ck_assert_int_eq(X509_set_pubkey(cert, key), 1);
    (void)X509_NAME_add_entry_by_txt(X509_get_subject_name(cert), "CN", MBSTRING_UTF8,
                                     (const unsigned char *)"Example HSM", -1, -1, 0);
    (void)X509_NAME_add_entry_by_txt(issuer, "CN", MBSTRING_UTF8,
                                     (const unsigned char *)"Example root", -1, -1, 0);
    ck_assert_int_eq(X509_set_issuer_name(cert, issuer), 1);
    if (own->basic != NULL) {
        X509_EXTENSION *extension =
            X509V3_EXT_conf_nid(NULL, NULL, NID_basic_constraints, own->basic);

        ck_assert_int_eq(X509_add_ext(cert, extension, -1), 1);
        X509_EXTENSION_free(extension);
    }
    if (own->usage != NULL) {
        X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL, NID_key_usage, own->usage);

        ck_assert_int_eq(X509_add_ext(cert, extension, -1), 1);
        X509_EXTENSION_free(extension);
    }
    ck_assert_int_gt(X509_sign(cert, outside, EVP_sha256()), 0);
    der.size = (size_t)i2d_X509(cert, &base);
    der.base = malloc(der.size);
    memcpy(der.base, base, der.size);
    OPENSSL_free(base);
    X509_NAME_free(issuer);
    X509_free(cert);
    EVP_PKEY_free(outside);
    return der;
}

static struct secret *key_of(EVP_PKEY *pair)
{
    BIO *text = BIO_new(BIO_s_mem());
    struct secret *key = NULL;
    char *base;
    long size;

    ck_assert_int_eq(PEM_write_bio_PrivateKey(text, pair, NULL, NULL, 0, NULL, NULL), 1);
    size = BIO_get_mem_data(text, &base);
    ck_assert_int_eq(pki_key_from_pem((struct bytes){(uint8_t *)base, (size_t)size}, &key), QH_OK);
    BIO_free(text);
    return key;
}

START_TEST(an_intermediate_authority_of_any_kind_serves)
{
    static const char *const kinds[] = {"EC", "RSA", "ED25519"};
    EVP_PKEY *pair = _i == 0   ? EVP_EC_gen("P-384")
                     : _i == 1 ? EVP_RSA_gen(2048)
                               : EVP_PKEY_Q_keygen(NULL, NULL, kinds[_i]);
    struct buffer own, root, leaf;
    struct secret *key;
    const char *detail = NULL;
    X509 *certificate, *issuer;

    ck_assert_int_eq(secret_setup(), QH_OK);
    key = key_of(pair);
    own = make_own(&good, pair);
    ck_assert_int_eq(pki_authority_adopt(span(own), key, NOW, &root, &detail), QH_OK);
    leaf = issue(root, key, NOW);
    ck_assert_int_eq(verify(leaf, root, NOW), X509_V_OK);
    /* The owner's certificate is also an issuer of the leaf. */
    certificate = parse(leaf);
    issuer = parse(own);
    ck_assert_int_eq(X509_check_issued(issuer, certificate), X509_V_OK);
    ck_assert_int_eq(X509_verify(certificate, X509_get0_pubkey(issuer)), 1);
    X509_free(certificate);
    X509_free(issuer);
    buffer_free(&own);
    buffer_free(&root);
    buffer_free(&leaf);
    secret_free(key);
    EVP_PKEY_free(pair);
}
END_TEST

START_TEST(defects_of_an_owners_authority_are_named)
{
    static const struct {
        struct own own;
        const char *said;
    } cases[] = {
        {{NULL, "critical,keyCertSign", -10, 1000}, "basicConstraints"},
        {{"CA:FALSE", "critical,keyCertSign", -10, 1000}, "basicConstraints"},
        {{"critical,CA:TRUE", "critical,digitalSignature", -10, 1000}, "keyCertSign"},
        {{"critical,CA:TRUE", "critical,keyCertSign", 1, 1000}, "not valid yet"},
        {{"critical,CA:TRUE", "critical,keyCertSign", -10, 29}, "ends within 30 days"},
    };
    EVP_PKEY *pair = EVP_EC_gen("P-256");
    EVP_PKEY *other = EVP_EC_gen("P-256");
    struct secret *key, *other_key;
    struct buffer own, root;
    const char *detail = "";

    ck_assert_int_eq(secret_setup(), QH_OK);
    key = key_of(pair);
    other_key = key_of(other);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        own = make_own(&cases[i].own, pair);
        ck_assert_int_eq(pki_authority_adopt(span(own), key, NOW, &root, &detail), QH_EINVAL);
        ck_assert_msg(strstr(detail, cases[i].said) != NULL, "%s", detail);
        buffer_free(&own);
    }
    own = make_own(&good, pair);
    ck_assert_int_eq(pki_authority_adopt(span(own), other_key, NOW, &root, &detail), QH_EINVAL);
    ck_assert_ptr_nonnull(strstr(detail, "belong together, and put the authority first"));
    buffer_free(&own);
    secret_free(key);
    secret_free(other_key);
    EVP_PKEY_free(pair);
    EVP_PKEY_free(other);
}
END_TEST

START_TEST(requests_are_read_in_both_forms)
{
    struct buffer csr, pem, again;
    struct secret *key;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_request_new("client:shop", &key, &csr), QH_OK);
    ck_assert_int_eq(pki_request_to_pem(span(csr), &pem), QH_OK);
    ck_assert_int_eq(pki_request_from_file(span(pem), &again), QH_OK);
    ck_assert_int_eq(bytes_compare(span(csr), span(again)), 0);
    buffer_free(&again);
    ck_assert_int_eq(pki_request_from_file(span(csr), &again), QH_OK);
    ck_assert_int_eq(bytes_compare(span(csr), span(again)), 0);
    buffer_free(&again);
    pem.size /= 2;
    ck_assert_int_eq(pki_request_from_file(span(pem), &again), QH_EMALFORMED);
    ck_assert_int_eq(pki_request_from_file((struct bytes){(const uint8_t *)"x", 1}, &again),
                     QH_EMALFORMED);
    buffer_free(&csr);
    buffer_free(&pem);
    secret_free(key);
}
END_TEST

/* ---- a new key ---- */

static struct rollover_order order_after(const struct rollover *old, uint64_t now)
{
    return (struct rollover_order){.cert = span(old->cert),
                                   .key = old->key,
                                   .former = {span(old->roots), span(old->crosses)},
                                   .now_unix_s = now};
}

static struct rollover roll(const struct rollover *old, uint64_t now)
{
    struct rollover_order order = order_after(old, now);
    struct rollover made;
    const char *detail;

    ck_assert_int_eq(rollover_make(&order, &made, &detail), QH_OK);
    return made;
}

/* Does a client that has only @root accept a node of @authority at the time @now? */
static bool accepts(struct buffer root, const struct rollover *authority, uint64_t now)
{
    struct buffer leaf = issue(authority->cert, authority->key, now);
    X509 *cert = parse(leaf), *anchor = parse(root), *cross;
    BIO *pem = BIO_new(BIO_s_mem());
    STACK_OF(X509) *chain = sk_X509_new_null();
    X509_STORE *store = X509_STORE_new();
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    bool accepted;

    (void)BIO_write(pem, authority->crosses.base, (int)authority->crosses.size);
    while ((cross = PEM_read_bio_X509(pem, NULL, NULL, NULL)) != NULL) {
        ck_assert_int_gt(sk_X509_push(chain, cross), 0);
    }
    ck_assert_int_gt(sk_X509_push(chain, parse(authority->cert)), 0);
    ck_assert_int_eq(X509_STORE_add_cert(store, anchor), 1);
    ck_assert_int_eq(X509_STORE_CTX_init(context, store, cert, chain), 1);
    X509_STORE_CTX_set_time(context, 0, (time_t)now);
    X509_STORE_CTX_set_verify_cb(context, pki_dates_verify);
    accepted = X509_verify_cert(context) == 1;
    X509_STORE_CTX_free(context);
    X509_STORE_free(store);
    sk_X509_pop_free(chain, X509_free);
    BIO_free(pem);
    X509_free(anchor);
    X509_free(cert);
    buffer_free(&leaf);
    return accepted;
}

START_TEST(yearly_rollovers_keep_each_anchor_up_to_the_limit)
{
    static const char name[] = "a-cluster-with-the-longest-name-a-cluster-with-the-longest-name";
    const unsigned last = ROLLOVER_KEYS_MAX + 1;
    struct rollover all[ROLLOVER_KEYS_MAX + 2] = {{.key = NULL}};
    uint64_t now = NOW;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new(name, now, &all[0].cert, &all[0].key), QH_OK);
    for (unsigned i = 1; i <= last; i++) {
        now += 365ull * DAY;
        all[i] = roll(&all[i - 1], now);
        ck_assert(accepts(all[0].cert, &all[i], now) == (i < last));
        ck_assert(!accepts(all[i].cert, &all[i - 1], now));
    }
    for (unsigned i = 0; i <= last; i++) {
        ck_assert(accepts(all[i].cert, &all[last], now) == (i > 0));
        rollover_free(&all[i]);
    }
}
END_TEST

START_TEST(an_old_anchor_outlasts_the_renewal_of_the_new_authority)
{
    uint64_t later = NOW + 2ull * PKI_AUTHORITY_DAYS * DAY;
    struct rollover first = {.key = NULL}, second;
    struct buffer before;

    ck_assert_int_eq(secret_setup(), QH_OK);
    ck_assert_int_eq(pki_authority_new("test", NOW, &first.cert, &first.key), QH_OK);
    second = roll(&first, NOW);
    before = second.cert;
    ck_assert_int_eq(pki_authority_renew(span(before), second.key, later, &second.cert), QH_OK);
    ck_assert(accepts(first.cert, &second, later));
    ck_assert(accepts(before, &second, later));
    buffer_free(&before);
    rollover_free(&first);
    rollover_free(&second);
}
END_TEST

/* Owns: @key. */
static struct rollover owners(EVP_PKEY *key)
{
    struct buffer given = make_own(&good, key);
    struct rollover authority = {.key = NULL};
    const char *detail;

    ck_assert_int_eq(secret_setup(), QH_OK);
    authority.key = key_of(key);
    ck_assert_int_eq(pki_authority_adopt(span(given), authority.key, NOW, &authority.cert, &detail),
                     QH_OK);
    buffer_free(&given);
    EVP_PKEY_free(key);
    return authority;
}

/* Returns the reason for a refusal, or "". */
static const char *roll_to(const struct rollover *old, const struct rollover *owner,
                           struct rollover *ret_made)
{
    struct rollover_order order = order_after(old, NOW);
    const char *detail = "";
    enum qh_err err;

    order.owner_cert = span(owner->cert);
    order.owner_key = owner->key;
    err = rollover_make(&order, ret_made, &detail);
    ck_assert_int_eq(err, detail[0] == '\0' ? QH_OK : QH_EINVAL);
    return detail;
}

START_TEST(an_owners_successor_needs_the_old_name_and_a_new_key)
{
    struct rollover first = owners(EVP_RSA_gen(2048));
    struct rollover next = owners(EVP_PKEY_Q_keygen(NULL, NULL, "ED25519"));
    struct rollover other = {.key = NULL}, second, third;

    ck_assert_int_eq(pki_authority_new("test", NOW, &other.cert, &other.key), QH_OK);
    ck_assert_ptr_nonnull(strstr(roll_to(&first, &other, &second), "another name"));
    ck_assert_ptr_nonnull(strstr(roll_to(&first, &first, &second), "already had this key"));
    ck_assert_str_eq(roll_to(&first, &next, &second), "");
    ck_assert_uint_eq(second.owner_ends_unix_s, NOW + (uint64_t)good.until_days * DAY);
    ck_assert(accepts(first.cert, &second, NOW));
    ck_assert(accepts(next.cert, &second, NOW));
    ck_assert_ptr_nonnull(strstr(roll_to(&second, &first, &third), "already had this key"));
    third = roll(&second, NOW);
    ck_assert_uint_eq(third.owner_ends_unix_s, 0);
    ck_assert(accepts(first.cert, &third, NOW));
    rollover_free(&first);
    rollover_free(&next);
    rollover_free(&other);
    rollover_free(&second);
    rollover_free(&third);
}
END_TEST

TEST_MAIN()
{
    Suite *suite = suite_create("pki_authority");
    TCase *tcase = tcase_create("pki_authority");

    tcase_add_test(tcase, old_and_new_trust_what_the_other_has_issued);
    tcase_add_test(tcase, no_certificate_outlives_its_authority);
    tcase_add_test(tcase, renewal_by_a_wrong_clock_keeps_the_old_validity);
    tcase_add_test(tcase, an_authority_at_its_end_issues_whole_certificates);
    tcase_add_loop_test(tcase, an_intermediate_authority_of_any_kind_serves, 0, 3);
    tcase_add_test(tcase, defects_of_an_owners_authority_are_named);
    tcase_add_test(tcase, requests_are_read_in_both_forms);
    tcase_add_test(tcase, yearly_rollovers_keep_each_anchor_up_to_the_limit);
    tcase_add_test(tcase, an_old_anchor_outlasts_the_renewal_of_the_new_authority);
    tcase_add_test(tcase, an_owners_successor_needs_the_old_name_and_a_new_key);
    tcase_set_timeout(tcase, 30);
    suite_add_tcase(suite, tcase);
    return test_main(suite);
}
