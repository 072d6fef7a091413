/* The text that a thread has given with quadhsm_set_reference(). */
#ifndef QH_CLIENT_CORE_REFERENCE_H
#define QH_CLIENT_CORE_REFERENCE_H

#include "base/bytes.h"
#include "client/quadhsm.h"

/* Cut @text, which may be NULL, and replace its unprintable bytes. Returns the size. */
size_t reference_clean(const char *text, uint8_t ret_text[QUADHSM_REFERENCE_SIZE_MAX]);
/* Like quadhsm_set_reference(), for a text that is clean already. */
void reference_set(struct bytes text);

/* Empty if there is none. Owns: valid until this thread sets another one. */
struct bytes reference_of_thread(void);

/* The address of the caller for whom a gateway's thread works, or NULL. It is borrowed until the
 * thread sets another one. */
void reference_set_caller(const char *address);
struct bytes reference_caller(void);

#endif
