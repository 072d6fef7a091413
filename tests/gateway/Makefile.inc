# Scenarios of quadhsm-gateway on real clusters.
GATEWAY_SCENARIOS = \
	tests/gateway/run-balancer.sh \
	tests/gateway/run-bulk.sh \
	tests/gateway/run-clouds.sh \
	tests/gateway/run-detours.sh \
	tests/gateway/run-framing.sh \
	tests/gateway/run-issuer.sh tests/gateway/run-issuer-upgrade.sh \
	tests/gateway/run-jwt.sh \
	tests/gateway/run-compare.sh \
	tests/gateway/run-cosign.sh \
	tests/gateway/run-lagging.sh \
	tests/gateway/run-lagging-approvals.sh \
	tests/gateway/run-lagging-reads.sh \
	tests/gateway/run-lagging-table.sh \
	tests/gateway/run-limits.sh \
	tests/gateway/run-opentofu.sh \
	tests/gateway/run-overload.sh \
	tests/gateway/run-minority.sh \
	tests/gateway/run-purposes.sh \
	tests/gateway/run-replace.sh \
	tests/gateway/run-restrictions.sh \
	tests/gateway/run-two-steps.sh \
	tests/gateway/run-scarce.sh \
	tests/gateway/run-setup.sh \
	tests/gateway/run-status.sh \
	tests/gateway/run-sops.sh \
	tests/gateway/run-transit.sh \
	tests/gateway/run-unseal.sh \
	tests/gateway/run-upgrade.sh tests/gateway/run-upgrade-12.sh \
	tests/gateway/run-vault.sh \
	tests/gateway/run-web-proxy.sh
dist_check_SCRIPTS += $(GATEWAY_SCENARIOS)
TESTS += $(GATEWAY_SCENARIOS)
EXTRA_DIST += tests/gateway/lib.sh tests/gateway/client.sh tests/gateway/compare.py tests/gateway/compare_cases.py \
	tests/gateway/bulk.py tests/gateway/limits.py tests/gateway/overload.py tests/gateway/transit.py tests/gateway/wire.py
EXTRA_DIST += tests/gateway/clouds.sh tests/gateway/clouds.py tests/gateway/framing.py
EXTRA_DIST += tests/gateway/issuer.sh tests/gateway/issuer.py tests/gateway/web_proxy.py
EXTRA_DIST += tests/gateway/doors.sh tests/gateway/doors.py tests/gateway/native.py tests/gateway/restrictions.py \
	tests/gateway/restrictions_model.py tests/gateway/restrictions_paths.py tests/gateway/upgrade.py tests/gateway/scarce.py \
	tests/gateway/minority.py tests/gateway/purposes.py
EXTRA_DIST += tests/gateway/balancer.py tests/gateway/restrictions_detours.py tests/gateway/restrictions_explain.py
EXTRA_DIST += tests/gateway/lagging.py tests/gateway/lagging_table.py

check_LTLIBRARIES += tests/gateway/scarce.la
tests_gateway_scarce_la_SOURCES = tests/gateway/scarce.c
tests_gateway_scarce_la_CFLAGS = $(QH_LANGUAGE)
tests_gateway_scarce_la_LDFLAGS = $(tests_lib_quickhash_la_LDFLAGS)

# The gateway beside `vault server -dev`.
EXTRA_PROGRAMS += tests/gateway/qh-https-load
tests_gateway_qh_https_load_SOURCES = tests/gateway/https_load.c
tests_gateway_qh_https_load_LDADD = libqh-base.la $(OPENSSL_LIBS) $(HTTP_PARSER_LIBS)
dist_check_SCRIPTS += tests/bench/run-gateway.sh
bench-gateway: all tests/gateway/qh-https-load
	top_srcdir='$(abs_top_srcdir)' top_builddir='$(abs_top_builddir)' \
		$(srcdir)/tests/bench/run-gateway.sh $(BENCH_GATEWAY_FLAGS)
.PHONY: bench-gateway

# XKS at a fixed rate while nodes and regions fail.
EXTRA_PROGRAMS += tests/gateway/qh-xks-load
tests_gateway_qh_xks_load_SOURCES = tests/gateway/xks_load.c
tests_gateway_qh_xks_load_LDADD = libqh-base.la $(OPENSSL_LIBS) $(HTTP_PARSER_LIBS)
dist_check_SCRIPTS += tests/bench/run-xks.sh
bench-xks: all tests/gateway/qh-xks-load tests/wan/qh-router tests/wan/stall.la
	top_srcdir='$(abs_top_srcdir)' top_builddir='$(abs_top_builddir)' \
		$(srcdir)/tests/bench/run-xks.sh $(BENCH_XKS_FLAGS)
.PHONY: bench-xks

# KMIP. `make kmip-cases KMIP_CASES=FOLDER` plays the test cases of OASIS, and `make bench-kmip` runs beside pykmip-server.
GATEWAY_SCENARIOS += tests/gateway/run-ceph.sh tests/gateway/run-kmip.sh
EXTRA_DIST += tests/gateway/kmip.sh tests/gateway/kmip_clients.py tests/gateway/kmip_player.py tests/gateway/kmip_s3.py \
	tests/gateway/kmip_steps.py tests/gateway/kmip_wire.py
KMIP_CASES_FAILING = SKFF-M-4-14 SKFF-M-8-14 SKFF-M-12-14
kmip-cases: quadhsm quadhsmd quadhsm-gateway
	./quadhsm dev --gateway -- python3 -B $(srcdir)/tests/gateway/kmip_player.py '$(KMIP_CASES)' $(KMIP_CASES_FAILING)
EXTRA_PROGRAMS += tests/gateway/qh-kmip-load
tests_gateway_qh_kmip_load_SOURCES = tests/gateway/kmip_load.c
tests_gateway_qh_kmip_load_LDADD = libqh-base.la $(OPENSSL_LIBS)
dist_check_SCRIPTS += tests/bench/run-kmip.sh
bench-kmip: all tests/gateway/qh-kmip-load
	top_srcdir='$(abs_top_srcdir)' top_builddir='$(abs_top_builddir)' \
		$(srcdir)/tests/bench/run-kmip.sh $(BENCH_KMIP_FLAGS)
.PHONY: kmip-cases bench-kmip
