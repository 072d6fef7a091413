noinst_LTLIBRARIES += libqh-base.la
libqh_base_la_SOURCES = \
	src/base/array.c src/base/array.h \
	src/base/assert.c src/base/assert.h \
	src/base/base64.c src/base/base64.h \
	src/base/buffer.c src/base/buffer.h \
	src/base/bytes.c src/base/bytes.h \
	src/base/clock.h \
	src/base/clocks.c src/base/clocks.h \
	src/base/cryptoki.h src/base/cryptoki32.h src/base/cryptoki_search.h \
	src/base/cryptoki_former.h \
	src/base/dialect.c src/base/dialect.h \
	src/base/distance.c src/base/distance.h \
	src/base/duration.c src/base/duration.h \
	src/base/err.c src/base/err.h \
	src/base/escape.c src/base/escape.h \
	src/base/explain.c src/base/explain.h \
	src/base/key_name.c src/base/key_name.h \
	src/base/purpose.c src/base/purpose.h \
	src/base/family.h \
	src/base/forward.h \
	src/base/host.c src/base/host.h \
	src/base/html.c src/base/html.h \
	src/base/limits.h \
	src/base/log.c src/base/log.h \
	src/base/log_event.h \
	src/base/node_kind.c src/base/node_kind.h \
	src/base/node_flag.h \
	src/base/peer_fault.h \
	src/base/crash.c src/base/crash.h \
	src/base/disk_state.c src/base/disk_state.h \
	src/base/number.c src/base/number.h \
	src/base/os/cgroup.h src/base/os/cgroup_linux.c \
	src/base/os/clock_linux.c \
	src/base/os/descriptor.h src/base/os/descriptor_linux.c \
	src/base/os/fd.h \
	src/base/os/file.h src/base/os/file_linux.c \
	src/base/os/folder.h src/base/os/folder_linux.c \
	src/base/os/fork.h src/base/os/fork_linux.c \
	src/base/os/guest_log.h src/base/os/guest_log_linux.c \
	src/base/os/log_journal.h src/base/os/log_journal_linux.c \
	src/base/os/log_relay.h src/base/os/log_relay_linux.c \
	src/base/os/memory.h src/base/os/memory_linux.c \
	src/base/os/pipe.h src/base/os/pipe_linux.c \
	src/base/os/scoped_linux.h \
	src/base/os/socket.c src/base/os/socket.h src/base/os/socket_linux.c src/base/os/socket_private.h \
	src/base/os/system.h src/base/os/system_linux.c \
	src/base/os/tcp.h src/base/os/tcp_linux.c \
	src/base/os/thread.h src/base/os/thread_linux.c \
	src/base/os/wakeup.h src/base/os/wakeup_linux.c \
	src/base/paste.c src/base/paste.h \
	src/base/resolver.c src/base/resolver.h \
	src/base/role.c src/base/role.h \
	src/base/scoped.h \
	src/base/secret.c src/base/secret.h \
	src/base/segment.c src/base/segment.h \
	src/base/shield.c src/base/shield.h \
	src/base/spin.c src/base/spin.h \
	src/base/tags.c src/base/tags.h \
	src/base/text.c src/base/text.h \
	src/base/utf8.c src/base/utf8.h \
	src/base/version.c src/base/version.h
libqh_base_la_LIBADD = $(SODIUM_LIBS)

# Only the shared objects link this, with these flags.
noinst_LTLIBRARIES += libqh-own-heap.la
libqh_own_heap_la_SOURCES = src/base/os/own_heap_linux.c
OWN_HEAP_LDFLAGS = -Wl,--wrap=strdup,--wrap=strndup,--wrap=reallocarray \
	-Wl,--wrap=asprintf,--wrap=vasprintf,--wrap=__asprintf_chk,--wrap=__vasprintf_chk

# packaging/windows/Makefile builds these.
EXTRA_DIST += \
	src/base/os/windows/account_windows.c \
	src/base/os/windows/clock_windows.c \
	src/base/os/windows/descriptor_windows.c \
	src/base/os/windows/file_windows.c \
	src/base/os/windows/fork_windows.c \
	src/base/os/windows/guest_log_windows.c \
	src/base/os/windows/libc_windows.c \
	src/base/os/windows/libc_windows.h \
	src/base/os/windows/memory_windows.c \
	src/base/os/windows/pipe_windows.c \
	src/base/os/windows/posix_windows.c \
	src/base/os/windows/posix_windows.h \
	src/base/os/windows/program_windows.c \
	src/base/os/windows/socket_windows.c \
	src/base/os/windows/staged_windows.c \
	src/base/os/windows/stream_windows.c \
	src/base/os/windows/system_windows.c \
	src/base/os/windows/tcp_windows.c \
	src/base/os/windows/terminal_windows.c \
	src/base/os/windows/thread_windows.c \
	src/base/os/windows/wakeup_windows.c \
	src/base/os/windows/win32.c \
	src/base/os/windows/win32.h \
	src/base/os/windows/win32_access.c

# Only programs link this. The client library and the PKCS#11 module never start a process.
noinst_LTLIBRARIES += libqh-process.la
libqh_process_la_SOURCES = \
	src/base/os/account.h src/base/os/account_linux.c \
	src/base/os/arguments.c src/base/os/arguments.h \
	src/base/os/daemon.h src/base/os/daemon_linux.c \
	src/base/os/ip_socket.h src/base/os/ip_socket_linux.c \
	src/base/os/process.h src/base/os/process_linux.c \
	src/base/os/process_run.c src/base/os/process_run.h \
	src/base/os/program.h src/base/os/program_linux.c \
	src/base/os/ssh.c src/base/os/ssh.h \
	src/base/os/staged.h src/base/os/staged_linux.c \
	src/base/os/stream.h src/base/os/stream_linux.c \
	src/base/os/tail.c src/base/os/tail.h \
	src/base/os/terminal.h src/base/os/terminal_linux.c

# Only the daemon and the gateway have metrics.
noinst_LIBRARIES += libqh-promtext.a
libqh_promtext_a_SOURCES = \
	src/base/histogram.c src/base/histogram.h \
	src/base/promtext.c src/base/promtext.h

# The version of the tree is asked for at each make, and version.c is compiled again only if it changed.
# Several tests run make at the same time, so each has a temporary file of its own.
src/base/version_text.h: version-always
	$(AM_V_at)$(MKDIR_P) src/base && version=`$(SHELL) $(top_srcdir)/scripts/version` && \
	printf '#define VERSION_TEXT "%s"\n' "$$version" >$@.$$$$ && \
	if cmp -s $@.$$$$ $@; then rm -f $@.$$$$; else mv $@.$$$$ $@; fi
version-always:
src/base/version.lo: src/base/version_text.h
CLEANFILES += src/base/version_text.h
dist-hook:
	$(SHELL) $(top_srcdir)/scripts/version >$(distdir)/.version
