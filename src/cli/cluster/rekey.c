/* `quadhsm node rekey` changes how this machine's node is unlocked. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/limits.h"
#include "cli/cluster/node.h"
#include "cli/core/cli.h"
#include "cli/core/node_socket.h"
#include "wire/frame.h"

#define PATH_ROOM 4096u

static bool method_find(const char *name, Quadhsm__UnlockMethod *ret_method)
{
    static const char *const names[] = {
        [QUADHSM__UNLOCK_METHOD__UNLOCK_FILE] = "file",
        [QUADHSM__UNLOCK_METHOD__UNLOCK_PASSPHRASE] = "passphrase",
        [QUADHSM__UNLOCK_METHOD__UNLOCK_MEMBER] = "member",
    };

    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (names[i] != NULL && strcmp(names[i], name) == 0) {
            *ret_method = (Quadhsm__UnlockMethod)i;
            return true;
        }
    }
    return false;
}

static int ask_method(struct cli *cli, Quadhsm__UnlockMethod *ret_method)
{
    const char *text = options_text(&cli->options, "method");
    Quadhsm__Response *response = NULL;
    int status;

    if (text != NULL && !method_find(text, ret_method)) {
        return output_misuse(&cli->output,
                             "\"%s\" is not a method: write file, passphrase or member", text);
    }
    if (text == NULL && options_text(&cli->options, "file") != NULL) {
        text = "file";
    }
    if (text != NULL) {
        return method_find(text, ret_method) ? EXIT_DONE : EXIT_FAILED;
    }
    status = node_ask_state(cli, &response);
    if (status == EXIT_DONE) {
        if (!method_find(response->node->unlock, ret_method)) {
            *ret_method = QUADHSM__UNLOCK_METHOD__UNLOCK_FILE;
        }
        wire_message_free(&response->base);
    }
    return status;
}

/* Make --file absolute, because the node has a different working directory. */
static int find_file(struct cli *cli, char ret_path[PATH_ROOM])
{
    const char *file = options_text(&cli->options, "file");
    char folder[PATH_ROOM / 2];
    int length;

    ret_path[0] = '\0';
    if (file == NULL) {
        return EXIT_DONE;
    }
    if (file[0] == '/') {
        length = snprintf(ret_path, PATH_ROOM, "%s", file);
    } else if (getcwd(folder, sizeof(folder)) != NULL) {
        length = snprintf(ret_path, PATH_ROOM, "%s/%s", folder, file);
    } else {
        length = -1;
    }
    return length > 0 && length < (int)PATH_ROOM
               ? EXIT_DONE
               : output_misuse(&cli->output, "--file needs an absolute path");
}

static void say_lines(const struct cli *cli, const char *lines)
{
    while (*lines != '\0') {
        size_t length = strcspn(lines, "\n");

        output_say(&cli->output, "    %.*s", (int)length, lines);
        lines += length + (lines[length] == '\n');
    }
}

static void say_done(struct cli *cli, const char *method, const char *lines)
{
    if (cli->output.json) {
        output_json(&cli->output, json_pack("{s:s, s:o}", "method", method, "configuration",
                                            lines[0] != '\0' ? cli_json_text(lines) : json_null()));
        return;
    }
    if (lines[0] == '\0') {
        output_say(
            &cli->output,
            "the node's keys are sealed with the new %s, and the old one is not valid any more; "
            "its configuration stays as it is",
            strcmp(method, "file") == 0 ? "key" : "passphrase");
        return;
    }
    output_say(&cli->output,
               "the node's keys are sealed anew; next: replace the unlock section of its "
               "configuration by this, and restart it");
    say_lines(cli, lines);
    output_say(&cli->output, "until then the node opens as before, and the first start with the "
                             "new configuration invalidates the old key file or passphrase");
}

static int send_rekey(struct cli *cli, Quadhsm__NodeRekey *rekey)
{
    const char *method = rekey->method == QUADHSM__UNLOCK_METHOD__UNLOCK_FILE     ? "file"
                         : rekey->method == QUADHSM__UNLOCK_METHOD__UNLOCK_MEMBER ? "member"
                                                                                  : "passphrase";
    Quadhsm__Response *response = NULL;
    Quadhsm__Request request;
    int status;

    quadhsm__request__init(&request);
    request.op_case = QUADHSM__REQUEST__OP_NODE_REKEY;
    request.node_rekey = rekey;
    status = node_socket_ask(cli, &request, "sealing the node's keys anew", &response);
    if (status == EXIT_DONE) {
        say_done(cli, method, response->detail);
        wire_message_free(&response->base);
    }
    return status;
}

static int run_rekey(struct cli *cli)
{
    SECRET_SCOPED struct secret *passphrase = NULL;
    char path[PATH_ROOM];
    Quadhsm__NodeRekey rekey;
    int status;

    quadhsm__node_rekey__init(&rekey);
    status = ask_method(cli, &rekey.method);
    if (status == EXIT_DONE) {
        status = find_file(cli, path);
    }
    if (status != EXIT_DONE) {
        return status;
    }
    rekey.file = path;
    if (rekey.method == QUADHSM__UNLOCK_METHOD__UNLOCK_MEMBER && path[0] != '\0') {
        return output_misuse(&cli->output, "the method member has no file: leave --file out");
    }
    if (rekey.method == QUADHSM__UNLOCK_METHOD__UNLOCK_PASSPHRASE) {
        if (path[0] != '\0') {
            return output_misuse(&cli->output, "a passphrase has no file: leave --file out; "
                                               "--new-passphrase-file is read once");
        }
        status = cli_password(cli, "new-passphrase-file", "new passphrase of this node", true,
                              PASSWORD_SIZE_MIN, &passphrase);
        if (status != EXIT_DONE) {
            return status;
        }
        rekey.passphrase = cli_borrow(passphrase);
    } else if (options_text(&cli->options, "new-passphrase-file") != NULL) {
        return output_misuse(&cli->output,
                             "this method needs no passphrase: leave --new-passphrase-file out, or "
                             "write --method passphrase");
    }
    return send_rekey(cli, &rekey);
}

static const struct option_spec rekey_options[] = {
    OPT_TEXT("method", "file|passphrase|member",
             "how the node will be unlocked (default: the current method)"),
    OPT_TEXT("file", "PATH",
             "the key file on the node's machine, created if missing (default: a new key in the "
             "current file)"),
    OPT_TEXT("new-passphrase-file", "FILE", "the new passphrase (-: standard input)"),
    OPT_END,
};

const struct command node_unlock_commands[] = {
    {"node", "rekey", "", 0, 0, "Change this node's passphrase or key file, or use another method.",
     "With the method member, nothing on the node's disk opens its keys. It gets them from\n"
     "running nodes (see quadhsm cluster unlock-policy).\n"
     "The node must be unlocked, but its old passphrase is not needed. If the configuration must\n"
     "change, the command says how. The old secret opens the node until it starts with the new\n"
     "configuration. After any interruption, either the old or the new secret opens the node.",
     "quadhsm node rekey --method passphrase", rekey_options, node_socket_options, run_rekey},
    {.run = NULL},
};
