# The guides for OpenSSL's provider, on Debian 13.
SERVERS_TESTS = tests/servers/run-bind.sh tests/servers/run-provider.sh tests/servers/run-signing.sh tests/servers/run-tls.sh
dist_check_SCRIPTS += $(SERVERS_TESTS)
TESTS += $(SERVERS_TESTS)
EXTRA_DIST += tests/servers/lib.sh tests/servers/system.sh
