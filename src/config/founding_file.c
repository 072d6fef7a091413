/* Reads a founding file. See founding_file.h. */
#include "config/founding_file.h"

#include <limits.h>
#include <sodium.h>
#include <string.h>

#include "base/base64.h"
#include "config/values.h"

#define DAMAGED "is damaged; use the file as `quadhsm cluster prepare` wrote it"

static void read_request(const struct config_value *value)
{
    struct founding_file *file = value->file->config;

    if (!base64_decode(value->text, strlen(value->text), BASE64_PADDED, NULL, file->request,
                       sizeof file->request, &file->request_size)) {
        config_refuse(value, DAMAGED);
    }
}

static void read_verifier(const struct config_value *value)
{
    if (strlen(value->text) < value->key->size && strncmp(value->text, "$argon2id$", 10) == 0) {
        value_store(value);
    } else {
        config_refuse(value, DAMAGED);
    }
}

/* Append a node to those that were read. */
static void read_node(const struct config_value *value)
{
    struct founding_file *file = value->file->config;
    struct config_value next = *value;

    for (unsigned i = 0; i < file->count; i++) {
        if (strcmp(file->nodes[i], value->text) == 0) {
            config_refuse(value, "is named twice; give each node its own name");
        }
    }
    next.field = file->nodes[file->count++];
    value_name(&next);
}

#define FIELD(member) CONFIG_FIELD(struct founding_file, member)

static const struct config_key keys[] = {
    {"cluster", value_client_name, FIELD(cluster), .required = true, .example = "prod"},
    {"expires", value_number, FIELD(expires_unix_s), .max = UINT_MAX, .required = true,
     .example = "1800000000"},
    {"admin", value_client_name, FIELD(admin), .required = true, .example = "alice"},
    {"admin_request", read_request, .required = true, .example = "BASE64"},
    {"officer_verifier", read_verifier, FIELD(verifier), .required = true, .example = "HASH"},
    {"nodes", read_node, FIELD(nodes[0]), .entries_min = 1, .entries_max = FOUNDING_FILE_HSM_MAX,
     .count_offset = offsetof(struct founding_file, hsm_count), .required = true, .example = "a"},
    {"witness", read_node, FIELD(nodes[0]), .example = "w"},
    {0},
};

QH_RESULT founding_file_parse(const char *path, struct bytes text, struct founding_file *file,
                              char **ret_error)
{
    static const struct config_key root = {.keys = keys};

    (void)crypto_generichash(file->hash, sizeof file->hash, text.base, text.size, NULL, 0);
    return config_parse(&root, path, text, file, ret_error);
}

QH_RESULT founding_file_secret(const struct founding_file *file, const struct secret *first,
                               unsigned index, struct secret **ret_secret)
{
    uint8_t data[1 + sizeof file->hash] = {(uint8_t)index};
    enum qh_err err = secret_from(secret_view(first), FOUNDING_FILE_SECRET_SIZE, ret_secret);

    if (err == QH_OK && index > 0) {
        memcpy(data + 1, file->hash, sizeof file->hash);
        (void)crypto_generichash(secret_bytes(*ret_secret), FOUNDING_FILE_SECRET_SIZE, data,
                                 sizeof data, secret_view(first), FOUNDING_FILE_SECRET_SIZE);
    }
    return err;
}
