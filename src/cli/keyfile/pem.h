/* Reads PEM in the forms that occur in practice: with the line ends of any system, in UTF-16,
 * indented, quoted, on one line, with "\n" written out, after a byte order mark, with text around
 * it, or as bare base64. Returns the blocks one after the other, each as a clean PEM text. Pure. */
#ifndef QH_CLI_KEYFILE_PEM_H
#define QH_CLI_KEYFILE_PEM_H

#include "base/bytes.h"
#include "base/err.h"
#include "base/secret.h"

#define KEYTEXT_LABEL_ROOM 64u

struct keytext {
    struct secret *text; /* NULL: the file is not text with keys */
    size_t at;
    bool bare; /* there is no BEGIN line: all of it is base64 */
};

/* Errors: QH_ENOMEM, QH_ESYSTEM. Owns: keytext_close(). */
QH_RESULT keytext_open(const struct secret *content, struct keytext *ret_text);
void keytext_close(struct keytext *text);

/* Return the next block as PEM, and its label, such as "PRIVATE KEY". Errors: QH_ENOTFOUND (no
 * more), QH_EMALFORMED (it has no END line), QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(*ret_pem). */
QH_RESULT keytext_next(struct keytext *text, char ret_label[KEYTEXT_LABEL_ROOM],
                       struct secret **ret_pem);

/* Decode the base64 of a clean PEM text without headers, or of a bare text.
 * Errors: QH_EMALFORMED, QH_ENOMEM, QH_ESYSTEM. Owns: secret_free(). */
QH_RESULT keytext_decode(const struct secret *text, struct secret **ret_content);

/* Return all blocks of a file as one clean PEM text. Errors: those of keytext_next(), QH_ELIMIT.
 * Owns: secret_free(). */
QH_RESULT keytext_clean(const struct secret *content, struct secret **ret_pem);

#endif
