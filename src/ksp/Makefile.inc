# The key storage provider for Windows. packaging/windows/ksp.mk builds the DLL and its command. Here only the files
# that need no Windows are built, for the unit tests and the fuzzer.
check_LTLIBRARIES += libqh-ksp.la
libqh_ksp_la_SOURCES = \
	src/ksp/algorithm.c src/ksp/algorithm.h \
	src/ksp/blob.c src/ksp/blob.h \
	src/ksp/cng.h \
	src/ksp/connection.c src/ksp/connection.h \
	src/ksp/entry.c src/ksp/functions.h \
	src/ksp/keypair.c src/ksp/keypair.h \
	src/ksp/keystore.c src/ksp/keystore.h \
	src/ksp/link.c src/ksp/link.h \
	src/ksp/listing.c \
	src/ksp/local.c src/ksp/local.h \
	src/ksp/opened.c src/ksp/opened.h \
	src/ksp/padding.c src/ksp/padding.h \
	src/ksp/pin_file.h \
	src/ksp/pin_record.c src/ksp/pin_record.h \
	src/ksp/property.c \
	src/ksp/provider.c src/ksp/provider.h \
	src/ksp/status.c src/ksp/status.h \
	src/ksp/use.c \
	src/ksp/utf16.c src/ksp/utf16.h
EXTRA_DIST += \
	src/ksp/pin_file_windows.c \
	src/ksp/table_windows.c \
	src/ksp/command/main_windows.c \
	src/ksp/command/registration.h src/ksp/command/registration_windows.c
