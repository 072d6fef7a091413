/* Reads key files. See keyfile.h. */
#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/provider.h>
#include <openssl/store.h>
#include <openssl/ui.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/os/file.h"
#include "cli/keyfile/keyfile_private.h"
#include "cli/keyfile/pem.h"
#include "crypto/core/der.h"
#include "crypto/key/des.h"
#include "crypto/key/pq.h"
#include "crypto/key/pq_set.h"

static enum qh_err say(char *ret_detail, enum qh_err err, const char *text)
{
    (void)snprintf(ret_detail, KEYFILE_DETAIL_ROOM, "%s", text);
    return err;
}

/* ---- bytes ---- */

static QH_RESULT read_open(int fd, struct secret **ret_content, char *ret_detail)
{
    SECRET_SCOPED struct secret *buffer = NULL;
    struct stat status;
    uint8_t more;
    size_t size;
    enum qh_err err;

    if (fstat(fd, &status) != 0 || S_ISDIR(status.st_mode)) {
        return say(ret_detail, QH_EINVAL, "it is a directory; name the file with the key");
    }
    err = secret_new(KEYFILE_SIZE_MAX, &buffer);
    if (err != QH_OK) {
        return say(ret_detail, err, "no locked memory; raise the limit: `ulimit -l unlimited`");
    }
    if (file_read_full(fd, secret_bytes(buffer), KEYFILE_SIZE_MAX, &size) != QH_OK) {
        return say(ret_detail, QH_EIO, strerror(errno));
    }
    if (size == 0) {
        return say(ret_detail, QH_EINVAL, "the file is empty");
    }
    if (size == KEYFILE_SIZE_MAX && read(fd, &more, 1) != 0) {
        return say(ret_detail, QH_ELIMIT, "a key file may have at most 65,536 bytes");
    }
    return secret_from(secret_view(buffer), size, ret_content);
}

QH_RESULT keyfile_read(const char *path, struct secret **ret_content,
                       char ret_detail[KEYFILE_DETAIL_ROOM])
{
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);
    enum qh_err err;

    if (fd < 0) {
        return say(ret_detail, err_from_errno(errno), strerror(errno));
    }
    err = read_open(fd, ret_content, ret_detail);
    (void)close(fd);
    return err;
}

/* ---- passphrases ---- */

enum qh_err keyfile_say(const struct keyfile_reading *reading, enum qh_err err, const char *text)
{
    return say(reading->detail, err, text);
}

void keyfile_leave(struct keyfile *file, const char *what)
{
    if (file->left_count < KEYFILE_LEFT_MAX) {
        file->left[file->left_count] = what;
    }
    file->left_count++;
}

bool keyfile_passphrase(struct keyfile_reading *reading)
{
    if (!reading->asked) {
        reading->asked = true;
        reading->ask_err = reading->ask(reading->argument, &reading->passphrase, reading->detail);
    }
    return reading->passphrase != NULL;
}

enum qh_err keyfile_wrong_passphrase(const struct keyfile_reading *reading)
{
    if (reading->asked && reading->ask_err != QH_OK) {
        return reading->ask_err; /* the prompt has set the detail */
    }
    if (!reading->old_ciphers) {
        return keyfile_say(
            reading, QH_EPIN,
            "the passphrase is wrong, or the file is protected with an old cipher (RC2 or "
            "DES), which needs the package openssl-provider-legacy");
    }
    return keyfile_say(reading, QH_EPIN,
                       "the passphrase is wrong, or the file is damaged; give the right one with "
                       "--passphrase-file");
}

/* This is a pem_password_cb. OpenSSL calls it for each attempt, but the user is asked only once. */
static int on_ask(char *buffer, int room, int writing, void *context)
{
    struct keyfile_reading *reading = context;
    size_t size;

    (void)writing;
    if (!keyfile_passphrase(reading)) {
        return -1;
    }
    size = secret_size(reading->passphrase);
    if (room < 0 || size > (size_t)room) {
        return -1;
    }
    memcpy(buffer, secret_view(reading->passphrase), size);
    return (int)size;
}

/* ---- OpenSSL's decoders ---- */

static QH_RESULT take_info(struct keyfile_reading *reading, const OSSL_STORE_INFO *info)
{
    switch (OSSL_STORE_INFO_get_type(info)) {
    case OSSL_STORE_INFO_PKEY:
        return keyfile_take_key(reading, OSSL_STORE_INFO_get0_PKEY(info), true, NULL);
    case OSSL_STORE_INFO_PUBKEY:
        return keyfile_take_key(reading, OSSL_STORE_INFO_get0_PUBKEY(info), false, NULL);
    case OSSL_STORE_INFO_CERT:
        return keyfile_take_certificate(reading, OSSL_STORE_INFO_get0_CERT(info));
    case OSSL_STORE_INFO_CRL:
        keyfile_leave(reading->file, "a revocation list");
        return QH_OK;
    default:
        return QH_OK; /* the parameters that precede an EC key */
    }
}

/* Report why the decoders failed. */
static enum qh_err failure(const struct keyfile_reading *reading)
{
    if (reading->asked) {
        return keyfile_wrong_passphrase(reading);
    }
    return keyfile_say(reading, QH_EMALFORMED,
                       "it is damaged, or is not a key or certificate in PEM, DER, PKCS#8 or "
                       "PKCS#12; import a raw secret with --secret aes, generic or des3");
}

static QH_RESULT load_all(OSSL_STORE_CTX *store, struct keyfile_reading *reading)
{
    unsigned found = 0;
    enum qh_err err = QH_OK;

    while (err == QH_OK && !OSSL_STORE_eof(store)) {
        OSSL_STORE_INFO *info = OSSL_STORE_load(store);

        if (info != NULL) {
            found++;
            err = take_info(reading, info);
            OSSL_STORE_INFO_free(info);
        } else if (OSSL_STORE_error(store)) {
            err = failure(reading);
        }
    }
    return err == QH_OK && found == 0 ? failure(reading) : err;
}

/* Detect explicit curve parameters. OpenSSL rejects a key with invalid parameters without saying
 * why. */
static bool has_written_curve(const struct secret *content)
{
    static const uint8_t prime_field[] = {0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x01, 0x01};
    SECRET_SCOPED struct secret *decoded = NULL;
    const struct secret *der = content;

    if (secret_view(content)[0] == '-' && keytext_decode(content, &decoded) == QH_OK) {
        der = decoded;
    }
    return memmem(secret_view(der), secret_size(der), prime_field, sizeof(prime_field)) != NULL;
}

/* Detect a post-quantum key, which an older OpenSSL also rejects without saying why. */
static bool has_unknown_set(const struct secret *content)
{
    static const uint8_t nist[] = {0x06, PQ_OID_SIZE, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04};
    SECRET_SCOPED struct secret *decoded = NULL;
    const struct secret *der = content;
    const uint8_t *at, *end;

    if (key_pq_available()) {
        return false;
    }
    if (secret_view(content)[0] == '-' && keytext_decode(content, &decoded) == QH_OK) {
        der = decoded;
    }
    at = secret_view(der);
    end = at + secret_size(der);
    while ((at = memmem(at, (size_t)(end - at), nist, sizeof(nist))) != NULL &&
           end - at >= 2 + (int)PQ_OID_SIZE) {
        at += 2;
        if (pq_set_of_oid((struct bytes){at, PQ_OID_SIZE}) != NULL) {
            return true;
        }
    }
    return false;
}

static QH_RESULT load(struct keyfile_reading *reading, const struct secret *content)
{
    BIO *bio = BIO_new_mem_buf(secret_view(content), (int)secret_size(content));
    UI_METHOD *method = UI_UTIL_wrap_read_pem_callback(on_ask, 0);
    OSSL_STORE_CTX *store = NULL;
    enum qh_err err = QH_ENOMEM;

    if (bio != NULL && method != NULL) {
        store = OSSL_STORE_attach(bio, "file", NULL, NULL, method, reading, NULL, NULL, NULL);
    }
    if (store != NULL) {
        err = load_all(store, reading);
    }
    if (err == QH_EMALFORMED && has_written_curve(content)) {
        err = keyfile_say(reading, QH_ECURVE, KEYFILE_WRITTEN_CURVE);
    }
    if (err == QH_EMALFORMED && has_unknown_set(content)) {
        err = keyfile_say(reading, QH_EUNSUPPORTED,
                          "it is a post-quantum key, which needs OpenSSL 3.5: run this command on "
                          "Debian 13");
    }
    (void)OSSL_STORE_close(store);
    UI_destroy_method(method);
    (void)BIO_free(bio);
    ERR_clear_error();
    return err;
}

/* ---- what they do not read ---- */

/* PKCS#8 version 2 (RFC 5958) includes the public key, which OpenSSL 3.0 does not expect. Encode
 * the same key without it. Returns QH_ENOTFOUND if @content is something else. */
static QH_RESULT to_version_1(const struct secret *content, struct secret **ret_pkcs8)
{
    static const uint8_t zero = 0;
    SECRET_SCOPED struct secret *room = NULL;
    struct bytes_reader outer, inner;
    struct bytes algorithm, key, version;
    struct der_writer writer;
    size_t mark;
    enum qh_err err;

    bytes_reader_init(&outer, secret_view(content), secret_size(content));
    der_enter(&outer, DER_SEQUENCE, &inner);
    version = der_read_uint(&inner);
    algorithm = der_read(&inner, DER_SEQUENCE);
    key = der_read(&inner, DER_OCTET_STRING);
    if (inner.failed || version.size != 1 || version.base[0] != 1) {
        return QH_ENOTFOUND;
    }
    err = secret_new(secret_size(content), &room);
    if (err != QH_OK) {
        return err;
    }
    der_writer_init(&writer, secret_bytes(room), secret_size(room));
    mark = der_mark(&writer);
    der_write(&writer, DER_OCTET_STRING, key);
    der_write(&writer, DER_SEQUENCE, algorithm);
    der_write(&writer, DER_INTEGER, (struct bytes){&zero, 1});
    der_wrap(&writer, DER_SEQUENCE, mark);
    if (writer.failed) {
        return QH_EMALFORMED;
    }
    return secret_from(der_written(&writer).base, der_written(&writer).size, ret_pkcs8);
}

/* Read a PKCS#7 bundle, in which authorities send certificates to Windows. It has no key. */
static QH_RESULT take_pkcs7(struct keyfile_reading *reading, const PKCS7 *pkcs7)
{
    /* The content of PKCS#7 is optional. */
    const STACK_OF(X509) *list =
        PKCS7_type_is_signed(pkcs7) && pkcs7->d.sign != NULL ? pkcs7->d.sign->cert : NULL;
    enum qh_err err = QH_OK;

    for (int i = 0; i < sk_X509_num(list) && err == QH_OK; i++) {
        err = keyfile_take_certificate(reading, sk_X509_value(list, i));
    }
    return err;
}

/* Recognize the key formats of other programs, and return advice on how to convert them. */
static const char *way_from(struct bytes content)
{
    static const struct {
        const char *begin;
        size_t size;
        const char *way;
    } all[] = {
        {"\xfe\xed\xfe\xed", 4,
         "it is a Java keystore in the old form; convert it: keytool -importkeystore -srckeystore "
         "FILE "
         "-destkeystore FILE.p12 -deststoretype pkcs12"},
        {"\xce\xce\xce\xce", 4,
         "it is a Java keystore (JCEKS); convert it: keytool -importkeystore -srckeystore FILE "
         "-srcstoretype jceks -destkeystore FILE.p12 -deststoretype pkcs12"},
        {"PuTTY-User-Key-File-", 20,
         "it is a key of PuTTY; convert it: puttygen FILE -O private-openssh -o NEW"},
        {"ssh-", 4, "it is a public key of OpenSSH; convert it: ssh-keygen -e -m PKCS8 -f FILE"},
        {"ecdsa-sha2-", 11,
         "it is a public key of OpenSSH; convert it: ssh-keygen -e -m PKCS8 -f FILE"},
        {"\x1e\xf1\xb5\xb0", 4,
         "it is a key in Microsoft's PVK form; convert it: openssl rsa -inform PVK -in FILE -out "
         "NEW"},
        {"{", 1, "it is JSON, perhaps a JSON Web Key; convert it to PEM first"},
    };

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        if (content.size > all[i].size && memcmp(content.base, all[i].begin, all[i].size) == 0) {
            return all[i].way;
        }
    }
    return NULL;
}

static QH_RESULT take_der(struct keyfile_reading *reading, const struct secret *content)
{
    SECRET_SCOPED struct secret *converted = NULL;
    const long size = (long)secret_size(content);
    const uint8_t *at = secret_view(content);
    PKCS12 *pkcs12 = d2i_PKCS12(NULL, &at, size);
    PKCS7 *pkcs7;
    enum qh_err err;

    if (pkcs12 != NULL) {
        err = keyfile_take_pkcs12(reading, pkcs12);
        PKCS12_free(pkcs12);
        return err;
    }
    at = secret_view(content);
    pkcs7 = d2i_PKCS7(NULL, &at, size);
    if (pkcs7 != NULL) {
        err = take_pkcs7(reading, pkcs7);
        PKCS7_free(pkcs7);
        return err;
    }
    err = to_version_1(content, &converted);
    return err == QH_ENOTFOUND ? load(reading, content)
           : err == QH_OK      ? load(reading, converted)
                               : err;
}

/* ---- blocks of text ---- */

/* Describe a PEM block that cannot become an object. Returns NULL for any other label. */
static const char *no_object(const char *label)
{
    static const char *const all[][2] = {
        {"CERTIFICATE REQUEST", "a certificate request"},
        {"NEW CERTIFICATE REQUEST", "a certificate request"},
        {"X509 CRL", "a revocation list"},
        {"DH PARAMETERS", "Diffie-Hellman parameters"},
        {"X9.42 DH PARAMETERS", "Diffie-Hellman parameters"},
        {"DSA PARAMETERS", "DSA parameters"},
        {"PGP PUBLIC KEY BLOCK", "an OpenPGP key"},
        {"PGP PRIVATE KEY BLOCK", "an OpenPGP key"},
        {"OpenVPN Static key V1", "an OpenVPN key"},
    };

    for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        if (strcmp(label, all[i][0]) == 0) {
            return all[i][1];
        }
    }
    return NULL;
}

static bool is_der_of(const char *label)
{
    return strcmp(label, "PRIVATE KEY") == 0 || strcmp(label, "PKCS7") == 0 ||
           strcmp(label, "CMS") == 0 || strcmp(label, "PKCS12") == 0;
}

static QH_RESULT take_block(struct keyfile_reading *reading, const char *label,
                            const struct secret *pem)
{
    SECRET_SCOPED struct secret *content = NULL;
    const char *other = no_object(label);
    bool openssh = strcmp(label, "OPENSSH PRIVATE KEY") == 0;
    enum qh_err err;

    if (other != NULL) {
        keyfile_leave(reading->file, other);
        return QH_OK;
    }
    if (strcmp(label, "EC PARAMETERS") == 0) {
        return QH_OK; /* the key that follows repeats the parameters */
    }
    if (!openssh && !is_der_of(label)) {
        return load(reading, pem);
    }
    err = keytext_decode(pem, &content);
    if (err == QH_EMALFORMED) {
        return failure(reading);
    }
    if (err != QH_OK) {
        return err;
    }
    return openssh ? keyfile_take_openssh(
                         reading, (struct bytes){secret_view(content), secret_size(content)})
                   : take_der(reading, content);
}

static QH_RESULT take_text(struct keyfile_reading *reading, struct keytext *text)
{
    char label[KEYTEXT_LABEL_ROOM];
    enum qh_err err = QH_OK;

    if (text->bare) {
        SECRET_SCOPED struct secret *content = NULL;

        err = keytext_decode(text->text, &content);
        return err == QH_OK ? take_der(reading, content)
                            : (err == QH_EMALFORMED ? failure(reading) : err);
    }
    while (err == QH_OK) {
        SECRET_SCOPED struct secret *pem = NULL;

        err = keytext_next(text, label, &pem);
        if (err == QH_ENOTFOUND) {
            return QH_OK;
        }
        if (err == QH_EMALFORMED) {
            return keyfile_say(reading, err,
                               "a block has no END line: the file is damaged or cut off");
        }
        if (err == QH_OK) {
            err = take_block(reading, label, pem);
        }
    }
    return err;
}

static QH_RESULT take_content(struct keyfile_reading *reading, const struct secret *content)
{
    const char *way = way_from((struct bytes){secret_view(content), secret_size(content)});
    struct keytext text;
    enum qh_err err = keytext_open(content, &text);

    if (err != QH_OK) {
        return err;
    }
    if (text.text != NULL) {
        err = take_text(reading, &text);
    } else if (way != NULL) {
        err = keyfile_say(reading, QH_EMALFORMED, way);
    } else {
        err = take_der(reading, content);
    }
    keytext_close(&text);
    return err;
}

/* ---- the whole ---- */

static QH_RESULT say_empty(const struct keyfile_reading *reading)
{
    const struct keyfile *file = reading->file;

    if (file->left_count == 0) {
        return failure(reading);
    }
    (void)snprintf(reading->detail, KEYFILE_DETAIL_ROOM,
                   "it has neither a key nor a certificate, but %s", file->left[0]);
    return QH_EMALFORMED;
}

/* Load the legacy provider, for files from Windows, Java 8 and OpenSSL 1. It stays loaded, because
 * OpenSSL 3.0 does not unload a provider cleanly. The default provider comes first, because the
 * legacy provider finds MD5 only in a provider that was loaded before it. */
static bool load_old_ciphers(void)
{
    static OSSL_PROVIDER *usual, *old;

    if (usual == NULL) {
        usual = OSSL_PROVIDER_try_load(NULL, "default", 1);
        old = OSSL_PROVIDER_try_load(NULL, "legacy", 1);
    }
    return old != NULL;
}

QH_RESULT keyfile_parse(const struct secret *content, keyfile_ask ask, void *argument,
                        struct keyfile *ret_file, char ret_detail[KEYFILE_DETAIL_ROOM])
{
    struct keyfile_reading reading = {
        .file = ret_file, .ask = ask, .argument = argument, .detail = ret_detail};
    enum qh_err err;

    ret_detail[0] = '\0';
    *ret_file = (struct keyfile){.key_count = 0};
    reading.old_ciphers = load_old_ciphers();
    err = take_content(&reading, content);
    if (err == QH_OK && ret_file->key_count == 0 && ret_file->certificate_count == 0) {
        err = say_empty(&reading);
    }
    ERR_clear_error();
    secret_free(reading.passphrase);
    if (err == QH_OK) {
        keyfile_match_certificates(ret_file);
    } else {
        keyfile_close(ret_file);
    }
    return err;
}

/* A file of 16 bytes has two keys, and the first also serves as the third. Set the parity bits,
 * because many files have random ones. */
static QH_RESULT take_des(const struct secret *content, struct keyfile *file, char *ret_detail)
{
    size_t size = secret_size(content);
    struct secret *key = NULL;
    enum qh_err err;

    if (size != 16 && size != DES_KEY_SIZE) {
        return say(ret_detail, QH_EKEYSIZE,
                   "a key of triple DES is a file of 24 or 16 raw bytes, without a newline");
    }
    err = secret_new(DES_KEY_SIZE, &key);
    if (err != QH_OK) {
        return err;
    }
    memcpy(secret_bytes(key), secret_view(content), size);
    if (size == 16) {
        memcpy(secret_bytes(key) + 16, secret_view(content), 8);
    }
    des_key_set_parity(secret_bytes(key), DES_KEY_SIZE);
    file->keys[0] =
        (struct keyfile_key){.object_class = CKO_SECRET_KEY, .key_type = CKK_DES3, .material = key};
    file->key_count = 1;
    return QH_OK;
}

QH_RESULT keyfile_secret(const struct secret *content, CK_KEY_TYPE key_type,
                         struct keyfile *ret_file, char ret_detail[KEYFILE_DETAIL_ROOM])
{
    size_t size = secret_size(content);

    *ret_file = (struct keyfile){.key_count = 0};
    if (key_type == CKK_AES && size != 16 && size != 24 && size != 32) {
        return say(ret_detail, QH_EKEYSIZE,
                   "an AES key is a file of 16, 24 or 32 raw bytes, without a newline");
    }
    if (key_type == CKK_DES3) {
        return take_des(content, ret_file, ret_detail);
    }
    if (size > KEY_SECRET_SIZE_MAX) {
        return say(ret_detail, QH_EKEYSIZE, "a generic secret is a file of 1 to 4,096 raw bytes");
    }
    ret_file->keys[0] = (struct keyfile_key){.object_class = CKO_SECRET_KEY, .key_type = key_type};
    ret_file->key_count = 1;
    return secret_from(secret_view(content), size, &ret_file->keys[0].material);
}

void keyfile_close(struct keyfile *file)
{
    for (unsigned i = 0; i < file->key_count; i++) {
        secret_free(file->keys[i].material);
        free(file->keys[i].public.block);
    }
    for (unsigned i = 0; i < file->certificate_count; i++) {
        free(file->certificates[i].block);
    }
    *file = (struct keyfile){.key_count = 0};
}
