/* Encodes and decodes files with a sealed TLS key. */
#include "node/disk/sealed_key.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

#define VERSION 1u
#define MAGIC_SIZE 8u
#define ZEROES 7u
#define CLUSTER_SIZE 16u
#define HEADER_SIZE (MAGIC_SIZE + 1u + ZEROES + CLUSTER_SIZE)
#define CHECKSUM_SIZE 16u
#define KEY_CONTEXT "node-tls" /* separates this key from others that are derived from @with */

_Static_assert(HEADER_SIZE + SEAL_OVERHEAD + CHECKSUM_SIZE == SEALED_KEY_OVERHEAD, "the layout");

static const uint8_t magic[MAGIC_SIZE] = {'Q', 'H', 'T', 'L', 'S', 'K', 'E', 'Y'};

static void header_write(const uint8_t cluster[CLUSTER_SIZE], uint8_t ret_header[HEADER_SIZE])
{
    static const uint8_t zeroes[ZEROES];
    struct bytes_writer writer;

    bytes_writer_init(&writer, ret_header, HEADER_SIZE);
    bytes_write_span(&writer, magic, sizeof magic);
    bytes_write_u8(&writer, VERSION);
    bytes_write_span(&writer, zeroes, sizeof zeroes);
    bytes_write_span(&writer, cluster, CLUSTER_SIZE);
    QH_ASSERT(writer.size == HEADER_SIZE);
}

static void checksum(struct bytes content, uint8_t ret_sum[CHECKSUM_SIZE])
{
    QH_ASSERT(crypto_generichash(ret_sum, CHECKSUM_SIZE, content.base, content.size, NULL, 0) == 0);
}

QH_RESULT sealed_key_write(const struct secret *with, const uint8_t cluster[CLUSTER_SIZE],
                           const struct secret *key, struct buffer *ret_file)
{
    SECRET_SCOPED struct secret *derived = NULL;
    size_t size = secret_size(key) + SEALED_KEY_OVERHEAD;
    struct seal_place place;
    size_t sealed_size;
    uint8_t *base;
    enum qh_err err = seal_derive(with, KEY_CONTEXT, 0, &derived);

    if (err != QH_OK) {
        return err;
    }
    base = malloc(size);
    if (base == NULL) {
        return QH_ENOMEM;
    }
    header_write(cluster, base);
    place = (struct seal_place){cluster, {base, HEADER_SIZE}, 0};
    QH_ASSERT(seal_close(derived, &place, (struct bytes){secret_view(key), secret_size(key)},
                         base + HEADER_SIZE, size - HEADER_SIZE - CHECKSUM_SIZE,
                         &sealed_size) == QH_OK);
    QH_ASSERT(HEADER_SIZE + sealed_size + CHECKSUM_SIZE == size);
    checksum((struct bytes){base, size - CHECKSUM_SIZE}, base + size - CHECKSUM_SIZE);
    *ret_file = (struct buffer){base, size};
    return QH_OK;
}

/* The version is checked first, because another version may have its checksum elsewhere. */
QH_RESULT sealed_key_check(struct bytes file, const uint8_t cluster[CLUSTER_SIZE])
{
    uint8_t expected[HEADER_SIZE], sum[CHECKSUM_SIZE];

    if (file.size <= MAGIC_SIZE || memcmp(file.base, magic, MAGIC_SIZE) != 0) {
        return QH_EMALFORMED;
    }
    if (file.base[MAGIC_SIZE] != VERSION) {
        return QH_EVERSION;
    }
    if (file.size <= SEALED_KEY_OVERHEAD) {
        return QH_EMALFORMED;
    }
    checksum((struct bytes){file.base, file.size - CHECKSUM_SIZE}, sum);
    header_write(cluster, expected);
    if (memcmp(sum, file.base + file.size - CHECKSUM_SIZE, sizeof sum) != 0 ||
        memcmp(expected, file.base, HEADER_SIZE) != 0) {
        return QH_ECORRUPT;
    }
    return QH_OK;
}

QH_RESULT sealed_key_open(const struct secret *with, const uint8_t cluster[CLUSTER_SIZE],
                          struct bytes file, struct secret **ret_key)
{
    SECRET_SCOPED struct secret *derived = NULL;
    struct seal_place place = {cluster, {file.base, HEADER_SIZE}, 0};
    enum qh_err err = sealed_key_check(file, cluster);

    if (err == QH_OK) {
        err = seal_derive(with, KEY_CONTEXT, 0, &derived);
    }
    if (err != QH_OK) {
        return err;
    }
    err = seal_open_secret(
        derived, &place,
        (struct bytes){file.base + HEADER_SIZE, file.size - HEADER_SIZE - CHECKSUM_SIZE}, ret_key);
    /* The checksum was correct, so a failure to decrypt means that @with is the wrong key. */
    return err == QH_ECORRUPT ? QH_EPIN : err;
}
