/* Checks the files of a client's folder with the rights of the calling user. Thread: one. */
#ifndef QH_CLI_CHECKUP_FOLDER_H
#define QH_CLI_CHECKUP_FOLDER_H

#include <openssl/x509.h>
#include <stdbool.h>

#include "cli/checkup/report.h"
#include "config/client_config.h"

void checkup_folder_user(struct checkup_report *report);

/* Read the configuration as client_config_load() does. Returns NULL if that fails.
 * Owns: client_config_free(). */
struct client_config *checkup_folder_config(struct checkup_report *report, const char *path);

/* Returns true if the authority, the certificate and the key can be read. */
bool checkup_folder_files(struct checkup_report *report, const struct client_config *config);

/* Check the end of the client's @certificate, and that a renewed one can be stored. */
void checkup_folder_certificate(struct checkup_report *report, const struct client_config *config,
                                const X509 *certificate);

/* @path is NULL if the configuration names no cache. */
void checkup_folder_cache(struct checkup_report *report, const char *path);

#endif
