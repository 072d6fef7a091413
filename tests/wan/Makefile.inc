# Scenarios on the wide-area network of tests/lib/wan.sh, and the parts of that network.
WAN = \
	tests/wan/run-barred-copy.sh \
	tests/wan/run-far.sh \
	tests/wan/run-leaving.sh \
	tests/wan/run-many.sh \
	tests/wan/run-prefer.sh \
	tests/wan/run-replicas.sh \
	tests/wan/run-news.sh \
	tests/wan/run-half-broken.sh \
	tests/wan/run-import.sh \
	tests/wan/run-narrow.sh \
	tests/wan/run-names.sh \
	tests/wan/run-disk.sh \
	tests/wan/run-probes.sh \
	tests/wan/run-catch-up.sh \
	tests/wan/run-status-replicas.sh \
	tests/wan/run-status.sh \
	tests/wan/run-client.sh \
	tests/wan/run-network.sh
dist_check_SCRIPTS += $(WAN)
TESTS += $(WAN)
EXTRA_DIST += tests/lib/wan.sh tests/wan/distance.sh tests/wan/world.sh tests/wan/nameserver.py

check_PROGRAMS += tests/wan/qh-router
tests_wan_qh_router_SOURCES = tests/wan/router.c

check_PROGRAMS += tests/wan/qh-news
tests_wan_qh_news_SOURCES = tests/wan/news.c
tests_wan_qh_news_LDADD = $(CLIENT_LIBS)

check_PROGRAMS += tests/wan/qh-import
tests_wan_qh_import_SOURCES = tests/wan/import.c
tests_wan_qh_import_LDADD = $(CLIENT_LIBS)

# A module for LD_PRELOAD, also in processes that have no sanitizer.
check_LTLIBRARIES += tests/wan/stall.la
tests_wan_stall_la_SOURCES = tests/wan/stall.c
tests_wan_stall_la_CFLAGS = $(QH_LANGUAGE)
tests_wan_stall_la_LDFLAGS = $(tests_lib_quickhash_la_LDFLAGS)

# The operator's whole life, and half-broken links, at the longest supported distance. Each step prints its time.
bench-far: all tests/integration/qh-client tests/wan/qh-router tests/wan/stall.la
	top_srcdir='$(abs_top_srcdir)' top_builddir='$(abs_top_builddir)' $(srcdir)/tests/wan/run-far.sh whole
	top_srcdir='$(abs_top_srcdir)' top_builddir='$(abs_top_builddir)' $(srcdir)/tests/wan/run-half-broken.sh 400 2
.PHONY: bench-far
