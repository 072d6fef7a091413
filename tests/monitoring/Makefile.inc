# Scenarios of metrics, alerts and the status page.
MONITORING = \
	tests/monitoring/run-alerts.sh \
	tests/monitoring/run-metrics.sh \
	tests/monitoring/run-page.sh \
	tests/monitoring/run-self-test.sh \
	tests/monitoring/run-uses.sh \
	tests/monitoring/run-wear.sh
dist_check_SCRIPTS += $(MONITORING)
TESTS += $(MONITORING)
EXTRA_DIST += tests/monitoring/alerts.py tests/monitoring/dashboard.py

# What it costs a node that its metrics are read.
dist_check_SCRIPTS += tests/bench/run-metrics.sh
bench-metrics: all tests/integration/qh-keys
	top_srcdir='$(abs_top_srcdir)' top_builddir='$(abs_top_builddir)' \
		$(srcdir)/tests/bench/run-metrics.sh
.PHONY: bench-metrics
