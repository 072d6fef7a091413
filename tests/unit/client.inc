# src/client
UNIT_TESTS += tests/unit/client/test_call tests/unit/client/test_call_slow tests/unit/client/test_choice tests/unit/client/test_process \
	tests/unit/client/test_refused \
	tests/unit/client/test_probe_channel tests/unit/client/test_endpoints tests/unit/client/test_health tests/unit/client/test_shared_channel \
	tests/unit/client/test_hedge tests/unit/client/test_refusal tests/unit/client/test_report tests/unit/client/test_token \
	tests/unit/client/test_wrap_derive
THREAD_TESTS += tests/unit/client/test_call tests/unit/client/test_call_slow tests/unit/client/test_process
# The client holds everything but the glue and the store.
CLIENT_LIBS = libqh-client.la libqh-test.la $(CHECK_LIBS) $(OPENSSL_LIBS)
CLIENT_PEER = tests/unit/fixture/client_peer.c tests/unit/fixture/client_peer.h
CLIENT_RIG = tests/unit/fixture/client_fixture.c tests/unit/fixture/client_fixture.h $(CLIENT_PEER)

tests_unit_client_test_call_SOURCES = tests/unit/client/test_call.c $(CLIENT_RIG)
tests_unit_client_test_call_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_call_slow_SOURCES = tests/unit/client/test_call_slow.c $(CLIENT_RIG)
tests_unit_client_test_call_slow_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_choice_SOURCES = tests/unit/client/test_choice.c
tests_unit_client_test_choice_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_process_SOURCES = tests/unit/client/test_process.c $(CLIENT_RIG)
tests_unit_client_test_process_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_refused_SOURCES = tests/unit/client/test_refused.c $(CLIENT_RIG)
tests_unit_client_test_refused_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_shared_channel_SOURCES = tests/unit/client/test_shared_channel.c $(CLIENT_PEER)
tests_unit_client_test_shared_channel_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=sem_clockwait,--wrap=clock_monotonic_ns,--wrap=channel_may_wait
tests_unit_client_test_shared_channel_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_probe_channel_SOURCES = tests/unit/client/test_probe_channel.c $(CLIENT_PEER)
tests_unit_client_test_probe_channel_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_endpoints_SOURCES = tests/unit/client/test_endpoints.c
tests_unit_client_test_endpoints_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_health_SOURCES = tests/unit/client/test_health.c
tests_unit_client_test_health_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_hedge_SOURCES = tests/unit/client/test_hedge.c
tests_unit_client_test_hedge_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_refusal_SOURCES = tests/unit/client/test_refusal.c
tests_unit_client_test_refusal_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_report_SOURCES = tests/unit/client/test_report.c
tests_unit_client_test_report_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_wrap_derive_SOURCES = tests/unit/client/test_wrap_derive.c $(CLIENT_RIG)
tests_unit_client_test_wrap_derive_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_token_SOURCES = tests/unit/client/test_token.c $(CLIENT_RIG)
tests_unit_client_test_token_LDADD = $(CLIENT_LIBS)

# The client takes a new certificate at once, and not after a minute.
UNIT_TESTS += tests/unit/client/test_renewal
tests_unit_client_test_renewal_SOURCES = tests/unit/client/test_renewal.c src/client/cluster/renewal.c
tests_unit_client_test_renewal_CPPFLAGS = $(AM_CPPFLAGS) -DRENEWAL_LOOK_MS=0u -DRENEWAL_SETTLE_S=0u
tests_unit_client_test_renewal_LDADD = libqh-client.la libqh-crypto.la libqh-test.la $(CHECK_LIBS) $(OPENSSL_LIBS)

UNIT_TESTS += tests/unit/client/test_attribute tests/unit/client/test_use_stream tests/unit/client/test_encapsulate
tests_unit_client_test_attribute_SOURCES = tests/unit/client/test_attribute.c
tests_unit_client_test_attribute_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_use_stream_SOURCES = tests/unit/client/test_use_stream.c $(CLIENT_RIG)
tests_unit_client_test_use_stream_LDADD = $(CLIENT_LIBS)
tests_unit_client_test_encapsulate_SOURCES = tests/unit/client/test_encapsulate.c $(CLIENT_RIG)
tests_unit_client_test_encapsulate_LDADD = libqh-client.la libqh-crypto.la libqh-test.la $(CHECK_LIBS) $(OPENSSL_LIBS)
