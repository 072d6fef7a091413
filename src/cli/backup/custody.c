/* Confirms secrets, and the command `backup handed-out`. See custody.h. */
#include "cli/backup/custody.h"

#include "cli/core/ask.h"
#include "crypto/recovery/paper.h"
#include "crypto/recovery/recovery.h"

#define SECRETS 2u

struct ids {
    size_t count;
    uint8_t list[SECRETS][RECOVERY_ID_SIZE];
};

static QH_RESULT send_ids(struct cli *cli, struct ids *ids)
{
    ProtobufCBinaryData list[SECRETS] = {{RECOVERY_ID_SIZE, ids->list[0]},
                                         {RECOVERY_ID_SIZE, ids->list[1]}};
    Quadhsm__SecretsHandedOut message = {.n_ids = ids->count, .ids = list};

    return cli_try(cli, CLI_OP(secrets_handed_out, &message), CLI_ANY_RESULT, NULL);
}

QH_RESULT custody_hand_out(struct cli *cli, const struct secret *recovery,
                           const struct secret *unlock)
{
    const struct secret *secrets[SECRETS] = {recovery, unlock};
    struct ids ids = {.count = 0};

    for (unsigned i = 0; i < SECRETS; i++) {
        uint8_t public[RECOVERY_PUBLIC_SIZE];

        if (secrets[i] != NULL) {
            recovery_public(secrets[i], public);
            recovery_id(public, ids.list[ids.count++]);
        }
    }
    return ids.count > 0 ? send_ids(cli, &ids) : QH_OK;
}

int custody_run_handed_out(struct cli *cli)
{
    JSON_SCOPED json_t *named = json_array();
    struct ids ids = {.count = 0};
    const char *text;
    enum qh_err err;
    int status;

    while (ids.count < SECRETS &&
           (text = options_argument(&cli->options, (unsigned)ids.count)) != NULL) {
        char id[RECOVERY_ID_ROOM];

        if (!paper_id_read(text, ids.list[ids.count])) {
            return output_misuse(&cli->output,
                                 "\"%s\" is not the id of a secret: take it from the first line of "
                                 "a sheet, such as 7YQ2-M0FJ",
                                 text);
        }
        recovery_id_text(ids.list[ids.count++], id);
        (void)json_array_append_new(named, json_string(id));
    }
    status = cli_login_so(cli);
    if (status != EXIT_DONE) {
        return status;
    }
    err = send_ids(cli, &ids);
    if (err != QH_OK) {
        return cli_fail(cli, (int)err, "confirming the secret");
    }
    return output_result(&cli->output, json_pack("{s:O}", "handed_out", named),
                         ids.count > 1 ? "both secrets count as handed out"
                                       : "the secret counts as handed out");
}
