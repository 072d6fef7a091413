/* Brings up the gateway of `quadhsm dev --gateway`, once the cluster serves. Its subfolder has:
 *
 *   client/                     the gateway's client
 *   token                       written last; without it, the client and its users are made anew
 *   tls.key, tls.crt, ca.crt    ca.crt is written last
 *   hosts                       the names in tls.crt
 *   kmip.key, kmip.crt          the identity of KMIP's clients, which stands for the user "kmip"
 *   pykmip.conf                 without it, that identity and its user are made anew
 *   azure.key, azure.crt        the identity that stands for the user "azure"
 *   xks.json                    the access key of the user "aws"; without it, both are made anew
 *   gateway.yaml, {,kmip-,xks-,azure-}port.json, kms.sock, token.chosen */
#include <sodium.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/file.h"
#include "base/os/folder.h"
#include "base/os/socket.h"
#include "base/segment.h"
#include "base/text.h"
#include "cli/core/ask.h"
#include "cli/dev/dev.h"
#include "config/address.h"
#include "crypto/pki/pki.h"

#define CLIENT "dev-gateway"
#define TRANSIT_USER "transit"
#define KUBERNETES "kubernetes" /* the user and the key */
#define KMIP_USER "kmip"
#define KMIP_STEM DEV_GATEWAY "/kmip"
#define CLIENT_FOLDER DEV_GATEWAY "/client"
/* No cloud waits here, and a developer's machine may be busy. */
#define CLOUD_KEYS "  certificate: tls.crt\n  key: tls.key\n  deadline_ms: 4000\n"
#define HOSTS_FILE DEV_GATEWAY "/hosts"
#define LOCAL_HOSTS "DNS:localhost,IP:" DEV_HOST
#define HOSTS_ROOM 512u
#define POLL_MS 25u
#define FORMAT_POLL_MS 250u
#define FILE_SIZE_MAX 65536u
#define RENEW_BEFORE_S (30u * 86400u)

/* ---- the client, its users and the key ---- */

static bool step_failed_with(const struct dev *dev, enum qh_err err)
{
    SCOPED(buffer_free) struct buffer log = {NULL, 0};
    const char *name = err_name(err);

    return folder_read(dev->home, DEV_STEP_LOG, FILE_SIZE_MAX, &log) == QH_OK &&
           memmem(log.base, log.size, name, strlen(name)) != NULL;
}

/* Like dev_run_step(), for a step that needs a new format version. The nodes of an older release's
 * folder need a moment to agree on it. The step may fail because its result exists already. */
static int run_new_step(struct dev *dev, const char *doing, const char *const *words)
{
    uint64_t end_ms = clock_monotonic_ms() + DEV_WAIT_MS;
    bool failed;
    int status = dev_try_step(dev, words, &failed);

    while (status == EXIT_DONE && failed && step_failed_with(dev, QH_EUNSUPPORTED) &&
           clock_monotonic_ms() < end_ms) {
        (void)dev_pause(dev, FORMAT_POLL_MS);
        status = dev->stop_signal == 0 ? dev_try_step(dev, words, &failed) : dev_interrupted(dev);
    }
    return status == EXIT_DONE && failed && !step_failed_with(dev, QH_EEXIST)
               ? dev_fail_step(dev, doing)
               : status;
}

static int keep_token(const struct dev *dev)
{
    JSON_SCOPED json_t *answer = dev_folder_json(dev, DEV_STEP_OUT);
    const char *token = json_string_value(json_object_get(answer, "token"));

    return token != NULL ? dev_folder_write(dev, DEV_GATEWAY_TOKEN, "%s\n", token)
                         : cli_malformed(dev->cli, "making the gateway's token");
}

static int enroll(struct dev *dev)
{
    /* An interrupted start may have left these. Any other failure shows in the steps. */
    const char *const *const *leftovers =
        STEPS(WORDS("user", "remove", TRANSIT_USER, AS_PO("co"), "--yes"),
              WORDS("user", "remove", KUBERNETES, AS_PO("cu"), "--yes"),
              WORDS("client", "revoke", CLIENT, AS_SO, "--yes"));
    const char *const *const *steps =
        STEPS(WORDS("client", "enroll", CLIENT, "--gateway", "--out", (CLIENT_FOLDER), AS_SO),
              WORDS("user", "add", KUBERNETES, AS_PO("cu"), "--gateway", CLIENT),
              WORDS("credential", "add", KUBERNETES, AS_PO("cu"), "--client", CLIENT),
              WORDS("user", "add", TRANSIT_USER, AS_PO("co"), "--gateway", CLIENT),
              WORDS("credential", "add", TRANSIT_USER, AS_PO("co"), "--token", "--json"));
    bool again = folder_has(dev->home, DEV_GATEWAY);
    int status =
        run_new_step(dev, "making the key " KUBERNETES,
                     WORDS("key", "generate", "--type", "aes:256", "--name", KUBERNETES,
                           "--partition", DEV_PARTITION, "--pin-file", "co.pin", "--json"));

    (void)unlinkat(dev->home_fd, DEV_GATEWAY_TOKEN, 0);
    status = status == EXIT_DONE && !again ? dev_folder_empty(dev, DEV_GATEWAY) : status;
    status = status == EXIT_DONE ? dev_folder_empty(dev, CLIENT_FOLDER) : status;
    if (status == EXIT_DONE && dev->token != NULL) {
        status = dev_folder_write(dev, DEV_GATEWAY_CHOSEN, "%s\n", secret_view(dev->token));
    }
    if (status == EXIT_DONE && again) {
        status = dev_run_steps(dev, NULL, leftovers);
    }
    if (status == EXIT_DONE) {
        status = dev_run_steps(dev, "enrolling the gateway", steps);
    }
    return status == EXIT_DONE ? keep_token(dev) : status;
}

/* ---- the certificate ---- */

/* Have @stem.crt and @stem.key time left, and does the file @last exist? */
static bool has_certificate(const struct dev *dev, const char *stem, const char *last)
{
    SCOPED(buffer_free) struct buffer pem = {NULL, 0};
    SCOPED(buffer_free) struct buffer cert = {NULL, 0};
    uint64_t now_s = clock_unix_ms() / 1000;
    struct pki_life life;

    return folder_has(dev->home, last) && folder_has(dev->home, dev_format("%s.key", stem).text) &&
           folder_read(dev->home, dev_format("%s.crt", stem).text, FILE_SIZE_MAX, &pem) == QH_OK &&
           pki_cert_from_pem(buffer_bytes(pem), &cert) == QH_OK &&
           pki_cert_life(buffer_bytes(cert), &life) == QH_OK && life.from_s <= now_s &&
           now_s + (uint64_t)RENEW_BEFORE_S < life.until_s;
}

/* The hosts for which a certificate is valid, as pki_lone_new() takes them. */
static void list_hosts(const struct dev *dev, char ret_hosts[HOSTS_ROOM])
{
    (void)snprintf(ret_hosts, HOSTS_ROOM, LOCAL_HOSTS);
    if (strcmp(dev->host, DEV_HOST) != 0) {
        (void)text_append(ret_hosts, HOSTS_ROOM, ",IP:%s", dev->host);
    }
    if (strcmp(dev->advertise, dev->host) != 0) {
        (void)text_append(ret_hosts, HOSTS_ROOM, ",%s:%s",
                          config_ip_valid(dev->advertise) ? "IP" : "DNS", dev->advertise);
    }
}

/* Write these two files, and then their authority to @ca_name unless it is NULL. */
static int make_certificate(const struct dev *dev, const char *stem, const char *ca_name)
{
    SCOPED(pki_lone_free) struct pki_lone made = {.key = NULL};
    SCOPED(buffer_free) struct buffer cert = {NULL, 0};
    SCOPED(buffer_free) struct buffer ca = {NULL, 0};
    SECRET_SCOPED struct secret *key = NULL;
    char hosts[HOSTS_ROOM];
    enum qh_err err;
    int status;

    list_hosts(dev, hosts);
    err = pki_lone_new("localhost", hosts, clock_unix_ms() / 1000, &made);
    err = err == QH_OK ? pki_key_to_pem(made.key, &key) : err;
    err = err == QH_OK ? pki_cert_to_pem(buffer_bytes(made.cert), &cert) : err;
    err = err == QH_OK ? pki_cert_to_pem(buffer_bytes(made.ca_cert), &ca) : err;
    if (ca_name != NULL) {
        (void)unlinkat(dev->home_fd, ca_name, 0);
    }
    status = err == QH_OK
                 ? dev_folder_write(dev, dev_format("%s.key", stem).text, "%s", secret_view(key))
                 : output_fail(&dev->cli->output, err, NULL, "making the gateway's certificate");
    if (status == EXIT_DONE) {
        status = dev_folder_write(dev, dev_format("%s.crt", stem).text, "%s", cert.base);
    }
    if (status == EXIT_DONE && ca_name != NULL) {
        status = dev_folder_write(dev, ca_name, "%s", ca.base);
    }
    return status;
}

/* Is @line the first line of the file @name? @absent stands for a missing file. */
static bool has_line(const struct dev *dev, const char *name, const char *line, const char *absent)
{
    char found[HOSTS_ROOM];
    bool exists = file_read_line(dev_path(dev, name).text, found, sizeof found);
    bool same = strcmp(exists ? found : absent, line) == 0;

    sodium_memzero(found, sizeof found); /* It may be the token. */
    return same;
}

static int prepare_tls(const struct dev *dev)
{
    char hosts[HOSTS_ROOM];
    int status;

    list_hosts(dev, hosts);
    if (has_line(dev, HOSTS_FILE, hosts, LOCAL_HOSTS) &&
        has_certificate(dev, DEV_GATEWAY "/tls", DEV_GATEWAY_CA)) {
        return EXIT_DONE;
    }
    status = make_certificate(dev, DEV_GATEWAY "/tls", DEV_GATEWAY_CA);
    return status == EXIT_DONE ? dev_folder_write(dev, HOSTS_FILE, "%s\n", hosts) : status;
}

/* ---- ports, KMIP and the clouds ---- */

/* The port stays the same while it is free, because sops writes VAULT_ADDR into its files.
 * The file @name remembers it. With --listen, the port is @fixed unless that is 0. */
static int choose_port(struct dev *dev, const char *name, unsigned fixed, unsigned *port)
{
    return dev->fixed_ports && fixed != 0 ? dev_fix_port(dev, fixed, port)
                                          : dev_choose_port(dev, dev->listen, name, port);
}

static int add_kmip_user(struct dev *dev)
{
    const char *const *const *steps = STEPS(
        WORDS("user", "add", KMIP_USER, AS_PO("co"), "--gateway", CLIENT),
        WORDS("credential", "add", KMIP_USER, AS_PO("co"), "--certificate", (KMIP_STEM ".crt")));
    bool again = folder_has(dev->home, KMIP_STEM ".crt");
    int status;

    (void)unlinkat(dev->home_fd, DEV_KMIP_CONF, 0);
    status = run_new_step(dev, "allowing the partition to hand out keys",
                          WORDS("partition", "rules", DEV_PARTITION, "--hand-out", "on", AS_SO));
    status = status == EXIT_DONE ? make_certificate(dev, KMIP_STEM, NULL) : status;
    if (status == EXIT_DONE && again) {
        status = dev_run_step(dev, NULL, WORDS("user", "remove", KMIP_USER, AS_PO("co"), "--yes"));
    }
    return status == EXIT_DONE ? dev_run_steps(dev, "making the user for KMIP", steps) : status;
}

/* Python's reader of such files takes "%" for the start of a variable. */
static void escape(const char *text, char ret_escaped[2 * PATH_MAX])
{
    size_t length = 0;

    for (; *text != '\0' && length < 2 * PATH_MAX - 2; text++) {
        ret_escaped[length++] = *text;
        if (*text == '%') {
            ret_escaped[length++] = '%';
        }
    }
    ret_escaped[length] = '\0';
}

/* Make what the folder lacks for KMIP, and choose its port. @anew: the gateway's client is new. */
static int prepare_kmip(struct dev *dev, bool anew)
{
    int status =
        anew || !has_certificate(dev, KMIP_STEM, DEV_KMIP_CONF) ? add_kmip_user(dev) : EXIT_DONE;
    char home[2 * PATH_MAX];

    if (status == EXIT_DONE) {
        status = choose_port(dev, KMIP_STEM "-port.json", DEV_KMIP_PORT_FIXED, &dev->kmip_port);
    }
    escape(dev->home, home);
    return status == EXIT_DONE
               ? dev_folder_write(dev, DEV_KMIP_CONF,
                                  "# `quadhsm dev` writes this file at each start.\n"
                                  "[client]\nhost = %s\nport = %u\n"
                                  "certfile = %s/" KMIP_STEM ".crt\nkeyfile = %s/" KMIP_STEM
                                  ".key\n"
                                  "ca_certs = %s/" DEV_GATEWAY_CA "\n"
                                  "cert_reqs = CERT_REQUIRED\nssl_version = PROTOCOL_SSLv23\n",
                                  dev->host, dev->kmip_port, home, home, home)
               : status;
}

static int keep_access_key(const struct dev *dev)
{
    JSON_SCOPED json_t *answer = dev_folder_json(dev, DEV_STEP_OUT);
    const char *id = json_string_value(json_object_get(answer, "access_key_id"));
    const char *secret = json_string_value(json_object_get(answer, "secret_access_key"));

    return id != NULL && secret != NULL
               ? dev_folder_write(dev, DEV_XKS_KEY, "{\"id\": \"%s\", \"secret\": \"%s\"}\n", id,
                                  secret)
               : dev_fail_step(dev, "making the access key for XKS");
}

static int add_cloud_users(struct dev *dev)
{
    const char *const *const *leftovers =
        STEPS(WORDS("user", "remove", "azure", AS_PO("cu"), "--yes"),
              WORDS("user", "remove", "aws", AS_PO("cu"), "--yes"));
    const char *const *const steps[] = {
        WORDS("user", "add", "azure", AS_PO("cu"), "--gateway", CLIENT),
        WORDS("credential", "add", "azure", AS_PO("cu"), "--certificate", (DEV_AZURE_STEM ".crt")),
        WORDS("user", "add", "aws", AS_PO("cu"), "--gateway", CLIENT),
        WORDS("credential", "add", "aws", AS_PO("cu"), "--access-key", "--json"),
    };
    bool again = folder_has(dev->home, DEV_AZURE_STEM ".crt");
    int status;

    (void)unlinkat(dev->home_fd, DEV_XKS_KEY, 0);
    status = make_certificate(dev, DEV_AZURE_STEM, NULL);
    if (status == EXIT_DONE && again) {
        status = dev_run_steps(dev, NULL, leftovers);
    }
    for (size_t i = 0; i < sizeof steps / sizeof *steps && status == EXIT_DONE; i++) {
        status = run_new_step(dev, "making the users for the clouds", steps[i]);
    }
    return status == EXIT_DONE ? keep_access_key(dev) : status;
}

static int prepare_clouds(struct dev *dev, bool anew)
{
    int status = anew || !has_certificate(dev, DEV_AZURE_STEM, DEV_XKS_KEY) ? add_cloud_users(dev)
                                                                            : EXIT_DONE;

    if (status == EXIT_DONE) {
        status = choose_port(dev, DEV_GATEWAY "/xks-port.json", 0, &dev->xks_port);
    }
    return status == EXIT_DONE ? choose_port(dev, DEV_AZURE_STEM "-port.json", 0, &dev->azure_port)
                               : status;
}

/* ---- the process ---- */

/* The home folder is the gateway's working directory, so the path of the socket is always short. */
static int configure(const struct dev *dev)
{
    int status = dev_configure_client(dev, CLIENT_FOLDER "/client.yaml", "");

    return status == EXIT_DONE
               ? dev_folder_write(
                     dev, DEV_GATEWAY_CONFIG,
                     "# `quadhsm dev` writes this file at each start.\n"
                     "client: client/client.yaml\n"
                     "transit:\n  listen: %s:%u\n"
                     "  certificate: tls.crt\n  key: tls.key\n"
                     "kmip:\n  listen: %s:%u\n"
                     "  certificate: tls.crt\n  key: tls.key\n"
                     "xks:\n  listen: %s:%u\n" CLOUD_KEYS "azure:\n  listen: %s:%u\n" CLOUD_KEYS
                     "kubernetes:\n  socket: /proc/self/cwd/" DEV_GATEWAY_SOCKET "\n"
                     "  partition: " DEV_PARTITION "\n"
                     "  user: " KUBERNETES "\n  key: " KUBERNETES "\n",
                     dev->listen, dev->gateway.ports[DEV_CLIENT_PORT], dev->listen, dev->kmip_port,
                     dev->listen, dev->xks_port, dev->listen, dev->azure_port)
               : status;
}

static bool port_listens(const struct dev *dev, unsigned port)
{
    const struct socket_address any = {.size = 0};
    struct socket_address address;
    int fd = -1;
    bool open = socket_address_parse(dev->host, (uint16_t)port, &address) &&
                socket_connect(&address, &any, SEGMENT_FULL, &fd) == QH_OK &&
                socket_poll_one(fd, SOCKET_OUT, POLL_MS) && socket_connect_error(fd) == 0;

    (void)close(fd);
    return open;
}

static bool listens(const struct dev *dev)
{
    struct dev_text path = dev_format("/proc/self/fd/%d/" DEV_GATEWAY_SOCKET, dev->home_fd);
    int local = -1;
    bool all = socket_connect_local(path.text, false, &local) == QH_OK &&
               port_listens(dev, dev->gateway.ports[DEV_CLIENT_PORT]) &&
               port_listens(dev, dev->kmip_port) && port_listens(dev, dev->xks_port) &&
               port_listens(dev, dev->azure_port);

    (void)close(local);
    return all;
}

static int await(struct dev *dev)
{
    uint64_t end_ms = clock_monotonic_ms() + DEV_WAIT_MS;

    while (dev->stop_signal == 0) {
        if (dev_reap_node(dev, &dev->gateway) || clock_monotonic_ms() >= end_ms) {
            return dev_fail_node(dev, &dev->gateway);
        }
        if (listens(dev)) {
            return EXIT_DONE;
        }
        (void)dev_pause(dev, POLL_MS);
    }
    return dev_interrupted(dev);
}

int dev_gateway_start(struct dev *dev)
{
    bool anew = !folder_has(dev->home, DEV_GATEWAY_TOKEN) ||
                (dev->token != NULL &&
                 !has_line(dev, DEV_GATEWAY_TOKEN, (const char *)secret_view(dev->token), ""));
    int status = anew ? enroll(dev) : EXIT_DONE;

    status = status == EXIT_DONE ? prepare_tls(dev) : status;
    if (status == EXIT_DONE) {
        status = choose_port(dev, DEV_GATEWAY "/port.json", DEV_TRANSIT_PORT_FIXED,
                             &dev->gateway.ports[DEV_CLIENT_PORT]);
    }
    status = status == EXIT_DONE ? prepare_kmip(dev, anew) : status;
    status = status == EXIT_DONE ? prepare_clouds(dev, anew) : status;
    status = status == EXIT_DONE ? configure(dev) : status;
    /* The gateway may use any node, so each must know the new users. */
    status = status == EXIT_DONE ? dev_cluster_await(dev) : status;
    status = status == EXIT_DONE ? dev_start_node(dev, &dev->gateway) : status;
    return status == EXIT_DONE ? await(dev) : status;
}
