/* The daemon's seccomp filter. See syscalls.h. */
#include "node/syscalls.h"

#include <elf.h>
#include <endian.h>
#include <errno.h>
#include <link.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

const unsigned syscalls_denied[] = {
/* Other programs. A filter cannot read the flags of clone3, and glibc then uses clone. */
#ifdef SYS_fork
    SYS_fork, SYS_vfork,
#endif
    SYS_clone3, SYS_execve, SYS_execveat,
    /* The memory and descriptors of other processes. */
    SYS_ptrace, SYS_process_vm_readv, SYS_process_vm_writev, SYS_pidfd_getfd, SYS_kcmp,
    /* Large parts of the kernel. Calls through io_uring would also pass this filter. */
    SYS_io_uring_setup, SYS_io_uring_enter, SYS_io_uring_register, SYS_userfaultfd, SYS_bpf,
    SYS_perf_event_open, SYS_add_key, SYS_request_key, SYS_keyctl, SYS_personality,
    /* Ways out of a container. */
    SYS_unshare, SYS_setns, SYS_chroot, SYS_pivot_root, SYS_mount, SYS_umount2, SYS_fsopen,
    SYS_fspick, SYS_open_tree, SYS_move_mount, SYS_open_by_handle_at, SYS_init_module,
    SYS_finit_module, SYS_delete_module};

#define DENIED_COUNT (sizeof syscalls_denied / sizeof *syscalls_denied)
const size_t syscalls_denied_count = DENIED_COUNT;

/* The numbers of x32 have this bit, and the architecture of x86-64. No other number is so high. */
#define X32_BIT 0x40000000u
#ifdef __s390__
#define CLONE_FLAGS_ARGUMENT 1
#else
#define CLONE_FLAGS_ARGUMENT 0
#endif

#define LOAD(offset) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (offset))
#define SKIP_IF(test, value) BPF_JUMP(BPF_JMP | (test) | BPF_K, (value), 1, 0)
#define SKIP_UNLESS(test, value) BPF_JUMP(BPF_JMP | (test) | BPF_K, (value), 0, 1)
#define DENY BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS)
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

extern const ElfW(Ehdr) own_header __asm__("__ehdr_start"); /* the linker defines it */

/* The kernel names an architecture by ELF's number, its width and its byte order. */
static unsigned own_architecture(void)
{
    return own_header.e_machine | (sizeof(void *) == 8 ? __AUDIT_ARCH_64BIT : 0u) |
           (BYTE_ORDER == LITTLE_ENDIAN ? __AUDIT_ARCH_LE : 0u);
}

/* @count is at most DENIED_COUNT. */
static bool install(const unsigned *denied, size_t count)
{
    const unsigned flags_at = offsetof(struct seccomp_data, args[CLONE_FLAGS_ARGUMENT]) +
                              (BYTE_ORDER == LITTLE_ENDIAN ? 0 : 4);
    /* The calls of another architecture have other numbers, so all of them are denied. */
    const struct sock_filter head[] = {
        LOAD(offsetof(struct seccomp_data, arch)), SKIP_IF(BPF_JEQ, own_architecture()), DENY,
        LOAD(offsetof(struct seccomp_data, nr)),   SKIP_UNLESS(BPF_JGE, X32_BIT),        DENY};
    const struct sock_filter tail[] = {SKIP_IF(BPF_JEQ, SYS_clone),     ALLOW, LOAD(flags_at),
                                       SKIP_IF(BPF_JSET, CLONE_THREAD), DENY,  ALLOW};
    struct sock_filter code[(sizeof head + sizeof tail) / sizeof *head + 2 * DENIED_COUNT];
    struct sock_fprog program = {.filter = code};

    for (size_t i = 0; i < sizeof head / sizeof *head; i++) {
        code[program.len++] = head[i];
    }
    for (size_t i = 0; i < count; i++) {
        code[program.len++] = (struct sock_filter)SKIP_UNLESS(BPF_JEQ, denied[i]);
        code[program.len++] = (struct sock_filter)DENY;
    }
    for (size_t i = 0; i < sizeof tail / sizeof *tail; i++) {
        code[program.len++] = tail[i];
    }
    return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program, 0, 0) == 0;
}

bool syscalls_deny(void)
{
    return install(syscalls_denied, DENIED_COUNT);
}

bool syscalls_deny_sockets(void)
{
    static const unsigned denied[] = {
#ifdef SYS_socketcall
        SYS_socketcall,
#endif
        SYS_socket, SYS_socketpair};

    return install(denied, sizeof denied / sizeof *denied);
}
