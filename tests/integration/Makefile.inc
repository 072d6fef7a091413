# Scenarios with the real daemon and the real command; tests/lib/cluster.sh is what they share.
INTEGRATION = \
	tests/integration/run-absent.sh \
	tests/integration/run-alone.sh \
	tests/integration/run-backup-copies.sh \
	tests/integration/run-client.sh \
	tests/integration/run-clocks.sh \
	tests/integration/run-crash-note.sh \
	tests/integration/run-cures.sh \
	tests/integration/run-damage.sh \
	tests/integration/run-dates.sh \
	tests/integration/run-debian.sh \
	tests/integration/run-dev-listen.sh \
	tests/integration/run-dev-shell.sh \
	tests/integration/run-failover.sh \
	tests/integration/run-fleet.sh \
	tests/integration/run-forged.sh \
	tests/integration/run-formats.sh \
	tests/integration/run-founding.sh \
	tests/integration/run-freshness.sh \
	tests/integration/run-frozen.sh \
	tests/integration/run-hold-pair.sh \
	tests/integration/run-hold-quad.sh \
	tests/integration/run-hold-single.sh \
	tests/integration/run-import.sh \
	tests/integration/run-import-wrapped.sh \
	tests/integration/run-init-request.sh \
	tests/integration/run-join.sh \
	tests/integration/run-keys.sh \
	tests/integration/run-kinds.sh \
	tests/integration/run-copies.sh \
	tests/integration/run-left-out-votes.sh \
	tests/integration/run-left-out.sh \
	tests/integration/run-library.sh \
	tests/integration/run-long-lists.sh \
	tests/integration/run-limits.sh \
	tests/integration/run-locked.sh \
	tests/integration/run-memory.sh \
	tests/integration/run-memory-command.sh \
	tests/integration/run-migrate.sh \
	tests/integration/run-migrate-drawn.sh \
	tests/integration/run-migrate-vendors.sh \
	tests/integration/run-offline.sh \
	tests/integration/run-outputs.sh \
	tests/integration/run-pair.sh \
	tests/integration/run-probes.sh \
	tests/integration/run-purposes.sh \
	tests/integration/run-unique-labels.sh \
	tests/integration/run-reasons.sh \
	tests/integration/run-reserve.sh \
	tests/integration/run-returns.sh \
	tests/integration/run-room.sh \
	tests/integration/run-scenario-library.sh \
	tests/integration/run-single.sh \
	tests/integration/run-restored-copy.sh \
	tests/integration/run-stale.sh \
	tests/integration/run-state.sh \
	tests/integration/run-tls-keys.sh \
	tests/integration/run-unlock.sh \
	tests/integration/run-releases.sh \
	tests/integration/run-commands.sh \
	tests/integration/run-upgrade.sh \
	tests/integration/run-use.sh \
	tests/integration/run-witness.sh
dist_check_SCRIPTS += $(INTEGRATION)
TESTS += $(INTEGRATION)
EXTRA_DIST += tests/integration/logged-host.py tests/integration/same-commands.py
EXTRA_DIST += tests/integration/count-trips.py tests/integration/lose-answer.py tests/integration/wrapped_keys.py
EXTRA_DIST += tests/integration/hold.sh tests/lib/cluster.sh tests/lib/released-build.sh

check_PROGRAMS += tests/integration/qh-client tests/integration/qh-grep-memory \
	tests/integration/qh-keys tests/integration/qh-levels tests/integration/quadhsmd-next \
	tests/integration/quadhsmd-renewing tests/integration/quadhsmd-faulty
tests_integration_qh_client_SOURCES = tests/integration/client.c
tests_integration_qh_client_LDADD = $(CLIENT_LIBS)
tests_integration_qh_grep_memory_SOURCES = tests/integration/grep_memory.c
tests_integration_qh_grep_memory_LDADD =
tests_integration_qh_keys_SOURCES = tests/integration/keys.c
tests_integration_qh_keys_LDADD = $(CLIENT_LIBS)
tests_integration_qh_levels_SOURCES = tests/integration/levels.c
tests_integration_qh_levels_LDADD = $(CLIENT_LIBS)
# The daemon as a build that reads one more format version (src/hsm/formats.h).
tests_integration_quadhsmd_next_SOURCES = src/node/main.c src/hsm/formats.c
tests_integration_quadhsmd_next_CPPFLAGS = $(AM_CPPFLAGS) -DFORMAT_AHEAD=1u
tests_integration_quadhsmd_next_LDADD = $(quadhsmd_LDADD)
# The daemon with requests that crash it.
tests_integration_quadhsmd_faulty_SOURCES = src/node/main.c tests/integration/faulty_node.c
tests_integration_quadhsmd_faulty_LDADD = $(quadhsmd_LDADD)
tests_integration_quadhsmd_faulty_LDFLAGS = $(AM_LDFLAGS) \
	-Wl,--wrap=use_batch_add -Wl,--wrap=descriptor_check -Wl,--wrap=usage_event_describe
# The daemon renews its certificate 5 seconds after it was issued, which is an hour after it begins.
tests_integration_quadhsmd_renewing_SOURCES = src/node/main.c src/node/jobs/certificates.c \
	src/node/disk/tls_cert.c
tests_integration_quadhsmd_renewing_CPPFLAGS = $(AM_CPPFLAGS) -DNODE_CERT_AGE_MAX_S=3605 \
	-DCERTIFICATES_INTERVAL_MS=500
tests_integration_quadhsmd_renewing_LDADD = $(quadhsmd_LDADD)

# A server that signs all the time, as a web server does: it is never told when its rights or PINs change.
check_PROGRAMS += tests/integration/qh-server
tests_integration_qh_server_SOURCES = tests/integration/server.c
tests_integration_qh_server_LDADD = libqh-base.la

# New processes that sign once, through the library or the module.
check_PROGRAMS += tests/integration/qh-fleet
tests_integration_qh_fleet_SOURCES = tests/integration/fleet.c
tests_integration_qh_fleet_LDADD = $(CLIENT_LIBS)

# Fills a token of SoftHSM for quadhsm migrate; faulty.c stands between them, library.c uses quadhsm.h as applications do.
check_PROGRAMS += tests/integration/qh-fill
tests_integration_qh_fill_SOURCES = tests/integration/fill.c
tests_integration_qh_fill_LDADD =
EXTRA_DIST += tests/integration/faulty.c tests/integration/library.c
EXTRA_DIST += tests/integration/migrate_draw.py tests/integration/migrate_judge.py tests/integration/migrate_token.py
EXTRA_DIST += tests/integration/migrate_vendors.py

# What is signed while nodes die, with receipts: tests/operate/run-usage.sh
check_PROGRAMS += tests/integration/qh-receipts
tests_integration_qh_receipts_SOURCES = tests/integration/receipts.c
tests_integration_qh_receipts_LDADD = $(CLIENT_LIBS)

# Names, states and tags through the library: tests/operate/run-rotation.sh
check_PROGRAMS += tests/integration/qh-names
tests_integration_qh_names_SOURCES = tests/integration/names.c
tests_integration_qh_names_LDADD = $(CLIENT_LIBS)

# Many uses in one call: tests/operate/run-bulk.sh
check_PROGRAMS += tests/integration/qh-bulk
tests_integration_qh_bulk_SOURCES = tests/integration/bulk.c
tests_integration_qh_bulk_LDADD = $(CLIENT_LIBS)

# Calls that do not block: tests/operate/run-queue.sh
check_PROGRAMS += tests/integration/qh-queue
tests_integration_qh_queue_SOURCES = tests/integration/queue.c
tests_integration_qh_queue_LDADD = $(CLIENT_LIBS)

# Encrypts many times with one key: tests/monitoring/run-wear.sh
check_PROGRAMS += tests/integration/qh-encrypt
tests_integration_qh_encrypt_SOURCES = tests/integration/encrypt.c
tests_integration_qh_encrypt_LDADD = $(CLIENT_LIBS)

# A program that fetches its key: tests/operate/run-hand-out.sh
check_PROGRAMS += tests/integration/qh-fetch
tests_integration_qh_fetch_SOURCES = tests/integration/fetch.c
tests_integration_qh_fetch_LDADD = $(CLIENT_LIBS)

# A gateway's logins: tests/operate/run-programs.sh
check_PROGRAMS += tests/integration/qh-caller
tests_integration_qh_caller_SOURCES = tests/integration/caller.c
tests_integration_qh_caller_LDADD = $(CLIENT_LIBS)
