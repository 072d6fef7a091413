AC_PREREQ([2.71])
AC_INIT([quadhsm], [0.2.0], [https://quadhsm.example/issues], [quadhsm])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AC_CONFIG_SRCDIR([src/store/store.h])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects dist-xz no-dist-gzip -Wall -Werror])
AM_SILENT_RULES([yes])

AC_USE_SYSTEM_EXTENSIONS
AC_PROG_CC
AM_PROG_AR
LT_INIT([disable-static pic-only])
PKG_PROG_PKG_CONFIG([0.29])

AC_ARG_ENABLE([node],
  [AS_HELP_STRING([--disable-node], [build only what applications need: the client library, the PKCS#11 module and the command])],
  [], [enable_node=yes])
AM_CONDITIONAL([NODE], [test "x$enable_node" != xno])

AC_ARG_ENABLE([private-openssl],
  [AS_HELP_STRING([--enable-private-openssl], [OpenSSL is linked statically, and must not read the system's openssl.cnf])],
  [], [enable_private_openssl=no])
AC_DEFINE_UNQUOTED([PRIVATE_OPENSSL], [`test "x$enable_private_openssl" = xno; echo $?`],
  [1 if OpenSSL is linked statically, otherwise 0.])
AC_DEFINE([LEGACY_PROVIDER], [(!PRIVATE_OPENSSL)], [1 if the legacy provider of OpenSSL may be loaded, otherwise 0.])

PKG_CHECK_MODULES([SODIUM], [libsodium >= 1.0.18])
PKG_CHECK_MODULES([GFSHARE], [libgfshare >= 2.0])
PKG_CHECK_MODULES([OPENSSL], [openssl >= 3.0])
PKG_CHECK_MODULES([CHECK], [check >= 0.15])
PKG_CHECK_MODULES([PROTOBUF], [libprotobuf-c >= 1.4])
AC_PATH_PROG([PROTOC_C], [protoc-c])
AS_IF([test -z "$PROTOC_C"], [AC_MSG_ERROR([protoc-c is missing: install protobuf-c-compiler])])
PKG_CHECK_MODULES([YAML], [yaml-0.1 >= 0.2])
PKG_CHECK_MODULES([JANSSON], [jansson >= 2.14])
# The header of PKCS#11 alone, the one of version 3.0 that Debian has; none of its libraries. As
# system includes, since its warnings are not ours.
PKG_CHECK_MODULES([NSS], [nss >= 3.87])
CRYPTOKI_CFLAGS=`AS_ECHO(["$NSS_CFLAGS"]) | sed 's/-I/-isystem /g'`
AC_SUBST([CRYPTOKI_CFLAGS])

# The libraries that only nodes use. The guard is proved against this version of libraft and no other,
# because it reads and writes the library's own fields.
RAFT_FILE=
AS_IF([test "x$enable_node" != xno],
  [PKG_CHECK_MODULES([LIBUV], [libuv >= 1.44])
   PKG_CHECK_MODULES([URCU], [liburcu-memb >= 0.13 liburcu-cds >= 0.13])
   PKG_CHECK_MODULES([MICROHTTPD], [libmicrohttpd >= 0.9.75])
   AC_CHECK_LIB([http_parser], [http_parser_execute], [AC_SUBST([HTTP_PARSER_LIBS], [-lhttp_parser])],
     [AC_MSG_ERROR([http-parser is missing: install libhttp-parser-dev])])
   PKG_CHECK_MODULES([NGHTTP2], [libnghttp2 >= 1.43])
   PKG_CHECK_MODULES([RAFT], [raft = 0.15.0], [],
     [AC_MSG_ERROR([libraft 0.15.0 is missing: install it with scripts/install-deps --build, or build only what applications need with --disable-node])])
   QH_RAFT_BUILD_ID
   RAFT_FILE=$qh_raft_file])
# `make install` brings this very file with the daemon.
AC_SUBST([RAFT_FILE])

AC_ARG_WITH([systemdsystemunitdir],
  [AS_HELP_STRING([--with-systemdsystemunitdir=DIR], [where quadhsmd.service goes @<:@PREFIX/lib/systemd/system@:>@])],
  [], [with_systemdsystemunitdir='${prefix}/lib/systemd/system'])
AC_SUBST([systemdsystemunitdir], [$with_systemdsystemunitdir])

AC_ARG_ENABLE([sanitize],
  [AS_HELP_STRING([--enable-sanitize=KINDS], [compile with -fsanitize=KINDS @<:@address,undefined@:>@])],
  [], [enable_sanitize=no])
AC_ARG_ENABLE([fuzz],
  [AS_HELP_STRING([--enable-fuzz], [build the fuzz targets for libFuzzer (needs clang)])],
  [], [enable_fuzz=no])
# libFuzzer without sanitizers would overlook most of what it provokes.
AS_IF([test "x$enable_sanitize" = xyes || { test "x$enable_fuzz" = xyes && test "x$enable_sanitize" = xno; }],
  [enable_sanitize=address,undefined])
AM_CONDITIONAL([FUZZ], [test "x$enable_fuzz" = xyes])

# The language is C23, which compilers before GCC 14 and clang 18 call C2x. From GCC 15 on, {0} clears
# only the first member of a union unless the last flag is given.
QH_TRY_CFLAGS([QH_LANGUAGE], [-std=gnu23])
AS_IF([test -z "$QH_LANGUAGE"], [QH_TRY_CFLAGS([QH_LANGUAGE], [-std=gnu2x])])
AS_IF([test -z "$QH_LANGUAGE"], [AC_MSG_ERROR([$CC does not compile C23: install GCC 16, and name it in CC])])
QH_TRY_CFLAGS([QH_LANGUAGE], [-fzero-init-padding-bits=all])
AC_SUBST([QH_LANGUAGE])

# Warnings and hardening stand in variables of ours, so that a user's CFLAGS
# stay the user's. Each flag is tried before it is used, together with the
# CFLAGS given to configure: -D_FORTIFY_SOURCE needs an optimising compiler and is left out
# under -O0.
QH_TRY_CFLAGS([QH_CFLAGS], [-Wall -Wextra -Wshadow -Wconversion -Wsign-conversion -Wstrict-prototypes dnl
  -Wmissing-prototypes -Wold-style-definition -Wvla -Wformat=2 -Wundef -Wpointer-arith -Wcast-qual dnl
  -Wwrite-strings -Wswitch-enum -Wdouble-promotion -Wnull-dereference -Wlogical-op -Wduplicated-cond dnl
  -Wimplicit-fallthrough -fvisibility=hidden -fno-common])
AS_IF([test "x$enable_sanitize" = xno],
  [QH_TRY_CFLAGS([QH_CFLAGS], [-fstack-protector-strong -fstack-clash-protection -fcf-protection=full])
   QH_TRY_CPPFLAGS([QH_CPPFLAGS], [-D_FORTIFY_SOURCE=2])],
  [QH_REQUIRE_SANITIZER([$enable_sanitize])
   QH_CFLAGS="$QH_CFLAGS -fsanitize=$enable_sanitize -fno-sanitize-recover=all -fno-omit-frame-pointer"
   QH_LDFLAGS="$QH_LDFLAGS -fsanitize=$enable_sanitize"])
# The first flag is for tests/fuzz/driver/limits.c. Automake allows it in a list of libraries only if it comes from here.
QH_FUZZ_LIBS=-Wl,--wrap=LLVMFuzzerTestOneInput
AS_IF([test "x$enable_fuzz" = xyes],
  [QH_REQUIRE_SANITIZER([fuzzer-no-link])
   QH_CFLAGS="$QH_CFLAGS -fsanitize=fuzzer-no-link"
   QH_FUZZ_LIBS="$QH_FUZZ_LIBS -fsanitize=fuzzer"])
QH_TRY_LDFLAGS([QH_LDFLAGS], [-Wl,-z,relro -Wl,-z,now -Wl,-z,noexecstack -Wl,--as-needed])
QH_TRY_CFLAGS([QH_PROGRAM_CFLAGS], [-fPIC])
QH_TRY_LDFLAGS([QH_PROGRAM_LDFLAGS], [-pie])
AC_SUBST([QH_CFLAGS])
AC_SUBST([QH_CPPFLAGS])
AC_SUBST([QH_LDFLAGS])
AC_SUBST([QH_PROGRAM_CFLAGS])
AC_SUBST([QH_PROGRAM_LDFLAGS])
AC_SUBST([QH_FUZZ_LIBS])
# The check of the built files asks for what a sanitizer build cannot have.
AC_SUBST([QH_SANITIZE], [$enable_sanitize])

# Code for eight RSA operations at a time. A compiler for another processor refuses the flags.
QH_TRY_CFLAGS([RSA8_CFLAGS], [-mavx512f -mavx512bw -mavx512dq -mavx512vl -mavx512ifma])
AM_CONDITIONAL([RSA8], [test "$RSA8_CFLAGS" = " -mavx512f -mavx512bw -mavx512dq -mavx512vl -mavx512ifma"])
# The instructions are written in their order.
QH_TRY_CFLAGS([RSA8_CFLAGS], [-fno-schedule-insns2])
AC_SUBST([RSA8_CFLAGS])

AC_CONFIG_FILES([Makefile])
# The messages' code is made by make, too; here first, so that whoever makes a single program in a
# fresh directory has the headers.
AC_CONFIG_COMMANDS([protocol],
  [AS_MKDIR_P([proto])
   "$PROTOC_C" -I"$srcdir/proto" --c_out=proto "$srcdir"/proto/*.proto || AC_MSG_ERROR([protoc-c failed])],
  [PROTOC_C='$PROTOC_C'])
AC_OUTPUT

AS_ECHO(["
  $PACKAGE $VERSION
    prefix        $prefix
    compiler      $CC
    language     $QH_LANGUAGE
    flags         $CFLAGS
    warnings     $QH_CFLAGS
    preprocessor $QH_CPPFLAGS
    link         $QH_LDFLAGS
    programs     $QH_PROGRAM_CFLAGS$QH_PROGRAM_LDFLAGS
    node          $enable_node
    libsodium     $($PKG_CONFIG --modversion libsodium)
    OpenSSL       $($PKG_CONFIG --modversion openssl)
    sanitize      $enable_sanitize
    fuzz          $enable_fuzz
"])
