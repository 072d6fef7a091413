/* Tries to read and write what an application would, with the rights of the calling user, and then
 * asks the nodes. The checks run in the order in which an application would meet the faults. */
#include "cli/checkup/checkup.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/os/account.h"
#include "base/os/file.h"
#include "cli/checkup/nodes.h"
#include "client/api/client.h"
#include "client/cluster/endpoints.h"
#include "client/cluster/lookup.h"
#include "crypto/pki/pki.h"
#include "health/verdict.h"

#define USER_ROOM 64u
#define ADVICE_ROOM 512u
#define DAY_S 86400

static void check_user(struct checkup_report *report)
{
    char name[ACCOUNT_NAME_ROOM];

    checkup_report_add(report, "user", FINDING_OK, NULL, "%s%s", account_name(name),
                       account_is_superuser()
                           ? ", who may use every file; an application of another user "
                             "needs a check as that user"
                           : "");
}

/* Returns NULL if the configuration cannot be read. Owns: client_config_free(). */
static struct client_config *check_config(struct checkup_report *report, const char *path)
{
    struct client_config *config = NULL;
    MEMORY_SCOPED char *text = NULL;
    char *rest = NULL;
    enum qh_err err = client_config_load(path, &config, &text);
    const char *advice = err == QH_ECONFIG
                             ? "correct the file; quadhsm.yaml(5) explains the keys"
                             : "name a client.yaml that this user may read, as the application "
                               "does with QUADHSM_CONFIG";

    if (err == QH_OK) {
        checkup_report_add(report, "configuration", FINDING_OK, NULL, "%s", config->path);
        return config;
    }
    if (text == NULL) {
        checkup_report_add(report, "configuration", FINDING_CRITICAL, advice, "%s",
                           err_message(err));
        return NULL;
    }
    for (char *line = strtok_r(text, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        checkup_report_add(report, "configuration", FINDING_CRITICAL, advice, "%s", line);
    }
    return NULL;
}

/* ---- reading ---- */

/* Nothing is opened, because the writer of a FIFO would take that for its reader. Returns 0 or an
 * errno. */
static int try_access(const char *path, struct stat *ret_status)
{
    if (stat(path, ret_status) != 0 || !file_is_readable(path)) {
        return errno;
    }
    return S_ISDIR(ret_status->st_mode) ? EISDIR : 0;
}

/* @key is the file's key in the configuration. */
static bool check_file(struct checkup_report *report, const char *key, const char *path,
                       bool secret)
{
    char advice[ADVICE_ROOM];
    struct stat status = {0};
    int errnum = try_access(path, &status);

    if (errnum == EACCES) {
        account_advise_access(path, advice, sizeof advice);
    } else {
        (void)snprintf(advice, sizeof advice,
                       "copy the whole folder that `quadhsm client enroll` made, or correct "
                       "\"%s:\" in the configuration",
                       key);
    }
    if (errnum != 0) {
        checkup_report_add(report, "file", FINDING_CRITICAL, advice, "cannot read %s: %s", path,
                           strerror(errnum));
    } else if ((status.st_mode & (secret ? S_IROTH | S_IWOTH : S_IWOTH)) != 0) {
        checkup_report_add(report, "file", FINDING_WARNING, account_advise_closing(secret),
                           "every user of this machine may %s %s",
                           (status.st_mode & S_IWOTH) != 0 ? "change" : "read", path);
    } else {
        checkup_report_add(report, "file", FINDING_OK, NULL, "%s", path);
    }
    return errnum == 0;
}

/* Returns true if the authority, the certificate and the key can be read. */
static bool check_files(struct checkup_report *report, const struct client_config *config)
{
    bool ca = check_file(report, "ca", config->ca, false);
    bool certificate = check_file(report, "certificate", config->certificate, false);
    bool key = check_file(report, "key", config->key, true);

    return ca && certificate && key;
}

/* ---- writing ---- */

/* The client replaces a file by making another one beside it. Unlike access(), a real file also
 * finds a full disk. Returns 0 or an errno. */
static int try_beside(const char *path)
{
    char trial[PATH_MAX];
    int errnum;

    if (snprintf(trial, sizeof trial, "%s.%ld", path, (long)getpid()) >= (int)sizeof trial) {
        return ENAMETOOLONG;
    }
    errnum =
        file_create(trial, 0600, (struct bytes){(const uint8_t *)"\n", 1}) == QH_OK ? 0 : errno;
    if (errnum != EEXIST) {
        (void)unlink(trial);
    }
    return errnum;
}

/* A renewal follows symbolic links. */
static bool check_renewal(struct checkup_report *report, const char *path)
{
    char real[PATH_MAX];
    int errnum = realpath(path, real) != NULL ? try_beside(real) : errno;

    if (errnum != 0) {
        checkup_report_add(report, "renewal", FINDING_WARNING,
                           "let this user write to the folder, or run this client's `quadhsm "
                           "cluster status` every month as a user who may",
                           "a renewal cannot replace %s: %s", path, strerror(errnum));
    }
    return errnum == 0;
}

/* Check the end of the client's @certificate, and that a renewed one can be stored. */
static void check_certificate(struct checkup_report *report, const struct client_config *config,
                              const X509 *certificate)
{
    char subject[USER_ROOM * 2] = "", advice[ADVICE_ROOM], day[OUTPUT_TIME_ROOM];
    time_t now = (time_t)(clock_unix_ms() / 1000u), ends = 0;
    const char *name = subject;
    enum finding_level level;
    struct tm fields;

    (void)X509_NAME_get_text_by_NID(X509_get_subject_name(certificate), NID_commonName, subject,
                                    (int)sizeof subject);
    if (strncmp(subject, PKI_CLIENT_PREFIX, strlen(PKI_CLIENT_PREFIX)) == 0) {
        name += strlen(PKI_CLIENT_PREFIX);
    }
    if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &fields) == 1) {
        ends = timegm(&fields);
    }
    level = ends <= now                                             ? FINDING_CRITICAL
            : ends - now < (time_t)VERDICT_CERTIFICATE_DAYS * DAY_S ? FINDING_WARNING
                                                                    : FINDING_OK;
    (void)snprintf(advice, sizeof advice,
                   "if this machine's clock is right, run `quadhsm client renew %s --dir FOLDER` "
                   "on the machine of a node",
                   name);
    checkup_report_add(report, "certificate", level, level != FINDING_OK ? advice : NULL,
                       "the certificate of client %s %s on %s", name,
                       ends <= now ? "ended" : "ends", output_time((uint64_t)ends, TIME_DAY, day));
    if (check_renewal(report, config->certificate) && check_renewal(report, config->ca)) {
        checkup_report_add(report, "renewal", FINDING_OK, NULL, "a new certificate can be stored");
    }
}

/* The client makes the cache's folder if its parent exists. */
static int try_cache(const char *path)
{
    MEMORY_SCOPED char *folder = file_folder(path);
    int errnum = try_beside(path);

    if (errnum == ENOENT && folder != NULL) {
        errnum = try_beside(folder);
    }
    return errnum;
}

/* Returns true after it has reported the file. */
static bool is_foreign(struct checkup_report *report, const char *path,
                       enum endpoints_file_kind kind)
{
    if (endpoints_file_may_replace(path, kind) != QH_EEXIST) {
        return false;
    }
    checkup_report_add(report, "cache", FINDING_WARNING,
                       "name a file that does not exist yet as \"cache:\" in the configuration",
                       "%s is not a cache, so applications leave it alone and do without it", path);
    return true;
}

static bool has_foreign_file(struct checkup_report *report, const char *cache)
{
    char addresses[PATH_MAX + sizeof LOOKUP_FILE_SUFFIX];

    (void)snprintf(addresses, sizeof addresses, "%s" LOOKUP_FILE_SUFFIX, cache);
    return is_foreign(report, cache, ENDPOINTS_FILE_LIST) ||
           is_foreign(report, addresses, ENDPOINTS_FILE_ADDRESSES);
}

/* @path is NULL if the configuration names no cache. */
static void check_cache(struct checkup_report *report, const char *path)
{
    static const char advice[] = "let this user write to the folder, or name a file of this user "
                                 "as \"cache:\" in the configuration";
    struct stat status;
    int errnum;

    if (path == NULL) {
        checkup_report_add(report, "cache", FINDING_OK, NULL,
                           "none; each start needs a node that the configuration names");
    } else if (has_foreign_file(report, path)) {
        return;
    } else if ((errnum = try_cache(path)) != 0) {
        checkup_report_add(report, "cache", FINDING_WARNING, advice, "cannot write %s: %s", path,
                           strerror(errnum));
    } else if ((errnum = try_access(path, &status)) != 0 && errnum != ENOENT) {
        checkup_report_add(report, "cache", FINDING_WARNING,
                           "give each user a file of its own as \"cache:\" in the configuration",
                           "cannot read %s: %s", path, strerror(errnum));
    } else {
        checkup_report_add(report, "cache", FINDING_OK, NULL, "%s", path);
    }
}

/* ---- the command ---- */

/* The handle gets no cache, because a cache that root wrote would be useless to the application.
 * Returns true if no node can be reached. Owns: @config. */
static bool check_client(struct cli *cli, struct checkup_report *report,
                         struct client_config *config)
{
    static struct survey survey; /* too large for the stack */
    MEMORY_SCOPED char *cache = config->cache;
    bool unreachable = false;
    enum qh_err err;

    config->cache = NULL;
    err = client_open_config(config, &cli->handle);
    if (err == QH_OK) {
        check_certificate(report, config, SSL_CTX_get0_certificate(cli->handle->context));
        check_cache(report, cache);
        survey_run(&survey, cli->handle, cache);
        checkup_nodes_judge(report, &survey, config);
        unreachable = checkup_nodes_unreachable(&survey);
        survey_close(&survey);
    } else {
        checkup_report_add(report, err == QH_ETLS ? "file" : "configuration", FINDING_CRITICAL,
                           err == QH_ETLS ? "copy the whole folder that `quadhsm client enroll` "
                                            "made, or correct this file"
                                          : "correct the configuration",
                           "%s: %s", err_message(err), quadhsm_error_detail());
        client_config_free(config);
    }
    return unreachable;
}

int checkup_run(struct cli *cli)
{
    struct checkup_report report = {.checks = json_array(), .worst = FINDING_OK};
    struct client_config *config;
    bool unreachable = false;

    check_user(&report);
    config = check_config(&report, options_text(&cli->options, "config"));
    if (config != NULL && check_files(&report, config)) {
        unreachable = check_client(cli, &report, config);
    } else {
        client_config_free(config);
    }
    checkup_report_print(&report, &cli->output);
    return report.worst != FINDING_CRITICAL ? EXIT_DONE
           : unreachable                    ? EXIT_UNREACHABLE
                                            : EXIT_FAILED;
}
