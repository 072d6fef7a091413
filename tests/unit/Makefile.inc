# One program a source file of the project: tests/unit/test_<file>.c.
UNIT_LIBS = libqh-glue.la libqh-store.la libqh-base.la libqh-test.la $(CHECK_LIBS)
UNIT_TESTS = tests/unit/test_err

check_PROGRAMS += $(UNIT_TESTS)
TESTS += $(UNIT_TESTS)

tests_unit_test_err_SOURCES = tests/unit/test_err.c
tests_unit_test_err_LDADD = $(UNIT_LIBS)

# src/base
UNIT_TESTS += tests/unit/test_html
tests_unit_test_html_SOURCES = tests/unit/test_html.c
tests_unit_test_html_LDADD = $(UNIT_LIBS)
UNIT_TESTS += tests/unit/test_bytes tests/unit/test_clock tests/unit/test_clocks tests/unit/test_duration tests/unit/test_log \
	tests/unit/test_secret tests/unit/test_spin tests/unit/test_utf8

tests_unit_test_bytes_SOURCES = tests/unit/test_bytes.c
tests_unit_test_bytes_LDADD = $(UNIT_LIBS)
tests_unit_test_clock_SOURCES = tests/unit/test_clock.c
tests_unit_test_clock_LDADD = $(UNIT_LIBS)
tests_unit_test_clocks_SOURCES = tests/unit/test_clocks.c
tests_unit_test_clocks_LDADD = $(UNIT_LIBS)
tests_unit_test_duration_SOURCES = tests/unit/test_duration.c
tests_unit_test_duration_LDADD = $(UNIT_LIBS)
tests_unit_test_log_SOURCES = tests/unit/test_log.c
tests_unit_test_log_LDADD = $(UNIT_LIBS) $(JANSSON_LIBS)
tests_unit_test_spin_SOURCES = tests/unit/test_spin.c
tests_unit_test_spin_LDADD = $(UNIT_LIBS)
tests_unit_test_secret_SOURCES = tests/unit/test_secret.c
tests_unit_test_secret_LDADD = $(UNIT_LIBS)
tests_unit_test_utf8_SOURCES = tests/unit/test_utf8.c
tests_unit_test_utf8_LDADD = $(UNIT_LIBS)

# raft-glue: the pure half
UNIT_TESTS += tests/unit/test_entry tests/unit/test_fsm tests/unit/test_members tests/unit/test_propose

tests_unit_test_entry_SOURCES = tests/unit/test_entry.c
tests_unit_test_entry_LDADD = $(UNIT_LIBS)
tests_unit_test_propose_SOURCES = tests/unit/test_propose.c tests/unit/propose_fixture.h
tests_unit_test_propose_LDADD = $(UNIT_LIBS)
tests_unit_test_fsm_SOURCES = tests/unit/test_fsm.c
tests_unit_test_fsm_LDADD = $(UNIT_LIBS)
tests_unit_test_members_SOURCES = tests/unit/test_members.c
tests_unit_test_members_LDADD = $(UNIT_LIBS)
# The Raft messages and the disk
UNIT_TESTS += tests/unit/test_codec tests/unit/test_datadir tests/unit/test_datadir_access \
	tests/unit/test_identity \
	tests/unit/test_link tests/unit/test_logdir tests/unit/test_metadata \
	tests/unit/test_datacheck tests/unit/test_recover
DISK_LIBS = $(UNIT_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS) $(SODIUM_LIBS)

tests_unit_test_codec_SOURCES = tests/unit/test_codec.c
tests_unit_test_codec_LDADD = $(UNIT_LIBS) $(RAFT_LIBS)
tests_unit_test_datadir_SOURCES = tests/unit/test_datadir.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_test_datadir_LDADD = $(DISK_LIBS)
tests_unit_test_recover_SOURCES = tests/unit/test_recover.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_test_recover_LDADD = $(DISK_LIBS)
tests_unit_test_logdir_SOURCES = tests/unit/test_logdir.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_test_logdir_LDADD = $(DISK_LIBS)
tests_unit_test_datacheck_SOURCES = \
	tests/unit/test_datacheck.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_test_datacheck_LDADD = $(DISK_LIBS)
# It runs these programs.
EXTRA_tests_unit_test_datacheck_DEPENDENCIES = quadhsmd$(EXEEXT) tests/torture/qh-keys$(EXEEXT)
tests_unit_test_metadata_SOURCES = tests/unit/test_metadata.c
tests_unit_test_metadata_LDADD = $(UNIT_LIBS)
tests_unit_test_datadir_access_SOURCES = tests/unit/test_datadir_access.c
tests_unit_test_datadir_access_LDADD = $(UNIT_LIBS)
tests_unit_test_identity_SOURCES = tests/unit/test_identity.c
tests_unit_test_identity_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
tests_unit_test_link_SOURCES = tests/unit/test_link.c
tests_unit_test_link_LDADD = $(UNIT_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS)

UNIT_TESTS += tests/unit/test_failover
tests_unit_test_failover_SOURCES = tests/unit/test_failover.c
tests_unit_test_failover_LDADD = $(UNIT_LIBS) $(RAFT_LIBS)
UNIT_TESTS += tests/unit/test_failover_pause
tests_unit_test_failover_pause_SOURCES = tests/unit/test_failover_pause.c $(SCRIPTED)
tests_unit_test_failover_pause_LDADD = $(GUARD_LIBS)
# src/store
UNIT_TESTS += tests/unit/test_record tests/unit/test_store tests/unit/test_store_model \
	tests/unit/test_store_snapshot tests/unit/test_tree tests/unit/test_txn

# For programs that include tests/unit/failing_heap.h.
WRAP_HEAP = -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc

tests_unit_test_record_SOURCES = \
	tests/unit/test_record.c tests/unit/store_fixture.h tests/unit/failing_heap.h
tests_unit_test_record_LDADD = $(UNIT_LIBS)
tests_unit_test_record_LDFLAGS = $(AM_LDFLAGS) $(WRAP_HEAP)
tests_unit_test_store_SOURCES = tests/unit/test_store.c tests/unit/store_fixture.h
tests_unit_test_store_LDADD = $(UNIT_LIBS)
tests_unit_test_store_model_SOURCES = tests/unit/test_store_model.c tests/unit/store_fixture.h
tests_unit_test_store_model_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
tests_unit_test_store_snapshot_SOURCES = \
	tests/unit/test_store_snapshot.c tests/unit/store_fixture.h tests/unit/failing_heap.h
tests_unit_test_store_snapshot_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
tests_unit_test_store_snapshot_LDFLAGS = $(AM_LDFLAGS) $(WRAP_HEAP)
tests_unit_test_tree_SOURCES = \
	tests/unit/test_tree.c tests/unit/store_fixture.h tests/unit/failing_heap.h
tests_unit_test_tree_LDADD = $(UNIT_LIBS)
tests_unit_test_tree_LDFLAGS = $(AM_LDFLAGS) $(WRAP_HEAP)
tests_unit_test_txn_SOURCES = tests/unit/test_txn.c tests/unit/store_fixture.h
tests_unit_test_txn_LDADD = $(UNIT_LIBS)

# raft-glue/transport
UNIT_TESTS += tests/unit/test_conn tests/unit/test_dial tests/unit/test_frame \
	tests/unit/test_hello tests/unit/test_inbound tests/unit/test_listener tests/unit/test_sendq tests/unit/test_tls \
	tests/unit/test_transport
RIG_SOURCES = tests/lib/rig.c tests/lib/rig.h tests/lib/raw_peer.c tests/lib/raw_peer.h
RIG_LIBS = $(UNIT_LIBS) $(LIBUV_LIBS) $(OPENSSL_LIBS)

# raft-glue: the guard on scripted servers
UNIT_TESTS += tests/unit/test_guard tests/unit/test_guard_certain tests/unit/test_guard_io \
	tests/unit/test_guard_recv
SCRIPTED = tests/unit/scripted.c tests/unit/scripted.h
GUARD_LIBS = $(UNIT_LIBS) $(RAFT_LIBS)

tests_unit_test_guard_SOURCES = tests/unit/test_guard.c $(SCRIPTED)
tests_unit_test_guard_LDADD = $(GUARD_LIBS)
tests_unit_test_guard_certain_SOURCES = tests/unit/test_guard_certain.c $(SCRIPTED)
tests_unit_test_guard_certain_LDADD = $(GUARD_LIBS)
tests_unit_test_guard_io_SOURCES = tests/unit/test_guard_io.c $(SCRIPTED)
tests_unit_test_guard_io_LDADD = $(GUARD_LIBS)
tests_unit_test_guard_recv_SOURCES = tests/unit/test_guard_recv.c $(SCRIPTED)
tests_unit_test_guard_recv_LDADD = $(GUARD_LIBS)
tests_unit_test_transport_SOURCES = tests/unit/test_transport.c $(RIG_SOURCES)
tests_unit_test_transport_LDADD = $(RIG_LIBS)

UNIT_TESTS += tests/unit/test_heap tests/unit/test_version

tests_unit_test_heap_SOURCES = tests/unit/test_heap.c
tests_unit_test_heap_LDADD = $(GUARD_LIBS) $(LIBUV_LIBS)
tests_unit_test_version_SOURCES = tests/unit/test_version.c
tests_unit_test_version_LDADD = $(GUARD_LIBS)
tests_unit_test_conn_SOURCES = tests/unit/test_conn.c $(RIG_SOURCES)
tests_unit_test_conn_LDADD = $(RIG_LIBS)
tests_unit_test_dial_SOURCES = tests/unit/test_dial.c $(RIG_SOURCES)
tests_unit_test_dial_LDADD = $(RIG_LIBS)
tests_unit_test_listener_SOURCES = tests/unit/test_listener.c
tests_unit_test_listener_LDADD = $(RIG_LIBS)
tests_unit_test_inbound_SOURCES = tests/unit/test_inbound.c $(RIG_SOURCES)
tests_unit_test_inbound_LDADD = $(RIG_LIBS)
tests_unit_test_frame_SOURCES = tests/unit/test_frame.c
tests_unit_test_frame_LDADD = $(RIG_LIBS)
tests_unit_test_hello_SOURCES = tests/unit/test_hello.c
tests_unit_test_hello_LDADD = $(RIG_LIBS)
tests_unit_test_sendq_SOURCES = tests/unit/test_sendq.c
tests_unit_test_sendq_LDADD = $(RIG_LIBS)
tests_unit_test_tls_SOURCES = tests/unit/test_tls.c
tests_unit_test_tls_LDADD = $(RIG_LIBS)

UNIT_TESTS += tests/unit/test_crc32
tests_unit_test_crc32_SOURCES = tests/unit/test_crc32.c
tests_unit_test_crc32_LDADD = $(UNIT_LIBS)

UNIT_TESTS += tests/unit/test_certain tests/unit/test_counters tests/unit/test_closednote tests/unit/test_link_closed
tests_unit_test_certain_SOURCES = tests/unit/test_certain.c
tests_unit_test_certain_LDADD = $(UNIT_LIBS) $(LIBUV_LIBS)
tests_unit_test_counters_SOURCES = tests/unit/test_counters.c
tests_unit_test_counters_LDADD = $(UNIT_LIBS) $(LIBUV_LIBS)
tests_unit_test_closednote_SOURCES = tests/unit/test_closednote.c
tests_unit_test_closednote_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
tests_unit_test_link_closed_SOURCES = tests/unit/test_link_closed.c
tests_unit_test_link_closed_LDADD = $(UNIT_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS)
UNIT_TESTS += tests/unit/test_link_truncate
tests_unit_test_link_truncate_SOURCES = tests/unit/test_link_truncate.c
tests_unit_test_link_truncate_LDADD = $(UNIT_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS)
UNIT_TESTS += tests/unit/test_seed
tests_unit_test_seed_SOURCES = tests/unit/test_seed.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_test_seed_LDADD = $(DISK_LIBS)

# Snapshots: written beside the log, and read while they are decoded
UNIT_TESTS += tests/unit/test_link_snapshot tests/unit/test_snapfile tests/unit/test_snapload
tests_unit_test_link_snapshot_SOURCES = tests/unit/test_link_snapshot.c
tests_unit_test_link_snapshot_LDADD = $(DISK_LIBS)
tests_unit_test_snapfile_SOURCES = tests/unit/test_snapfile.c
tests_unit_test_snapfile_LDADD = $(UNIT_LIBS)
tests_unit_test_snapload_SOURCES = tests/unit/test_snapload.c tests/unit/store_fixture.h
tests_unit_test_snapload_LDADD = $(UNIT_LIBS)

# One file a folder from here on.
include tests/unit/proof.inc
include tests/unit/wire.inc
include tests/unit/config.inc
include tests/unit/crypto.inc
include tests/unit/hsm.inc
include tests/unit/node.inc
include tests/unit/client.inc
include tests/unit/pkcs11.inc
include tests/unit/cli.inc
include tests/unit/history.inc
include tests/unit/chaos.inc
include tests/unit/metrics.inc

UNIT_TESTS += tests/unit/test_handle_cluster
tests_unit_test_handle_cluster_SOURCES = \
	tests/unit/test_handle_cluster.c tests/unit/admin_rig.c tests/unit/admin_rig.h
tests_unit_test_handle_cluster_LDADD = $(NODE_LIBS)
