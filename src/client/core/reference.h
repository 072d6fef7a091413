/* The text that a thread has given with quadhsm_set_reference(). */
#ifndef QH_CLIENT_CORE_REFERENCE_H
#define QH_CLIENT_CORE_REFERENCE_H

#include "base/bytes.h"

/* Empty if there is none. Owns: valid until this thread sets another one. */
struct bytes reference_of_thread(void);

#endif
