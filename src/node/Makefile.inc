# All of the daemon but its main function, so that tests can link it. From the top down, as
# scripts/layers.txt has it.
noinst_LIBRARIES += libqh-node.a
libqh_node_a_SOURCES = \
	src/node/descriptors.h \
	src/node/authorize.c src/node/authorize.h \
	src/node/confirmation.c src/node/confirmation.h \
	src/node/dispatch.c src/node/dispatch.h \
	src/node/harden.c src/node/harden.h \
	src/node/syscalls.c src/node/syscalls.h \
	src/node/resources.c src/node/resources.h \
	src/node/access/access.h \
	src/node/access/handle_access.c \
	src/node/access/handle_client.c \
	src/node/access/handle_reassign.c \
	src/node/access/handle_renew.c \
	src/node/access/revoked.c src/node/access/revoked.h \
	src/node/admin/admin.c src/node/admin/admin.h \
	src/node/approval/expire.c src/node/approval/expire.h \
	src/node/approval/gate.c src/node/approval/gate.h \
	src/node/approval/judge.c src/node/approval/judge.h \
	src/node/approval/legacy.c src/node/approval/legacy.h \
	src/node/approval/need.c src/node/approval/need.h \
	src/node/approval/phrase.c src/node/approval/phrase.h \
	src/node/approval/phrase_object.c \
	src/node/approval/record.c src/node/approval/record.h \
	src/node/approval/sentence.c src/node/approval/sentence.h \
	src/node/approval/text.c src/node/approval/text.h \
	src/node/audit/blocks.c src/node/audit/blocks.h \
	src/node/audit/details.c src/node/audit/details.h \
	src/node/audit/event.c src/node/audit/event.h \
	src/node/audit/json.c \
	src/node/audit/older.c src/node/audit/older.h \
	src/node/audit/output.c src/node/audit/output.h \
	src/node/audit/recovery.c src/node/audit/recovery.h \
	src/node/audit/retention.c src/node/audit/retention.h \
	src/node/change/approval_use.c src/node/change/approval_use.h \
	src/node/change/change.c src/node/change/change.h \
	src/node/change/change_local.c \
	src/node/change/duties.c src/node/change/duties.h \
	src/node/change/invariants_gate.c src/node/change/invariants_gate.h \
	src/node/change/gates.c src/node/change/gates.h \
	src/node/change/labels_gate.c src/node/change/labels_gate.h \
	src/node/change/limited_gate.c src/node/change/limited_gate.h \
	src/node/change/removals_gate.c src/node/change/removals_gate.h \
	src/node/change/rights.c src/node/change/rights.h \
	src/node/change/room.c src/node/change/room.h \
	src/node/change/sources.c src/node/change/sources.h \
	src/node/change/stored_values.c src/node/change/stored_values.h \
	src/node/change/terms.c src/node/change/terms.h \
	src/node/change/turns.c src/node/change/turns.h \
	src/node/cluster/handle_backup.c \
	src/node/cluster/handle_cluster.c \
	src/node/cluster/handle_copied.c \
	src/node/cluster/handle_endpoints.c \
	src/node/cluster/handle_format.c \
	src/node/cluster/handle_freeze.c \
	src/node/cluster/handle_exposure.c \
	src/node/cluster/handle_removals.c \
	src/node/cluster/handle_stolen.c \
	src/node/cluster/handle_limits.c \
	src/node/cluster/handle_members.c \
	src/node/cluster/handle_placement.c \
	src/node/control/change_list_propose.c \
	src/node/control/change_list.c src/node/control/change_list.h \
	src/node/control/change_list_private.h \
	src/node/control/client_seen.c src/node/control/client_seen.h \
	src/node/control/client_times.c src/node/control/client_times.h \
	src/node/control/concerns.c src/node/control/concerns.h \
	src/node/control/crash_names.c src/node/control/crash_names.h \
	src/node/control/control.c src/node/control/control.h \
	src/node/control/control_private.h \
	src/node/control/freeze.c src/node/control/freeze.h \
	src/node/control/job.c src/node/control/job.h \
	src/node/control/last_copy.c src/node/control/last_copy.h \
	src/node/control/leadership.c src/node/control/leadership.h \
	src/node/control/left_out.c src/node/control/left_out.h \
	src/node/control/logins_record.c src/node/control/logins_record.h \
	src/node/control/master_key.c src/node/control/master_key.h \
	src/node/control/observe.c src/node/control/observe.h \
	src/node/control/quorum_contact_tick.c src/node/control/quorum_contact_tick.h \
	src/node/control/recovered.c src/node/control/recovered.h src/node/control/recovered_note.h \
	src/node/control/reserve.c src/node/control/reserve.h src/node/control/reserve_types.h \
	src/node/control/sample.c src/node/control/sample.h \
	src/node/control/shared_time.c src/node/control/shared_time.h \
	src/node/control/trail.c src/node/control/trail.h \
	src/node/control/wear.c src/node/control/wear.h \
	src/node/control/trash.c src/node/control/trash.h \
	src/node/control/trash_index.c src/node/control/trash_index.h \
	src/node/control/votes.c src/node/control/votes.h \
	src/node/control/wait.c src/node/control/wait.h \
	src/node/control/witnesses.c src/node/control/witnesses.h \
	src/node/control/wrong_pins.c src/node/control/wrong_pins.h \
	src/node/control/zero_iv.c src/node/control/zero_iv.h \
	src/node/disk/async_io.c src/node/disk/async_io.h \
	src/node/disk/boot.c src/node/disk/boot.h \
	src/node/disk/boot_watch.c src/node/disk/boot_watch.h \
	src/node/disk/box.c src/node/disk/box.h \
	src/node/disk/crash_file.c src/node/disk/crash_file.h \
	src/node/disk/crash_list.c src/node/disk/crash_list.h \
	src/node/disk/datacheck.c src/node/disk/datacheck.h \
	src/node/disk/key_file.c src/node/disk/key_file.h \
	src/node/disk/owner.c src/node/disk/owner.h \
	src/node/disk/path.c src/node/disk/path.h \
	src/node/disk/place.c src/node/disk/place.h \
	src/node/disk/pulse.c src/node/disk/pulse.h \
	src/node/disk/quorum_contact.c src/node/disk/quorum_contact.h \
	src/node/disk/rekey.c src/node/disk/rekey.h \
	src/node/disk/sealed_key.c src/node/disk/sealed_key.h \
	src/node/disk/shred.c src/node/disk/shred.h \
	src/node/disk/tls_cert.c src/node/disk/tls_cert.h \
	src/node/disk/tls_key.c src/node/disk/tls_key.h \
	src/node/disk/tls_key_restore.c src/node/disk/tls_key_restore.h \
	src/node/jobs/addresses.c src/node/jobs/addresses.h \
	src/node/jobs/adopt.c \
	src/node/jobs/announce.c src/node/jobs/announce.h \
	src/node/jobs/certificates.c \
	src/node/jobs/clocks.c \
	src/node/jobs/crashes.c src/node/jobs/crashes.h \
	src/node/jobs/credentials.c \
	src/node/jobs/events.c src/node/jobs/jobs.h \
	src/node/jobs/formats.c src/node/jobs/formats.h \
	src/node/jobs/hold.c src/node/jobs/hold.h \
	src/node/jobs/former_keys.c \
	src/node/jobs/grace.c src/node/jobs/grace.h \
	src/node/jobs/login_clear.c src/node/jobs/login_clear.h \
	src/node/jobs/member_key.c src/node/jobs/member_key.h \
	src/node/jobs/membership.c src/node/jobs/membership.h \
	src/node/jobs/names.c src/node/jobs/names.h \
	src/node/jobs/overload.c \
	src/node/jobs/repair.c \
	src/node/jobs/returns.c \
	src/node/jobs/rotation.c \
	src/node/jobs/soundness.c src/node/jobs/soundness.h \
	src/node/jobs/successors.c \
	src/node/jobs/sweep.c src/node/jobs/sweep.h \
	src/node/jobs/tombstones.c src/node/jobs/tombstones.h \
	src/node/jobs/unlock_shares.c src/node/jobs/unlock_shares.h \
	src/node/jobs/voters.c src/node/jobs/voters.h \
	src/node/jobs/watch.c src/node/jobs/watch.h \
	src/node/life/founding.c src/node/life/founding.h \
	src/node/life/liveness.c src/node/life/liveness.h \
	src/node/life/probes.c src/node/life/probes.h \
	src/node/life/readiness.c src/node/life/readiness.h \
	src/node/life/socket.c src/node/life/socket.h \
	src/node/life/thread.c src/node/life/thread.h \
	src/node/life/watchdog.c src/node/life/watchdog.h \
	src/node/life/zeroize.c src/node/life/zeroize.h \
	src/node/life/zeroize_report.c src/node/life/zeroize_report.h \
	src/node/login/challenge.c src/node/login/challenge.h \
	src/node/login/credential_list.c src/node/login/credential_list.h \
	src/node/login/credential_return.c src/node/login/credential_return.h \
	src/node/login/handle_credential.c \
	src/node/login/handle_credential_login.c \
	src/node/login/handle_issuer.c \
	src/node/login/handle_login.c \
	src/node/login/handle_program.c src/node/login/handle_program.h \
	src/node/login/handle_reset.c \
	src/node/login/handle_rights.c src/node/login/handle_rights.h \
	src/node/login/handle_role.c \
	src/node/login/handle_user.c src/node/login/handle_user.h \
	src/node/login/issuer_list.c src/node/login/issuer_list.h \
	src/node/login/login.c src/node/login/login.h \
	src/node/login/login_pending.c src/node/login/login_pending.h \
	src/node/login/login_private.h \
	src/node/login/login_verify.c \
	src/node/login/pincache.c src/node/login/pincache.h \
	src/node/login/rights_explain.c \
	src/node/login/rights_keys.c src/node/login/rights_keys.h \
	src/node/login/rights_list.c src/node/login/rights_list.h \
	src/node/login/rights_patterns.c src/node/login/rights_patterns.h \
	src/node/login/role_record.c src/node/login/role_record.h \
	src/node/login/sealed_pin.c src/node/login/sealed_pin.h \
	src/node/login/ticket_judge.c src/node/login/ticket_judge.h \
	src/node/login/user_list.c src/node/login/user_list.h \
	src/node/member/candidates.c src/node/member/candidates.h \
	src/node/member/handle_join.c \
	src/node/member/handle_node_init.c \
	src/node/member/handle_node_join.c \
	src/node/member/handle_node_status.c \
	src/node/member/handle_token.c src/node/member/handle_token.h \
	src/node/member/join_attempt.c src/node/member/join_attempt.h \
	src/node/member/introduce.c src/node/member/introduce.h \
	src/node/member/join_client.c src/node/member/join_client.h \
	src/node/member/member_query.c src/node/member/member_query.h \
	src/node/member/node_state.h \
	src/node/member/witness_signature.c src/node/member/witness_signature.h \
	src/node/object/batch_plan.c src/node/object/batch_plan.h \
	src/node/object/bury.c src/node/object/bury.h \
	src/node/object/edits.c src/node/object/edits.h \
	src/node/object/find_versions.c src/node/object/find_versions.h \
	src/node/object/handle_find.c \
	src/node/object/handle_hand_out.c \
	src/node/object/handle_make.c \
	src/node/object/handle_object.c \
	src/node/object/handle_promote.c \
	src/node/object/handle_use.c \
	src/node/object/handle_use_stream.c \
	src/node/object/handle_wrap_derive.c \
	src/node/object/imposed.c src/node/object/imposed.h \
	src/node/object/key_gate.c src/node/object/key_gate.h \
	src/node/object/key_use.c src/node/object/key_use.h \
	src/node/object/labels.c src/node/object/labels.h \
	src/node/object/handle_name.c \
	src/node/object/use_many.c \
	src/node/object/versions.c src/node/object/versions.h \
	src/node/object/new_objects.c src/node/object/new_objects.h \
	src/node/object/object_answer.c src/node/object/object_answer.h \
	src/node/object/object_context.c src/node/object/object_context.h \
	src/node/object/object_pack.c src/node/object/object_pack.h \
	src/node/object/parts.c src/node/object/parts.h \
	src/node/object/shapes.c src/node/object/shapes.h \
	src/node/object/find_filter.c src/node/object/find_filter.h \
	src/node/object/found_pack.c src/node/object/found_pack.h \
	src/node/object/handle_resolve.c \
	src/node/object/resolve.c src/node/object/resolve.h \
	src/node/object/slot_list.c src/node/object/slot_list.h \
	src/node/object/tag_names.c src/node/object/tag_names.h \
	src/node/object/to_trash.c src/node/object/to_trash.h \
	src/node/object/use_batch.c src/node/object/use_batch.h \
	src/node/oversight/handle_approval.c \
	src/node/oversight/handle_audit.c \
	src/node/oversight/handle_monitor.c \
	src/node/partition/handle_partition.c \
	src/node/partition/handle_partition_init.c \
	src/node/partition/handle_rules.c \
	src/node/partition/partition_info.c src/node/partition/partition_info.h \
	src/node/partition/wipe.c src/node/partition/wipe.h \
	src/node/port/busy_poll.c src/node/port/busy_poll.h \
	src/node/port/conn.c src/node/port/conn.h \
	src/node/port/conn_post.c \
	src/node/port/conn_private.h \
	src/node/port/conn_read.c \
	src/node/port/conn_write.c \
	src/node/port/connection_quota.c src/node/port/connection_quota.h \
	src/node/port/service.c src/node/port/service.h \
	src/node/port/service_thread.h \
	src/node/port/tls_server.c src/node/port/tls_server.h \
	src/node/recovery/backup.c src/node/recovery/backup.h \
	src/node/recovery/divergence.c src/node/recovery/divergence.h \
	src/node/recovery/drill.c src/node/recovery/drill.h \
	src/node/recovery/force_new_cluster.c src/node/recovery/force_new_cluster.h \
	src/node/recovery/restore.c src/node/recovery/restore.h \
	src/node/request/admission.c src/node/request/admission.h \
	src/node/request/answered.c src/node/request/answered.h \
	src/node/request/backlog.c src/node/request/backlog.h \
	src/node/request/caller.h \
	src/node/request/descriptor.c src/node/request/descriptor.h \
	src/node/request/inbox.c src/node/request/inbox.h \
	src/node/request/lanes.c src/node/request/lanes.h \
	src/node/request/node.h \
	src/node/request/own_request.c src/node/request/own_request.h \
	src/node/request/limited.c src/node/request/limited.h \
	src/node/request/rates.c src/node/request/rates.h \
	src/node/request/request.c src/node/request/request.h \
	src/node/request/running.c src/node/request/running.h \
	src/node/request/request_place.h \
	src/node/request/request_result.c \
	src/node/request/service_queue.c src/node/request/service_queue.h \
	src/node/request/shape.c src/node/request/shape.h \
	src/node/request/streams.c src/node/request/streams.h \
	src/node/request/successor.c src/node/request/successor.h \
	src/node/request/used_keys.c src/node/request/used_keys.h \
	src/node/request/workers.c src/node/request/workers.h \
	src/node/trash/bring_back.c src/node/trash/bring_back.h \
	src/node/trash/bring_back_answer.c \
	src/node/trash/bring_back_name.c src/node/trash/bring_back_name.h \
	src/node/trash/bring_back_state.h \
	src/node/trash/handle_record_restore.c \
	src/node/trash/handle_trash.c \
	src/node/trash/handle_zeroize.c \
	src/node/unlock/handle_node_key.c \
	src/node/unlock/handle_node_rekey.c \
	src/node/unlock/handle_node_unlock.c \
	src/node/unlock/handle_unlock_policy.c \
	src/node/unlock/member_ask.c \
	src/node/unlock/unlock.h \
	src/node/usage/anchor.c src/node/usage/anchor.h \
	src/node/usage/counts.c src/node/usage/counts.h \
	src/node/usage/entry.h \
	src/node/usage/event.c src/node/usage/event.h \
	src/node/usage/file.c src/node/usage/file.h \
	src/node/usage/group.c src/node/usage/group.h \
	src/node/usage/list.c src/node/usage/list.h \
	src/node/usage/page.c \
	src/node/usage/queue.c src/node/usage/queue.h \
	src/node/usage/health_check.c src/node/usage/health_check.h \
	src/node/usage/usage.c src/node/usage/usage.h \
	src/node/usage/writer.c src/node/usage/writer.h \
	src/node/view/key_memory.c src/node/view/key_memory.h \
	src/node/view/keycache.c src/node/view/keycache.h \
	src/node/view/view.c src/node/view/view.h \
	src/node/view/view_bulk.c src/node/view/view_bulk.h \
	src/node/view/view_common.c src/node/view/view_common.h \
	src/node/view/view_find.c \
	src/node/view/view_index.c src/node/view/view_index.h \
	src/node/view/view_object.h \
	src/node/view/view_lineage.c src/node/view/view_lineage.h \
	src/node/view/view_named.c src/node/view/view_named.h \
	src/node/view/view_origin.c src/node/view/view_origin.h \
	src/node/view/view_private.h \
	src/node/view/view_rcu.c src/node/view/view_rcu.h \
	src/node/view/view_tags.c src/node/view/view_tags.h \
	src/node/view/view_table.c src/node/view/view_table.h

nodist_libqh_node_a_SOURCES = src/node/descriptors.c
CLEANFILES += src/node/descriptors.c
EXTRA_DIST += src/node/descriptors.awk
src/node/descriptors.c: $(srcdir)/src/node/descriptors.awk proto/quadhsm.pb-c.h
	$(AM_V_GEN)$(MKDIR_P) src/node && \
	$(AWK) -f $(srcdir)/src/node/descriptors.awk proto/quadhsm.pb-c.h >$@.$$$$ && mv $@.$$$$ $@

# What only the daemon needs, with its HTTP server.
noinst_LIBRARIES += libqh-metrics.a
libqh_metrics_a_SOURCES = \
	src/node/metrics/endpoint.c src/node/metrics/endpoint.h \
	src/node/metrics/metrics.c src/node/metrics/metrics.h \
	src/node/metrics/opcount.c src/node/metrics/opcount.h \
	src/node/metrics/page.c src/node/metrics/page.h \
	src/node/metrics/page_chart.c src/node/metrics/page_chart.h \
	src/node/metrics/page_style.h \
	src/node/metrics/recent.c src/node/metrics/recent.h \
	src/node/metrics/relay.c src/node/metrics/relay.h \
	src/node/metrics/sampler.c src/node/metrics/sampler.h \
	src/node/metrics/show.h \
	src/node/metrics/show_cluster.c \
	src/node/metrics/show_disk.c \
	src/node/metrics/show_hardware.c \
	src/node/metrics/show_health.c \
	src/node/metrics/show_node.c \
	src/node/metrics/show_operations.c \
	src/node/metrics/show_partitions.c \
	src/node/metrics/show_process.c \
	src/node/metrics/trend.c src/node/metrics/trend.h
AM_CFLAGS += $(MICROHTTPD_CFLAGS)

sbin_PROGRAMS += quadhsmd
quadhsmd_SOURCES = src/node/main.c
quadhsmd_LDADD = $(NODE_LIBS)
