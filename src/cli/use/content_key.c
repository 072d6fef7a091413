/* Tries the candidates for a message's content key. See content_key.h. */
#include "cli/use/content_key.h"

#include <string.h>

#include "base/explain.h"
#include "base/text.h"
#include "client/core/error.h"

#define DETAIL_ROOM 1024u

enum rank { RANK_NAMED, RANK_NAMED_MARKED, RANK_GUESS, RANK_GIVEN_MARKED, RANK_NEVER };
enum source { SOURCE_GIVEN, SOURCE_NODE, SOURCE_MAJORITY, SOURCE_COUNT };

struct candidate {
    const struct envelope *recipient;
    const struct quadhsm_object *version;
    enum rank rank;
};

struct search {
    struct usekey *key;
    const struct content_key_recipients *recipients;
    size_t size;
    struct secret *content_key;

    enum source source;                    /* the last one that was asked */
    struct objects versions[SOURCE_COUNT]; /* the oldest first */
    struct candidate list[CONTENT_KEY_CANDIDATES_MAX];
    size_t count, tried;
    bool truncated;     /* a candidate did not fit */
    bool used_approval; /* one was spent or requested */

    /* The result so far. QUADHSM_ECIPHERTEXT means that no version has fitted or refused. */
    int err;
    const struct quadhsm_object *version; /* that has given @err, or NULL */
    char detail[DETAIL_ROOM];
};

struct bytes content_key_id_of(const struct quadhsm_object *object)
{
    struct bytes id = attribute_bytes(object, CKA_ID);

    if (id.size == 0 || id.size > ENVELOPE_ID_SIZE_MAX) {
        return (struct bytes){object->id, sizeof object->id};
    }
    return id;
}

/* ---- versions ---- */

static QH_RESULT read_versions(struct search *search)
{
    struct objects *versions = &search->versions[search->source];
    const struct usekey *key = search->key;
    OBJECT_SCOPED struct quadhsm_object *fresh = NULL;
    OBJECT_SCOPED struct quadhsm_object *head = NULL;
    char text[KEYREF_NAME_ROOM];
    struct bytes name;
    int err;

    /* The key may have got its name only in a recent rotation, so it is also read again. */
    if (search->source == SOURCE_MAJORITY) {
        (void)freshness_catch_up(&key->cli->freshness);
        if (freshness_has_doubts(&key->cli->freshness)) {
            return QH_ENOTFOUND; /* cli_report() admits the doubt. */
        }
        err = quadhsm_read(key->token, key->object->id, &fresh);
        if (err != QUADHSM_OK) {
            return (enum qh_err)err;
        }
    }
    name = attribute_bytes(fresh != NULL ? fresh : key->object, CKA_QUADHSM_NAME);
    if (search->source == SOURCE_GIVEN || name.size == 0) {
        return QH_OK;
    }
    (void)keyfind_full_name(fresh != NULL ? fresh : key->object, text);
    err = quadhsm_find_name(key->token, text, &head);
    if (err == QUADHSM_OK) {
        err = quadhsm_find_versions(key->token, text, &versions->list, &versions->count);
    }
    /* A pending version from a backup may have been promoted since, and have encrypted data. */
    if (err == QUADHSM_OK) {
        err = keyfind_append_pending(key->token, head, versions);
    }
    return err == QUADHSM_ENOTFOUND ? QH_OK : (enum qh_err)err;
}

static size_t version_count(const struct search *search)
{
    return 1 + search->versions[search->source].count;
}

/* The given version, and then those of the source from the newest to the oldest. */
static const struct quadhsm_object *version_at(const struct search *search, size_t index)
{
    const struct objects *versions = &search->versions[search->source];

    return index == 0 ? search->key->object : versions->list[versions->count - index];
}

static bool names(const struct envelope *recipient, const struct quadhsm_object *version)
{
    return bytes_compare(content_key_id_of(version),
                         (struct bytes){recipient->id, recipient->id_size}) == 0;
}

static bool is_known(const struct search *search, const struct envelope *recipient)
{
    for (size_t i = 0; i < version_count(search); i++) {
        if (names(recipient, version_at(search, i))) {
            return true;
        }
    }
    return false;
}

/* Could the next source add a version that matters? */
static bool needs_next_source(const struct search *search)
{
    if (search->source == SOURCE_MAJORITY || usekey_has_version_suffix(search->key)) {
        return false;
    }
    if (search->source == SOURCE_GIVEN) {
        return true;
    }
    for (size_t i = 0; i < search->recipients->count; i++) {
        if (!is_known(search, &search->recipients->list[i])) {
            return true;
        }
    }
    return false;
}

/* ---- the list ---- */

static enum rank rank_of(const struct search *search, const struct envelope *recipient,
                         const struct quadhsm_object *version)
{
    bool marked = quadhsm_object_flag(version, CKA_QUADHSM_APPROVAL);

    if (recipient->key_size != search->size) {
        return RANK_NEVER;
    }
    if (names(recipient, version)) {
        return marked ? RANK_NAMED_MARKED : RANK_NAMED;
    }
    if (!marked) {
        return RANK_GUESS;
    }
    return version == search->key->object ? RANK_GIVEN_MARKED : RANK_NEVER;
}

static bool needs_approval(enum rank rank)
{
    return rank == RANK_NAMED_MARKED || rank == RANK_GIVEN_MARKED;
}

static void add(struct search *search, struct candidate candidate)
{
    size_t limit =
        candidate.rank == RANK_GUESS ? CONTENT_KEY_GUESSES_MAX : CONTENT_KEY_CANDIDATES_MAX;

    if (search->count >= limit && search->truncated) {
        return;
    }
    for (size_t i = 0; i < search->count; i++) {
        const struct candidate *other = &search->list[i];

        if (other->recipient == candidate.recipient &&
            memcmp(other->version->id, candidate.version->id, sizeof other->version->id) == 0) {
            return;
        }
    }
    if (search->count < limit) {
        search->list[search->count++] = candidate;
    } else {
        search->truncated = true;
    }
}

static void add_rank(struct search *search, enum rank rank)
{
    for (size_t i = 0; i < version_count(search); i++) {
        for (size_t j = 0; j < search->recipients->count; j++) {
            struct candidate candidate = {&search->recipients->list[j], version_at(search, i),
                                          rank};

            if (rank_of(search, candidate.recipient, candidate.version) == rank) {
                add(search, candidate);
            }
        }
    }
}

/* Replace the candidates that were not tried by those of the current source. */
static void list_candidates(struct search *search)
{
    search->count = search->tried;
    for (enum rank rank = RANK_NAMED; rank < RANK_NEVER; rank++) {
        add_rank(search, rank);
    }
}

/* ---- trying ---- */

static bool is_restriction(int err)
{
    return err == QUADHSM_EKEYUSE || err == QUADHSM_EPOLICY || err == QUADHSM_EMECHANISM;
}

/* After these errors, another candidate may still work. */
static bool is_about_version(int err)
{
    return err == QUADHSM_ECIPHERTEXT || err == QUADHSM_EAPPROVAL || is_restriction(err);
}

static void set_result(struct search *search, int err, const struct quadhsm_object *version)
{
    search->err = err;
    search->version = version;
    (void)snprintf(search->detail, sizeof search->detail, "%s", quadhsm_error_detail());
}

static int unwrap(const struct search *search, const struct candidate *candidate)
{
    size_t size = 0;
    int err =
        quadhsm_decrypt(search->key->token, candidate->version, &search->key->scheme.mechanism,
                        candidate->recipient->wrapped, search->size + ENVELOPE_WRAP_SIZE,
                        secret_bytes(search->content_key), secret_size(search->content_key), &size);

    if (err == QUADHSM_ECIPHERTEXTSIZE) {
        return QUADHSM_ECIPHERTEXT;
    }
    return err == QUADHSM_OK && size != search->size ? QH_EMALFORMED : err;
}

/* Does the user learn more from @err than from the result so far? */
static bool is_better_result(const struct search *search, enum rank rank, int err)
{
    if (!is_about_version(err) || error_reason_for(err) == DETAIL_REASON_RIGHT_MISSING) {
        return true;
    }
    /* The refusal of one guess among several says nothing about the message. */
    if (err == QUADHSM_ECIPHERTEXT || (rank == RANK_GUESS && version_count(search) > 1)) {
        return false;
    }
    return search->err == QUADHSM_ECIPHERTEXT || err == QUADHSM_EAPPROVAL;
}

static void try_candidate(struct search *search, const struct candidate *candidate)
{
    bool marked = needs_approval(candidate->rank);
    bool was_refused = search->err != QUADHSM_ECIPHERTEXT;
    int err;

    if ((marked && search->used_approval) || (candidate->rank >= RANK_GUESS && was_refused)) {
        return;
    }
    err = unwrap(search, candidate);
    if (marked && !is_restriction(err)) {
        search->used_approval = true;
    }
    if (is_better_result(search, candidate->rank, err)) {
        set_result(search, err, candidate->version);
    }
}

/* A guess waits for the versions of a node, and an approved use waits for all versions. */
static bool waits_for_next_source(const struct search *search, enum rank rank)
{
    return needs_approval(rank) || (rank == RANK_GUESS && search->source == SOURCE_GIVEN);
}

static void run(struct search *search)
{
    bool has_next = true;

    for (; has_next && is_about_version(search->err); search->source++) {
        enum qh_err err = read_versions(search);

        if (err != QH_OK) {
            set_result(search, (int)err, NULL);
            return;
        }
        has_next = needs_next_source(search);
        list_candidates(search);
        for (; search->tried < search->count && is_about_version(search->err); search->tried++) {
            const struct candidate *candidate = &search->list[search->tried];

            if (has_next && waits_for_next_source(search, candidate->rank)) {
                break;
            }
            try_candidate(search, candidate);
        }
    }
}

/* ---- the result ---- */

static int fail_no_fit(const struct search *search)
{
    const struct envelope *first = &search->recipients->list[0];
    char id[2 * ENVELOPE_ID_SIZE_MAX + 1];
    char detail[DETAIL_ROOM];

    cli_hex(first->id, first->id_size, id, sizeof id);
    (void)snprintf(detail, sizeof detail,
                   "the message is damaged, or is for another key or a restricted version "
                   "(NAME:vN); it names the key with id %s",
                   id);
    if (search->truncated) {
        (void)text_append(
            detail, sizeof detail,
            "\nthe search has stopped after %zu candidates: name the version as NAME:vN",
            search->count);
    }
    return usekey_fail(search->key, QH_ECIPHERTEXT, detail);
}

/* The user must know which version is restricted or needs an approval. */
static int fail(const struct search *search)
{
    const char *detail = search->detail;
    char what[OPTIONS_ERROR_ROOM];

    if (search->err == QUADHSM_ECIPHERTEXT) {
        return fail_no_fit(search);
    }
    if (search->err == QUADHSM_EKEYUSE && search->version != NULL &&
        !quadhsm_object_flag(search->version, CKA_DECRYPT)) {
        detail = "its CKA_DECRYPT is false; `quadhsm key list` shows the uses of each key";
    }
    if (search->version != NULL && search->version != search->key->object) {
        struct bytes name = attribute_bytes(search->version, CKA_QUADHSM_NAME);

        (void)snprintf(what, sizeof what, "decrypting with key %.*s:v%u", (int)name.size,
                       (const char *)name.base,
                       (unsigned)attribute_number(search->version, CKA_QUADHSM_VERSION, 0));
    } else {
        (void)snprintf(what, sizeof what, "decrypting with key %s", search->key->name);
    }
    return cli_report(search->key->cli, (enum qh_err)search->err, detail, what);
}

static void close_search(struct search *search)
{
    for (size_t i = 0; i < SOURCE_COUNT; i++) {
        attrlist_objects_cleanup(&search->versions[i]);
    }
}

/* Has no version had the id of a recipient, so that the name may have gone to another key? */
static bool may_be_other_key(const struct search *search)
{
    for (size_t i = 0; i < search->tried; i++) {
        if (search->list[i].rank == RANK_NAMED || search->list[i].rank == RANK_NAMED_MARKED) {
            return false;
        }
    }
    return search->err == QUADHSM_ECIPHERTEXT || search->err == QUADHSM_ENOTFOUND;
}

int content_key_unwrap(struct usekey *key, const struct content_key_recipients *recipients,
                       size_t size, struct secret *content_key)
{
    const struct search start = {.key = key,
                                 .recipients = recipients,
                                 .size = size,
                                 .content_key = content_key,
                                 .err = QUADHSM_ECIPHERTEXT};
    SCOPED(close_search) struct search search = start;
    bool changed = false;

    if (recipients->count > CONTENT_KEY_RECIPIENTS_MAX) {
        return usekey_fail(
            key, QH_ELIMIT,
            explain_text("a message has at most %u recipients with AES keys: encrypt it for fewer",
                         CONTENT_KEY_RECIPIENTS_MAX));
    }
    run(&search);
    if (may_be_other_key(&search)) {
        int status = usekey_confirm(key, &changed);

        if (status != EXIT_DONE) {
            return status;
        }
        search.version = NULL; /* It may have been an object of @key. */
    }
    if (changed) {
        close_search(&search);
        search = start;
        run(&search);
    }
    if (search.err != QUADHSM_OK) {
        return fail(&search);
    }
    keyinfo_of(search.version, &key->info);
    return EXIT_DONE;
}
