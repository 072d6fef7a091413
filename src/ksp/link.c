/* Chooses the partition and the role. */
#include "ksp/link.h"

#include <string.h>

#include "base/scoped.h"
#include "client/api/token.h"
#include "ksp/pin_file.h"
#include "ksp/status.h"

enum cng_status link_load_config(const char *config_file, struct client_config **ret_config)
{
    MEMORY_SCOPED char *problem = NULL;
    enum qh_err err = client_config_load(config_file, ret_config, &problem);

    if (err != QH_OK) {
        reason_give_error("reading the configuration", QH_ECONFIG, problem != NULL ? problem : "");
    }
    return err == QH_OK ? CNG_OK : err == QH_ENOMEM ? CNG_NO_MEMORY : CNG_PROVIDER_DLL_FAIL;
}

/* The role is that which the PKCS#11 module takes for CKU_USER. */
static enum quadhsm_role choose_role(const struct client_config *config,
                                     const struct token_partition *partition)
{
    if (config->user == CLIENT_CONFIG_USER_ANY) {
        return partition->user_role;
    }
    return config->user == CLIENT_CONFIG_USER_CO ? QUADHSM_CO : QUADHSM_CU;
}

/* @name is "" for the only partition. */
static CNG_RESULT choose_partition(struct link *link, const char *name)
{
    MEMORY_SCOPED struct token_partition *list = NULL;
    size_t count, at = 0;
    int error = token_partitions(link->cluster, &list, &count);

    if (error != QUADHSM_OK) {
        return status_of(error);
    }
    while (name[0] != '\0' && at < count && strcmp(list[at].public.name, name) != 0) {
        at++;
    }
    if (name[0] != '\0' ? at < count : count == 1) {
        link->partition = list[at].public;
        link->role = choose_role(link->config, &list[at]);
        return status_of(quadhsm_token_open(link->cluster, link->partition.id, &link->token));
    }
    if (name[0] != '\0') {
        return status_because(CNG_PROVIDER_DLL_FAIL, "this client may use no partition \"%s\"",
                              name);
    }
    return status_because(CNG_PROVIDER_DLL_FAIL,
                          "this client may use %u partitions; choose one with `quadhsm-ksp pin "
                          "--partition NAME`, and name this account with --allow",
                          (unsigned)count);
}

enum cng_status link_open(const char *config_file, const char *partition, struct link *ret_link)
{
    char stored[PARTITION_NAME_LENGTH_MAX + 1] = "";
    struct link link = {.config = NULL};
    struct pin_file file;
    enum cng_status status = link_load_config(config_file, &link.config);

    if (status != CNG_OK) {
        return status;
    }
    /* A problem with the file is reported by the login that needs it. */
    if (partition == NULL && pin_file_take(link.config->path, &file) == QH_OK) {
        memcpy(stored, file.record.partition, sizeof stored);
        pin_file_release(&file);
    }
    status = status_of(quadhsm_open(link.config->path, &link.cluster));
    if (status == CNG_OK) {
        status = choose_partition(&link, partition != NULL ? partition : stored);
    }
    if (status != CNG_OK) {
        link_close(&link);
        return status;
    }
    *ret_link = link;
    return CNG_OK;
}

void link_close(struct link *link)
{
    quadhsm_token_close(link->token);
    quadhsm_close(link->cluster);
    client_config_free(link->config);
}

enum cng_status link_log_in(const struct link *link, struct quadhsm_token *token,
                            const struct secret *pin)
{
    int error = quadhsm_login(token, link->role, secret_view(pin), secret_size(pin));

    /* The configuration names a user, who may belong to the other role. */
    if (error == QUADHSM_ENOTFOUND && link->config->user_name[0] != '\0') {
        error = quadhsm_login(token, link->role == QUADHSM_CO ? QUADHSM_CU : QUADHSM_CO,
                              secret_view(pin), secret_size(pin));
    }
    /* The caller must not conclude that a key is missing. */
    if (error == QUADHSM_ENOTFOUND) {
        return status_because(CNG_PERM,
                              "the partition \"%s\" or the configuration's user does not exist",
                              link->partition.name);
    }
    return status_of(error);
}
