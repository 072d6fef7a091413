/* Uses the client library as an application does, with quadhsm.h and nothing else of the project. A
 * scenario builds this as C99 and as C++, and runs both.
 *
 *   library PARTITION PIN
 *
 * makes keys and uses them with the mechanisms that the header prepares. */
#include <quadhsm.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static struct quadhsm_token *token;
static const char message[] = "to be signed or encrypted";

static void expect(int error, int expected, const char *what)
{
    if (error != expected) {
        fprintf(stderr, "%s: %d (%s. %s)\n", what, error, quadhsm_error_message(error),
                quadhsm_error_detail());
        exit(EXIT_FAILURE);
    }
}

static void expect_true(bool holds, const char *what)
{
    expect(holds ? QUADHSM_OK : QUADHSM_EINVAL, QUADHSM_OK, what);
}

static void make_pair(uint64_t type, struct quadhsm_attribute parameter, const char *label)
{
    const struct quadhsm_mechanism mechanism = quadhsm_mechanism_of(type);
    const struct quadhsm_attribute public_key[] = {
        quadhsm_flag(QUADHSM_CKA_TOKEN, true),
        quadhsm_text(QUADHSM_CKA_LABEL, label),
        parameter,
    };
    const struct quadhsm_attribute private_key[] = {
        quadhsm_flag(QUADHSM_CKA_TOKEN, true),
        quadhsm_text(QUADHSM_CKA_LABEL, label),
    };
    struct quadhsm_object *made[2];

    expect(quadhsm_generate_pair(token, &mechanism, public_key, COUNT(public_key), private_key,
                                 COUNT(private_key), &made[0], &made[1]),
           QUADHSM_OK, label);
    quadhsm_object_free(made[0]);
    quadhsm_object_free(made[1]);
}

static struct quadhsm_object *find(uint64_t object_class, const char *label)
{
    struct quadhsm_object *key = NULL;

    expect(quadhsm_find_key(token, object_class, label, &key), QUADHSM_OK, label);
    return key;
}

static void sign_and_verify(const char *label, struct quadhsm_mechanism mechanism)
{
    struct quadhsm_object *private_key = find(QUADHSM_CKO_PRIVATE_KEY, label);
    struct quadhsm_object *public_key = find(QUADHSM_CKO_PUBLIC_KEY, label);
    unsigned char signature[512];
    size_t size = 0;

    expect(quadhsm_sign(token, private_key, &mechanism, message, sizeof message, signature,
                        sizeof signature, &size),
           QUADHSM_OK, "signing");
    expect(quadhsm_verify(token, public_key, &mechanism, message, sizeof message, signature, size),
           QUADHSM_OK, "verifying");
    signature[0] ^= 1;
    expect(quadhsm_verify(token, public_key, &mechanism, message, sizeof message, signature, size),
           QUADHSM_ESIGNATURE, "verifying a changed signature");
    quadhsm_object_free(private_key);
    quadhsm_object_free(public_key);
}

static void seal_and_open(struct quadhsm_object *sealing, struct quadhsm_object *opening,
                          struct quadhsm_mechanism mechanism)
{
    unsigned char sealed[512];
    unsigned char opened[512];
    size_t sealed_size = 0;
    size_t size = 0;

    expect(quadhsm_encrypt(token, sealing, &mechanism, message, sizeof message, sealed,
                           sizeof sealed, &sealed_size),
           QUADHSM_OK, "encrypting");
    expect(quadhsm_decrypt(token, opening, &mechanism, sealed, sealed_size, opened, sizeof opened,
                           &size),
           QUADHSM_OK, "decrypting");
    expect_true(size == sizeof message && memcmp(opened, message, size) == 0, "the same text");
}

static void use_rsa(void)
{
    struct quadhsm_object *private_key;
    struct quadhsm_object *public_key;
    uint64_t bits = 0;

    make_pair(QUADHSM_CKM_RSA_PKCS_KEY_PAIR_GEN, quadhsm_number(QUADHSM_CKA_MODULUS_BITS, 2048),
              "rsa");
    sign_and_verify("rsa", quadhsm_mechanism_of(QUADHSM_CKM_SHA256_RSA_PKCS));
    sign_and_verify("rsa", quadhsm_mechanism_pss(QUADHSM_CKM_SHA256));
    sign_and_verify("rsa", quadhsm_mechanism_pss(QUADHSM_CKM_SHA512));
    private_key = find(QUADHSM_CKO_PRIVATE_KEY, "rsa");
    public_key = find(QUADHSM_CKO_PUBLIC_KEY, "rsa");
    seal_and_open(public_key, private_key, quadhsm_mechanism_oaep(QUADHSM_CKM_SHA256));
    expect_true(quadhsm_object_number(public_key, QUADHSM_CKA_MODULUS_BITS, &bits) && bits == 2048,
                "the number of bits");
    expect_true(!quadhsm_object_number(public_key, QUADHSM_CKA_LABEL, &bits),
                "a label is no number");
    expect_true(quadhsm_object_flag(private_key, QUADHSM_CKA_SENSITIVE), "the key is sensitive");
    expect_true(!quadhsm_object_flag(private_key, QUADHSM_CKA_EXTRACTABLE), "and stays");
    quadhsm_object_free(private_key);
    quadhsm_object_free(public_key);
}

static void use_aes(struct quadhsm *handle)
{
    const struct quadhsm_mechanism generate = quadhsm_mechanism_of(QUADHSM_CKM_AES_KEY_GEN);
    const struct quadhsm_attribute attributes[] = {
        quadhsm_number(QUADHSM_CKA_VALUE_LEN, 32),
        quadhsm_flag(QUADHSM_CKA_TOKEN, true),
        quadhsm_text(QUADHSM_CKA_LABEL, "aes"),
    };
    struct quadhsm_object *key;
    unsigned char iv[12];

    expect(quadhsm_generate(token, &generate, attributes, COUNT(attributes), &key), QUADHSM_OK,
           "making an AES key");
    expect(quadhsm_random(handle, iv, sizeof iv), QUADHSM_OK, "random bytes");
    seal_and_open(key, key, quadhsm_mechanism_gcm(iv, sizeof iv, "head", 4));
    quadhsm_object_free(key);
}

static void use_curves(void)
{
    struct quadhsm_object *key;

    make_pair(QUADHSM_CKM_EC_KEY_PAIR_GEN, quadhsm_curve("P-256"), "ec");
    sign_and_verify("ec", quadhsm_mechanism_of(QUADHSM_CKM_ECDSA_SHA256));
    make_pair(QUADHSM_CKM_EC_EDWARDS_KEY_PAIR_GEN, quadhsm_curve("ed25519"), "ed");
    sign_and_verify("ed", quadhsm_mechanism_of(QUADHSM_CKM_EDDSA));
    expect(quadhsm_find_key(token, QUADHSM_CKO_SECRET_KEY, "ec", &key), QUADHSM_ENOTFOUND,
           "a secret key of this name");
    expect_true(strstr(quadhsm_error_detail(), "no secret key") != NULL, "the error says so");
    make_pair(QUADHSM_CKM_EC_KEY_PAIR_GEN, quadhsm_curve("P-384"), "ec");
    expect(quadhsm_find_key(token, QUADHSM_CKO_PRIVATE_KEY, "ec", &key), QUADHSM_EINVAL,
           "two keys of one name");
    expect_true(strstr(quadhsm_error_detail(), "more than one") != NULL, "the error says so");
}

int main(int argc, char **argv)
{
    struct quadhsm *handle = NULL;

    if (argc != 3) {
        fprintf(stderr, "usage: library PARTITION PIN\n");
        return 2;
    }
    expect(quadhsm_open(NULL, &handle), QUADHSM_OK, "opening");
    expect(quadhsm_token_open_name(handle, argv[1], &token), QUADHSM_OK, argv[1]);
    expect(quadhsm_login(token, QUADHSM_CO, argv[2], strlen(argv[2])), QUADHSM_OK, "logging in");
    use_curves();
    use_rsa();
    use_aes(handle);
    quadhsm_token_close(token);
    quadhsm_close(handle);
    printf("all is well\n");
    return EXIT_SUCCESS;
}
