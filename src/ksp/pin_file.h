/* Stores the provider's PIN beside the client's configuration, for programs that nobody can ask.
 *
 *   ksp.pin    a pin_record under machine-wide DPAPI; its ACL says which accounts may use the keys
 *   ksp.state  empty, unless a node has refused this PIN
 *
 * One process at a time has ksp.state open, from before it reads the PIN until it knows the result
 * of the login. So a wrong PIN costs one try, however many programs start at once or later.
 *
 * @config_path is the client's configuration. After a failure, reason_give() has the reason.
 *
 * Thread: any. */
#ifndef QH_KSP_PIN_FILE_H
#define QH_KSP_PIN_FILE_H

#include "base/buffer.h"
#include "ksp/pin_record.h"

#define PIN_FILE_WAIT_MS 30000u /* for the login of another process */
#define PIN_FILE_ACCOUNTS_MAX 16u

struct pin_file {
    struct pin_record record;
    bool refused; /* nobody may try this PIN again */
    void *state;  /* the open file */
};

/* Errors: QH_ENOTFOUND (no PIN is stored), QH_EPERM (not for this account), QH_EBUSY, QH_ECORRUPT,
 *   QH_EVERSION, QH_ESYSTEM, QH_ENOMEM.
 * Owns: pin_file_release(), which stores a change of @refused. */
QH_RESULT pin_file_take(const char *config_path, struct pin_file *ret_file);
void pin_file_release(struct pin_file *file);

/* Replace both files. The system, the administrators and @accounts can use them. The list ends with
 * NULL. Errors: QH_EINVAL (an account is unknown), QH_EPINRANGE, and as above. */
QH_RESULT pin_file_write(const char *config_path, const struct pin_record *record,
                         const char *const *accounts);
QH_RESULT pin_file_remove(const char *config_path);

/* Get these @parts of the security descriptor of ksp.pin, in the self-relative form.
 * Owns: buffer_free(). */
QH_RESULT pin_file_describe(const char *config_path, uint32_t parts, struct buffer *ret_descriptor);

#endif
