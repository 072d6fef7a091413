/* Parses subjects and alternative names. See subject.h. */
#include "cli/use/subject.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "base/utf8.h"

#define EXAMPLE "write it like /O=Example/CN=www.example.com"

__attribute__((format(printf, 2, 3))) static enum qh_err refuse(char *ret_problem,
                                                                const char *format, ...)
{
    TEXT_FORMAT(ret_problem, SUBJECT_PROBLEM_ROOM, format);
    return QH_EINVAL;
}

/* ---- the subject ---- */

struct word {
    char text[SUBJECT_LENGTH_MAX + 1];
    size_t length;
};

/* Read the character after a backslash at *@at, and leave *@at at its last byte. */
static char unescape(const char **at, bool printed)
{
    const char *next = ++*at;

    if (printed && isxdigit((unsigned char)next[0]) && isxdigit((unsigned char)next[1])) {
        ++*at;
        return (char)(OPENSSL_hexchar2int((unsigned char)next[0]) * 16 +
                      OPENSSL_hexchar2int((unsigned char)next[1]));
    }
    return *next;
}

/* Read up to one of the characters in @stops, and return its place. Returns NULL if a quote or a
 * backslash is left open. Blanks around a word do not count in the @printed form. */
static const char *read_word(const char *at, const char *stops, bool printed, struct word *word)
{
    bool quoted = false;
    size_t length = 0;

    word->length = 0;
    for (at += printed ? strspn(at, " ") : 0; *at != '\0' && (quoted || strchr(stops, *at) == NULL);
         at++) {
        bool blank = printed && !quoted && *at == ' ';

        if (*at == '\\' && at[1] == '\0') {
            return NULL;
        }
        if (printed && *at == '"') {
            quoted = !quoted;
            continue;
        }
        word->text[length] = *at;
        if (*at == '\\') {
            word->text[length] = unescape(&at, printed);
        }
        length++;
        word->length = blank ? word->length : length;
    }
    word->text[word->length] = '\0';
    return quoted ? NULL : at;
}

static QH_RESULT add_part(X509_NAME *name, const struct word *type, const struct word *value,
                          bool joined, char *ret_problem)
{
    ASN1_OBJECT *object = strlen(type->text) == type->length ? OBJ_txt2obj(type->text, 0) : NULL;
    enum qh_err err = QH_OK;

    if (object == NULL) {
        return refuse(ret_problem,
                      "the subject has the unknown attribute \"%.60s\"; write C, ST, L, O, OU, CN, "
                      "another name that OpenSSL knows, or an OID",
                      type->text);
    }
    if (!utf8_is_text(value->text, value->length)) {
        err = refuse(
            ret_problem,
            "%.60s in the subject has a control character or is not UTF-8; write it in UTF-8",
            type->text);
    } else if (value->length == 0 ||
               X509_NAME_add_entry_by_OBJ(name, object, MBSTRING_UTF8, (const uint8_t *)value->text,
                                          (int)value->length, -1, joined ? -1 : 0) != 1) {
        err = refuse(ret_problem,
                     "%.60s in the subject is empty, has a wrong length or has a character that it "
                     "does not allow; give C 2 letters, and CN, O and OU 1 to 64 characters",
                     type->text);
    }
    ASN1_OBJECT_free(object);
    return err;
}

static QH_RESULT add_parts(X509_NAME *name, const char *text, char *ret_problem)
{
    bool printed = text[0] != '/';
    const char *at = printed ? text : text + 1;
    struct word type, value;
    enum qh_err err = QH_OK;
    bool joined = false;

    do {
        at = read_word(at, printed ? "=,+" : "=/+", printed, &type);
        if (at == NULL || *at != '=') {
            return refuse(ret_problem, "a part of the subject is not TYPE=VALUE; " EXAMPLE
                                       ", with a backslash before a separator in a value");
        }
        at = read_word(at + 1, printed ? ",+" : "/+", printed, &value);
        if (at == NULL) {
            return refuse(ret_problem,
                          "the subject ends inside quotes or with a backslash; " EXAMPLE);
        }
        err = add_part(name, &type, &value, joined, ret_problem);
        joined = *at == '+';
        at += *at != '\0';
    } while (err == QH_OK && (*at != '\0' || joined));
    return err;
}

QH_RESULT subject_parse(const char *text, X509_NAME **ret_name,
                        char ret_problem[SUBJECT_PROBLEM_ROOM])
{
    X509_NAME *name;
    enum qh_err err;

    if (strlen(text) > SUBJECT_LENGTH_MAX) {
        return refuse(ret_problem, "the subject has more than %u bytes; shorten it",
                      SUBJECT_LENGTH_MAX);
    }
    name = X509_NAME_new();
    err = name != NULL ? add_parts(name, text, ret_problem) : QH_ENOMEM;
    if (err != QH_OK) {
        X509_NAME_free(name);
        return err;
    }
    *ret_name = name;
    return QH_OK;
}

/* ---- alternative names ---- */

static const struct {
    const char *prefix;
    int type;
} name_types[] = {{"DNS:", GEN_DNS}, {"IP:", GEN_IPADD}, {"email:", GEN_EMAIL}, {"URI:", GEN_URI}};

static bool is_address(const char *text)
{
    ASN1_OCTET_STRING *address = a2i_IPADDRESS(text);

    ASN1_OCTET_STRING_free(address);
    return address != NULL;
}

/* Return the type of the name at *@text, and move *@text past its prefix. */
static int read_type(const char **text)
{
    for (size_t i = 0; i < sizeof(name_types) / sizeof(name_types[0]); i++) {
        size_t length = strlen(name_types[i].prefix);

        if (strncasecmp(*text, name_types[i].prefix, length) == 0) {
            *text += length;
            return name_types[i].type;
        }
    }
    if (strstr(*text, "://") != NULL) {
        return GEN_URI;
    }
    if (is_address(*text) || (*text)[strspn(*text, "0123456789.")] == '\0') {
        return GEN_IPADD; /* also a mistyped one */
    }
    return strchr(*text, '@') != NULL ? GEN_EMAIL : GEN_DNS;
}

/* OpenSSL checks only addresses, and would put any other text into a certificate. */
static bool is_valid(int type, const char *text)
{
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
        if (*at <= ' ' || *at > '~' ||
            (type == GEN_DNS && !isalnum(*at) && strchr("-._*", *at) == NULL)) {
            return false;
        }
    }
    /* A colon before the @ would be a prefix that is not supported. */
    return text[0] != '\0' && (type != GEN_EMAIL || text[strcspn(text, ":@")] == '@') &&
           (type != GEN_URI || strchr(text, ':') != NULL);
}

static QH_RESULT add_name(const char *text, GENERAL_NAMES *names, char *ret_problem)
{
    const char *value = text;
    int type = read_type(&value);
    GENERAL_NAME *name =
        is_valid(type, value) ? a2i_GENERAL_NAME(NULL, NULL, NULL, type, value, 0) : NULL;

    if (name == NULL) {
        return refuse(ret_problem,
                      "\"%.100s\" is not an alternative name; write DNS:NAME, IP:ADDRESS, "
                      "email:ADDRESS or URI:URI in ASCII, and an international domain as xn--...",
                      text);
    }
    if (sk_GENERAL_NAME_push(names, name) <= 0) {
        GENERAL_NAME_free(name);
        return QH_ENOMEM;
    }
    return QH_OK;
}

QH_RESULT subject_add_names(const char *text, GENERAL_NAMES *names,
                            char ret_problem[SUBJECT_PROBLEM_ROOM])
{
    char name[SUBJECT_LENGTH_MAX + 1];
    enum qh_err err = QH_OK;

    do {
        size_t length;

        text += strspn(text, " ");
        length = strcspn(text, ",");
        if (length > SUBJECT_LENGTH_MAX) {
            return refuse(ret_problem, "an alternative name has more than %u bytes; shorten it",
                          SUBJECT_LENGTH_MAX);
        }
        memcpy(name, text, length);
        name[length] = '\0';
        err = add_name(name, names, ret_problem);
        text += length;
    } while (err == QH_OK && *text++ == ',');
    return err;
}
