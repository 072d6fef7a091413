/* The text forms of stolen hosts. See stolen_text.h. */
#include "cli/backup/stolen_text.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "config/address.h"

#define ADDRESS_ROOM 272u

/* ---- reading ---- */

/* Copy @text up to the first @end, and return its length, or 0 if it does not fit. */
static size_t take(const char *text, const char *end, char *ret_part, size_t room)
{
    size_t length = strcspn(text, end);

    length = length < room ? length : 0;
    memcpy(ret_part, text, length);
    ret_part[length] = '\0';
    return length;
}

static QH_RESULT add_address(struct stolen_host *host, const char *text)
{
    struct config_address address;

    if (config_host_valid(text)) {
        return stolen_add_address(host, text, 0);
    }
    return config_address_parse(text, &address) == QH_OK
               ? stolen_add_address(host, address.host, address.port)
               : QH_EINVAL;
}

QH_RESULT stolen_text_parse(const char *text, struct stolen_host *ret_host)
{
    struct stolen_host host = {.since_unix_s = STOLEN_NOW};

    text += take(text, "=", host.name, sizeof host.name);
    if (!text_is_name(host.name, NODE_NAME_LENGTH_MAX, "-.")) {
        return QH_EINVAL;
    }
    while (*text != '\0') {
        char address[ADDRESS_ROOM];
        enum qh_err err;

        text += 1 + take(text + 1, ",", address, sizeof address);
        err = add_address(&host, address);
        if (err != QH_OK) {
            return err;
        }
    }
    *ret_host = host;
    return QH_OK;
}

int stolen_text_read_option(struct cli *cli, const char *option, struct stolen_list **ret_list)
{
    const char *text;

    *ret_list = calloc(1, sizeof **ret_list);
    if (*ret_list == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "reading --%s", option);
    }
    for (unsigned i = 0; (text = options_many(&cli->options, option, i)) != NULL; i++) {
        struct stolen_host host;
        enum qh_err err = stolen_text_parse(text, &host);

        if (err == QH_EINVAL) {
            return output_misuse(&cli->output,
                                 "--%s needs the name of a node, and may add its host names or IP "
                                 "addresses, as in gamma=192.0.2.3,hsm3.example.org",
                                 option);
        }
        if (err != QH_OK || stolen_merge(*ret_list, &host) != QH_OK) {
            return output_misuse(&cli->output,
                                 "--%s takes at most %u hosts, each with %u addresses", option,
                                 STOLEN_HOSTS_MAX, STOLEN_ADDRESSES_MAX);
        }
    }
    return EXIT_DONE;
}

/* ---- showing ---- */

static const char *address_text(const struct stolen_address *address, char room[ADDRESS_ROOM])
{
    bool brackets = strchr(address->host, ':') != NULL;

    if (address->port == 0) {
        return address->host;
    }
    (void)snprintf(room, ADDRESS_ROOM, "%s%s%s:%u", brackets ? "[" : "", address->host,
                   brackets ? "]" : "", address->port);
    return room;
}

static void say_host(const struct output *output, const struct stolen_host *host)
{
    char addresses[STOLEN_ADDRESSES_MAX * (ADDRESS_ROOM + 2)] = "", room[ADDRESS_ROOM];
    bool whole = false;

    for (unsigned i = 0; i < host->address_count; i++) {
        (void)text_join(addresses, sizeof addresses, ", ", "%s",
                        address_text(&host->addresses[i], room));
        whole |= host->addresses[i].port == 0;
    }
    output_say(output, "%s %s is stolen, and may not join%s%s", host->gateway ? "gateway" : "node",
               host->name, host->address_count > 0 ? ", nor any node at " : "", addresses);
    if (!whole) {
        output_say(output, "  its machine can join under another name%s: %s",
                   host->address_count > 0 ? " and port" : "",
                   "add its address, or the members that share it");
    }
}

void stolen_text_say(const struct output *output, const struct stolen_list *list)
{
    for (unsigned i = 0; i < list->count; i++) {
        if (!list->hosts[i].forgiven) {
            say_host(output, &list->hosts[i]);
        }
    }
}

static json_t *host_json(const struct stolen_host *host)
{
    json_t *addresses = json_array();
    char room[ADDRESS_ROOM];

    for (unsigned i = 0; i < host->address_count; i++) {
        (void)json_array_append_new(addresses,
                                    cli_json_text(address_text(&host->addresses[i], room)));
    }
    return json_pack("{s:o, s:b, s:b, s:I, s:o}", "name", cli_json_text(host->name), "gateway",
                     (int)host->gateway, "forgiven", (int)host->forgiven, "since_unix_s",
                     (json_int_t)host->since_unix_s, "addresses", addresses);
}

json_t *stolen_json(const struct stolen_list *list)
{
    json_t *hosts = json_array();

    for (unsigned i = 0; i < list->count; i++) {
        (void)json_array_append_new(hosts, host_json(&list->hosts[i]));
    }
    return hosts;
}
