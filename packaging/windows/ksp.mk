# The key storage provider, its command, and their tests. The Makefile beside this file includes it.
KSP := $(call listed,src/ksp,libqh_ksp_la) src/ksp/pin_file_windows.o
KSP_LIBS = libqh-ksp.a $(CLIENT_LIBS) -lcrypt32

all: quadhsm-ksp.dll quadhsm-ksp.exe
PACKAGE += .:quadhsm-ksp.dll .:quadhsm-ksp.exe .:$(here)check-ksp.ps1

libqh-ksp.a: $(KSP)
	rm -f $@ && $(AR) qcs $@ $^

quadhsm-ksp.def:
	printf 'EXPORTS\nGetKeyStorageInterface\n' >$@

quadhsm-ksp.dll: quadhsm-ksp.def src/ksp/table_windows.o libqh-ksp.a libqh-client.a
	$(CC) -shared $(LDFLAGS) -o $@ $(filter-out %.a,$^) $(KSP_LIBS)

quadhsm-ksp.exe: src/ksp/command/main_windows.o src/ksp/command/registration_windows.o libqh-ksp.a libqh-client.a
	$(CC) -municode $(LDFLAGS) -o $@ $(filter %.o,$^) $(KSP_LIBS)

# The stand-in has a folder of its own, or the programs beside it would load it.
tests: qh-ksp.exe stand-in/ncrypt.dll

qh-ksp.exe: $(patsubst %,tests/ports/ksp/%_windows.o,harness objects operations failover) src/base/os/windows/libc_windows.o
	$(CC) $(LDFLAGS) -o $@ $^ -lbcrypt -ladvapi32

stand-in/ncrypt.dll: tests/ports/ksp/ncrypt_windows.o src/base/os/windows/libc_windows.o
	mkdir -p $(@D) && $(CC) -shared $(LDFLAGS) -o $@ $^
