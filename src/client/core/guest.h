/* Surrounds each call of the library and the PKCS#11 module, so that it leaves the application's
 * thread and OpenSSL as it found them. doc/guides/host-programs.md lists that state.
 *
 *     if (!guest_begin()) {
 *         return failure;
 *     }
 *     if (setjmp(*shield_point()) != 0) {
 *         guest_end_failed();
 *         return failure;
 *     }
 *     result = work();
 *     guest_end();
 *
 * OpenSSL's cleanup closes the shield (base/shield.h) and waits for the gate (base/os/fork.h). No
 * thread enters OpenSSL through this library after that, and all calls fail.
 *
 * Thread: any. Calls may nest. */
#ifndef QH_CLIENT_CORE_GUEST_H
#define QH_CLIENT_CORE_GUEST_H

#include <openssl/types.h>
#include <stdbool.h>

/* Prepare OpenSSL and the gate. guest_begin() does this too. Returns false, with an error detail,
 * if OpenSSL does not start. */
bool guest_setup(void);

/* In a build with --enable-private-openssl, keep OpenSSL from loading any openssl.cnf. That file is
 * written for the system's OpenSSL, and its engines and providers must not run in ours.
 * guest_setup() does this too. Returns false if OpenSSL does not start. */
bool guest_keep_openssl_private(void);

/* Returns false while a new thread would block in OpenSSL. A provider may call the module while its
 * thread loads openssl.cnf, and newer versions of OpenSSL hold all other threads until then. The
 * first call in such a host waits for 50 ms. */
bool guest_admits_threads(void);

/* The client's own library context, which is the thread's default during a call.
 * Owns: the process. */
OSSL_LIB_CTX *guest_library(void);

/* Returns false, with an error detail, if OpenSSL does not start or has cleaned up. */
bool guest_begin(void);
void guest_end(void);
/* End a call that has jumped to its shield, and set the error detail. */
void guest_end_failed(void);

/* The same for the whole life of a thread that the library has started. */
bool guest_begin_own_thread(void);
void guest_end_own_thread(void);
/* Do not register a handler for the end of this thread, which can abort without memory. This is for
 * our own programs, which never fork, and join their threads before they exit. */
void guest_ignore_thread_end(void);

/* Set the error detail for a call that fails because of an earlier assertion, or because the
 * process is ending. */
void guest_explain(void);

/* Make all calls fail from now on, and wait until no other thread is inside OpenSSL. */
void guest_close(void);

#endif
