/* Writes the folder that a new client gets. See credentials.h. */
#include "cli/access/credentials.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/explain.h"
#include "base/os/staged.h"
#include "base/text.h"
#include "cli/core/outfile.h"
#include "cli/core/pemfile.h"
#include "client/net/renewal_file.h"
#include "wire/frame.h"

#define KEY_FILE "client.key"
#define MARK_FILE "unfinished"
#define YAML_ROOM 16384u

static const char *const names[] = {"ca.crt", "client.crt", "client.yaml", KEY_FILE};
#define NAMES_WITHOUT_KEY 3u

static bool has_file(const char *dir, const char *name)
{
    MEMORY_SCOPED char *path = cli_path(dir, name);
    struct stat status;

    return path != NULL && lstat(path, &status) == 0;
}

void credentials_remove(const char *dir, const char *name)
{
    MEMORY_SCOPED char *path = cli_path(dir, name);

    if (path != NULL) {
        (void)unlink(path);
    }
}

int credentials_put(struct cli *cli, const char *dir, const char *name, struct bytes content,
                    unsigned mode)
{
    MEMORY_SCOPED char *path = cli_path(dir, name);

    return path != NULL ? outfile_put(cli, path, content, mode)
                        : output_fail(&cli->output, QH_ENOMEM, NULL, "writing %s", name);
}

static int probe(struct cli *cli, const char *dir)
{
    MEMORY_SCOPED char *path = cli_path(dir, "client.crt");

    return path != NULL ? outfile_probe(cli, path)
                        : output_fail(&cli->output, QH_ENOMEM, NULL, "checking %s", dir);
}

/* client.yaml is written last. */
bool credentials_are_unfinished(const char *dir)
{
    return has_file(dir, MARK_FILE) && !has_file(dir, "client.yaml");
}

int credentials_check_free(struct cli *cli, const char *dir, const char *const *files, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (has_file(dir, files[i])) {
            return output_fail(&cli->output, QH_EEXIST,
                               "it exists already, and nothing is overwritten: name another "
                               "folder, or move that file away",
                               "%s/%s", dir, files[i]);
        }
    }
    return EXIT_DONE;
}

/* Make the folder. If it exists, it must not contain the first @free_count file names. */
static int make_dir(struct cli *cli, const char *dir, size_t free_count,
                    struct credentials *ret_credentials)
{
    ret_credentials->dir = strdup(dir);
    if (ret_credentials->dir == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "making the folder");
    }
    if (staged_make_folders(dir) == 0) {
        ret_credentials->made_dir = true;
        return EXIT_DONE;
    }
    return errno == EEXIST ? credentials_check_free(cli, dir, names, free_count)
                           : output_fail(&cli->output, err_from_errno(errno), strerror(errno),
                                         "making the folder %s", dir);
}

/* Make a folder that gets all of its files from this command, or continue with an unfinished one.
 */
static int begin_dir(struct cli *cli, const char *dir, size_t free_count,
                     struct credentials *ret_credentials)
{
    static const char mark[] = "A quadhsm command has begun this folder. Run it again to finish.\n";
    int status;

    if (strcmp(dir, "-") == 0) {
        return output_misuse(&cli->output, "a folder cannot go to standard output: give a name");
    }
    ret_credentials->resumed = credentials_are_unfinished(dir);
    if (ret_credentials->resumed) {
        cli_notice(cli, "the files that an interrupted command has left in %s are used again", dir);
    }
    status = make_dir(cli, dir, ret_credentials->resumed ? 0 : free_count, ret_credentials);
    if (status == EXIT_DONE) {
        status = probe(cli, dir);
    }
    if (status == EXIT_DONE && !ret_credentials->resumed) {
        status = credentials_put(cli, dir, MARK_FILE, text_bytes(mark), 0644);
        ret_credentials->marked = status == EXIT_DONE;
    }
    return status;
}

static int check_name(struct cli *cli, const char *client_name)
{
    if (!pki_client_name_valid(client_name)) {
        return output_misuse(&cli->output,
                             "\"%s\" is not a client's name: write 1 to %u letters, digits, -, . "
                             "and _, with a letter or digit at both ends",
                             client_name, CLIENT_NAME_LENGTH_MAX);
    }
    return EXIT_DONE;
}

/* Write a new key to the folder, and make a certificate request for it. */
static int make_key(struct cli *cli, const char *common_name, struct credentials *ret_credentials)
{
    SECRET_SCOPED struct secret *key = NULL;
    SECRET_SCOPED struct secret *pem = NULL;
    enum qh_err err = pki_request_new(common_name, &key, &ret_credentials->csr);
    int status;

    if (err == QH_OK) {
        err = pki_key_to_pem(key, &pem);
    }
    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, "making a key");
    }
    status = credentials_put(cli, ret_credentials->dir, KEY_FILE,
                             (struct bytes){secret_view(pem), secret_size(pem) - 1}, 0600);
    ret_credentials->wrote_key = status == EXIT_DONE;
    return status;
}

static int request_for_key(struct cli *cli, const char *common_name,
                           struct credentials *ret_credentials)
{
    SECRET_SCOPED struct secret *key = NULL;
    MEMORY_SCOPED char *path = cli_path(ret_credentials->dir, KEY_FILE);
    int status = path != NULL ? pemfile_read_key(cli, path, &key)
                              : output_fail(&cli->output, QH_ENOMEM, NULL, "reading the key");
    enum qh_err err;

    if (status != EXIT_DONE) {
        return status;
    }
    err = pki_request_for(common_name, key, &ret_credentials->csr);
    return err == QH_OK ? EXIT_DONE
                        : output_fail(&cli->output, err, NULL, "making a request for %s/" KEY_FILE,
                                      ret_credentials->dir);
}

static int use_or_make_key(struct cli *cli, const char *client_name,
                           struct credentials *ret_credentials)
{
    char name[sizeof PKI_CLIENT_PREFIX + CLIENT_NAME_LENGTH_MAX];

    (void)snprintf(name, sizeof name, PKI_CLIENT_PREFIX "%s", client_name);
    return has_file(ret_credentials->dir, KEY_FILE) ? request_for_key(cli, name, ret_credentials)
                                                    : make_key(cli, name, ret_credentials);
}

int credentials_begin(struct cli *cli, const char *dir, const char *client_name,
                      struct credentials *ret_credentials)
{
    int status = check_name(cli, client_name);

    *ret_credentials = (struct credentials){0};
    if (status == EXIT_DONE) {
        status = begin_dir(cli, dir, sizeof(names) / sizeof(names[0]), ret_credentials);
    }
    return status == EXIT_DONE ? use_or_make_key(cli, client_name, ret_credentials) : status;
}

int credentials_begin_request(struct cli *cli, const char *dir, const char *client_name,
                              const char *csr, struct credentials *ret_credentials)
{
    int status = check_name(cli, client_name);

    *ret_credentials = (struct credentials){0};
    if (status == EXIT_DONE) {
        status = pemfile_read_request(cli, csr, &ret_credentials->csr);
    }
    return status == EXIT_DONE ? begin_dir(cli, dir, NAMES_WITHOUT_KEY, ret_credentials) : status;
}

/* A certificate for another client's key would give that key this client's rights, and lock both
 * clients out. A certificate that cannot be read is no obstacle, because it is replaced. */
static int check_holder(struct cli *cli, const char *dir, const char *client_name)
{
    const size_t prefix = strlen(PKI_CLIENT_PREFIX);
    char name[sizeof PKI_CLIENT_PREFIX + CLIENT_NAME_LENGTH_MAX] = "";
    MEMORY_SCOPED char *path = cli_path(dir, "client.crt");
    FILE *file = path != NULL ? fopen(path, "re") : NULL;
    X509 *certificate = file != NULL ? PEM_read_X509(file, NULL, NULL, NULL) : NULL;

    if (certificate != NULL) {
        (void)X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, name,
                                        (int)sizeof name);
    }
    X509_free(certificate);
    ERR_clear_error();
    if (file != NULL) {
        (void)fclose(file);
    }
    if (strncmp(name, PKI_CLIENT_PREFIX, prefix) != 0 || strcmp(name + prefix, client_name) == 0) {
        return EXIT_DONE;
    }
    return output_fail(&cli->output, QH_EINVAL,
                       "give that name, or the right folder. To use this key for another client, "
                       "move client.crt away first",
                       "%s is the folder of client %s", dir, name + prefix);
}

int credentials_begin_again(struct cli *cli, const char *dir, const char *client_name,
                            bool may_make_key, struct credentials *ret_credentials)
{
    int status = check_name(cli, client_name);

    *ret_credentials = (struct credentials){0};
    if (status == EXIT_DONE && !has_file(dir, KEY_FILE) && !may_make_key) {
        status = output_fail(&cli->output, QH_ENOTFOUND,
                             "the file is not there: name the client's folder with --dir, or give "
                             "a request that was made "
                             "on its machine with --csr",
                             "%s/" KEY_FILE, dir);
    }
    if (status == EXIT_DONE) {
        status = make_dir(cli, dir, 0, ret_credentials);
    }
    if (status == EXIT_DONE && !may_make_key) {
        status = check_holder(cli, dir, client_name);
    }
    if (status == EXIT_DONE && !may_make_key) { /* the folder will get certificates */
        status = probe(cli, dir);
    }
    return status == EXIT_DONE ? use_or_make_key(cli, client_name, ret_credentials) : status;
}

static int write_certificate(struct cli *cli, const char *dir, const char *name, struct bytes der)
{
    SCOPED(buffer_free) struct buffer pem = {0};
    enum qh_err err = pki_cert_to_pem(der, &pem);

    if (err != QH_OK) {
        return output_fail(&cli->output, err, NULL, "reading the certificate that the node gave");
    }
    return credentials_put(cli, dir, name, buffer_bytes(pem), 0644);
}

int credentials_put_yaml(struct cli *cli, const char *dir, const char *const *endpoints,
                         size_t count)
{
    MEMORY_SCOPED char *text = malloc(YAML_ROOM);
    struct text yaml;
    int status;

    if (text == NULL) {
        return output_fail(&cli->output, QH_ENOMEM, NULL, "writing client.yaml");
    }
    yaml = text_begin(text, YAML_ROOM, "");
    text_add(&yaml, "# For the library, the PKCS#11 module and the quadhsm command: "
                    "quadhsm.yaml(5).\nendpoints:\n");
    for (size_t i = 0; i < count && i < CLIENT_CONFIG_ENDPOINTS_MAX; i++) {
        text_add(&yaml, "  - \"%s\"\n", endpoints[i]);
    }
    text_add(&yaml, "ca: ca.crt\ncertificate: client.crt\nkey: " KEY_FILE "\n"
                    "# What the nodes say of where they all are is kept here.\n"
                    "cache: endpoints.cache\n");
    if (yaml.cut) {
        return output_fail(
            &cli->output,
            explain_limit(
                NULL,
                "the configuration would have more than %u bytes: name fewer or shorter addresses",
                (unsigned)YAML_ROOM),
            NULL, "writing client.yaml");
    }
    status = credentials_put(cli, dir, "client.yaml", text_bytes(text), 0644);
    if (status == EXIT_DONE) {
        credentials_remove(dir, MARK_FILE);
    }
    return status;
}

int credentials_finish(struct cli *cli, struct credentials *credentials,
                       const Quadhsm__ClientCertificate *certificate, const char *const *endpoints,
                       size_t count)
{
    int status;

    if (credentials->resumed) {
        credentials_remove(credentials->dir, "ca.crt");
        credentials_remove(credentials->dir, "client.crt");
    }
    status = write_certificate(cli, credentials->dir, "ca.crt", wire_span(certificate->ca));
    if (status == EXIT_DONE) {
        status = write_certificate(cli, credentials->dir, "client.crt",
                                   wire_span(certificate->certificate));
    }
    if (status == EXIT_DONE) {
        status = credentials_put_yaml(cli, credentials->dir, endpoints, count);
    }
    if (status != EXIT_DONE) {
        cli_notice(cli,
                   "the cluster has the client, but %s is not complete: remove the cause, and "
                   "run the same command again",
                   credentials->dir);
    }
    return status;
}

/* Write the certificate @der. If its file exists, call @replace to replace the file. */
static int renew_one(struct cli *cli, const char *dir, const char *name, struct bytes der,
                     bool (*replace)(const char *path, struct bytes der,
                                     char ret_why[RENEWAL_FILE_TEXT_ROOM]))
{
    char why[RENEWAL_FILE_TEXT_ROOM] = "";
    MEMORY_SCOPED char *path = cli_path(dir, name);

    if (path == NULL || access(path, F_OK) != 0) {
        return write_certificate(cli, dir, name, der);
    }
    return replace(path, der, why) ? EXIT_DONE
                                   : output_fail(&cli->output, QH_EIO, why, "replacing %s", path);
}

int credentials_renew(struct cli *cli, const struct credentials *credentials,
                      const Quadhsm__ClientCertificate *certificate)
{
    int status = renew_one(cli, credentials->dir, "ca.crt", wire_span(certificate->ca),
                           renewal_file_add_authority);

    if (status == EXIT_DONE) {
        status = renew_one(cli, credentials->dir, "client.crt", wire_span(certificate->certificate),
                           renewal_file_replace);
    }
    if (status == EXIT_DONE && (credentials->marked || credentials->resumed)) {
        credentials_remove(credentials->dir, MARK_FILE);
    }
    return status;
}

void credentials_close(struct credentials *credentials, bool keep)
{
    if (!keep && credentials->wrote_key) {
        credentials_remove(credentials->dir, KEY_FILE);
    }
    if (!keep && credentials->marked) {
        credentials_remove(credentials->dir, MARK_FILE);
    }
    if (!keep && credentials->made_dir) {
        (void)rmdir(credentials->dir);
    }
    free(credentials->dir);
    free(credentials->csr.base);
    *credentials = (struct credentials){0};
}

void credentials_endpoint(const char *host, unsigned port, char *ret_text, size_t room)
{
    (void)snprintf(ret_text, room, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u", host, port);
}
