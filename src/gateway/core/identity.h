/* The certificate and key of a port, from files that may be replaced at any time.
 *
 * The port offers TLS 1.2 and 1.3. It asks for a client certificate and accepts any or none,
 * because the nodes judge certificates. If the configuration has an authority for clients, the
 * handshake needs a certificate from this authority with one of the configured names.
 * Thread: the loop's. */
#ifndef QH_GATEWAY_CORE_IDENTITY_H
#define QH_GATEWAY_CORE_IDENTITY_H

#include <openssl/ssl.h>

#include "base/os/file.h"
#include "config/gateway_config.h"

#define IDENTITY_CHAIN_SIZE_MAX 32768 /* bytes of a client's certificates */

/* In Unix time: when clients can accept a chain, and the earliest end that may concern them. */
struct identity_life {
    uint64_t from_s, until_s, warn_s;
};

struct identity {
    const struct gateway_config_port *config;
    SSL_CTX *context;
    struct identity_life life; /* of the chain in use */
    uint64_t retry_unix_s;     /* when the refused files become valid, or UINT64_MAX */
    bool failed;  /* the files are not those in use, because they could not be loaded */
    bool changed; /* at the last look */
    struct file_stamp certificate, key, authority;
};

/* Errors: QH_ETLS, logged. Owns: identity_close(). */
QH_RESULT identity_init(struct identity *identity, const struct gateway_config_port *config);
void identity_close(struct identity *identity);
/* Only find out whether the files can be used. Errors: as above. */
QH_RESULT identity_check(const struct gateway_config_port *config);

/* Load the files again. If they cannot be used, log why and keep the old certificate. */
void identity_reload(struct identity *identity);
/* Reload if the files changed before the previous call and not since. A pair that is being
 * replaced thus has time to become complete. */
void identity_watch(struct identity *identity);

#endif
