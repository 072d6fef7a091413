ACLOCAL_AMFLAGS = -I m4

# Everything is built from here; one Makefile.inc a folder says what it holds.
AM_CPPFLAGS = -D_GNU_SOURCE -I$(top_srcdir)/src -I$(top_srcdir) -isystem $(top_builddir) $(QH_CPPFLAGS) \
	$(CRYPTOKI_CFLAGS)
# -fPIC and -pie stand here, so that no program can lack them; libtool keeps -pie from the linking of
# libraries. With -fPIE a program would copy and export the variables of the libraries that it uses. A
# program with CFLAGS or LDFLAGS of its own begins them with $(AM_CFLAGS) or $(AM_LDFLAGS).
AM_CFLAGS = $(QH_LANGUAGE) $(QH_CFLAGS) $(QH_PROGRAM_CFLAGS) \
	$(LIBUV_CFLAGS) $(SODIUM_CFLAGS) $(OPENSSL_CFLAGS) $(RAFT_CFLAGS) \
	$(PROTOBUF_CFLAGS) $(YAML_CFLAGS) $(URCU_CFLAGS) $(JANSSON_CFLAGS) $(NGHTTP2_CFLAGS)
AM_LDFLAGS = $(QH_LDFLAGS) $(QH_PROGRAM_LDFLAGS)

# Code that is part of a shared object is in libtool's convenience libraries. All other code is in plain
# archives, which are quicker to build. None of them contains another; a program links one of these lists.
CLIENT_LIBS = libqh-client.la libqh-config.la libqh-wire.la libqh-proto.la libqh-crypto.la libqh-base.la
HSM_LIBS = libqh-hsm.a libqh-store.a libqh-batch.a libqh-split.a libqh-process.la \
	libqh-config.la libqh-wire.la libqh-proto.la libqh-crypto.la libqh-base.la $(GFSHARE_LIBS)
COMMAND_LIBS = libqh-cli.a libqh-health.a libqh-client.la $(HSM_LIBS) $(JANSSON_LIBS)
GLUE_LIBS = libqh-glue.a libqh-promtext.a $(HSM_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS)
NODE_LIBS = libqh-metrics.a libqh-node.a libqh-health.a $(GLUE_LIBS) $(URCU_LIBS) $(MICROHTTPD_LIBS)
CHAOS_LIBS = libqh-chaos.a libqh-process.la $(CLIENT_LIBS) $(JANSSON_LIBS)
HISTORY_LIBS = libqh-history.a libqh-gateway.a libqh-process.la $(CLIENT_LIBS) $(JANSSON_LIBS)
ARFLAGS = cr

noinst_LIBRARIES =
noinst_LTLIBRARIES =
lib_LTLIBRARIES =
include_HEADERS =
dist_man_MANS =
BUILT_SOURCES =
bin_PROGRAMS =
sbin_PROGRAMS =
check_PROGRAMS =
check_LTLIBRARIES =
EXTRA_PROGRAMS =
dist_check_SCRIPTS =
TESTS =
CLEANFILES =
EXTRA_DIST = \
	.clang-format .ci/run .dockerignore .github/workflows/ci.yml tests/.shellcheckrc \
	README.md NEWS.md CONTRIBUTING.md HACKING.md SECURITY.md \
	conf doc packaging scripts

LOG_COMPILER = $(top_srcdir)/tests/lib/launch.sh

include src/base/Makefile.inc
include proto/Makefile.inc
include src/crypto/Makefile.inc
include src/store/Makefile.inc
include src/wire/Makefile.inc
include src/config/Makefile.inc
include src/hsm/Makefile.inc
include src/health/Makefile.inc
include src/client/Makefile.inc
include src/pkcs11/Makefile.inc
include src/ksp/Makefile.inc
include src/cli/Makefile.inc
include tools/conform/Makefile.inc
include tests/lib/Makefile.inc
include tests/emulated/Makefile.inc
include tests/unit/Makefile.inc
if NODE
include raft-glue/Makefile.inc
include src/node/Makefile.inc
include src/gateway/Makefile.inc
include src/history/Makefile.inc
include src/chaos/Makefile.inc
include tests/sim/Makefile.inc
include tests/failover/Makefile.inc
include tests/bench/Makefile.inc
include tests/torture/Makefile.inc
include tests/fuzz/Makefile.inc
include tests/drill/Makefile.inc
include tests/interop/Makefile.inc
include tests/languages/Makefile.inc
include tests/kubernetes/Makefile.inc
include tests/containers/Makefile.inc
include tests/integration/Makefile.inc
include tests/operate/Makefile.inc
include tests/deploy/Makefile.inc
include tests/reseal/Makefile.inc
include tests/year/Makefile.inc
include tests/security/Makefile.inc
include tests/search/Makefile.inc
include tests/dispatch/Makefile.inc
include tests/monitoring/Makefile.inc
include tests/gateway/Makefile.inc
include tests/rights/Makefile.inc
include tests/history/Makefile.inc
include tests/chaos/Makefile.inc
include tests/wan/Makefile.inc
include tests/package/Makefile.inc
include tests/guides/Makefile.inc
include tests/servers/Makefile.inc
include tests/ports/Makefile.inc
include tests/release/Makefile.inc
include tests/site/Makefile.inc
endif
include tests/checks/Makefile.inc

if NODE
# The node, the gateway, the daily backup and the refresh of issuers: their units, their users and their directories.
nodist_systemdsystemunit_DATA = conf/quadhsmd.service conf/quadhsm-backup.service conf/quadhsm-gateway.service \
	conf/quadhsm-issuer-refresh.service
dist_systemdsystemunit_DATA = conf/quadhsm-backup.timer conf/quadhsm-issuer-refresh.timer
sysusersdir = $(prefix)/lib/sysusers.d
sysusers_DATA = packaging/sysusers.d/quadhsm.conf packaging/sysusers.d/quadhsm-gateway.conf
tmpfilesdir = $(prefix)/lib/tmpfiles.d
tmpfiles_DATA = packaging/tmpfiles.d/quadhsm.conf packaging/tmpfiles.d/quadhsm-gateway.conf
CLEANFILES += $(nodist_systemdsystemunit_DATA) quadhsmd-installed
conf/quadhsmd.service: $(srcdir)/conf/quadhsmd.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) conf && \
		sed 's|@sbindir[@]|$(sbindir)|' $(srcdir)/conf/quadhsmd.service.in >$@.new && mv $@.new $@

conf/quadhsm-gateway.service: $(srcdir)/conf/quadhsm-gateway.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) conf && \
		sed 's|@sbindir[@]|$(sbindir)|' $(srcdir)/conf/quadhsm-gateway.service.in >$@.new && mv $@.new $@

conf/quadhsm-backup.service: $(srcdir)/conf/quadhsm-backup.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) conf && \
		sed 's|@bindir[@]|$(bindir)|' $(srcdir)/conf/quadhsm-backup.service.in >$@.new && mv $@.new $@

conf/quadhsm-issuer-refresh.service: $(srcdir)/conf/quadhsm-issuer-refresh.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) conf && \
		sed 's|@bindir[@]|$(bindir)|' $(srcdir)/conf/quadhsm-issuer-refresh.service.in >$@.new && mv $@.new $@

# The daemon runs with one build of libraft only (raft-glue/version.h). The installed daemon therefore has
# a copy of this build in a folder of its own and looks there first. Otherwise an update of the system's
# libraft would stop every node at its next restart. An RPATH also precedes LD_LIBRARY_PATH.
quadhsmd-installed: $(quadhsmd_OBJECTS) $(quadhsmd_DEPENDENCIES)
	$(AM_V_CCLD)$(LINK) -Wl,--disable-new-dtags,-rpath,$(pkglibdir) \
		$(quadhsmd_OBJECTS) $(quadhsmd_LDADD) $(LIBS)
install-exec-hook: quadhsmd-installed
	$(MKDIR_P) $(DESTDIR)$(pkglibdir)
	$(INSTALL_DATA) $(RAFT_FILE) $(DESTDIR)$(pkglibdir)/libraft.so.2
	$(INSTALL_PROGRAM) quadhsmd-installed $(DESTDIR)$(sbindir)/quadhsmd
	rm -f quadhsmd-installed
uninstall-hook:
	rm -f $(DESTDIR)$(pkglibdir)/libraft.so.2
	test ! -d $(DESTDIR)$(pkglibdir) || rmdir $(DESTDIR)$(pkglibdir)
endif

# Compile whatever can be compiled, and run nothing. One after the other, or two
# makes would build the same objects.
everything: all
	$(MAKE) $(AM_MAKEFLAGS) $(check_LTLIBRARIES) $(check_PROGRAMS) $(EXTRA_PROGRAMS)
