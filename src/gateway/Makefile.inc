# All of the gateway but its main function, so that tests can link it. It shares the writer of metrics
# with the daemon, and links nothing else of it.
noinst_LIBRARIES += libqh-gateway.a
libqh_gateway_a_SOURCES = \
	raft-glue/base/histogram.c src/node/metrics/promtext.c \
	src/gateway/core/gateway.h \
	src/gateway/core/stats.c src/gateway/core/stats.h \
	src/gateway/core/wipe.c src/gateway/core/wipe.h \
	src/gateway/core/work.c src/gateway/core/work.h \
	src/gateway/protocols.c src/gateway/protocols.h
GATEWAY_LIBS = libqh-gateway.a libqh-process.la $(CLIENT_LIBS) $(JANSSON_LIBS) $(LIBUV_LIBS) \
	$(HTTP_PARSER_LIBS)

sbin_PROGRAMS += quadhsm-gateway
quadhsm_gateway_SOURCES = src/gateway/main.c
quadhsm_gateway_LDADD = $(GATEWAY_LIBS)
