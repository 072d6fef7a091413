# src/node/metrics
METRICS_LIBS = libqh-metrics.la $(NODE_LIBS) $(MICROHTTPD_LIBS)
METRICS_TESTS = tests/unit/raft-glue/test_histogram tests/unit/node/metrics/test_endpoint tests/unit/node/metrics/test_opcount \
	tests/unit/node/metrics/test_outlook tests/unit/node/metrics/test_page tests/unit/node/metrics/test_promtext tests/unit/node/metrics/test_recent tests/unit/node/metrics/test_show_hardware \
	tests/unit/node/metrics/test_trend
UNIT_TESTS += $(METRICS_TESTS)
THREAD_TESTS += tests/unit/node/metrics/test_endpoint tests/unit/node/metrics/test_opcount

tests_unit_raft_glue_test_histogram_SOURCES = tests/unit/raft-glue/test_histogram.c
tests_unit_raft_glue_test_histogram_LDADD = $(UNIT_LIBS)
tests_unit_node_metrics_test_endpoint_SOURCES = tests/unit/node/metrics/test_endpoint.c $(NODE_RIG)
tests_unit_node_metrics_test_endpoint_LDADD = $(METRICS_LIBS)
tests_unit_node_metrics_test_opcount_SOURCES = tests/unit/node/metrics/test_opcount.c
tests_unit_node_metrics_test_opcount_LDADD = $(METRICS_LIBS)
tests_unit_node_metrics_test_promtext_SOURCES = tests/unit/node/metrics/test_promtext.c
tests_unit_node_metrics_test_promtext_LDADD = $(METRICS_LIBS)
tests_unit_node_metrics_test_show_hardware_SOURCES = tests/unit/node/metrics/test_show_hardware.c
tests_unit_node_metrics_test_show_hardware_LDADD = $(METRICS_LIBS)
tests_unit_node_metrics_test_outlook_SOURCES = tests/unit/node/metrics/test_outlook.c
tests_unit_node_metrics_test_outlook_LDADD = $(METRICS_LIBS)
tests_unit_node_metrics_test_page_SOURCES = tests/unit/node/metrics/test_page.c $(NODE_RIG)
tests_unit_node_metrics_test_page_LDADD = $(METRICS_LIBS)
tests_unit_node_metrics_test_trend_SOURCES = tests/unit/node/metrics/test_trend.c
tests_unit_node_metrics_test_trend_LDADD = $(METRICS_LIBS)
tests_unit_node_metrics_test_recent_SOURCES = tests/unit/node/metrics/test_recent.c
tests_unit_node_metrics_test_recent_LDADD = $(METRICS_LIBS)
