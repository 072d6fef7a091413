# Cross-builds the client for Windows in the current directory, with GNU make. scripts/packaging/windows.sh calls it.
# It stands beside Automake because libtool refuses to link static libraries into a DLL.
#
#   make -f TREE/packaging/windows/Makefile all       the files of the package
#   make -f TREE/packaging/windows/Makefile tests     the programs of tests/ports/
#
# Further files NAME.mk in this folder add to `all`, `tests` and PACKAGE, which has a word FOLDER:FILE for each file of
# the zip file.
here := $(dir $(abspath $(lastword $(MAKEFILE_LIST))))
top := $(abspath $(here)../..)
MAKEFLAGS += --no-builtin-rules
.DELETE_ON_ERROR:
.SECONDARY:
.PHONY: all tests list always
all: quadhsm-pkcs11.dll quadhsm.dll

HOST = x86_64-w64-mingw32
CC = $(HOST)-gcc-win32
AR = $(HOST)-ar
CFLAGS = -O2
# What scripts/packaging/windows-libraries.sh has built.
LIBRARIES = $(top)/build/ports/windows/libraries
LIBRARY_LIBS = -L$(LIBRARIES)/lib -lssl -lcrypto -lsodium -lyaml -lprotobuf-c -ljansson
SYSTEM_LIBS = -lws2_32 -lbcrypt -lsynchronization -ladvapi32 -lntdll

# The language is that of configure.ac, which says what the second flag is for. Older compilers lack that flag.
STANDARD := -std=gnu2x $(shell flag=-fzero-init-padding-bits=all; $(CC) $$flag -E -x c /dev/null >/dev/null 2>&1 && echo $$flag)
# The warnings are those of configure.ac. PE files have no visibility, which is the attribute that gcc would warn about.
WARNINGS := $(shell sed -n '/-Wall -Wextra/,/-Wimplicit-fallthrough/p' $(top)/configure.ac | grep -o -e '-W[a-z0-9=-]*') \
	-Wno-attributes
# Windows 10 and Server 2016 are the oldest systems. Newer features are only tried at run time.
DEFINES = -D_WIN32_WINNT=0x0A00 -DNTDDI_VERSION=0x0A000003 -DWIN32_LEAN_AND_MEAN -DNOGDI -D_GNU_SOURCE \
	-D_POSIX_THREAD_SAFE_FUNCTIONS -D_FILE_OFFSET_BITS=64 -D__USE_MINGW_ANSI_STDIO -DSODIUM_STATIC -DYAML_DECLARE_STATIC
INCLUDES := -I$(top)/src -I$(top) -isystem . -isystem $(LIBRARIES)/include \
	$(patsubst -I%,-isystem %,$(shell pkg-config --cflags-only-I nss))
PRELUDE = -include base/os/windows/libc_windows.h
LDFLAGS = -static -Wl,--dynamicbase,--high-entropy-va,--nxcompat,--no-insert-timestamp

# The objects of a list of C files in a Makefile.inc, with the files for Windows in place of those for Linux.
listed = $(patsubst $(top)/%.c,%.o,$(wildcard $(addprefix $(top)/,$(subst _linux.c,_windows.c, \
	$(patsubst src/base/os/%_linux.c,src/base/os/windows/%_windows.c, \
	$(filter %.c,$(shell sed -n '/^$(2)_SOURCES/,/[^\\]$$/p' $(top)/$(1)/Makefile.inc)))))))

# ---- generated files ----

PROTOCOLS := $(patsubst $(top)/%.proto,%.pb-c,$(filter-out %/kms.proto,$(wildcard $(top)/proto/*.proto)))
GENERATED = config.h $(PROTOCOLS:=.h)

proto/%.pb-c.c proto/%.pb-c.h: $(top)/proto/%.proto $(wildcard $(top)/proto/*.proto)
	mkdir -p proto && protoc-c -I$(top)/proto --c_out=proto $*.proto

# This OpenSSL has the legacy provider built in, because Windows exports keys with old ciphers.
config.h: $(top)/configure.ac $(here)Makefile
	sed -n 's/^AC_INIT([^,]*, \[\([^]]*\)\].*/#define PACKAGE_VERSION "\1"/p' $< >$@
	printf '#define %s 1\n' PRIVATE_OPENSSL LEGACY_PROVIDER >>$@

src/base/version_text.h: always
	@mkdir -p $(@D) && version=$$($(top)/scripts/version) && printf '#define VERSION_TEXT "%s"\n' "$$version" >$@.new
	@if cmp -s $@.new $@; then rm $@.new; else mv $@.new $@; fi
src/base/version.o: src/base/version_text.h

vpath %.c $(top)
%.o: %.c | $(GENERATED)
	@mkdir -p $(@D)
	$(CC) $(STANDARD) $(DEFINES) $(INCLUDES) $(PRELUDE) $(WARNINGS) -fstack-protector-strong \
		-ffile-prefix-map=$(top)/= $(CFLAGS) -MD -MP -c -o $@ $<

proto/%.o: proto/%.c | $(GENERATED)
	$(CC) $(STANDARD) -Iproto $(INCLUDES) -ffile-prefix-map=$(top)/= $(CFLAGS) -c -o $@ $<

-include $(shell find . -name '*.d')

# ---- the library and the module ----

CLIENT := $(filter-out src/base/log.o,$(call listed,src/base,libqh_base_la)) \
	src/base/os/windows/libc_windows.o src/base/os/windows/win32.o src/base/os/windows/win32_access.o \
	$(filter-out src/config/compose.% src/config/deploy_%,$(call listed,src/config,libqh_config_la)) $(call listed,src/crypto,libqh_crypto_la) \
	$(call listed,src/wire,libqh_wire_la) $(call listed,src/client,libqh_client_la) $(PROTOCOLS:=.o)
MODULE := $(call listed,src/pkcs11,libqh_pkcs11_la)
# src/base/os/windows/thread_windows.c has the wrappers.
CLIENT_LIBS = -Wl,--wrap=free,--wrap=__mingwthr_key_dtor libqh-client.a $(LIBRARY_LIBS) $(SYSTEM_LIBS)

libqh-client.a: $(CLIENT)
	rm -f $@ && $(AR) qcs $@ $^

# Both DLLs export what their version scripts for Linux name.
quadhsm.def: $(top)/src/client/libquadhsm.map
	{ printf 'LIBRARY quadhsm.dll\nEXPORTS\n' && sed -n 's/^ *\(quadhsm_.*\);$$/\1/p' $<; } >$@

quadhsm-pkcs11.def: $(MODULE)
	{ echo EXPORTS && $(HOST)-nm $^ | sed -n 's/.* T \(C_.*\)/\1/p'; } >$@

quadhsm.dll libquadhsm.dll.a &: quadhsm.def libqh-client.a
	$(CC) -shared $(LDFLAGS) -o quadhsm.dll quadhsm.def $(CLIENT_LIBS) -Wl,--out-implib,libquadhsm.dll.a

quadhsm-pkcs11.dll: quadhsm-pkcs11.def $(MODULE) libqh-client.a
	$(CC) -shared $(LDFLAGS) -o $@ $< $(MODULE) $(CLIENT_LIBS)

PACKAGE = .:quadhsm-pkcs11.dll .:quadhsm.dll lib:libquadhsm.dll.a lib:quadhsm.def include:$(top)/src/client/quadhsm.h \
	include:$(top)/src/client/quadhsm_constants.h include:$(top)/src/client/quadhsm_queue.h
list:
	@echo $(PACKAGE)

include $(wildcard $(here)*.mk)
