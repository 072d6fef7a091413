/* Caches the nodes' addresses in a file, for when those in the configuration are outdated. */
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/os/file.h"
#include "client/cluster/endpoints.h"
#include "client/core/notice.h"
#include "wire/frame.h"

#define MAGIC "QHENDP1\n"
#define MAGIC_SIZE 8u
#define SUM_SIZE 16u
#define HEAD_SIZE (MAGIC_SIZE + SUM_SIZE)
#define ORIGIN_FIELD 1000u
#define USUAL_NAME "endpoints" /* begins the cache's name in enrolled folders and in examples */

static void sum(const uint8_t *body, size_t size, uint8_t ret_sum[SUM_SIZE])
{
    (void)crypto_generichash(ret_sum, SUM_SIZE, body, size, NULL, 0);
}

QH_RESULT endpoints_file_decode(struct bytes file, Quadhsm__EndpointList **ret_list)
{
    uint8_t expected[SUM_SIZE];
    ProtobufCMessage *message;
    Quadhsm__EndpointList *list;
    enum qh_err err;

    if (file.size <= HEAD_SIZE || file.size > ENDPOINTS_FILE_SIZE_MAX ||
        memcmp(file.base, MAGIC, MAGIC_SIZE) != 0) {
        return QH_EMALFORMED;
    }
    sum(file.base + HEAD_SIZE, file.size - HEAD_SIZE, expected);
    if (memcmp(expected, file.base + MAGIC_SIZE, SUM_SIZE) != 0) {
        return QH_EMALFORMED;
    }
    err = wire_unpack(&quadhsm__endpoint_list__descriptor,
                      (struct bytes){.base = file.base + HEAD_SIZE, .size = file.size - HEAD_SIZE},
                      &message);
    if (err != QH_OK) {
        return err;
    }
    list = (Quadhsm__EndpointList *)message;
    err = endpoints_check(list);
    if (err != QH_OK) {
        wire_message_free(message);
        return err;
    }
    *ret_list = list;
    return QH_OK;
}

static QH_RESULT read_list(const char *path, Quadhsm__EndpointList **ret_list)
{
    SCOPED(buffer_free) struct buffer file = {0};
    enum qh_err err = file_read(path, ENDPOINTS_FILE_SIZE_MAX, &file);

    if (err != QH_OK) {
        return err == QH_ELIMIT ? QH_EMALFORMED : err == QH_ENOTFOUND ? err : QH_EIO;
    }
    return endpoints_file_decode(buffer_bytes(file), ret_list);
}

struct seeds endpoints_file_origin(const Quadhsm__EndpointList *list)
{
    struct seeds origin = {.count = 0};

    for (unsigned i = 0; i < list->base.n_unknown_fields; i++) {
        const ProtobufCMessageUnknownField *field = &list->base.unknown_fields[i];

        if (field->tag == ORIGIN_FIELD && field->wire_type == PROTOBUF_C_WIRE_TYPE_64BIT &&
            origin.count < CLIENT_CONFIG_ENDPOINTS_MAX) {
            memcpy(origin.digests[origin.count++], field->data, SEEDS_DIGEST_SIZE);
        }
    }
    return origin;
}

bool endpoints_file_is_foreign(const char *path, const struct seeds *seeds)
{
    MESSAGE_SCOPED Quadhsm__EndpointList *list = NULL;
    struct seeds origin;

    if (read_list(path, &list) != QH_OK) {
        return false;
    }
    origin = endpoints_file_origin(list);
    return seeds_are_disjoint(&origin, seeds);
}

static bool is_part_of(const Quadhsm__EndpointList *part, const Quadhsm__EndpointList *whole)
{
    struct seeds of_part = endpoints_file_origin(part), of_whole = endpoints_file_origin(whole);

    return whole->endpoints_revision == part->endpoints_revision &&
           memcmp(whole->cluster.data, part->cluster.data, CLUSTER_ID_SIZE) == 0 &&
           seeds_equal(&of_part, &of_whole);
}

/* Returns NULL without memory. Owns: free(). */
static char *whole_path(const char *path)
{
    char *whole;

    return asprintf(&whole, "%s" ENDPOINTS_FILE_WHOLE_SUFFIX, path) < 0 ? NULL : whole;
}

/* Returns the whole list in place of @part, which may have been cut, or else @part. */
static Quadhsm__EndpointList *complete(const char *path, Quadhsm__EndpointList *part)
{
    MEMORY_SCOPED char *name = whole_path(path);
    Quadhsm__EndpointList *whole;
    enum qh_err err = name != NULL ? read_list(name, &whole) : QH_ENOMEM;

    if (err == QH_OK && is_part_of(part, whole)) {
        wire_message_free(&part->base);
        return whole;
    }
    if (err == QH_OK) {
        wire_message_free(&whole->base);
    }
    part->endpoints_revision = 0;
    return part;
}

QH_RESULT endpoints_file_read(const char *path, Quadhsm__EndpointList **ret_list)
{
    Quadhsm__EndpointList *list;
    enum qh_err err = read_list(path, &list);

    if (err == QH_OK) {
        *ret_list = list->n_endpoints == RELEASED_NODES_MAX ? complete(path, list) : list;
    }
    return err;
}

/* ---- what may be replaced ---- */

/* A list that is cut or damaged still begins with the magic, or with a part of it. */
static bool begins_like_list(struct bytes file)
{
    return memcmp(file.base, MAGIC, file.size < MAGIC_SIZE ? file.size : MAGIC_SIZE) == 0;
}

/* Each line of base/resolver.h's text has a host name, and then addresses. */
static bool begins_like_addresses(struct bytes file)
{
    char line[CONFIG_HOST_LENGTH_MAX + SOCKET_ADDRESS_TEXT_ROOM + 2] = "";
    struct socket_address address;
    char *second;

    memcpy(line, file.base, file.size < sizeof line ? file.size : sizeof line - 1);
    second = line + strcspn(line, " \n");
    if (*second++ != ' ') {
        return false;
    }
    second[strcspn(second, " \n")] = '\0';
    return socket_address_parse(second, 0, &address);
}

static bool has_usual_name(const char *path)
{
    return strncmp(path + file_name_offset(path), USUAL_NAME, strlen(USUAL_NAME)) == 0;
}

QH_RESULT endpoints_file_may_replace(const char *path, enum endpoints_file_kind kind)
{
    bool list = kind == ENDPOINTS_FILE_LIST, ours;
    SCOPED(buffer_free) struct buffer file = {0};

    if (file_read(path, list ? ENDPOINTS_FILE_SIZE_MAX : RESOLVER_TEXT_SIZE_MAX, &file) != QH_OK) {
        if (errno == ENOENT || errno == ENOTDIR || (errno == EACCES && has_usual_name(path))) {
            return QH_OK;
        }
        return errno == EFBIG || errno == EISDIR || errno == ESPIPE ? QH_EEXIST : QH_EIO;
    }
    /* A crash can leave a file of zeros. */
    ours = file.size == 0 || sodium_is_zero(file.base, file.size) == 1 ||
           (list ? begins_like_list : begins_like_addresses)(buffer_bytes(file));
    if (!ours) {
        sodium_memzero(file.base, file.size); /* it may be a private key */
    }
    return ours ? QH_OK : QH_EEXIST;
}

/* ---- writing ---- */

QH_RESULT endpoints_file_put(const char *path, enum endpoints_file_kind kind, struct bytes content)
{
    enum qh_err err = endpoints_file_may_replace(path, kind);

    if (err != QH_OK) {
        notice_warning("%s is left alone, because %s%s; the next start knows only the nodes in the "
                       "configuration; name a file that does not exist yet as cache",
                       path, err == QH_EEXIST ? "it is not a cache" : "it cannot be read: ",
                       err == QH_EEXIST ? "" : strerror(errno));
        return err;
    }
    file_make_folder(path);
    if (file_replace(path, content) == QH_OK) {
        return QH_OK;
    }
    notice_warning("cannot write the cache %s: %s; the next start knows only the nodes in the "
                   "configuration; let this user write to the folder, or change the key cache",
                   path, strerror(errno));
    return QH_EIO;
}

static QH_RESULT write_list(const char *path, const Quadhsm__EndpointList *list)
{
    size_t size = protobuf_c_message_get_packed_size(&list->base);
    MEMORY_SCOPED uint8_t *file = NULL;

    if (size > ENDPOINTS_FILE_SIZE_MAX - HEAD_SIZE) {
        return QH_ELIMIT;
    }
    file = malloc(HEAD_SIZE + size);
    if (file == NULL) {
        return QH_ENOMEM;
    }
    memcpy(file, MAGIC, MAGIC_SIZE);
    (void)protobuf_c_message_pack(&list->base, file + HEAD_SIZE);
    sum(file + HEAD_SIZE, size, file + MAGIC_SIZE);
    return endpoints_file_put(path, ENDPOINTS_FILE_LIST, (struct bytes){file, HEAD_SIZE + size});
}

static QH_RESULT write_files(const char *path, const Quadhsm__EndpointList *list)
{
    Quadhsm__EndpointList part = *list;
    enum qh_err err;
    MEMORY_SCOPED char *name = NULL;

    if (list->n_endpoints < RELEASED_NODES_MAX) {
        return write_list(path, list);
    }
    part.n_endpoints = RELEASED_NODES_MAX; /* nodes send the best ones first */
    err = write_list(path, &part);
    if (err != QH_OK) {
        return err;
    }
    name = whole_path(path);
    return name != NULL ? write_list(name, list) : QH_ENOMEM;
}

QH_RESULT endpoints_file_write(const char *path, const Quadhsm__EndpointList *list,
                               const struct seeds *origin)
{
    ProtobufCMessageUnknownField fields[CLIENT_CONFIG_ENDPOINTS_MAX];
    Quadhsm__EndpointList bound = *list;
    struct seeds copy = *origin; /* protobuf-c takes no constant data */

    for (size_t i = 0; i < copy.count; i++) {
        fields[i] = (ProtobufCMessageUnknownField){.tag = ORIGIN_FIELD,
                                                   .wire_type = PROTOBUF_C_WIRE_TYPE_64BIT,
                                                   .len = SEEDS_DIGEST_SIZE,
                                                   .data = copy.digests[i]};
    }
    bound.base.n_unknown_fields = (unsigned)copy.count;
    bound.base.unknown_fields = fields;
    return write_files(path, &bound);
}
