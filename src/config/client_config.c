/* Reads an application's configuration. See client_config.h. */
#include "config/client_config.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/dialect.h"
#include "base/os/file.h"
#include "base/os/system.h"
#include "base/scoped.h"
#include "config/values.h"

static const char *const users[] = {"", "co", "cu", NULL};

static void check_endpoint(const struct config_value *value)
{
    const struct config_address *endpoint = value->field;

    if (config_host_is_any(endpoint->host)) {
        config_complain(
            value, NULL,
            "nobody can connect to %s; write the address of a node, such as 10.0.0.1:7600",
            endpoint->host);
    }
}

static void note_origin(const struct config_value *root)
{
    struct client_config *config = root->field;

    config->path = config_format(root, "%s", root->file->problems.path);
    config->timeout_given = config_has(root, "timeout_ms");
}

/* The field stays 0 for no deadline. */
static void value_deadline(const struct config_value *value)
{
    if (strcmp(value->text, "0") != 0) {
        value_number(value);
    }
}

static void value_dialect(const struct config_value *value)
{
    const char *names[DIALECT_COUNT + 1] = {NULL};

    for (unsigned id = 0; id < DIALECT_COUNT; id++) {
        names[id] = dialect_get((enum dialect_id)id)->name;
    }
    value_choice_of(value, names);
}

/* Tools print slot numbers in both bases, and some tokens use all the bits. */
static void value_slot(const struct config_value *value)
{
    const char *text = value->text;
    bool is_hex = text[0] == '0' && (text[1] == 'x' || text[1] == 'X');
    unsigned long number;
    char *end;

    errno = 0;
    number = strtoul(text, &end, is_hex ? 16 : 10);
    if (!isdigit((unsigned char)text[0]) || *end != '\0' || errno != 0) {
        config_refuse(value, "is no slot number; write one from 0 to 0x%lx", ULONG_MAX);
    } else {
        memcpy(value->field, &number, sizeof number);
    }
}

static void check_slot(const struct config_value *value)
{
    const struct client_config_slot *slot = value->field;

    if (value->file->problems.count > 0) {
        return; /* An invalid number has stayed 0, which is also a valid one. */
    }
    for (const struct client_config_slot *other = slot - value->index; other < slot; other++) {
        if (strcmp(other->partition, slot->partition) == 0) {
            config_complain(value, "partition", "has a slot already; remove one of its entries");
        } else if (other->number == slot->number) {
            config_complain(value, "slot", "belongs to another partition; choose another number");
        }
    }
}

const struct client_config_slot *
client_config_slot_numbered(const struct client_config_slots *slots, unsigned long number)
{
    for (unsigned i = 0; i < slots->count; i++) {
        if (slots->list[i].number == number) {
            return &slots->list[i];
        }
    }
    return NULL;
}

#define FIELD(member) CONFIG_FIELD(struct client_config, member)
#define SLOT(member) CONFIG_FIELD(struct client_config_slot, member)

static const struct config_key slot_keys[] = {
    {"partition", value_label, SLOT(partition), .required = true, .example = "apps"},
    {"slot", value_slot, SLOT(number), .required = true, .example = "0"},
    {"removable", value_bool, SLOT(removable), .preset = "true"},
    {0},
};

static const struct config_key pkcs11_keys[] = {
    {"hardware", value_bool, FIELD(hardware), .preset = "false"},
    {"rsa_and_ec_only", value_bool, FIELD(rsa_and_ec_only), .preset = "false"},
    {"search_cache_ms", value_number, FIELD(search_cache_ms), .max = 60000, .preset = "100"},
    {"user", value_choice, FIELD(user), .choices = users, .example = "cu"},
    {"dialect", value_dialect, FIELD(dialect), .example = "luna"},
    {"slots", .keys = slot_keys, CONFIG_LIST(struct client_config, slots.list, slots.count),
     .check = check_slot},
    {0},
};

static const struct config_key client_keys[] = {
    {"endpoints", value_address, CONFIG_LIST(struct client_config, endpoints, endpoint_count),
     .entries_min = 1, .required = true, .example = "10.0.0.1:7600",
     .advice = ", and the client learns the other nodes from them", .check = check_endpoint},
    {"ca", value_path, FIELD(ca), .required = true, .example = "ca.crt"},
    {"certificate", value_path, FIELD(certificate), .required = true, .example = "client.crt"},
    {"key", value_path, FIELD(key), .required = true, .example = "client.key"},
    {"region", value_name, FIELD(region), .example = "east"},
    {"cache", value_path, FIELD(cache), .example = "/var/cache/quadhsm/endpoints"},
    {"source", value_ip, FIELD(source), .example = "10.0.0.9"},
    {"timeout_ms", value_number, FIELD(timeout_ms), .min = 100, .max = 600000, .preset = "10000"},
    {"deadline_ms", value_deadline, FIELD(deadline_ms), .min = 50, .max = 600000, .example = "200"},
    {"spread", value_bool, FIELD(spread), .preset = "false"},
    {"fail_fast_without_quorum", value_bool, FIELD(fail_fast_without_quorum), .preset = "false"},
    {"user", value_name, FIELD(user_name), .example = "shop"},
    {"pkcs11", .keys = pkcs11_keys},
    {0},
};

const struct config_key client_config_root = {.keys = client_keys, .check = note_origin};

QH_RESULT client_config_parse(const char *path, struct bytes text,
                              struct client_config **ret_config, char **ret_error)
{
    struct client_config *config = calloc(1, sizeof(*config));
    enum qh_err err = config_parse(&client_config_root, path, text, config, ret_error);
    const char *avoid = system_variable(CLIENT_CONFIG_AVOID);

    if (err == QH_OK && avoid != NULL) {
        config->avoid = strdup(avoid);
        err = config->avoid != NULL ? QH_OK : QH_ENOMEM;
    }
    if (err != QH_OK) {
        client_config_free(config);
        return err;
    }
    *ret_config = config;
    return QH_OK;
}

static QH_RESULT load_file(const char *path, struct client_config **ret_config, char **ret_error)
{
    SCOPED(buffer_free) struct buffer text = {0};
    enum qh_err err = config_read_file(path, &text, ret_error);

    return err == QH_OK ? client_config_parse(path, buffer_bytes(text), ret_config, ret_error)
                        : err;
}

/* Returns @err, or QH_ENOMEM. */
__attribute__((format(printf, 3, 4))) static QH_RESULT refuse(enum qh_err err, char **ret_error,
                                                              const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    if (vasprintf(ret_error, format, arguments) < 0) {
        *ret_error = NULL;
        err = QH_ENOMEM;
    }
    va_end(arguments);
    return err;
}

static QH_RESULT load_place(struct client_config **ret_config, char **ret_error)
{
    bool has_home;
    MEMORY_SCOPED char *user_path = system_user_client_config(&has_home);
    const char *machine_path = system_client_config(), *fault;

    if (user_path == NULL) {
        *ret_error = NULL;
        return QH_ENOMEM;
    }
    if (has_home && file_exists(user_path)) {
        return load_file(user_path, ret_config, ret_error);
    }
    if (!file_exists(machine_path)) {
        return refuse(
            QH_ENOTFOUND, ret_error,
            "no client configuration found: $QUADHSM_CONFIG is not set, and there is neither "
            "%s nor %s; name the file, or copy the folder that `quadhsm client enroll` made",
            user_path, machine_path);
    }
    fault = system_client_config_fault();
    return fault == NULL ? load_file(machine_path, ret_config, ret_error)
                         : refuse(QH_EPERM, ret_error, "%s is not used: %s", machine_path, fault);
}

QH_RESULT client_config_load(const char *path, struct client_config **ret_config, char **ret_error)
{
    const char *from_environment = system_variable("QUADHSM_CONFIG");

    if (path == NULL && from_environment != NULL && from_environment[0] != '\0') {
        path = from_environment;
    }
    return path != NULL ? load_file(path, ret_config, ret_error)
                        : load_place(ret_config, ret_error);
}

void client_config_free(struct client_config *config)
{
    if (config != NULL) {
        free(config->path);
        free(config->avoid);
    }
    value_free(&client_config_root, config);
}
