# The product on other systems and processors (doc/platforms.md). scripts/testing/parts.sh says which of these tests
# belong to --all, and which only to --long.
PORT_SCENARIOS = \
	tests/ports/run-arm64.sh \
	tests/ports/run-conda.sh \
	tests/ports/run-mirrors.sh \
	tests/ports/run-portable.sh \
	tests/ports/run-rpm.sh \
	tests/ports/run-server-arm64.sh \
	tests/ports/run-server-openssl.sh \
	tests/ports/run-server-packages.sh \
	tests/ports/run-server.sh \
	tests/ports/run-signers.sh

dist_check_SCRIPTS += $(PORT_SCENARIOS)
TESTS += $(PORT_SCENARIOS)
EXTRA_DIST += tests/ports/lib.sh tests/ports/patient.c tests/ports/portable.sh

# Four threads that sign. The scenarios also compile it for their systems.
check_PROGRAMS += tests/ports/qh-signers
tests_ports_qh_signers_SOURCES = tests/ports/signers.c tests/ports/loader.h tests/ports/loader_linux.c

# The client for Windows. packaging/windows/tests.mk builds the programs.
WINDOWS_SCENARIOS = \
	tests/ports/run-compile-windows.sh \
	tests/ports/run-windows-dotnet.sh \
	tests/ports/run-windows-host.sh \
	tests/ports/run-windows-java.sh \
	tests/ports/run-windows-ksp.sh \
	tests/ports/run-windows-module.sh \
	tests/ports/run-windows-package.sh
dist_check_SCRIPTS += $(WINDOWS_SCENARIOS)
TESTS += $(WINDOWS_SCENARIOS)
EXTRA_DIST += tests/ports/wine.sh tests/ports/ksp tests/ports/loader_windows.c \
	tests/ports/windows/host.c tests/ports/windows/plugin.c tests/ports/windows/system.c tests/ports/windows/typist.py
