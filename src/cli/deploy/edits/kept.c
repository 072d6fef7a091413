/* Carries settings from a host's configuration over to its next one. See kept.h. */
#include "cli/deploy/edits/kept.h"

#include <stdlib.h>
#include <string.h>

#include "base/scoped.h"
#include "base/text.h"
#include "config/compose.h"

struct search {
    const struct deploy_host *host;
    struct document *present, *wanted;
    struct compose kept;
    struct text list;
};

static void search_close(struct search *search)
{
    document_free(search->present);
    document_free(search->wanted);
    compose_close(&search->kept);
}

static QH_RESULT read_yaml(const char *text, struct document **ret_document)
{
    struct problems problems = {.path = ""};
    enum qh_err err = document_read(text_bytes(text), &problems, ret_document);

    free(problems.text);
    return err;
}

static struct config_address address_at(const struct document *document, const char *path)
{
    const struct document_entry *entry = document_find_path(document->entries, path);
    struct config_address address;

    if (entry == NULL || entry->text == NULL ||
        config_address_parse(entry->text, &address) != QH_OK) {
        return (struct config_address){.port = 0};
    }
    return address;
}

/* Without listen:, a node whose address is a name listens everywhere. One that has listened at one
 * address goes on with that, unless it moves. */
static bool would_listen_wider(const struct search *search, const char *path)
{
    struct config_address had = address_at(search->present, path);
    struct config_address gets = address_at(search->wanted, path);
    struct config_address advertised = address_at(search->present, "peer.advertise");

    return search->host->listens_anywhere && strcmp(advertised.host, search->host->address) == 0 &&
           had.port == gets.port && config_host_is_any(gets.host) && !config_host_is_any(had.host);
}

static bool is_preset(const struct config_key *key, const struct document_entry *entry)
{
    return key != NULL && key->preset != NULL && entry->text != NULL &&
           strcmp(key->preset, entry->text) == 0;
}

/* @keys is the row of @section, or NULL if this build does not know it. */
static void search_section(struct search *search, const struct document_entry *section,
                           const struct config_key *keys)
{
    for (const struct document_entry *entry = section->first; entry != NULL; entry = entry->next) {
        const struct config_key *key = config_find_key(keys, entry->key);
        const struct document_entry *named;
        char path[DOCUMENT_PATH_ROOM];
        bool left_out;

        document_path(entry, path);
        named = deploy_config_setting(search->host, path);
        left_out = document_find_path(search->wanted->entries, path) == NULL;
        if ((named != NULL && named->kind != DOCUMENT_SECTION) || strcmp(path, "unlock") == 0 ||
            (left_out && key != NULL && key->permits)) {
            continue;
        }
        if (entry->kind == DOCUMENT_SECTION) {
            search_section(search, entry, key);
        } else if (left_out ? !is_preset(key, entry) : would_listen_wider(search, path)) {
            compose_put(&search->kept, path, entry);
            text_add(&search->list, "%s%s: %s", search->list.length > 0 ? ", " : "", path,
                     entry->text != NULL ? entry->text : "[...]");
        }
    }
}

QH_RESULT deploy_kept_find(const struct deploy_host *host, const char *present, const char *wanted,
                           struct deploy_kept *ret_kept)
{
    struct deploy_kept kept = {.yaml = ""};
    SCOPED(search_close) struct search search = {.host = host, .kept = compose_begin(NULL)};
    MEMORY_SCOPED char *yaml = NULL;
    enum qh_err err = read_yaml(present, &search.present);

    if (err == QH_OK) {
        err = read_yaml(wanted, &search.wanted);
    }
    if (err != QH_OK) {
        return err;
    }
    search.list = text_begin(kept.list, sizeof kept.list, "...");
    search_section(&search, search.present->entries, deploy_config_keys(host));
    err = compose_write(&search.kept, "", &yaml);
    if (err != QH_OK) {
        return err;
    }
    if (!text_append(kept.yaml, sizeof kept.yaml, "%s", yaml)) {
        return QH_ENOMEM;
    }
    *ret_kept = kept;
    return QH_OK;
}

static void merge_yaml(struct compose *compose, const char *text)
{
    struct document *document = NULL;

    if (read_yaml(text, &document) == QH_OK) {
        compose_merge(compose, document->entries, NULL);
    } else {
        compose->failed = true;
    }
    document_free(document);
}

QH_RESULT deploy_kept_add(const struct deploy_kept *kept, char **text)
{
    SCOPED(compose_close) struct compose compose = {.document = NULL};
    MEMORY_SCOPED char *shorter = NULL;

    if (kept->list[0] == '\0') {
        return QH_OK;
    }
    shorter = *text;
    *text = NULL;
    compose = compose_begin(NULL);
    merge_yaml(&compose, shorter);
    merge_yaml(&compose, kept->yaml);
    return compose_write(&compose, DEPLOY_NODE_MARK "\n", text);
}
