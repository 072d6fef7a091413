/* Serves the external key store of a cloud, which the clouds call a proxy. It takes each request
 * through its login and a worker to its answer, within a deadline. The clouds differ only in what
 * their struct proxy_cloud has. Thread: the loop's. */
#ifndef QH_GATEWAY_CLOUD_PROXY_H
#define QH_GATEWAY_CLOUD_PROXY_H

#include "gateway/cloud/proxy_call.h"
#include "gateway/http/message.h"

#define PROXY_BODY_SIZE_MAX 32768u /* bytes */

struct proxy_cloud {
    const char *name;
    struct {
        unsigned status;
        const char *name;
    } faults[PROXY_FAULTS];
    const char *name_member, *message_member; /* of an error's JSON */
    bool needs_tls_1_3;
    /* Fill in what the path says, or fail the call. */
    bool (*route)(struct proxy_call *call, const char *target);
    /* If these are NULL, the caller logs in with its certificate. @read_scope returns NULL, or a
     * static text that says what is wrong. */
    const char *(*read_scope)(const struct message *message, uint64_t now_unix_s,
                              struct credential_scope *ret_scope);
    bool (*verify)(const struct message *message, const uint8_t key[CREDENTIAL_SIGNING_KEY_SIZE]);
};

/* Remove the last part of @path with the slash before it, and return the part. The part is empty
 * if @path has no slash. Thread: any. */
struct bytes proxy_take_part(struct bytes *path);
/* The operation named @part in a table that ends with a row without a name, or NULL. */
const struct proxy_operation *proxy_operation(const struct proxy_operation *table,
                                              struct bytes part);

/* For PORT_PROTOCOL. */
enum qh_err proxy_start(struct gateway *gateway, const struct gateway_config_cloud *config,
                        const struct proxy_cloud *cloud, void **ret_state);

#endif
