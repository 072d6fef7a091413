/* Tries io_setup(2), for which the C library has no function. */
#include "node/disk/async_io.h"

#include <errno.h>
#include <linux/aio_abi.h>
#include <sys/syscall.h>
#include <unistd.h>

QH_RESULT async_io_check(const char **ret_why)
{
    aio_context_t context = 0;

    if (syscall(SYS_io_setup, 1u, &context) == 0) {
        (void)syscall(SYS_io_destroy, context);
        return QH_OK;
    }
    if (errno == EAGAIN) {
        *ret_why = "other programs have used up the kernel's asynchronous I/O, which the node "
                   "needs for its log; raise sysctl fs.aio-max-nr above fs.aio-nr";
    } else if (errno == ENOMEM) {
        *ret_why = "the kernel has no memory for asynchronous I/O, which the node needs for its "
                   "log; free some memory";
    } else {
        *ret_why = "the kernel or a sandbox refuses asynchronous I/O, which the node needs for its "
                   "log; use a kernel with CONFIG_AIO, and allow io_setup, io_submit, "
                   "io_getevents and io_destroy (@aio in systemd)";
    }
    return QH_ESYSTEM;
}
