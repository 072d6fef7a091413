# One program a source file of the project: tests/unit/test_<file>.c.
UNIT_LIBS = libqh-glue.la libqh-store.la libqh-base.la libqh-test.la $(CHECK_LIBS)
UNIT_TESTS = tests/unit/base/test_err

check_PROGRAMS += $(UNIT_TESTS)
TESTS += $(UNIT_TESTS)

tests_unit_base_test_err_SOURCES = tests/unit/base/test_err.c
tests_unit_base_test_err_LDADD = $(UNIT_LIBS)

# src/base
UNIT_TESTS += tests/unit/base/test_html
tests_unit_base_test_html_SOURCES = tests/unit/base/test_html.c
tests_unit_base_test_html_LDADD = $(UNIT_LIBS)
UNIT_TESTS += tests/unit/base/test_bytes tests/unit/base/test_clock tests/unit/base/test_clocks tests/unit/base/test_duration tests/unit/base/test_log \
	tests/unit/base/test_secret tests/unit/base/test_spin tests/unit/base/test_utf8

tests_unit_base_test_bytes_SOURCES = tests/unit/base/test_bytes.c
tests_unit_base_test_bytes_LDADD = $(UNIT_LIBS)
tests_unit_base_test_clock_SOURCES = tests/unit/base/test_clock.c
tests_unit_base_test_clock_LDADD = $(UNIT_LIBS)
tests_unit_base_test_clocks_SOURCES = tests/unit/base/test_clocks.c
tests_unit_base_test_clocks_LDADD = $(UNIT_LIBS)
tests_unit_base_test_duration_SOURCES = tests/unit/base/test_duration.c
tests_unit_base_test_duration_LDADD = $(UNIT_LIBS)
tests_unit_base_test_log_SOURCES = tests/unit/base/test_log.c
tests_unit_base_test_log_LDADD = $(UNIT_LIBS) $(JANSSON_LIBS)
tests_unit_base_test_spin_SOURCES = tests/unit/base/test_spin.c
tests_unit_base_test_spin_LDADD = $(UNIT_LIBS)
tests_unit_base_test_secret_SOURCES = tests/unit/base/test_secret.c
tests_unit_base_test_secret_LDADD = $(UNIT_LIBS)
tests_unit_base_test_utf8_SOURCES = tests/unit/base/test_utf8.c
tests_unit_base_test_utf8_LDADD = $(UNIT_LIBS)

# raft-glue: the pure half
UNIT_TESTS += tests/unit/raft-glue/test_entry tests/unit/raft-glue/test_fsm tests/unit/raft-glue/test_members tests/unit/raft-glue/test_propose

tests_unit_raft_glue_test_entry_SOURCES = tests/unit/raft-glue/test_entry.c
tests_unit_raft_glue_test_entry_LDADD = $(UNIT_LIBS)
tests_unit_raft_glue_test_propose_SOURCES = tests/unit/raft-glue/test_propose.c tests/unit/fixture/propose_fixture.h
tests_unit_raft_glue_test_propose_LDADD = $(UNIT_LIBS)
tests_unit_raft_glue_test_fsm_SOURCES = tests/unit/raft-glue/test_fsm.c
tests_unit_raft_glue_test_fsm_LDADD = $(UNIT_LIBS)
tests_unit_raft_glue_test_members_SOURCES = tests/unit/raft-glue/test_members.c
tests_unit_raft_glue_test_members_LDADD = $(UNIT_LIBS)
# The Raft messages and the disk
UNIT_TESTS += tests/unit/raft-glue/net/test_codec tests/unit/raft-glue/disk/test_datadir tests/unit/raft-glue/disk/test_datadir_access \
	tests/unit/raft-glue/disk/test_identity \
	tests/unit/raft-glue/test_io tests/unit/raft-glue/disk/test_logdir tests/unit/raft-glue/disk/test_metadata \
	tests/unit/cli/test_datacheck tests/unit/raft-glue/test_recover
DISK_LIBS = $(UNIT_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS) $(SODIUM_LIBS)

tests_unit_raft_glue_net_test_codec_SOURCES = tests/unit/raft-glue/net/test_codec.c
tests_unit_raft_glue_net_test_codec_LDADD = $(UNIT_LIBS) $(RAFT_LIBS)
tests_unit_raft_glue_disk_test_datadir_SOURCES = tests/unit/raft-glue/disk/test_datadir.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_raft_glue_disk_test_datadir_LDADD = $(DISK_LIBS)
tests_unit_raft_glue_test_recover_SOURCES = tests/unit/raft-glue/test_recover.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_raft_glue_test_recover_LDADD = $(DISK_LIBS)
tests_unit_raft_glue_disk_test_logdir_SOURCES = tests/unit/raft-glue/disk/test_logdir.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_raft_glue_disk_test_logdir_LDADD = $(DISK_LIBS)
tests_unit_cli_test_datacheck_SOURCES = \
	tests/unit/cli/test_datacheck.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_cli_test_datacheck_LDADD = $(DISK_LIBS)
# It runs these programs.
EXTRA_tests_unit_cli_test_datacheck_DEPENDENCIES = quadhsmd$(EXEEXT) tests/torture/qh-keys$(EXEEXT)
tests_unit_raft_glue_disk_test_metadata_SOURCES = tests/unit/raft-glue/disk/test_metadata.c
tests_unit_raft_glue_disk_test_metadata_LDADD = $(UNIT_LIBS)
tests_unit_raft_glue_disk_test_datadir_access_SOURCES = tests/unit/raft-glue/disk/test_datadir_access.c
tests_unit_raft_glue_disk_test_datadir_access_LDADD = $(UNIT_LIBS)
tests_unit_raft_glue_disk_test_identity_SOURCES = tests/unit/raft-glue/disk/test_identity.c
tests_unit_raft_glue_disk_test_identity_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
tests_unit_raft_glue_test_io_SOURCES = tests/unit/raft-glue/test_io.c
tests_unit_raft_glue_test_io_LDADD = $(UNIT_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS)

UNIT_TESTS += tests/unit/raft-glue/test_failover
tests_unit_raft_glue_test_failover_SOURCES = tests/unit/raft-glue/test_failover.c
tests_unit_raft_glue_test_failover_LDADD = $(UNIT_LIBS) $(RAFT_LIBS)
UNIT_TESTS += tests/unit/raft-glue/test_failover_pause
tests_unit_raft_glue_test_failover_pause_SOURCES = tests/unit/raft-glue/test_failover_pause.c $(SCRIPTED)
tests_unit_raft_glue_test_failover_pause_LDADD = $(GUARD_LIBS)
# src/store
UNIT_TESTS += tests/unit/store/test_record tests/unit/store/test_store tests/unit/store/test_store_model \
	tests/unit/store/test_store_snapshot tests/unit/store/test_tree tests/unit/store/test_txn

# For programs that include tests/unit/fixture/failing_heap.h.
WRAP_HEAP = -Wl,--wrap=malloc -Wl,--wrap=calloc -Wl,--wrap=realloc

tests_unit_store_test_record_SOURCES = \
	tests/unit/store/test_record.c tests/unit/fixture/store_fixture.h tests/unit/fixture/failing_heap.h
tests_unit_store_test_record_LDADD = $(UNIT_LIBS)
tests_unit_store_test_record_LDFLAGS = $(AM_LDFLAGS) $(WRAP_HEAP)
tests_unit_store_test_store_SOURCES = tests/unit/store/test_store.c tests/unit/fixture/store_fixture.h
tests_unit_store_test_store_LDADD = $(UNIT_LIBS)
tests_unit_store_test_store_model_SOURCES = tests/unit/store/test_store_model.c tests/unit/fixture/store_fixture.h
tests_unit_store_test_store_model_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
tests_unit_store_test_store_snapshot_SOURCES = \
	tests/unit/store/test_store_snapshot.c tests/unit/fixture/store_fixture.h tests/unit/fixture/failing_heap.h
tests_unit_store_test_store_snapshot_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
tests_unit_store_test_store_snapshot_LDFLAGS = $(AM_LDFLAGS) $(WRAP_HEAP)
tests_unit_store_test_tree_SOURCES = \
	tests/unit/store/test_tree.c tests/unit/fixture/store_fixture.h tests/unit/fixture/failing_heap.h
tests_unit_store_test_tree_LDADD = $(UNIT_LIBS)
tests_unit_store_test_tree_LDFLAGS = $(AM_LDFLAGS) $(WRAP_HEAP)
tests_unit_store_test_txn_SOURCES = tests/unit/store/test_txn.c tests/unit/fixture/store_fixture.h
tests_unit_store_test_txn_LDADD = $(UNIT_LIBS)

# raft-glue/transport
UNIT_TESTS += tests/unit/raft-glue/net/test_conn tests/unit/raft-glue/net/test_dial tests/unit/raft-glue/net/test_frame \
	tests/unit/raft-glue/net/test_hello tests/unit/raft-glue/net/test_inbound tests/unit/raft-glue/net/test_listener tests/unit/raft-glue/net/test_sendq tests/unit/raft-glue/net/test_tls \
	tests/unit/raft-glue/net/test_transport
TRANSPORT_SOURCES = tests/lib/transport_fixture.c tests/lib/transport_fixture.h tests/lib/raw_peer.c tests/lib/raw_peer.h
TRANSPORT_LIBS = $(UNIT_LIBS) $(LIBUV_LIBS) $(OPENSSL_LIBS)

# raft-glue: the guard on scripted servers
UNIT_TESTS += tests/unit/raft-glue/test_guard tests/unit/raft-glue/test_guard_committed tests/unit/raft-glue/test_guard_send \
	tests/unit/raft-glue/test_guard_recv
SCRIPTED = tests/unit/fixture/scripted.c tests/unit/fixture/scripted.h
GUARD_LIBS = $(UNIT_LIBS) $(RAFT_LIBS)

tests_unit_raft_glue_test_guard_SOURCES = tests/unit/raft-glue/test_guard.c $(SCRIPTED)
tests_unit_raft_glue_test_guard_LDADD = $(GUARD_LIBS)
tests_unit_raft_glue_test_guard_committed_SOURCES = tests/unit/raft-glue/test_guard_committed.c $(SCRIPTED)
tests_unit_raft_glue_test_guard_committed_LDADD = $(GUARD_LIBS)
tests_unit_raft_glue_test_guard_send_SOURCES = tests/unit/raft-glue/test_guard_send.c $(SCRIPTED)
tests_unit_raft_glue_test_guard_send_LDADD = $(GUARD_LIBS)
tests_unit_raft_glue_test_guard_recv_SOURCES = tests/unit/raft-glue/test_guard_recv.c $(SCRIPTED)
tests_unit_raft_glue_test_guard_recv_LDADD = $(GUARD_LIBS)
tests_unit_raft_glue_net_test_transport_SOURCES = tests/unit/raft-glue/net/test_transport.c $(TRANSPORT_SOURCES)
tests_unit_raft_glue_net_test_transport_LDADD = $(TRANSPORT_LIBS)

UNIT_TESTS += tests/unit/raft-glue/test_heap tests/unit/raft-glue/test_version

tests_unit_raft_glue_test_heap_SOURCES = tests/unit/raft-glue/test_heap.c
tests_unit_raft_glue_test_heap_LDADD = $(GUARD_LIBS) $(LIBUV_LIBS)
tests_unit_raft_glue_test_version_SOURCES = tests/unit/raft-glue/test_version.c
tests_unit_raft_glue_test_version_LDADD = $(GUARD_LIBS)
tests_unit_raft_glue_net_test_conn_SOURCES = tests/unit/raft-glue/net/test_conn.c $(TRANSPORT_SOURCES)
tests_unit_raft_glue_net_test_conn_LDADD = $(TRANSPORT_LIBS)
tests_unit_raft_glue_net_test_dial_SOURCES = tests/unit/raft-glue/net/test_dial.c $(TRANSPORT_SOURCES)
tests_unit_raft_glue_net_test_dial_LDADD = $(TRANSPORT_LIBS)
tests_unit_raft_glue_net_test_listener_SOURCES = tests/unit/raft-glue/net/test_listener.c
tests_unit_raft_glue_net_test_listener_LDADD = $(TRANSPORT_LIBS)
tests_unit_raft_glue_net_test_inbound_SOURCES = tests/unit/raft-glue/net/test_inbound.c $(TRANSPORT_SOURCES)
tests_unit_raft_glue_net_test_inbound_LDADD = $(TRANSPORT_LIBS)
tests_unit_raft_glue_net_test_frame_SOURCES = tests/unit/raft-glue/net/test_frame.c
tests_unit_raft_glue_net_test_frame_LDADD = $(TRANSPORT_LIBS)
tests_unit_raft_glue_net_test_hello_SOURCES = tests/unit/raft-glue/net/test_hello.c
tests_unit_raft_glue_net_test_hello_LDADD = $(TRANSPORT_LIBS)
tests_unit_raft_glue_net_test_sendq_SOURCES = tests/unit/raft-glue/net/test_sendq.c
tests_unit_raft_glue_net_test_sendq_LDADD = $(TRANSPORT_LIBS)
tests_unit_raft_glue_net_test_tls_SOURCES = tests/unit/raft-glue/net/test_tls.c
tests_unit_raft_glue_net_test_tls_LDADD = $(TRANSPORT_LIBS)

UNIT_TESTS += tests/unit/raft-glue/test_crc32
tests_unit_raft_glue_test_crc32_SOURCES = tests/unit/raft-glue/test_crc32.c
tests_unit_raft_glue_test_crc32_LDADD = $(UNIT_LIBS)

UNIT_TESTS += tests/unit/raft-glue/disk/test_applied_index tests/unit/raft-glue/disk/test_counters tests/unit/raft-glue/disk/test_closed_index tests/unit/raft-glue/test_io_closed
tests_unit_raft_glue_disk_test_applied_index_SOURCES = tests/unit/raft-glue/disk/test_applied_index.c
tests_unit_raft_glue_disk_test_applied_index_LDADD = $(UNIT_LIBS) $(LIBUV_LIBS)
tests_unit_raft_glue_disk_test_counters_SOURCES = tests/unit/raft-glue/disk/test_counters.c
tests_unit_raft_glue_disk_test_counters_LDADD = $(UNIT_LIBS) $(LIBUV_LIBS)
tests_unit_raft_glue_disk_test_closed_index_SOURCES = tests/unit/raft-glue/disk/test_closed_index.c
tests_unit_raft_glue_disk_test_closed_index_LDADD = $(UNIT_LIBS) $(SODIUM_LIBS)
tests_unit_raft_glue_test_io_closed_SOURCES = tests/unit/raft-glue/test_io_closed.c
tests_unit_raft_glue_test_io_closed_LDADD = $(UNIT_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS)
UNIT_TESTS += tests/unit/raft-glue/test_io_truncate
tests_unit_raft_glue_test_io_truncate_SOURCES = tests/unit/raft-glue/test_io_truncate.c
tests_unit_raft_glue_test_io_truncate_LDADD = $(UNIT_LIBS) $(RAFT_LIBS) $(LIBUV_LIBS)
UNIT_TESTS += tests/unit/raft-glue/disk/test_seed
tests_unit_raft_glue_disk_test_seed_SOURCES = tests/unit/raft-glue/disk/test_seed.c tests/lib/raftdir.c tests/lib/raftdir.h
tests_unit_raft_glue_disk_test_seed_LDADD = $(DISK_LIBS)

# Snapshots: written beside the log, and read while they are decoded
UNIT_TESTS += tests/unit/raft-glue/test_io_snapshot tests/unit/raft-glue/disk/test_snapfile tests/unit/raft-glue/test_snapload
tests_unit_raft_glue_test_io_snapshot_SOURCES = tests/unit/raft-glue/test_io_snapshot.c
tests_unit_raft_glue_test_io_snapshot_LDADD = $(DISK_LIBS)
tests_unit_raft_glue_disk_test_snapfile_SOURCES = tests/unit/raft-glue/disk/test_snapfile.c
tests_unit_raft_glue_disk_test_snapfile_LDADD = $(UNIT_LIBS)
tests_unit_raft_glue_test_snapload_SOURCES = tests/unit/raft-glue/test_snapload.c tests/unit/fixture/store_fixture.h
tests_unit_raft_glue_test_snapload_LDADD = $(UNIT_LIBS)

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

UNIT_TESTS += tests/unit/node/admin/test_handle_cluster
tests_unit_node_admin_test_handle_cluster_SOURCES = \
	tests/unit/node/admin/test_handle_cluster.c tests/unit/fixture/admin_fixture.c tests/unit/fixture/admin_fixture.h
tests_unit_node_admin_test_handle_cluster_LDADD = $(NODE_LIBS)
