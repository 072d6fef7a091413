/* Signs a file with a P-256 key of a Quadhsm cluster, and keeps a receipt that proves it.
 *
 *   cc -o receipt receipt.c $(pkg-config --cflags --libs quadhsm)
 *   QUADHSM_PIN=... ./receipt PARTITION LABEL contract.pdf
 *   quadhsm audit receipt contract.pdf.receipt --public-key KEY --data contract.pdf
 *
 * Writes contract.pdf.signature and contract.pdf.receipt. The file has at most 1 MiB. */
#include <quadhsm.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static int fail(const char *what)
{
    fprintf(stderr, "%s: %s\n", what, quadhsm_error_detail());
    return EXIT_FAILURE;
}

static int write_file(const char *path, const char *suffix, const void *base, size_t size)
{
    char name[4096];
    FILE *file;

    snprintf(name, sizeof name, "%s.%s", path, suffix);
    file = fopen(name, "wb");
    if (file == NULL || fwrite(base, 1, size, file) != size || fclose(file) != 0) {
        perror(name);
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}

static int sign(struct quadhsm_token *token, const char *label, const char *path)
{
    static unsigned char data[1048576];
    const struct quadhsm_mechanism ecdsa = quadhsm_mechanism_of(QUADHSM_CKM_ECDSA_SHA256);
    struct quadhsm_object *key;
    unsigned char signature[64];
    void *receipt;
    size_t size, signature_size, receipt_size;
    int status;
    FILE *file = fopen(path, "rb");

    if (file == NULL) {
        perror(path);
        return EXIT_FAILURE;
    }
    size = fread(data, 1, sizeof data, file);
    fclose(file);
    if (quadhsm_find_key(token, QUADHSM_CKO_PRIVATE_KEY, label, &key) != QUADHSM_OK) {
        return fail(label);
    }
    quadhsm_want_receipt();
    if (quadhsm_sign(token, key, &ecdsa, data, size, signature, sizeof signature,
                     &signature_size) != QUADHSM_OK ||
        quadhsm_take_receipt(&receipt, &receipt_size) != QUADHSM_OK) {
        quadhsm_object_free(key);
        return fail("signing");
    }
    quadhsm_object_free(key);
    status = write_file(path, "signature", signature, signature_size);
    if (status == EXIT_SUCCESS) {
        status = write_file(path, "receipt", receipt, receipt_size);
    }
    quadhsm_free(receipt);
    return status;
}

int main(int argc, char **argv)
{
    const char *pin = getenv("QUADHSM_PIN");
    struct quadhsm *handle = NULL;
    struct quadhsm_token *token = NULL;
    int status;

    if (argc != 4 || pin == NULL) {
        fprintf(stderr, "usage: QUADHSM_PIN=... %s PARTITION LABEL FILE\n", argv[0]);
        return EXIT_FAILURE;
    }
    if (quadhsm_open(NULL, &handle) != QUADHSM_OK ||
        quadhsm_token_open_name(handle, argv[1], &token) != QUADHSM_OK ||
        quadhsm_login(token, QUADHSM_CU, pin, strlen(pin)) != QUADHSM_OK) {
        status = fail("opening the partition");
    } else {
        status = sign(token, argv[2], argv[3]);
    }
    quadhsm_token_close(token); /* NULL is allowed, here and below */
    quadhsm_close(handle);
    return status;
}
