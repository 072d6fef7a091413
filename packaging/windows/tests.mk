# The programs that the scenarios of tests/ports/ run under Wine.
tests: qh-signers.exe

qh-signers.exe: tests/ports/signers.o tests/ports/loader_windows.o src/base/os/libc_windows.o
	$(CC) $(LDFLAGS) -o $@ $^ -lpthread
