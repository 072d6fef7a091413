# The kernel for AVX-512 IFMA with emulated instructions, and the choice of a kernel by tests.
# Compilers warn that vectors are passed differently without AVX-512, but all callers are alike.
# With inlining, this code takes six times as long to compile.
EMULATED_CFLAGS = $(AM_CFLAGS) -Wno-psabi -fno-inline $(KERNEL_CFLAGS)
EMULATED_WRAPS = -Wl,--wrap=kernel_usable
EXTRA_LIBRARIES += libqh-emulated.a
libqh_emulated_a_SOURCES = \
	tests/emulated/avx512.c tests/emulated/avx512.h \
	tests/emulated/kernels.c tests/emulated/kernels.h \
	tests/emulated/p256x8_sign.c \
	tests/emulated/rsa8_2048.c \
	tests/emulated/rsa8_3072.c \
	tests/emulated/rsa8_4096.c
libqh_emulated_a_CFLAGS = $(EMULATED_CFLAGS)
CLEANFILES += libqh-emulated.a
