# src/client
UNIT_TESTS += tests/unit/test_call tests/unit/test_call_slow tests/unit/test_choice tests/unit/test_client_process \
	tests/unit/test_client_refused \
	tests/unit/test_connection tests/unit/test_endpoints tests/unit/test_health tests/unit/test_line \
	tests/unit/test_hedge tests/unit/test_refusal tests/unit/test_report tests/unit/test_token \
	tests/unit/test_underkey
THREAD_TESTS += tests/unit/test_call tests/unit/test_call_slow tests/unit/test_client_process
# The client holds everything but the glue and the store.
CLIENT_LIBS = libqh-client.la libqh-test.la $(CHECK_LIBS) $(OPENSSL_LIBS)
CLIENT_PEER = tests/unit/client_peer.c tests/unit/client_peer.h
CLIENT_RIG = tests/unit/client_rig.c tests/unit/client_rig.h $(CLIENT_PEER)

tests_unit_test_call_SOURCES = tests/unit/test_call.c $(CLIENT_RIG)
tests_unit_test_call_LDADD = $(CLIENT_LIBS)
tests_unit_test_call_slow_SOURCES = tests/unit/test_call_slow.c $(CLIENT_RIG)
tests_unit_test_call_slow_LDADD = $(CLIENT_LIBS)
tests_unit_test_choice_SOURCES = tests/unit/test_choice.c
tests_unit_test_choice_LDADD = $(CLIENT_LIBS)
tests_unit_test_client_process_SOURCES = tests/unit/test_client_process.c $(CLIENT_RIG)
tests_unit_test_client_process_LDADD = $(CLIENT_LIBS)
tests_unit_test_client_refused_SOURCES = tests/unit/test_client_refused.c $(CLIENT_RIG)
tests_unit_test_client_refused_LDADD = $(CLIENT_LIBS)
tests_unit_test_line_SOURCES = tests/unit/test_line.c $(CLIENT_PEER)
tests_unit_test_line_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=sem_clockwait,--wrap=clock_monotonic_ns,--wrap=channel_may_wait
tests_unit_test_line_LDADD = $(CLIENT_LIBS)
tests_unit_test_connection_SOURCES = tests/unit/test_connection.c $(CLIENT_PEER)
tests_unit_test_connection_LDADD = $(CLIENT_LIBS)
tests_unit_test_endpoints_SOURCES = tests/unit/test_endpoints.c
tests_unit_test_endpoints_LDADD = $(CLIENT_LIBS)
tests_unit_test_health_SOURCES = tests/unit/test_health.c
tests_unit_test_health_LDADD = $(CLIENT_LIBS)
tests_unit_test_hedge_SOURCES = tests/unit/test_hedge.c
tests_unit_test_hedge_LDADD = $(CLIENT_LIBS)
tests_unit_test_refusal_SOURCES = tests/unit/test_refusal.c
tests_unit_test_refusal_LDADD = $(CLIENT_LIBS)
tests_unit_test_report_SOURCES = tests/unit/test_report.c
tests_unit_test_report_LDADD = $(CLIENT_LIBS)
tests_unit_test_underkey_SOURCES = tests/unit/test_underkey.c $(CLIENT_RIG)
tests_unit_test_underkey_LDADD = $(CLIENT_LIBS)
tests_unit_test_token_SOURCES = tests/unit/test_token.c $(CLIENT_RIG)
tests_unit_test_token_LDADD = $(CLIENT_LIBS)

# The client takes a new certificate at once, and not after a minute.
UNIT_TESTS += tests/unit/test_renewal
tests_unit_test_renewal_SOURCES = tests/unit/test_renewal.c src/client/renewal.c
tests_unit_test_renewal_CPPFLAGS = $(AM_CPPFLAGS) -DRENEWAL_LOOK_MS=0u -DRENEWAL_SETTLE_S=0u
tests_unit_test_renewal_LDADD = libqh-client.la libqh-crypto.la libqh-test.la $(CHECK_LIBS) $(OPENSSL_LIBS)

UNIT_TESTS += tests/unit/test_client_attribute tests/unit/test_client_long tests/unit/test_encapsulate
tests_unit_test_client_attribute_SOURCES = tests/unit/test_client_attribute.c
tests_unit_test_client_attribute_LDADD = $(CLIENT_LIBS)
tests_unit_test_client_long_SOURCES = tests/unit/test_client_long.c $(CLIENT_RIG)
tests_unit_test_client_long_LDADD = $(CLIENT_LIBS)
tests_unit_test_encapsulate_SOURCES = tests/unit/test_encapsulate.c $(CLIENT_RIG)
tests_unit_test_encapsulate_LDADD = libqh-client.la libqh-crypto.la libqh-test.la $(CHECK_LIBS) $(OPENSSL_LIBS)
