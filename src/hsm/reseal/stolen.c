/* Merges, searches, reads and writes lists of stolen hosts. See stolen.h. */
#include "hsm/reseal/stolen.h"

#include <stdlib.h>
#include <string.h>

#include "base/explain.h"
#include "base/host.h"
#include "base/number.h"
#include "base/text.h"
#include "hsm/reseal/opener.h"
#include "wire/frame.h"

#define STOLEN_SIZE_MAX (STORE_VALUE_SIZE_MAX - 1024u) /* leaves room for the seal */

/* ---- searching ---- */

static bool bans_address(const struct stolen_host *stolen, const char *host, uint16_t port)
{
    for (unsigned i = 0; i < stolen->address_count; i++) {
        const struct stolen_address *address = &stolen->addresses[i];

        if ((address->port == 0 || address->port == port) && host_is_alias(address->host, host)) {
            return true;
        }
    }
    return false;
}

static unsigned index_of(const struct stolen_list *list, const char *name, bool gateway)
{
    unsigned index = 0;

    while (index < list->count &&
           (list->hosts[index].gateway != gateway || strcmp(list->hosts[index].name, name) != 0)) {
        index++;
    }
    return index;
}

const struct stolen_host *stolen_named(const struct stolen_list *list, const char *name,
                                       bool gateway)
{
    unsigned index = index_of(list, name, gateway);

    return index < list->count ? &list->hosts[index] : NULL;
}

const struct stolen_host *stolen_find(const struct stolen_list *list, const char *name,
                                      const char *host, uint16_t port)
{
    for (unsigned i = 0; i < list->count; i++) {
        const struct stolen_host *stolen = &list->hosts[i];

        if (!stolen->forgiven && ((!stolen->gateway && strcmp(stolen->name, name) == 0) ||
                                  bans_address(stolen, host, port))) {
            return stolen;
        }
    }
    return NULL;
}

const struct stolen_host *stolen_find_node(const struct stolen_list *list,
                                           const struct directory_node *node)
{
    const struct stolen_host *found =
        stolen_find(list, node->name, node->peer_host, node->peer_port);

    return found != NULL ? found : stolen_find(list, "", node->client_host, node->client_port);
}

/* ---- merging ---- */

static bool is_host(const char *host)
{
    size_t length = 0;

    while (text_is_alnum(host[length], "-_.:%")) {
        length++;
    }
    return length > 0 && length < STOLEN_HOST_ROOM && host[length] == '\0';
}

QH_RESULT stolen_add_address(struct stolen_host *stolen, const char *host, uint16_t port)
{
    struct stolen_address address = {.port = port};
    unsigned kept = 0;

    if (!is_host(host)) {
        return QH_EINVAL;
    }
    if (bans_address(stolen, host, port)) {
        return QH_OK;
    }
    memcpy(address.host, host, strlen(host));
    for (unsigned i = 0; i < stolen->address_count; i++) {
        if (port != 0 || !host_is_alias(stolen->addresses[i].host, host)) {
            stolen->addresses[kept++] = stolen->addresses[i];
        }
    }
    if (kept == STOLEN_ADDRESSES_MAX) {
        return explain_limit(NULL, "a stolen host has at most %u addresses: give fewer",
                             STOLEN_ADDRESSES_MAX);
    }
    stolen->addresses[kept] = address;
    stolen->address_count = kept + 1;
    return QH_OK;
}

static QH_RESULT append(struct stolen_list *list, const struct stolen_host *host)
{
    struct stolen_host *oldest = NULL;

    if (list->count < STOLEN_HOSTS_MAX) {
        list->hosts[list->count++] = *host;
        return QH_OK;
    }
    for (struct stolen_host *one = list->hosts; one < list->hosts + list->count; one++) {
        if (one->forgiven && (oldest == NULL || one->since_unix_s < oldest->since_unix_s)) {
            oldest = one;
        }
    }
    if (oldest != NULL) {
        *oldest = *host;
    }
    if (oldest != NULL || host->forgiven) {
        return QH_OK;
    }
    return explain_limit(NULL,
                         "the list has at most %u stolen hosts: make room with `quadhsm cluster "
                         "stolen --forgive NAME`",
                         STOLEN_HOSTS_MAX);
}

static QH_RESULT unite(struct stolen_host *old, const struct stolen_host *host)
{
    struct stolen_host united = *old;

    for (unsigned i = 0; i < host->address_count; i++) {
        enum qh_err err =
            stolen_add_address(&united, host->addresses[i].host, host->addresses[i].port);

        if (err != QH_OK) {
            return err;
        }
    }
    united.since_unix_s = number_max(old->since_unix_s, host->since_unix_s);
    *old = united;
    return QH_OK;
}

QH_RESULT stolen_merge(struct stolen_list *list, const struct stolen_host *host)
{
    unsigned index = index_of(list, host->name, host->gateway);
    struct stolen_host *old = &list->hosts[index];

    if (index == list->count) {
        return append(list, host);
    }
    if (!old->forgiven && !host->forgiven) {
        return unite(old, host);
    }
    if (host->since_unix_s > old->since_unix_s ||
        (host->since_unix_s == old->since_unix_s && host->forgiven)) {
        *old = *host;
    }
    return QH_OK;
}

/* ---- what the cluster knows of a host ---- */

/* The peer address and the client address of the last node with a name. */
struct last_node {
    const struct keyring *keyring;
    const char *name;
    bool found;
    uint64_t revision;
    struct stolen_address addresses[2];
    enum qh_err err;
};

static void set_address(struct stolen_address *address, const char *host, uint32_t port)
{
    (void)snprintf(address->host, sizeof address->host, "%s", host);
    address->port = (uint16_t)port;
}

static bool visit_removed(void *data, const struct store_record *record)
{
    struct last_node *last = data;
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = record_open(last->keyring, record->key, record->value,
                                  &qhrec__removed_node__descriptor, &message);
    const Qhrec__RemovedNode *node = (const Qhrec__RemovedNode *)message;

    if (err == QH_OK && strcmp(node->name, last->name) == 0 &&
        record->mod_revision >= last->revision) {
        last->found = true;
        last->revision = record->mod_revision;
        set_address(&last->addresses[0], node->peer_host, node->peer_port);
        set_address(&last->addresses[1], node->client_host, node->client_port);
    }
    last->err = opener_is_damage(err) ? QH_OK : err;
    return last->err == QH_OK;
}

static void find_last(const struct stolen_cluster *cluster, struct last_node *last)
{
    const struct directory_node *node = directory_node_by_name(cluster->directory, last->name);

    if (node == NULL) {
        record_scan(cluster->store, record_prefix("x"), visit_removed, last);
        return;
    }
    last->found = true;
    set_address(&last->addresses[0], node->peer_host, node->peer_port);
    set_address(&last->addresses[1], node->client_host, node->client_port);
}

/* Has a member that is neither @stolen nor in @list this host? */
static bool is_shared(const struct stolen_list *list, const struct stolen_host *stolen,
                      const struct directory *directory, const char *host)
{
    for (unsigned i = 0; i < directory->node_count; i++) {
        const struct directory_node *node = &directory->nodes[i];

        if ((stolen->gateway || strcmp(node->name, stolen->name) != 0) &&
            stolen_find(list, node->name, "", 0) == NULL &&
            (host_is_alias(node->peer_host, host) || host_is_alias(node->client_host, host))) {
            return true;
        }
    }
    return false;
}

/* A stolen node may have announced any text as its address, so a wrong one is left out. */
static QH_RESULT complete(const struct stolen_list *list, const struct stolen_host *given,
                          const struct last_node *last, const struct directory *directory,
                          struct stolen_host *host)
{
    for (unsigned i = 0; i < given->address_count + 2; i++) {
        bool is_given = i < given->address_count;
        const struct stolen_address *address =
            is_given ? &given->addresses[i] : &last->addresses[i - given->address_count];
        bool shared = is_shared(list, given, directory, address->host);
        uint16_t port = is_given || shared ? address->port : 0;
        enum qh_err err =
            port != 0 || !shared ? stolen_add_address(host, address->host, port) : QH_OK;

        if (err != QH_OK && err != QH_EINVAL) {
            return err;
        }
    }
    return QH_OK;
}

static uint64_t date_theft(const struct stolen_host *old, uint64_t now_unix_s)
{
    if (old == NULL) {
        return now_unix_s;
    }
    return old->forgiven ? number_max(now_unix_s, old->since_unix_s + 1) : old->since_unix_s;
}

QH_RESULT stolen_note(struct stolen_list *list, const struct stolen_host *host,
                      const struct stolen_cluster *cluster, const char **ret_detail)
{
    const struct stolen_host *old = stolen_named(list, host->name, host->gateway);
    struct last_node last = {.keyring = cluster->keyring, .name = host->name};
    struct stolen_host whole = *host;
    enum qh_err err;

    if (!host->gateway) {
        find_last(cluster, &last);
    }
    if (last.err != QH_OK) {
        return last.err;
    }
    if (!last.found && old == NULL && host->address_count == 0 &&
        host->since_unix_s == STOLEN_NOW) {
        *ret_detail = explain_text("the cluster has never had a node %s: correct the name, or add "
                                   "the host's address, as in %s=192.0.2.3",
                                   host->name, host->name);
        return QH_ENOTFOUND;
    }
    if (host->since_unix_s == STOLEN_NOW) {
        whole.since_unix_s = date_theft(old, cluster->now_unix_s);
    }
    whole.address_count = 0;
    err = complete(list, host, &last, cluster->directory, &whole);
    if (err == QH_OK) {
        err = stolen_merge(list, &whole);
    }
    if (err != QH_OK) {
        *ret_detail = explain_take_limit();
    }
    return err;
}

/* ---- messages ---- */

QH_RESULT stolen_read_host(const Quadhsm__StolenHost *message, struct stolen_host *ret_host)
{
    struct stolen_host host = {.gateway = message->gateway,
                               .forgiven = message->forgiven,
                               .since_unix_s = message->since_unix_s};

    if (!text_is_name(message->name, NODE_NAME_LENGTH_MAX, "-._")) {
        return QH_EMALFORMED;
    }
    memcpy(host.name, message->name, strlen(message->name));
    for (size_t i = 0; i < message->n_addresses; i++) {
        const Quadhsm__StolenHost__Address *address = message->addresses[i];

        if (address->port > UINT16_MAX ||
            stolen_add_address(&host, address->host, (uint16_t)address->port) != QH_OK) {
            return QH_EMALFORMED;
        }
    }
    *ret_host = host;
    return QH_OK;
}

QH_RESULT stolen_read(const Quadhsm__StolenHosts *message, struct stolen_list **ret_list)
{
    struct stolen_list *list = malloc(sizeof *list);

    if (list == NULL) {
        return QH_ENOMEM;
    }
    for (list->count = 0; list->count < message->n_hosts; list->count++) {
        if (list->count == STOLEN_HOSTS_MAX ||
            stolen_read_host(message->hosts[list->count], &list->hosts[list->count]) != QH_OK) {
            free(list);
            return QH_EMALFORMED;
        }
    }
    *ret_list = list;
    return QH_OK;
}

QH_RESULT stolen_load(const struct keyring *keyring, const struct store *store,
                      struct stolen_list **ret_list)
{
    static const Quadhsm__StolenHosts none = QUADHSM__STOLEN_HOSTS__INIT;
    struct record_key key = record_key_stolen();
    MESSAGE_SCOPED ProtobufCMessage *message = NULL;
    enum qh_err err = QH_ENOTFOUND;

    if (keyring != NULL) {
        err = record_load(keyring, store, &key, &quadhsm__stolen_hosts__descriptor, &message, NULL);
    }
    if (err == QH_OK) {
        err = stolen_read((const Quadhsm__StolenHosts *)message, ret_list);
    }
    return opener_is_damage(err) ? stolen_read(&none, ret_list) : err;
}

/* The parts of a message that borrows its texts from a list. */
struct borrowed {
    Quadhsm__StolenHost *list[STOLEN_HOSTS_MAX];
    struct borrowed_host {
        Quadhsm__StolenHost message;
        Quadhsm__StolenHost__Address addresses[STOLEN_ADDRESSES_MAX], *list[STOLEN_ADDRESSES_MAX];
    } hosts[STOLEN_HOSTS_MAX];
};

static Quadhsm__StolenHost *borrow(const struct stolen_host *host, struct borrowed_host *room)
{
    quadhsm__stolen_host__init(&room->message);
    room->message.name = wire_borrow(host->name);
    room->message.gateway = host->gateway;
    room->message.forgiven = host->forgiven;
    room->message.since_unix_s = host->since_unix_s;
    room->message.n_addresses = host->address_count;
    room->message.addresses = room->list;
    for (unsigned i = 0; i < host->address_count; i++) {
        quadhsm__stolen_host__address__init(&room->addresses[i]);
        room->addresses[i].host = wire_borrow(host->addresses[i].host);
        room->addresses[i].port = host->addresses[i].port;
        room->list[i] = &room->addresses[i];
    }
    return &room->message;
}

QH_RESULT stolen_write(const struct stolen_list *list, Quadhsm__StolenHosts **ret_message)
{
    Quadhsm__StolenHosts message = QUADHSM__STOLEN_HOSTS__INIT;
    MEMORY_SCOPED struct borrowed *room = malloc(sizeof *room);
    ProtobufCMessage *copy = NULL;
    enum qh_err err;

    if (room == NULL) {
        return QH_ENOMEM;
    }
    message.hosts = room->list;
    for (unsigned i = 0; i < list->count; i++) {
        message.hosts[message.n_hosts++] = borrow(&list->hosts[i], &room->hosts[i]);
    }
    if (protobuf_c_message_get_packed_size(&message.base) > STOLEN_SIZE_MAX) {
        return explain_limit(NULL,
                             "the list of stolen hosts has at most %u bytes: give fewer or shorter "
                             "addresses",
                             STOLEN_SIZE_MAX);
    }
    if (list->count == 0) { /* An empty message cannot be packed into a frame. */
        copy = wire_message_new(message.base.descriptor);
        err = copy != NULL ? QH_OK : QH_ENOMEM;
    } else {
        err = wire_copy(&message.base, &copy);
    }
    if (err == QH_OK) {
        *ret_message = (Quadhsm__StolenHosts *)copy;
    }
    return err;
}
