# The PKCS#11 module. What it is made of is a library of its own, so that tests can link it.
noinst_LTLIBRARIES += libqh-pkcs11.la
libqh_pkcs11_la_SOURCES = \
	src/pkcs11/access.c src/pkcs11/access.h \
	src/pkcs11/allowed_info.c src/pkcs11/allowed_info.h \
	src/pkcs11/call_log.c src/pkcs11/call_log.h \
	src/pkcs11/cipher.c \
	src/pkcs11/client/ckr.c src/pkcs11/client/ckr.h \
	src/pkcs11/client/cluster.c src/pkcs11/client/cluster.h \
	src/pkcs11/digest.c \
	src/pkcs11/encapsulate.c \
	src/pkcs11/entry.c \
	src/pkcs11/find.c src/pkcs11/find.h \
	src/pkcs11/functions.h \
	src/pkcs11/gcm_iv.c src/pkcs11/gcm_iv.h \
	src/pkcs11/general.c \
	src/pkcs11/interface.c \
	src/pkcs11/keygen.c \
	src/pkcs11/login.c src/pkcs11/login.h \
	src/pkcs11/login_user.c \
	src/pkcs11/mechanism.c src/pkcs11/mechanism.h \
	src/pkcs11/mechanism_list.c \
	src/pkcs11/message.c src/pkcs11/message.h \
	src/pkcs11/message_cipher.c \
	src/pkcs11/module.c src/pkcs11/module.h \
	src/pkcs11/object.c \
	src/pkcs11/operation.c src/pkcs11/operation.h \
	src/pkcs11/parameter.c src/pkcs11/parameter.h \
	src/pkcs11/pin.c \
	src/pkcs11/profile.c src/pkcs11/profile.h \
	src/pkcs11/context_login.c src/pkcs11/context_login.h \
	src/pkcs11/publickey.c src/pkcs11/publickey.h \
	src/pkcs11/random.c \
	src/pkcs11/search_cache.c src/pkcs11/search_cache.h \
	src/pkcs11/repair.c \
	src/pkcs11/repair.h \
	src/pkcs11/session.c \
	src/pkcs11/sign.c \
	src/pkcs11/offline.c src/pkcs11/offline.h \
	src/pkcs11/slot.c src/pkcs11/slot.h \
	src/pkcs11/table/digest_state.c src/pkcs11/table/digest_state.h \
	src/pkcs11/table/handle.c src/pkcs11/table/handle.h \
	src/pkcs11/table/objects.c src/pkcs11/table/objects.h \
	src/pkcs11/template.c src/pkcs11/template.h \
	src/pkcs11/unsupported.c src/pkcs11/unsupported.h \
	src/pkcs11/vendor_kdf.c src/pkcs11/vendor_kdf.h \
	src/pkcs11/verify.c \
	src/pkcs11/version32.h \
	src/pkcs11/wrap.c

pkcs11dir = $(libdir)/pkcs11
pkcs11_LTLIBRARIES = libquadhsm-pkcs11.la
libquadhsm_pkcs11_la_SOURCES =
libquadhsm_pkcs11_la_LIBADD = libqh-pkcs11.la $(CLIENT_LIBS) libqh-own-heap.la
# The linker leaves out each file of these libraries that the module does not reach. tests/checks/built.sh checks this.
# Stays where it is after dlclose(): an application that unloads it without C_Finalize leaves a thread behind
# that is still in it, and one that loads it again finds what is made once for a process.
libquadhsm_pkcs11_la_LDFLAGS = $(AM_LDFLAGS) -module -avoid-version -shared -Wl,-z,nodelete -Wl,--gc-sections \
	$(OWN_HEAP_LDFLAGS) -Wl,--version-script=$(top_srcdir)/src/pkcs11/quadhsm-pkcs11.map
EXTRA_libquadhsm_pkcs11_la_DEPENDENCIES = src/pkcs11/quadhsm-pkcs11.map
EXTRA_DIST += src/pkcs11/quadhsm-pkcs11.map

# With the place where the module is: p11-kit's own folder is another one, most of the time.
p11kitdir = $(datadir)/p11-kit/modules
nodist_p11kit_DATA = src/pkcs11/quadhsm.module
CLEANFILES += src/pkcs11/quadhsm.module
src/pkcs11/quadhsm.module: $(srcdir)/conf/quadhsm.module Makefile
	$(AM_V_GEN)$(MKDIR_P) src/pkcs11 && \
		sed 's|^module:.*|module: $(pkcs11dir)/libquadhsm-pkcs11.so|' \
		$(srcdir)/conf/quadhsm.module >$@.new && mv $@.new $@
