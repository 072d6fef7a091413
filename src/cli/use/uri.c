/* `quadhsm key uri`: the PEM file from which pkcs11-provider takes the URI of a key (RFC 7512). */
#include <openssl/asn1.h>
#include <sodium.h>
#include <string.h>

#include "base/cryptoki.h"
#include "base/os/file.h"
#include "base/text.h"
#include "cli/use/use.h"
#include "cli/use/usekey.h"

/* The provider's decoder wants this label, and a SEQUENCE of this VisibleString and the URI as a
 * UTF8String. */
#define PEM_LABEL "PKCS#11 PROVIDER URI"
#define DESCRIPTION "PKCS#11 Provider URI v1.0"

#define URI_ROOM 2048u
#define DER_ROOM (URI_ROOM + 64u)
#define PEM_ROOM ((uint64_t)2 * DER_ROOM)

const struct option_spec use_uri_options[] = {USE_OPT_OUT("the URI"), OPT_END};

static void add_attribute(struct text *uri, const char *name, struct bytes value, bool is_text)
{
    text_add(uri, "%s=", name);
    for (size_t i = 0; i < value.size; i++) {
        uint8_t byte = value.base[i];
        bool unreserved = (byte >= 'a' && byte <= 'z') || (byte >= 'A' && byte <= 'Z') ||
                          (byte >= '0' && byte <= '9') ||
                          (byte != 0 && strchr("-._~", byte) != NULL);

        if (is_text && unreserved) {
            text_add(uri, "%c", byte);
        } else {
            text_add(uri, "%%%02X", byte);
        }
    }
    text_add(uri, ";");
}

static void add_term(const struct usekey *key, uint64_t type, struct attrlist *query,
                     struct text *uri)
{
    struct bytes value = attribute_bytes(key->hidden, type);

    if (value.size > 0) {
        attrlist_add_bytes(query, type, value);
        add_attribute(uri, type == CKA_ID ? "id" : "object", value, type != CKA_ID);
    }
}

/* A rotation moves the label to a key that the certificate does not fit, and a later key may get
 * the same id. So the URI has both. Nodes find a version by its id and a former label. */
static int write_uri(const struct usekey *key, char ret_uri[URI_ROOM])
{
    struct text uri = text_begin(ret_uri, URI_ROOM, "");
    struct attrlist query = {.count = 0};
    OBJECTS_SCOPED struct objects found = {0};
    int status;

    if (key->hidden == NULL || !attrlist_class_is(key->hidden, CKO_PRIVATE_KEY)) {
        return usekey_fail(key, QH_EKEYTYPE, "the file is for a private key; name a key pair");
    }
    attrlist_add_number(&query, CKA_CLASS, CKO_PRIVATE_KEY);
    text_add(&uri, "pkcs11:");
    add_attribute(&uri, "token", text_bytes(options_text(&key->cli->options, "partition")), true);
    add_term(key, CKA_ID, &query, &uri);
    add_term(key, CKA_LABEL, &query, &uri);
    text_add(&uri, "type=private");
    status = keyfind_query(key->cli, key->token, &query, key->name, &found);
    if (status == EXIT_DONE &&
        (query.count == 1 || found.count != 1 ||
         memcmp(found.list[0]->id, key->hidden->id, QUADHSM_OBJECT_ID_SIZE) != 0)) {
        status = usekey_fail(key, QH_EINVAL,
                             "a URI with its id and label would not find only this key; make a key "
                             "with an id of its own");
    }
    if (status == EXIT_DONE && strlen(ret_uri) == URI_ROOM - 1) {
        status = usekey_fail(
            key, QH_EINVAL,
            "its id and label exceed a URI of 2046 bytes; make a key with shorter ones");
    }
    return status;
}

static void put_text(unsigned char **next, int tag, struct bytes text)
{
    ASN1_put_object(next, 0, (int)text.size, tag, V_ASN1_UNIVERSAL);
    memcpy(*next, text.base, text.size);
    *next += text.size;
}

static struct bytes encode(const char *uri, unsigned char der[DER_ROOM])
{
    int size = ASN1_object_size(0, (int)strlen(DESCRIPTION), V_ASN1_VISIBLESTRING) +
               ASN1_object_size(0, (int)strlen(uri), V_ASN1_UTF8STRING);
    unsigned char *next = der;

    ASN1_put_object(&next, 1, size, V_ASN1_SEQUENCE, V_ASN1_UNIVERSAL);
    put_text(&next, V_ASN1_VISIBLESTRING, text_bytes(DESCRIPTION));
    put_text(&next, V_ASN1_UTF8STRING, text_bytes(uri));
    return (struct bytes){der, (size_t)(next - der)};
}

static bool is_one_block(struct bytes file)
{
    static const char begin[] = "-----BEGIN " PEM_LABEL "-----";
    static const char end[] = "-----END " PEM_LABEL "-----";
    const uint8_t *found = memmem(file.base, file.size, end, strlen(end));

    return found != NULL && file.size > strlen(begin) &&
           memcmp(file.base, begin, strlen(begin)) == 0 &&
           (size_t)(found - file.base) + strlen(end) + strlen("\r\n") >= file.size;
}

/* The file goes where a server's private key has been, and that may be the key's only copy. */
static int check_replaceable(struct cli *cli, const struct data_out *out)
{
    SCOPED(buffer_free) struct buffer old = {0};
    enum qh_err err = out->target != NULL ? file_read(out->target, PEM_ROOM, &old) : QH_ENOTFOUND;
    bool is_replaceable = err == QH_ENOTFOUND || (err == QH_OK && old.size == 0);

    if (err == QH_OK && old.size > 0) {
        is_replaceable = is_one_block(buffer_bytes(old));
        sodium_memzero(old.base, old.size);
    }
    if (is_replaceable) {
        return EXIT_DONE;
    }
    return output_fail(&cli->output, QH_EEXIST,
                       "the file is not just a URI, and may hold a private key; move it away first",
                       "writing %s", out->path);
}

int use_run_uri(struct cli *cli)
{
    SCOPED(usekey_close) struct usekey key = {.cli = NULL};
    SCOPED(data_out_close) struct data_out out = {.file = {.fd = -1}, .fd = -1};
    unsigned char der[DER_ROOM];
    char uri[URI_ROOM] = "";
    int status = data_out_open(cli, DATA_TEXT, &out);

    if (status == EXIT_DONE) {
        status = check_replaceable(cli, &out);
    }
    if (status == EXIT_DONE) {
        status = usekey_open(cli, 0, &key);
    }
    if (status == EXIT_DONE) {
        status = write_uri(&key, uri);
    }
    if (status == EXIT_DONE) {
        status = data_out_pem(&out, PEM_LABEL, encode(uri, der));
    }
    if (status == EXIT_DONE) {
        json_t *result = usekey_json(&key);

        (void)json_object_set_new(result, "uri", json_string(uri));
        status = data_out_commit(&out, result, "pem");
    }
    if (status == EXIT_DONE && out.path != NULL) {
        output_say(&cli->output, "%s has the URI %s", out.path, uri);
    }
    return status;
}
