/* `quadhsm approval` manages actions that several officers must approve. An officer needs a client
 * or a node's control socket, and a key but no login, because the signature identifies the officer.
 */
#include <inttypes.h>
#include <string.h>

#include "base/duration.h"
#include "base/paste.h"
#include "base/text.h"
#include "cli/core/ask.h"
#include "cli/core/node_socket.h"
#include "cli/login/signer.h"
#include "cli/object/find.h"
#include "cli/reach/cluster_state.h"
#include "client/core/message.h"
#include "crypto/audit/approval.h"
#include "wire/effect.h"

#define ID_ROOM 33u /* 32 digits */
#define ID_SHOWN 8u /* digits that are shown for people to type */
#define ID_LEAST 4u
#define USES_MAX 1000000u
#define NEEDED_MAX 7u

/* ---- kinds ---- */

static const char *kind_name(Quadhsm__ApprovalKind kind)
{
    for (size_t i = 0; i < EFFECT_KIND_COUNT; i++) {
        if (effect_kinds[i].kind == kind) {
            return effect_kinds[i].name;
        }
    }
    return kind == QUADHSM__APPROVAL_KIND__APPROVAL_USE ? "use" : "unknown";
}

/* ---- asking ---- */

static int ask(struct cli *cli, struct cli_request request, const char *doing,
               Quadhsm__Response **ret_answer)
{
    int status = cli_ask(cli, request, CLI_RESULT(APPROVALS), doing, ret_answer);

    if (status == EXIT_DONE && (*ret_answer)->approvals->policy == NULL) {
        return cli_malformed(cli, doing);
    }
    return status;
}

static int ask_list(struct cli *cli, Quadhsm__Response **ret_answer)
{
    Quadhsm__ApprovalList list = {0};
    struct cli_request request = CLI_OP(approval_list, &list);
    int status = node_socket_open_or_client(cli);

    return status == EXIT_DONE ? ask(cli, request, "listing the approvals", ret_answer) : status;
}

static void id_text(const Quadhsm__ApprovalInfo *info, char ret_text[ID_ROOM])
{
    ret_text[0] = '\0';
    if (info->id.len == (ID_ROOM - 1) / 2) {
        cli_hex(info->id.data, info->id.len, ret_text, ID_ROOM);
    }
}

/* Find the only approval whose id begins with the argument. *ret_info points into *ret_response,
 * which the caller owns also after a failure. */
static int find(struct cli *cli, Quadhsm__Response **ret_response,
                const Quadhsm__ApprovalInfo **ret_info)
{
    const char *wanted = options_argument(&cli->options, 0);
    uint8_t bytes[ID_ROOM / 2] = {0};
    size_t length = paste_hex(text_bytes(wanted), bytes, sizeof bytes);
    char id[ID_ROOM], digits[ID_ROOM];
    unsigned count = 0;
    int status = ask_list(cli, ret_response);

    if (status != EXIT_DONE) {
        return status;
    }
    cli_hex(bytes, sizeof bytes, digits, sizeof digits);
    for (size_t i = 0; i < (*ret_response)->approvals->n_approvals && length >= ID_LEAST; i++) {
        id_text((*ret_response)->approvals->approvals[i], id);
        if (strncmp(id, digits, length) == 0) {
            *ret_info = (*ret_response)->approvals->approvals[i];
            count++;
        }
    }
    if (count == 1) {
        return EXIT_DONE;
    }
    (void)cli_refuse(cli, count == 0 ? QH_ENOTFOUND : QH_EINVAL,
                     count == 0 ? "there is no such approval: `quadhsm approval list` shows which "
                                  "exist; it may have been used or cancelled, or it has expired"
                                : "several approvals begin like this: write more digits of its id",
                     "approval %s", wanted);
    return EXIT_FAILED;
}

/* ---- printing ---- */

/* Write @text with \xNN for every byte that is not printable ASCII or a line end. Only the texts of
 * older nodes have such bytes. This has no limit of length, because officers sign all of it. */
static void put_text(FILE *file, const char *text, const char *after_line_end)
{
    for (const unsigned char *at = (const unsigned char *)text; *at != '\0'; at++) {
        if (*at == '\n') {
            (void)fprintf(file, "\n%s", at[1] != '\0' ? after_line_end : "");
        } else {
            (void)fprintf(file, *at >= ' ' && *at < 0x7f ? "%c" : "\\x%02x", *at);
        }
    }
    if (text[0] == '\0' || text[strlen(text) - 1] != '\n') {
        (void)fputc('\n', file);
    }
}

/* JSON cannot hold a text that is not UTF-8. */
static json_t *text_json(const char *text)
{
    json_t *json = json_string(text);
    MEMORY_SCOPED char *escaped = NULL;
    size_t length = 0;
    FILE *file = json == NULL ? open_memstream(&escaped, &length) : NULL;

    if (file != NULL) {
        put_text(file, text, "");
        json = fclose(file) == 0 ? json_string(escaped) : NULL;
    }
    return json;
}

static json_t *info_json(const Quadhsm__ApprovalInfo *info)
{
    char id[ID_ROOM];

    id_text(info, id);
    return json_pack(
        "{s:s, s:s, s:o, s:I, s:o, s:o, s:I, s:I}", "id", id, "kind", kind_name(info->kind), "text",
        text_json(info->text), "needed", (json_int_t)info->needed, "officers",
        cli_json_texts(info->officers, info->n_officers), "refused",
        cli_json_texts(info->refused, info->n_refused), "uses_left", (json_int_t)info->uses_left,
        "expires_unix_ms", (json_int_t)info->expires_unix_ms);
}

static void print_names(const struct cli *cli, const char *what, char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        output_say(&cli->output, "%s %s", what, names[i]);
    }
}

static void print_text(const struct cli *cli, const char *text)
{
    if (!cli->output.json) {
        put_text(cli->output.out, text, "");
    }
}

static void print_info(const struct cli *cli, const Quadhsm__ApprovalInfo *info)
{
    print_text(cli, info->text);
    print_names(cli, "signed by", info->officers, info->n_officers);
    print_names(cli, "refused by", info->refused, info->n_refused);
    if (info->uses_left > 0 && info->n_officers >= info->needed) {
        output_say(&cli->output, "uses left: %" PRIu32, info->uses_left);
    }
    if (info->n_officers >= info->needed) {
        output_say(&cli->output, "it is approved");
    } else {
        output_say(&cli->output, "%zu of %" PRIu32 " signatures", info->n_officers, info->needed);
    }
}

/* The last column has the whole sentence, so it does not fit into a table's cell. */
static void print_list(const struct cli *cli, const Quadhsm__ApprovalInfoList *list)
{
    const struct output *output = &cli->output;

    (void)fprintf(output->out, "%s%-8s  %-10s  %-20s  what%s\n", output_style(output, STYLE_DIM),
                  "id", "signatures", "until", output_plain(output));
    for (size_t i = 0; i < list->n_approvals; i++) {
        const Quadhsm__ApprovalInfo *info = list->approvals[i];
        const char *sentence = strstr(info->text, "\nallows");
        char id[ID_ROOM], until[OUTPUT_TIME_ROOM], count[48];

        id_text(info, id);
        (void)snprintf(count, sizeof count, "%zu of %" PRIu32, info->n_officers, info->needed);
        (void)fprintf(
            output->out, "%s%-8.*s%s  %s%-10s%s  %-20s  ", output_style(output, STYLE_BOLD),
            (int)ID_SHOWN, id, output_plain(output),
            output_style(output, info->n_officers >= info->needed ? STYLE_GOOD : STYLE_PLAIN),
            count, output_plain(output),
            output_time(info->expires_unix_ms / 1000, TIME_MINUTE, until));
        put_text(output->out, sentence != NULL ? sentence + 1 : info->text, "   ");
        if (info->uses_left > 0 && info->n_officers >= info->needed) {
            (void)fprintf(output->out, "   uses left: %" PRIu32 "\n", info->uses_left);
        }
    }
}

/* ---- list and show ---- */

static int compare_expiry(const void *left, const void *right)
{
    const Quadhsm__ApprovalInfo *a = *(Quadhsm__ApprovalInfo *const *)left;
    const Quadhsm__ApprovalInfo *b = *(Quadhsm__ApprovalInfo *const *)right;

    return (a->expires_unix_ms > b->expires_unix_ms) - (a->expires_unix_ms < b->expires_unix_ms);
}

static int run_list(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = ask_list(cli, &response);

    if (status != EXIT_DONE) {
        return status;
    }
    cli_sort(response->approvals->approvals, response->approvals->n_approvals,
             sizeof(Quadhsm__ApprovalInfo *), compare_expiry);
    if (cli->output.json) {
        output_json(&cli->output, CLI_JSON_LIST(response->approvals->approvals,
                                                response->approvals->n_approvals, info_json));
    } else if (response->approvals->n_approvals == 0) {
        output_say(&cli->output, "nothing waits for an approval");
    } else {
        print_list(cli, response->approvals);
    }
    return EXIT_DONE;
}

static int run_show(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    const Quadhsm__ApprovalInfo *info = NULL;
    int status = find(cli, &response, &info);

    if (status != EXIT_DONE) {
        return status;
    }
    print_info(cli, info);
    output_json_only(&cli->output, info_json(info));
    return EXIT_DONE;
}

/* ---- policy ---- */

static bool is_implied(const Quadhsm__ApprovalPolicy *policy, const struct effect_kind *kind)
{
    return (policy->implied & 1u << kind->kind) != 0;
}

static const char *why_implied(const struct effect_kind *kind)
{
    return kind->how != NULL ? kind->how : "it would get around another kind";
}

static json_t *policy_json(const Quadhsm__ApprovalPolicy *policy)
{
    json_t *chosen = json_array();
    json_t *implied = json_array();

    for (size_t i = 0; i < EFFECT_KIND_COUNT; i++) {
        const struct effect_kind *kind = &effect_kinds[i];

        if (is_implied(policy, kind)) {
            (void)json_array_append_new(
                implied, json_pack("{s:s, s:s}", "kind", kind->name, "because", why_implied(kind)));
        } else if ((policy->kinds & 1u << kind->kind) != 0) {
            (void)json_array_append_new(chosen, json_string(kind->name));
        }
    }
    return json_pack("{s:I, s:I, s:o, s:o}", "needed", (json_int_t)policy->needed, "officers",
                     (json_int_t)policy->officers, "for", chosen, "implied", implied);
}

static void print_policy(const struct cli *cli, const Quadhsm__ApprovalPolicy *policy)
{
    static const char *const heads[] = {"", "", "", NULL};
    struct table table;

    if (cli->output.json) {
        output_json(&cli->output, policy_json(policy));
        return;
    }
    if (policy->needed == 0) {
        output_say(&cli->output, "approvals are off; %" PRIu32 " officers have a key",
                   policy->officers);
        return;
    }
    output_say(&cli->output, "%" PRIu32 " of %" PRIu32 " officers approve:", policy->needed,
               policy->officers);
    table_init(&table, heads);
    for (size_t i = 0; i < EFFECT_KIND_COUNT; i++) {
        bool on = (policy->kinds & (1u << effect_kinds[i].kind)) != 0;

        table_cell(&table, on ? STYLE_GOOD : STYLE_DIM, "%s", on ? "yes" : "no");
        table_cell(&table, STYLE_BOLD, "%s", effect_kinds[i].name);
        table_cell(&table, STYLE_PLAIN, "%s", effect_kinds[i].text);
    }
    table_print(&table, &cli->output, 2, false);
    for (size_t i = 0; i < EFFECT_KIND_COUNT; i++) {
        if (is_implied(policy, &effect_kinds[i])) {
            output_say(&cli->output, "%s is implied, because %s", effect_kinds[i].name,
                       why_implied(&effect_kinds[i]));
        }
    }
    if (policy->officers <= policy->needed) {
        output_say(&cli->output, "if one officer leaves, nobody can approve anything: add another "
                                 "officer with quadhsm user add NAME --role so --key FILE");
    }
}

/* Return the bit mask for @name, which may be "all", or 0 if the name is unknown. */
static unsigned kinds_of(const char *name)
{
    unsigned kinds = 0;

    for (size_t i = 0; i < EFFECT_KIND_COUNT; i++) {
        if (strcmp(name, effect_kinds[i].name) == 0 || strcmp(name, "all") == 0) {
            kinds |= 1u << effect_kinds[i].kind;
        }
    }
    return kinds;
}

/* Read --for, which may be given several times. */
static int read_kinds(struct cli *cli, unsigned *ret_kinds)
{
    const char *name;

    *ret_kinds = 0;
    for (unsigned i = 0; (name = options_many(&cli->options, "for", i)) != NULL; i++) {
        unsigned set = kinds_of(name);

        if (set == 0) {
            return output_misuse(&cli->output, "--for is delete, loosen, export, restore, recover, "
                                               "nodes, officers or all");
        }
        *ret_kinds |= set;
    }
    return EXIT_DONE;
}

static int set_policy(struct cli *cli, const Quadhsm__ApprovalPolicy *before)
{
    Quadhsm__ApprovalPolicy policy = {.all = options_flag(&cli->options, "all")};
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    unsigned set = 0;
    int status = read_kinds(cli, &set);

    if (status != EXIT_DONE) {
        return status;
    }
    policy.needed = options_number(&cli->options, "need", before->needed);
    if (set == 0) {
        set = before->needed > 0 ? before->kinds & ~before->implied : kinds_of("all");
    }
    policy.kinds = policy.needed > 0 ? set : 0;
    status = cli_login_so(cli);
    if (status == EXIT_DONE) {
        status = ask(cli, CLI_OP(approval_policy, &policy), "setting the policy on approvals",
                     &response);
    }
    if (status == EXIT_DONE) {
        print_policy(cli, response->approvals->policy);
    }
    return status;
}

static int run_policy(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    int status = ask_list(cli, &response);

    if (status != EXIT_DONE) {
        return status;
    }
    if (cli_given(cli, "need") || cli_given(cli, "for")) {
        return set_policy(cli, response->approvals->policy);
    }
    print_policy(cli, response->approvals->policy);
    return EXIT_DONE;
}

/* ---- sign, refuse, cancel ---- */

static int send_answer(struct cli *cli, Quadhsm__ApprovalSign *sign, const char *doing)
{
    static const struct cli_advice advice[] = {
        {QH_ECONFLICT,
         "if applications are using the approval, `quadhsm approval cancel ID` ends it"},
        {QH_OK, NULL},
    };
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    const Quadhsm__ApprovalInfo *info;
    int status;

    cli->advice = sign->refuse ? advice : cli->advice;
    status = ask(cli, CLI_OP(approval_sign, sign), doing, &response);
    if (status != EXIT_DONE) {
        return status;
    }
    if (response->approvals->n_approvals == 0) {
        return output_result(&cli->output, json_null(),
                             "the approval is gone and no longer allows anything");
    }
    info = response->approvals->approvals[0];
    return output_result(
        &cli->output, info_json(info), "%zu of %" PRIu32 " signatures%s", info->n_officers,
        info->needed,
        info->n_officers < info->needed ? ""
        : info->uses_left > 0
            ? ": the key can be used now"
            : ": run the command that asked for it again, with the same client and user");
}

static int sign_text(struct cli *cli, const Quadhsm__ApprovalInfo *info, bool refuse)
{
    struct cli_signer_place place = cli_signer_given(cli);
    uint8_t signature[SIGNER_SIGNATURE_SIZE_MAX];
    Quadhsm__ApprovalSign sign = {.id = info->id, .signature.data = signature, .refuse = refuse};
    struct cli_signer *signer = NULL;
    SCOPED(buffer_free) struct buffer text = {NULL, 0};
    int status = cli_signer_open(cli, &place, &signer);

    if (status != EXIT_DONE) {
        return status;
    }
    if (approval_signed_text(info->text, refuse, &text) != QH_OK) {
        status = output_fail(&cli->output, QH_ENOMEM, NULL, "signing");
    } else {
        status = cli_signer_sign(cli, signer, buffer_bytes(text), signature, &sign.signature.len);
    }
    cli_signer_close(signer);
    if (status != EXIT_DONE) {
        return status;
    }
    return send_answer(cli, &sign, refuse ? "refusing the approval" : "signing the approval");
}

static int answer(struct cli *cli, bool refuse)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    const Quadhsm__ApprovalInfo *info = NULL;
    int status = find(cli, &response, &info);

    if (status != EXIT_DONE) {
        return status;
    }
    if (cli->output.json && !options_flag(&cli->options, "yes")) {
        put_text(cli->output.err, info->text, "");
    }
    print_text(cli, info->text);
    status = cli_confirm(cli, refuse ? "refuse this" : "allow exactly this");
    return status == EXIT_DONE ? sign_text(cli, info, refuse) : status;
}

static int run_sign(struct cli *cli)
{
    return answer(cli, false);
}

static int run_refuse(struct cli *cli)
{
    return answer(cli, true);
}

static int run_cancel(struct cli *cli)
{
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    const Quadhsm__ApprovalInfo *info = NULL;
    int status = find(cli, &response, &info);

    if (status == EXIT_DONE) {
        status = cli_login_so(cli);
    }
    if (status == EXIT_DONE) {
        Quadhsm__ApprovalSign sign = {.id = info->id, .cancel = true};

        status = send_answer(cli, &sign, "cancelling the approval");
    }
    return status;
}

/* ---- uses of keys ---- */

static int send_ask(struct cli *cli, struct quadhsm_token *token, const struct quadhsm_object *key,
                    uint32_t within_s)
{
    const char *doing = "asking for uses of the key";
    const char *client = options_text(&cli->options, "client");
    ANSWER_SCOPED Quadhsm__Response *response = NULL;
    Quadhsm__ApprovalAsk message = {.key = message_bytes(key->id, sizeof(key->id)),
                                    .uses = options_number(&cli->options, "uses", 1),
                                    .within_s = within_s};
    struct cli_request request = CLI_OP(approval_ask, &message);
    const Quadhsm__ApprovalInfo *info;
    char id[ID_ROOM];
    int status;

    message.client = wire_borrow(client != NULL ? client : "");
    request.token = token;
    status = cli_ask(cli, request, CLI_RESULT(APPROVALS), doing, &response);
    if (status != EXIT_DONE) {
        return status;
    }
    if (response->approvals->n_approvals != 1) {
        return cli_malformed(cli, doing);
    }
    info = response->approvals->approvals[0];
    id_text(info, id);
    print_text(cli, info->text);
    return output_result(&cli->output, info_json(info),
                         "%" PRIu32 " officers sign it with `quadhsm approval sign %.*s --key KEY`",
                         info->needed, (int)ID_SHOWN, id);
}

static int run_ask(struct cli *cli)
{
    const char *name = options_argument(&cli->options, 0);
    const char *within = options_text(&cli->options, "within");
    const char *role = options_text(&cli->options, "role");
    const char *client = options_text(&cli->options, "client");
    TOKEN_SCOPED struct quadhsm_token *token = NULL;
    const struct quadhsm_object *key;
    uint32_t within_s = 3600;
    SCOPED(keyfind_close) struct keyfind found = {.count = 0};
    int status;

    if (within != NULL && !duration_parse(within, &within_s)) {
        return output_misuse(&cli->output, "--within must be a duration such as 10m, 12h or 7d");
    }
    if (role != NULL && strcmp(role, "co") != 0 && strcmp(role, "cu") != 0) {
        return output_misuse(&cli->output, "--role is co or cu");
    }
    if (client != NULL && client[0] == '\0') {
        return output_misuse(&cli->output, "--client needs the name of a client");
    }
    status = client != NULL ? cluster_state_require(cli, FEATURE_BOUND_APPROVALS,
                                                    "asking for uses by one client")
                            : EXIT_DONE;
    if (status == EXIT_DONE) {
        status = cli_open_logged_in(
            cli, role != NULL && strcmp(role, "cu") == 0 ? QUADHSM_CU : QUADHSM_CO, &token);
    }
    if (status == EXIT_DONE) {
        status = keyfind_open(cli, token, name, &found);
    }
    if (status == EXIT_DONE) {
        key = keyfind_only(cli, &found, KEYFIND_PRIVATE | KEYFIND_SECRET, name);
        status = key != NULL ? send_ask(cli, token, key, within_s) : EXIT_FAILED;
    }
    return status;
}

/* ---- the table ---- */

static const struct option_spec policy_options[] = {
    OPT_OLD("needed", "need"),
    OPT_NUMBER("need", "M", 0, NEEDED_MAX,
               "the number of officers who must approve; 0 switches approvals off"),
    OPT_MANY("for", "KIND", "delete, loosen, export, restore, recover, nodes or all"),
    OPT_FLAG("all", "allow M to be all officers, although none can then be replaced"),
    OPT_END,
};
static const struct option_spec socket_options[] = {NODE_SOCKET_INSTEAD_OPTION, OPT_END};
static const struct option_spec sign_options[] = {
    CLI_SIGNER_OPTIONS,
    NODE_SOCKET_INSTEAD_OPTION,
    OPT_YES,
    OPT_END,
};
static const struct option_spec ask_options[] = {
    OPT_OLD("label", NULL),
    OPT_NUMBER("uses", "N", 1, USES_MAX, "how many (default: 1)"),
    OPT_TEXT("within", "TIME", "time limit after the last signature, such as 10m (default: 1h)"),
    OPT_TEXT("client", "NAME", "the only client that may make the uses (default: any)"),
    OPT_TEXT("role", "co|cu", "the role to log in as (default: co)"),
    OPT_END,
};

#define POLICY_TEXT                                                                               \
    "Without options, shows the policy. Officers are users of role so with a public key. There\n" \
    "must be more officers than are needed, so that the others can replace an officer who\n"      \
    "leaves. A kind implies the kinds that would get around it: export implies loosen, and\n"     \
    "every policy includes restore, recover, nodes and officers. With delete, destroyed keys\n"   \
    "can be undeleted for at least 7 days. Without --for, a new policy has all kinds, and an\n"   \
    "existing one keeps its kinds."
#define SIGN_TEXT                                                                                  \
    "Shows what the approval allows, and asks for confirmation. The key signs exactly that\n"      \
    "text, on this machine. No login is needed. KEY is a file, or pkcs11:token=T;object=O for a\n" \
    "key in a token."
#define ASK_TEXT                                                                                   \
    "Applies to keys that were made with --approval. Each signature or decryption, on any node,\n" \
    "consumes one use."

const struct command approval_commands[] = {
    {"approval", "policy", "", 0, 0, "Show or set which actions officers must approve.",
     POLICY_TEXT "\n\n"
                 "The command names the kinds that it adds. The kind officers covers changes to\n"
                 "officers, to administrators, and to the PINs of partitions that have objects.",
     "quadhsm approval policy --need 2 --for delete --for export", policy_options, cli_so_options,
     run_policy},
    {"approval", "list", "", 0, 0, "List pending and granted approvals.", NULL,
     "quadhsm approval list", socket_options, cli_client_options, run_list},
    {"approval", "show", "ID", 1, 1, "Show what an approval allows, and who signed.",
     "Shows the text that officers sign. Only the client and user that it names as the\n"
     "asker can use the approval of a change or an export. The first digits of ID are\n"
     "enough.",
     "quadhsm approval show 3f2a90c1", socket_options, cli_client_options, run_show},
    {"approval", "sign", "ID", 1, 1, "Approve a request as an officer.", SIGN_TEXT,
     "quadhsm approval sign 3f2a90c1 --key anna.pem", sign_options, cli_client_options, run_sign},
    {"approval", "refuse", "ID", 1, 1, "Refuse a request as an officer.",
     "An approval that the other officers cannot complete any more is removed.",
     "quadhsm approval refuse 3f2a90c1 --key anna.pem", sign_options, cli_client_options,
     run_refuse},
    {"approval", "cancel", "ID", 1, 1, "Cancel a request for approval.",
     "The security officer withdraws the request. Withdrawing that of another named\n"
     "officer needs an approval itself, so use `quadhsm approval refuse ID --key FILE` instead.",
     "quadhsm approval cancel 3f2a90c1", socket_options, cli_so_options, run_cancel},
    {"approval", "ask", "KEY", 1, 1, "Ask for uses of a key that needs approvals.", ASK_TEXT,
     "quadhsm approval ask root --partition payments --uses 10 --within 12h", ask_options,
     cli_co_options, run_ask},
    {.run = NULL},
};
