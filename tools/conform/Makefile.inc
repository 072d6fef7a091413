# The PKCS#11 conformance program (doc/conformance.md). It is not installed.
check_PROGRAMS += tools/conform/qh-conform
tools_conform_qh_conform_SOURCES = \
	tools/conform/attributes.c \
	tools/conform/calls.c \
	tools/conform/check.c \
	tools/conform/cipher.c \
	tools/conform/conform.h \
	tools/conform/derive.c \
	tools/conform/edges.c \
	tools/conform/kdf.c \
	tools/conform/kdf.h \
	tools/conform/keep.c \
	tools/conform/keys.c \
	tools/conform/long.c \
	tools/conform/long.h \
	tools/conform/mac.c \
	tools/conform/main.c \
	tools/conform/mechanisms.c \
	tools/conform/module.c \
	tools/conform/nested.c \
	tools/conform/objects.c \
	tools/conform/openssl.c \
	tools/conform/options.c \
	tools/conform/options.h \
	tools/conform/pq.c \
	tools/conform/report.c \
	tools/conform/report.h \
	tools/conform/sessions.c \
	tools/conform/sign.c \
	tools/conform/tolerance.c \
	tools/conform/version32.c \
	tools/conform/version32.h \
	tools/conform/worker.h \
	tools/conform/worker_linux.c \
	tools/conform/wrap.c
EXTRA_DIST += tools/conform/worker_windows.c
tools_conform_qh_conform_LDADD = $(OPENSSL_LIBS)

# The names of attributes, mechanisms and return values come from the PKCS#11 header. The reverse order
# puts CKA_EC_PARAMS and similar names before their deprecated aliases.
BUILT_SOURCES += tools/conform/constants.inc
CLEANFILES += tools/conform/constants.inc
$(tools_conform_qh_conform_OBJECTS): tools/conform/constants.inc
tools/conform/constants.inc: $(srcdir)/src/base/cryptoki.h $(srcdir)/src/base/cryptoki32.h
	$(AM_V_GEN)$(MKDIR_P) tools/conform && \
		$(CC) -I$(srcdir)/src $(CRYPTOKI_CFLAGS) $(CPPFLAGS) -E -dM $(srcdir)/src/base/cryptoki.h | \
		sed -n 's/^.define \(CK[AMR]_[A-Z0-9_]*\) \(0x[0-9A-Fa-f]*\).*/{"\1", \2},/p' | \
		LC_ALL=C sort -r >$@.new && test -s $@.new && mv $@.new $@
