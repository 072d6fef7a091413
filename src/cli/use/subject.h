/* Reads the names of a certificate from the command line. No network. Thread: one. */
#ifndef QH_CLI_USE_SUBJECT_H
#define QH_CLI_USE_SUBJECT_H

#include <openssl/x509v3.h>

#include "base/err.h"

#define SUBJECT_LENGTH_MAX 2048u /* bytes of the text of a subject, and of one alternative name */
#define SUBJECT_PROBLEM_ROOM 320u

/* Read a distinguished name in UTF-8, as `openssl req -subj` takes it (/C=DE/CN=site) or as
 * `openssl req -subject` prints it (C = DE, CN = site). In both forms the first part is the
 * outermost, "+" joins the parts of one RDN, and a backslash protects the next character. The
 * second form also has quotes, and \C3\BC for bytes.
 * Errors: QH_EINVAL with what to do in @ret_problem, QH_ENOMEM. Owns: X509_NAME_free(). */
QH_RESULT subject_parse(const char *text, X509_NAME **ret_name,
                        char ret_problem[SUBJECT_PROBLEM_ROOM]);

/* Add the alternative names in @text, which commas separate, to @names. A name begins with DNS:,
 * IP:, email: or URI:, or else its form tells its type.
 * Errors: as above. */
QH_RESULT subject_add_names(const char *text, GENERAL_NAMES *names,
                            char ret_problem[SUBJECT_PROBLEM_ROOM]);

#endif
