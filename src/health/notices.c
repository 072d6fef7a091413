/* Words notices. See notices.h. */
#include "health/notices.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "health/kinds.h"

enum kind {
#define X(kind, name, meaning) NOTICE_##kind,
    NOTICE_KINDS(X)
#undef X
};

static const char *const names[] = {
#define X(kind, name, meaning) name,
    NOTICE_KINDS(X)
#undef X
};

#define WORD(text, ...) (void)snprintf(text, sizeof(text), __VA_ARGS__)

/* ---- IVs of zeroes ---- */

/* The notice has the key's id, because a client without a login must not learn labels. */
static void add_zero_iv(const struct facts_zero_iv *key, struct notices_sink sink)
{
    char id[2 * OBJECT_ID_SIZE + 1];
    struct notices_entry notice = {.name = names[NOTICE_ZERO_IV],
                                   .partition = key->partition,
                                   .object =
                                       sodium_bin2hex(id, sizeof id, key->id, sizeof key->id)};

    WORD(notice.what,
         "key %s of partition %s has repeated an IV of zeroes with AES-GCM or AES-CCM, so one "
         "known plaintext reveals the others",
         id, key->partition);
    WORD(notice.advice,
         "give each encryption its own IV, or for a program from AWS CloudHSM set `dialect: "
         "cloudhsm` under `pkcs11:` in its client.yaml and check that new ciphertexts decrypt; "
         "then run `quadhsm key rotate %s`%s, and encrypt its data again",
         id,
         key->named ? " (for an older version, raise --min-encrypt-version)"
                    : " or replace and deactivate the key");
    sink.take(sink.data, &notice);
}

void notices_of_zero_ivs(const struct facts_zero_ivs *zero_ivs, struct notices_sink sink)
{
    const struct notices_entry more = {
        .name = names[NOTICE_ZERO_IV_MORE],
        .what = "further keys have repeated an IV of zeroes",
        .advice = "rotate or deactivate the listed keys to see the next ones"};

    for (unsigned i = 0; i < zero_ivs->count; i++) {
        add_zero_iv(&zero_ivs->keys[i], sink);
    }
    if (zero_ivs->more) {
        sink.take(sink.data, &more);
    }
}

/* ---- keys that lack a protection ---- */

static void add_counts(const struct notices_loose *loose, struct notices_sink sink)
{
    const struct {
        enum kind kind;
        uint64_t count;
        const char *ability, *option, *remedy;
    } rows[] = {
        {NOTICE_NO_LOGIN, loose->no_login,
         loose->limits_users ? "can be used without a login, and so without any right"
                             : "can be used without a login",
         "--public-access", "replace them with keys that have CKA_PRIVATE"},
        {NOTICE_EXTRACTABLE, loose->extractable, "can be exported", "--extractable",
         "make those that must stay unextractable with `quadhsm key restrict KEY`"},
        {NOTICE_HAND_OUT, loose->hand_out, "can be handed out to programs", "--hand-out",
         "destroy those that no program needs"},
    };

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct notices_entry notice = {.name = names[rows[i].kind],
                                       .partition = loose->partition,
                                       .unit = "keys",
                                       .count = rows[i].count};

        if (rows[i].count == 0) {
            continue;
        }
        WORD(notice.what, "%" PRIu64 " key%s of partition %s %s", rows[i].count,
             rows[i].count == 1 ? "" : "s", loose->partition, rows[i].ability);
        WORD(notice.advice, "list such keys with `quadhsm key list --partition %s %s`, and %s",
             loose->partition, rows[i].option, rows[i].remedy);
        sink.take(sink.data, &notice);
    }
}

static void add_unfixed(const char *partition, struct notices_sink sink)
{
    struct notices_entry notice = {.name = names[NOTICE_UNFIXED_KEYS], .partition = partition};

    WORD(notice.what, "partition %s lacks the rule fixed-keys, so programs can copy its keys",
         partition);
    WORD(notice.advice,
         "try its programs under that rule, then run `quadhsm partition rules %s --fixed-keys on`, "
         "or write `fixed_keys: true` in the deploy file",
         partition);
    sink.take(sink.data, &notice);
}

static void add_shared_pin(const char *partition, const char *role, struct notices_sink sink)
{
    struct notices_entry notice = {
        .name = names[NOTICE_SHARED_PIN], .partition = partition, .role = role};

    WORD(notice.what,
         "partition %s has limited users, but the shared PIN of %s can use all its keys", partition,
         role);
    WORD(notice.advice,
         "give each holder of that PIN a user, then run `quadhsm user remove --role %s "
         "--partition %s`",
         role, partition);
    sink.take(sink.data, &notice);
}

static void add_other_types(const char *partition, struct notices_sink sink)
{
    struct notices_entry notice = {
        .name = names[NOTICE_LIBP11],
        .advice = "if nginx, Apache or another program uses this partition through the engine, "
                  "set pkcs11.rsa_and_ec_only in its client.yaml",
        .partition = partition};

    WORD(notice.what,
         "partition %s has a key that is neither RSA nor EC, beside which OpenSSL's engine libp11 "
         "0.4.12 (Debian 12) finds no key at all",
         partition);
    sink.take(sink.data, &notice);
}

void notices_of_loose_keys(const struct notices_loose *loose, struct notices_sink sink)
{
    add_counts(loose, sink);
    if (loose->unfixed) {
        add_unfixed(loose->partition, sink);
    }
    if (loose->shared_co) {
        add_shared_pin(loose->partition, "co", sink);
    }
    if (loose->shared_cu) {
        add_shared_pin(loose->partition, "cu", sink);
    }
    if (loose->other_types) {
        add_other_types(loose->partition, sink);
    }
}

void notices_of_uncounted_keys(struct notices_sink sink)
{
    const struct notices_entry notice = {
        .name = names[NOTICE_KEYS_NOT_COUNTED],
        .what = "the protection of the keys was not checked",
        .advice = "use an administrator's client, and upgrade nodes that run an older version"};

    sink.take(sink.data, &notice);
}

/* ---- a long hold ---- */

void notices_of_hold(const struct facts *facts, struct notices_sink sink)
{
    uint64_t since_s = facts->format_ready_unix_s;
    uint64_t days = facts->now_unix_s > since_s ? (facts->now_unix_s - since_s) / 86400u : 0;
    struct notices_entry notice = {
        .name = names[NOTICE_FORMAT_HELD],
        .advice = "if no node needs to go back to its older build, run `quadhsm cluster format "
                  "--finalize`",
        .unit = "days",
        .count = days};

    if (since_s == 0 || days < NOTICES_HOLD_DAYS) {
        return;
    }
    WORD(notice.what,
         "the format is held at version %u, although all nodes have read a newer one for %" PRIu64
         " days, so the features and protections of that version are off",
         facts->format, days);
    sink.take(sink.data, &notice);
}
