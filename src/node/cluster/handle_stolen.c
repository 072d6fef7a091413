/* Lists, adds and forgives stolen hosts (hsm/reseal/stolen.h). The handlers of tokens and joins
 * enforce the list. */
#include <string.h>

#include "hsm/reseal/stolen.h"
#include "node/approval/phrase.h"
#include "node/control/change_list.h"
#include "wire/frame.h"

static QH_RESULT load(const struct request *request, struct stolen_list **ret_list)
{
    const struct control *control = request->node->control;

    return stolen_load(control_keyring(control), control_store(control), ret_list);
}

static QH_RESULT answer(struct request *request, const struct stolen_list *hosts)
{
    enum qh_err err = stolen_write(hosts, &request->response->stolen);

    if (err == QH_OK) {
        request->response->result_case = QUADHSM__RESPONSE__RESULT_STOLEN;
    }
    return err;
}

static enum qh_err fill_list(struct request *request)
{
    MEMORY_SCOPED struct stolen_list *hosts = NULL;
    enum qh_err err = load(request, &hosts);

    return err == QH_OK ? answer(request, hosts) : err;
}

static QH_RESULT put(const struct request *request, const struct stolen_list *hosts,
                     struct change_list *list)
{
    struct record_key key = record_key_stolen();
    MESSAGE_SCOPED Quadhsm__StolenHosts *message = NULL;
    enum qh_err err = stolen_write(hosts, &message);

    return err == QH_OK ? change_update_record(list, request->node->control, &key, &message->base)
                        : err;
}

/* ---- adding ---- */

/* An address is only ever added, or widened to its whole host. */
static bool is_same(const struct stolen_host *before, const struct stolen_host *after)
{
    for (unsigned i = 0; i < before->address_count && i < after->address_count; i++) {
        if (before->addresses[i].port != after->addresses[i].port) {
            return false;
        }
    }
    return before->address_count == after->address_count && before->forgiven == after->forgiven &&
           before->since_unix_s == after->since_unix_s;
}

/* A request that adds nothing writes nothing, so the last backup of a frozen cluster stays whole.
 */
static enum qh_err build_add(struct request *request, const struct store *store,
                             struct change_list *list, const char **ret_detail)
{
    const Quadhsm__StolenAdd *add = request->message->stolen_add;
    const struct view *view = request->node->view;
    const struct stolen_cluster cluster = {view_keyring(view), store, view_directory(view),
                                           node_unix_ms(request->node) / 1000};
    MEMORY_SCOPED struct stolen_list *hosts = NULL;
    struct stolen_host host, before = {.since_unix_s = STOLEN_NOW};
    enum qh_err err = view_require(view, FEATURE_STOLEN_HOSTS, ret_detail);

    if (err == QH_OK) {
        err = stolen_read_host(add->host, &host);
    }
    if (err == QH_OK) {
        err = load(request, &hosts);
    }
    if (err != QH_OK) {
        return err;
    }
    if (stolen_named(hosts, host.name, host.gateway) != NULL) {
        before = *stolen_named(hosts, host.name, host.gateway);
    }
    host.since_unix_s = add->carried ? host.since_unix_s : STOLEN_NOW;
    err = stolen_note(hosts, &host, &cluster, ret_detail);
    if (err != QH_OK || is_same(&before, stolen_named(hosts, host.name, host.gateway))) {
        return err;
    }
    return put(request, hosts, list);
}

static void say_host(struct draft *draft, const struct stolen_host *host)
{
    SAY(draft, "the host of the %s ", host->gateway ? "gateway" : "node");
    approval_text_name(draft->text, host->name);
    for (unsigned i = 0; i < host->address_count; i++) {
        SAY(draft, i == 0 ? " at " : " and ");
        approval_text_name(draft->text, host->addresses[i].host);
        if (host->addresses[i].port != 0) {
            SAY(draft, " port %u", host->addresses[i].port);
        }
    }
}

static void sentence_stolen_add(struct draft *draft)
{
    struct stolen_host host;

    if (stolen_read_host(draft->message->stolen_add->host, &host) == QH_OK) {
        SAY(draft, draft->message->stolen_add->carried ? "carry over the ban of " : "ban ");
        say_host(draft, &host);
        SAY(draft, ", which was stolen");
    }
}

/* ---- forgiving ---- */

static bool is_banned_as(const struct stolen_host *host, const char *name)
{
    return !host->forgiven && strcmp(host->name, name) == 0;
}

static enum qh_err build_forgive(struct request *request, const struct store *store,
                                 struct change_list *list, const char **ret_detail)
{
    MEMORY_SCOPED struct stolen_list *hosts = NULL;
    bool found = false;
    enum qh_err err = load(request, &hosts);

    (void)store;
    if (err != QH_OK) {
        return err;
    }
    for (unsigned i = 0; i < hosts->count; i++) {
        if (is_banned_as(&hosts->hosts[i], request->message->stolen_forgive->name)) {
            found = hosts->hosts[i].forgiven = true;
        }
    }
    if (!found) {
        *ret_detail = "no host of this name is banned: see `quadhsm cluster stolen`";
        return QH_ENOTFOUND;
    }
    return put(request, hosts, list);
}

/* The time keeps an approval from serving for a later theft. */
static void sentence_stolen_forgive(struct draft *draft)
{
    MEMORY_SCOPED struct stolen_list *hosts = NULL;

    draft->err = load(draft->request, &hosts);
    for (unsigned i = 0; draft->err == QH_OK && i < hosts->count; i++) {
        if (is_banned_as(&hosts->hosts[i], draft->message->stolen_forgive->name)) {
            phrase_clause(draft);
            SAY(draft, "forgive ");
            say_host(draft, &hosts->hosts[i]);
            SAY(draft, ", which was stolen");
            if (hosts->hosts[i].since_unix_s != 0) {
                SAY(draft, " by ");
                approval_text_time(draft->text, hosts->hosts[i].since_unix_s);
            }
            SAY(draft, ", so that it can join and get the master key");
        }
    }
}

/* ---- the descriptors ---- */

static bool is_banned_host(const void *message)
{
    struct stolen_host host;

    return stolen_read_host(message, &host) == QH_OK && !host.forgiven &&
           host.since_unix_s <= STOLEN_SINCE_MAX;
}

static const struct shape_row address_shape[] = {
    FIELD(StolenHost__Address, host, LIMIT_NAME),
    {.kind = SHAPE_KIND_END},
};

static const struct shape_row host_shape[] = {
    FIELD(StolenHost, name, LIMIT_NAME),
    SHAPE_COUNT(StolenHost, addresses,
                AT_MOST(STOLEN_ADDRESSES_MAX, QH_ELIMIT, "a host has at most %u addresses")),
    SHAPE_EACH_MESSAGE(StolenHost, addresses, address_shape),
    SHAPE_RULE(is_banned_host, "a stolen host has the name of a node or gateway, and host names or "
                               "IP addresses"),
    {.kind = SHAPE_KIND_END},
};

const struct descriptor descriptor_stolen_list = {.read_store = fill_list};

const struct descriptor descriptor_stolen_add = {
    .shape = SHAPE(SHAPE_GIVEN(StolenAdd, host, "the request names no host"),
                   SHAPE_MESSAGE(StolenAdd, host, host_shape)),
    .build = build_add,
    .sentence = {sentence_stolen_add, .fields = "host carried"},
};

const struct descriptor descriptor_stolen_forgive = {
    .shape = SHAPE(FIELD(StolenForgive, name, LIMIT_NAME)),
    .build = build_forgive,
    .sentence = {sentence_stolen_forgive, .fields = "name"},
};
