/* Words and prints notices. See notices.h. */
#include "cli/status/notices.h"

#include <inttypes.h>

#include "cli/core/cli.h"
#include "hsm/formats.h"

#define TEXT_ROOM 640u

/* @name never changes. @fields are added to the notice, and are released. */
static void add(json_t *notices, const char *name, const char *what, const char *advice,
                json_t *fields)
{
    json_t *notice = json_pack("{s:s, s:o, s:o}", "notice", name, "what", cli_json_text(what),
                               "advice", cli_json_text(advice));

    (void)json_object_update(notice, fields);
    json_decref(fields);
    (void)json_array_append_new(notices, notice);
}

/* ---- IVs of zeroes ---- */

/* The notice has the key's id, because a client without a login must not learn labels. */
static void add_zero_iv(json_t *notices, const struct facts_zero_iv *key)
{
    char id[2 * OBJECT_ID_SIZE + 1], what[TEXT_ROOM], advice[TEXT_ROOM];

    cli_hex(key->id, sizeof key->id, id, sizeof id);
    (void)snprintf(what, sizeof what,
                   "key %s of partition %s has repeated an IV of zeroes with AES-GCM or AES-CCM, "
                   "so one known plaintext reveals the others",
                   id, key->partition);
    (void)snprintf(advice, sizeof advice,
                   "give each encryption its own IV, or for a program from AWS CloudHSM set "
                   "`dialect: cloudhsm` under `pkcs11:` in its client.yaml and check that new "
                   "ciphertexts decrypt; then run `quadhsm key "
                   "rotate %s`%s, and encrypt its data again",
                   id,
                   key->named ? " (for an older version, raise --min-encrypt-version)"
                              : " or replace and deactivate the key");
    add(notices, "zero_iv", what, advice,
        json_pack("{s:o, s:s}", "partition", cli_json_text(key->partition), "object", id));
}

json_t *notices_of_zero_ivs(const struct facts_zero_ivs *zero_ivs)
{
    json_t *notices = json_array();

    for (unsigned i = 0; i < zero_ivs->count; i++) {
        add_zero_iv(notices, &zero_ivs->keys[i]);
    }
    if (zero_ivs->more) {
        add(notices, "zero_iv_more", "further keys have repeated an IV of zeroes",
            "rotate or deactivate the listed keys to see the next ones", json_object());
    }
    return notices;
}

/* ---- keys that lack a protection ---- */

static void add_loose(json_t *notices, const Quadhsm__LooseKeys *loose)
{
    const struct {
        const char *name;
        uint64_t count;
        const char *ability, *option, *remedy;
    } kinds[] = {
        {"no_login", loose->no_login,
         loose->limits_users ? "can be used without a login, and so without any right"
                             : "can be used without a login",
         "--public-access", "replace them with keys that have CKA_PRIVATE"},
        {"extractable", loose->extractable, "can be exported", "--extractable",
         "make those that must stay unextractable with `quadhsm key restrict KEY`"},
        {"hand_out", loose->hand_out, "can be handed out to programs", "--hand-out",
         "destroy those that no program needs"},
    };
    char what[TEXT_ROOM], advice[TEXT_ROOM];

    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (kinds[i].count == 0) {
            continue;
        }
        (void)snprintf(what, sizeof what, "%" PRIu64 " key%s of partition %s %s", kinds[i].count,
                       kinds[i].count == 1 ? "" : "s", loose->partition, kinds[i].ability);
        (void)snprintf(advice, sizeof advice,
                       "list such keys with `quadhsm key list --partition %s %s`, and %s",
                       loose->partition, kinds[i].option, kinds[i].remedy);
        add(notices, kinds[i].name, what, advice,
            json_pack("{s:o, s:I}", "partition", cli_json_text(loose->partition), "keys",
                      (json_int_t)kinds[i].count));
    }
}

static void add_unfixed(json_t *notices, const char *partition)
{
    char what[TEXT_ROOM], advice[TEXT_ROOM];

    (void)snprintf(what, sizeof what,
                   "partition %s lacks the rule fixed-keys, so programs can copy its keys",
                   partition);
    (void)snprintf(advice, sizeof advice,
                   "try its programs under that rule, then run `quadhsm partition rules %s "
                   "--fixed-keys on`, or write `fixed_keys: true` in the deploy file",
                   partition);
    add(notices, "unfixed_keys", what, advice,
        json_pack("{s:o}", "partition", cli_json_text(partition)));
}

static void add_shared_pin(json_t *notices, const char *partition, const char *role)
{
    char what[TEXT_ROOM], advice[TEXT_ROOM];

    (void)snprintf(what, sizeof what,
                   "partition %s has limited users, but the shared PIN of %s can use all its keys",
                   partition, role);
    (void)snprintf(advice, sizeof advice,
                   "give each holder of that PIN a user, then run `quadhsm user remove --role %s "
                   "--partition %s`",
                   role, partition);
    add(notices, "shared_pin", what, advice,
        json_pack("{s:o, s:s}", "partition", cli_json_text(partition), "role", role));
}

json_t *notices_of_loose_keys(const Quadhsm__Setup *setup)
{
    json_t *notices = json_array();

    if (setup == NULL || !setup->loose_known) {
        add(notices, "keys_not_counted", "the protection of the keys was not checked",
            "use an administrator's client, and upgrade nodes that run an older version",
            json_object());
        return notices;
    }
    for (size_t i = 0; i < setup->n_loose; i++) {
        const Quadhsm__LooseKeys *loose = setup->loose[i];

        add_loose(notices, loose);
        if (loose->unfixed) {
            add_unfixed(notices, loose->partition);
        }
        if ((loose->shared_pins & 1u << QUADHSM__ROLE__ROLE_CO) != 0) {
            add_shared_pin(notices, loose->partition, "co");
        }
        if ((loose->shared_pins & 1u << QUADHSM__ROLE__ROLE_CU) != 0) {
            add_shared_pin(notices, loose->partition, "cu");
        }
    }
    return notices;
}

/* ---- a long hold ---- */

json_t *notices_of_hold(const struct facts *facts)
{
    json_t *notices = json_array();
    uint64_t since_s = facts->format_ready_unix_s;
    uint64_t days = facts->now_unix_s > since_s ? (facts->now_unix_s - since_s) / 86400u : 0;
    char what[TEXT_ROOM];

    if (since_s == 0 || days < NOTICES_HOLD_DAYS) {
        return notices;
    }
    (void)snprintf(what, sizeof what,
                   "the format is held at version %u, although all nodes have read a newer one for "
                   "%" PRIu64 " days, so the features and protections of that version are off",
                   facts->format, days);
    add(notices, "format_held", what,
        "if no node needs to go back to its older build, run " FORMATS_FINALIZE,
        json_pack("{s:I}", "days", (json_int_t)days));
    return notices;
}

/* ---- printing ---- */

static void print_text(const struct output *output, const char *head, const json_t *text)
{
    char safe[TEXT_ROOM];

    output_safe(json_string_value(text), json_string_length(text), safe, sizeof safe);
    (void)fprintf(output->out, "%s%-7s%s  %s\n", output_style(output, STYLE_WARN), head,
                  output_plain(output), safe);
}

void notices_print(const json_t *notices, const struct output *output)
{
    for (size_t i = 0; !output->json && i < json_array_size(notices); i++) {
        print_text(output, "notice", json_object_get(json_array_get(notices, i), "what"));
        print_text(output, "", json_object_get(json_array_get(notices, i), "advice"));
    }
}
