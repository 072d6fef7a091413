noinst_LIBRARIES += libqh-glue.a
libqh_glue_a_SOURCES = \
	raft-glue/recover.c \
	raft-glue/replica.c raft-glue/replica.h \
	raft-glue/replica_catchup.c \
	raft-glue/replica_compact.c \
	raft-glue/replica_differ.c \
	raft-glue/replica_digest.c \
	raft-glue/replica_disk.c \
	raft-glue/replica_doubt.c \
	raft-glue/replica_fault.c \
	raft-glue/replica_hello.c raft-glue/replica_hello.h \
	raft-glue/replica_lead.c \
	raft-glue/replica_log.c \
	raft-glue/replica_members.c \
	raft-glue/replica_net.c \
	raft-glue/replica_pins.c \
	raft-glue/replica_private.h \
	raft-glue/replica_refusals.c \
	raft-glue/replica_relay.c \
	raft-glue/replica_reports.c \
	raft-glue/replica_space.c \
	raft-glue/version.c raft-glue/version.h \
	raft-glue/base/aside.c raft-glue/base/aside.h \
	raft-glue/base/condition.c raft-glue/base/condition.h \
	raft-glue/base/crc32.c raft-glue/base/crc32.h \
	raft-glue/base/heap.c raft-glue/base/heap.h \
	raft-glue/base/report.c raft-glue/base/report.h \
	raft-glue/base/rivals.c raft-glue/base/rivals.h \
	raft-glue/base/tick.h \
	raft-glue/disk/applied_index.c raft-glue/disk/applied_index.h \
	raft-glue/disk/closed_index.c raft-glue/disk/closed_index.h \
	raft-glue/disk/copy.c raft-glue/disk/copy.h \
	raft-glue/disk/counters.c raft-glue/disk/counters.h \
	raft-glue/disk/datadir.c raft-glue/disk/datadir.h \
	raft-glue/disk/identity.c raft-glue/disk/identity.h \
	raft-glue/disk/logdir.c raft-glue/disk/logdir.h \
	raft-glue/disk/logdir_list.c \
	raft-glue/disk/metadata.c raft-glue/disk/metadata.h \
	raft-glue/disk/pins.c raft-glue/disk/pins.h \
	raft-glue/disk/probe.c raft-glue/disk/probe.h \
	raft-glue/disk/scrub.c raft-glue/disk/scrub.h \
	raft-glue/disk/sector.c raft-glue/disk/sector.h \
	raft-glue/disk/seed.c raft-glue/disk/seed.h \
	raft-glue/disk/segment.c raft-glue/disk/segment.h \
	raft-glue/disk/snapfile.c raft-glue/disk/snapfile.h \
	raft-glue/disk/snapmeta.c raft-glue/disk/snapmeta.h \
	raft-glue/disk/space.c raft-glue/disk/space.h \
	raft-glue/entry/entry.c raft-glue/entry/entry.h \
	raft-glue/entry/mac.c raft-glue/entry/mac.h \
	raft-glue/entry/store_digest.c raft-glue/entry/store_digest.h \
	raft-glue/guard/commit.c \
	raft-glue/guard/committed.c \
	raft-glue/guard/doubt.c raft-glue/guard/doubt.h raft-glue/guard/doubt_types.h \
	raft-glue/guard/flow.c raft-glue/guard/flow_types.h \
	raft-glue/guard/guard.c raft-glue/guard/guard.h \
	raft-glue/guard/guard_private.h \
	raft-glue/guard/log.c \
	raft-glue/guard/mac.c \
	raft-glue/guard/members.c raft-glue/guard/members.h \
	raft-glue/guard/recv.c \
	raft-glue/guard/send.c \
	raft-glue/guard/snapshot_recv.c \
	raft-glue/guard/snapshot_send.c \
	raft-glue/guard/snapshot_share.c \
	raft-glue/guard/standby.c \
	raft-glue/guard/suspect.c \
	raft-glue/guard/window.c raft-glue/guard/window.h \
	raft-glue/guard/withdraw.c \
	raft-glue/io/aio.c \
	raft-glue/io/closed.c \
	raft-glue/io/io.c raft-glue/io/io.h \
	raft-glue/io/reader.c raft-glue/io/reader.h \
	raft-glue/io/snapshot.c \
	raft-glue/io/log_spool.c raft-glue/io/log_spool.h \
	raft-glue/io/truncate.c \
	raft-glue/lead/decide.c raft-glue/lead/decide.h \
	raft-glue/lead/disk_watch.c raft-glue/lead/disk_watch.h \
	raft-glue/lead/driver.c raft-glue/lead/driver.h \
	raft-glue/lead/election.c raft-glue/lead/election.h \
	raft-glue/lead/failure_detector.c raft-glue/lead/failure_detector.h \
	raft-glue/lead/heir.c raft-glue/lead/heir.h \
	raft-glue/lead/leader.c raft-glue/lead/leader.h \
	raft-glue/lead/limits.c raft-glue/lead/limits.h \
	raft-glue/lead/memory.c raft-glue/lead/memory.h \
	raft-glue/lead/order.c raft-glue/lead/order.h \
	raft-glue/lead/reason.c raft-glue/lead/reason.h \
	raft-glue/lead/roster.c raft-glue/lead/roster.h \
	raft-glue/lead/withdrawal.c raft-glue/lead/withdrawal.h \
	raft-glue/lead/record.h raft-glue/lead/view.h \
	raft-glue/log/fsm.c raft-glue/log/fsm.h \
	raft-glue/log/lag.c raft-glue/log/lag.h \
	raft-glue/log/progress.c raft-glue/log/progress.h \
	raft-glue/log/propose.c raft-glue/log/propose.h \
	raft-glue/log/admit.c raft-glue/log/admit.h \
	raft-glue/log/offer.c raft-glue/log/offer.h \
	raft-glue/log/propose_append.c \
	raft-glue/log/propose_forward.c \
	raft-glue/log/propose_private.h \
	raft-glue/log/propose_queue.c \
	raft-glue/log/snapload.c raft-glue/log/snapload.h \
	raft-glue/membership/placement.c raft-glue/membership/placement.h \
	raft-glue/membership/reconfigure.c raft-glue/membership/reconfigure.h \
	raft-glue/net/bio.c raft-glue/net/bio.h \
	raft-glue/net/codec.c raft-glue/net/codec.h \
	raft-glue/net/conn.c raft-glue/net/conn.h \
	raft-glue/net/conn_private.h \
	raft-glue/net/conn_send.c \
	raft-glue/net/dial.c \
	raft-glue/net/doubt_frame.c raft-glue/net/doubt_frame.h \
	raft-glue/net/flight.c raft-glue/net/flight.h \
	raft-glue/net/frame.c raft-glue/net/frame.h \
	raft-glue/net/hello.c raft-glue/net/hello.h \
	raft-glue/net/inbound.c \
	raft-glue/net/listener.c raft-glue/net/listener.h \
	raft-glue/net/part.c raft-glue/net/part.h \
	raft-glue/net/proof.c raft-glue/net/proof.h \
	raft-glue/net/redial.c \
	raft-glue/net/sendq.c raft-glue/net/sendq.h \
	raft-glue/net/tls.c raft-glue/net/tls.h \
	raft-glue/net/transport.c raft-glue/net/transport.h \
	raft-glue/net/transport_explain.c \
	raft-glue/net/transport_handler.c \
	raft-glue/net/transport_peers.c \
	raft-glue/net/transport_private.h \
	raft-glue/net/transport_query.c \
	raft-glue/net/transport_types.h
