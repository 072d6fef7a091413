# The programs that the scenarios of tests/ports/ run under Wine.
tests: qh-signers.exe

qh-signers.exe: tests/ports/signers.o tests/ports/loader_windows.o src/base/os/windows/libc_windows.o
	$(CC) $(LDFLAGS) -o $@ $^ -lpthread

# The program gives sizes of type size_t to PKCS#11 in hundreds of places, and all of them are small.
tests: qh-conform.exe
CONFORM := $(call listed,tools/conform,tools_conform_qh_conform)
$(filter-out %_windows.o,$(CONFORM)): PRELUDE = -include base/os/windows/posix_windows.h
$(CONFORM): WARNINGS += -Wno-conversion
$(CONFORM): | dlfcn.h tools/conform/constants.inc

tools/conform/constants.inc: $(top)/src/base/cryptoki.h $(top)/src/base/cryptoki32.h
	mkdir -p $(@D) && $(CC) $(INCLUDES) -E -dM $< | \
		sed -n 's/^.define \(CK[AMR]_[A-Z0-9_]*\) \(0x[0-9A-Fa-f]*\).*/{"\1", \2},/p' | LC_ALL=C sort -r >$@ && test -s $@

qh-conform.exe: $(CONFORM) $(POSIX) libqh-client.a
	$(CC) $(LDFLAGS) -Wl,--stack,8388608 -o $@ $(CONFORM) $(POSIX) $(CLIENT_LIBS) -lshlwapi

tests: qh-system.exe qh-host.exe qh-plugin.dll

qh-system.exe: tests/ports/windows/system.o libqh-client.a
	$(CC) $(LDFLAGS) -o $@ $< $(CLIENT_LIBS)

qh-host.exe: tests/ports/windows/host.o src/base/os/windows/libc_windows.o
	$(CC) $(LDFLAGS) -o $@ $^

qh-plugin.dll: tests/ports/windows/plugin.o src/base/os/windows/libc_windows.o
	$(CC) -shared $(LDFLAGS) -o $@ $^
