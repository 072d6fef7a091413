/* `quadhsm audit`: who changed what in the cluster, and who used which key, in an order that nobody
 * can change. */
#include "base/paste.h"
#include "cli/audit/commands.h"
#include "cli/audit/filter.h"
#include "cli/audit/receipt.h"
#include "cli/audit/source.h"
#include "cli/core/node_socket.h"

static int run_key(struct cli *cli)
{
    char hex[2 * AUDIT_PUBLIC_SIZE + 1];
    struct audit_source source;
    int status = audit_source_open(cli, AUDIT_NEED_TRAIL, &source);

    if (status != EXIT_DONE) {
        return status;
    }
    cli_hex(source.public, sizeof source.public, hex, sizeof hex);
    return output_result(&cli->output, json_pack("{s:s}", "public_key", hex), "%s", hex);
}

/* Call @run with --public-key, which has the form that `quadhsm audit key` prints. */
static int with_key(struct cli *cli,
                    int (*run)(struct cli *cli, const uint8_t public[AUDIT_PUBLIC_SIZE]))
{
    uint8_t public[AUDIT_PUBLIC_SIZE];

    cli->output.local = true;
    if (paste_id(options_text(&cli->options, "public-key"), public, sizeof public) !=
        sizeof public) {
        return output_misuse(
            &cli->output,
            "--public-key needs 64 hexadecimal digits: `quadhsm audit key` prints it");
    }
    return run(cli, public);
}

static int run_verify(struct cli *cli)
{
    return with_key(cli, audit_verify_run);
}

static int run_receipt(struct cli *cli)
{
    return with_key(cli, audit_receipt_show);
}

#define PUBLIC_KEY_OPTION                  \
    OPT_REQUIRED("public-key", "AUDITKEY", \
                 "the cluster's audit key, as `quadhsm audit key` prints it")

static const struct option_spec receipt_options[] = {
    PUBLIC_KEY_OPTION,
    OPT_TEXT("data", "FILE", "check that the receipt covers this signed or decrypted data"),
    OPT_END,
};

static const struct option_spec export_options[] = {
    AUDIT_FILTER_OPTIONS,
    NODE_SOCKET_INSTEAD_OPTION,
    OPT_END,
};

static const struct option_spec verify_options[] = {
    PUBLIC_KEY_OPTION,
    OPT_MANY("without", "NODE", "accept that this node's key uses are missing"),
    OPT_TEXT("last-hash", "HASH", "check that this is the trail which a reseal names by this hash"),
    OPT_END,
};

const struct command audit_commands[] = {
    {"audit", "list", "", 0, 0, "Show who changed what, who used which key, and what was refused.",
     "Each event is checked before it is shown. Key uses come from all nodes that answer.\n\n"
     "The exit status is 1 if a node's events are missing or were changed. The command\n"
     "prints while it reads. If it fails after that has begun, its JSON has no closing\n"
     "bracket.",
     "quadhsm audit list --since 7d --refused", audit_filter_options, cli_so_options,
     audit_list_run},
    {"audit", "export", "FILE", 1, 1, "Write the whole audit trail to a file.",
     "The file can be checked without the cluster. With a filter it has the chosen events as JSON "
     "lines instead, which cannot be checked.\n\n"
     "The cluster records an export of the whole trail, and stops warning about the events\n"
     "in the file. With --control, the command needs no login and no majority. The file then\n"
     "has only that node's key uses, and the cluster does not record the export.",
     "quadhsm audit export 2026.qhaudit", export_options, cli_so_options, audit_export_run},
    {"audit", "verify", "FILE", 1, 1, "Check that an exported trail is complete and unchanged.",
     "Needs no cluster. Names the first event that is missing, moved, changed or cut off. With a "
     "filter it then shows the chosen events.\n\n"
     "It also finds a node that was left out, and parts of another export. Use --without\n"
     "for a node that was removed, has lost its disk, or did not answer. If a filter\n"
     "chooses many events, they wait in a temporary file in TMPDIR or /var/tmp.",
     "quadhsm audit verify 2026.qhaudit --public-key 5f0c...", verify_options, audit_filter_options,
     run_verify},
    {"audit", "receipt", "FILE", 1, 1, "Check the receipt of a use of a key, and show it.",
     "Needs no cluster. Applications get receipts with quadhsm_want_receipt() and "
     "quadhsm_take_receipt().",
     "quadhsm audit receipt contract.receipt --public-key 5f0c... --data contract.pdf",
     receipt_options, NULL, run_receipt},
    {"audit", "key", "", 0, 0, "Print the public key that verifies the audit trail.",
     "Record this key when you create the cluster. Only a reseal changes it. Older exports and\n"
     "receipts then still need the older key.",
     "quadhsm audit key", NULL, cli_so_options, run_key},
    {.run = NULL},
};
