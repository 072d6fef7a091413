# All of the daemon but its main function, so that tests can link it. From the top down, as
# scripts/layers.txt has it.
noinst_LTLIBRARIES += libqh-node.la
libqh_node_la_SOURCES = \
	src/node/dispatch.c src/node/dispatch.h \
	src/node/harden.c src/node/harden.h \
	src/node/notify.c src/node/notify.h \
	src/node/resources.c src/node/resources.h \
	src/node/admin/access.h \
	src/node/admin/admin.c src/node/admin/admin.h \
	src/node/admin/client_times.c src/node/admin/client_times.h \
	src/node/admin/handle_access.c \
	src/node/admin/handle_approval.c \
	src/node/admin/handle_audit.c \
	src/node/admin/handle_backup.c \
	src/node/admin/handle_client.c \
	src/node/admin/handle_cluster.c \
	src/node/admin/handle_join.c \
	src/node/admin/handle_kept.c \
	src/node/admin/handle_limits.c \
	src/node/admin/handle_monitor.c \
	src/node/admin/handle_node_init.c \
	src/node/admin/handle_node_join.c \
	src/node/admin/handle_node_key.c \
	src/node/admin/handle_node_rekey.c \
	src/node/admin/handle_node_status.c \
	src/node/admin/handle_node_unlock.c \
	src/node/admin/handle_partition.c \
	src/node/admin/handle_partition_init.c \
	src/node/admin/handle_record_restore.c \
	src/node/admin/handle_renew.c \
	src/node/admin/handle_rules.c \
	src/node/admin/handle_token.c \
	src/node/admin/handle_unlock_policy.c \
	src/node/admin/handle_unlock_share.c \
	src/node/admin/handle_uses.c \
	src/node/admin/handle_zeroize.c \
	src/node/admin/handlers.h \
	src/node/admin/join_attempt.c src/node/admin/join_attempt.h \
	src/node/admin/join_client.c src/node/admin/join_client.h \
	src/node/admin/member_ask.c src/node/admin/member_ask.h \
	src/node/admin/member_list.c src/node/admin/member_list.h \
	src/node/admin/node_state.h \
	src/node/admin/partition_info.c src/node/admin/partition_info.h \
	src/node/admin/policy.c src/node/admin/policy.h \
	src/node/admin/wipe.c src/node/admin/wipe.h \
	src/node/admin/witness_proof.c src/node/admin/witness_proof.h \
	src/node/admin/witness_renew.c src/node/admin/witness_renew.h \
	src/node/control/approval_gate.c src/node/control/approval_gate.h \
	src/node/control/approval_guard.c src/node/control/approval_guard.h \
	src/node/control/approval_need.c src/node/control/approval_need.h \
	src/node/control/approval_record.c src/node/control/approval_record.h \
	src/node/control/approval_text.c src/node/control/approval_text.h \
	src/node/control/approval_tick.c \
	src/node/control/approval_use.c src/node/control/approval_use.h \
	src/node/control/audit_blocks.c src/node/control/audit_blocks.h \
	src/node/control/audit_details.c src/node/control/audit_details.h \
	src/node/control/audit_event.c src/node/control/audit_event.h \
	src/node/control/audit_json.c src/node/control/audit_json.h \
	src/node/control/audit_output.c src/node/control/audit_output.h \
	src/node/control/audit_own.c src/node/control/audit_own.h \
	src/node/control/boot.c src/node/control/boot.h \
	src/node/control/change.c src/node/control/change.h \
	src/node/control/change_list.c src/node/control/change_list.h \
	src/node/control/change_list_private.h \
	src/node/control/client_seen.c src/node/control/client_seen.h \
	src/node/control/control.c src/node/control/control.h \
	src/node/control/control_backup.c src/node/control/control_backup.h \
	src/node/control/control_cert.c src/node/control/control_cert.h \
	src/node/control/control_clocks.c src/node/control/control_clocks.h \
	src/node/control/control_events.c src/node/control/control_events.h \
	src/node/control/control_formats.c src/node/control/control_formats.h \
	src/node/control/control_heard.c src/node/control/control_heard.h \
	src/node/control/control_members.c src/node/control/control_members.h \
	src/node/control/control_private.h \
	src/node/control/control_socket.c src/node/control/control_socket.h \
	src/node/control/control_state.c src/node/control/control_state.h \
	src/node/control/control_thread.c src/node/control/control_thread.h \
	src/node/control/control_voters.c src/node/control/control_voters.h \
	src/node/control/control_wait.c src/node/control/control_wait.h \
	src/node/control/datacheck.c src/node/control/datacheck.h \
	src/node/control/heard.c src/node/control/heard.h \
	src/node/control/invariants_gate.c src/node/control/invariants_gate.h \
	src/node/control/kept.c src/node/control/kept.h \
	src/node/control/key_file.c src/node/control/key_file.h \
	src/node/control/left_out.c src/node/control/left_out.h \
	src/node/control/member_key.c src/node/control/member_key.h \
	src/node/control/node_cert.c src/node/control/node_cert.h \
	src/node/control/node_key.c src/node/control/node_key.h \
	src/node/control/own_change.c src/node/control/own_change.h \
	src/node/control/own_event.c src/node/control/own_event.h \
	src/node/control/owner.c src/node/control/owner.h \
	src/node/control/path.c src/node/control/path.h \
	src/node/control/refound.c src/node/control/refound.h \
	src/node/control/rekey.c src/node/control/rekey.h \
	src/node/control/restore.c src/node/control/restore.h \
	src/node/control/room.c src/node/control/room.h \
	src/node/control/sealed_key.c src/node/control/sealed_key.h \
	src/node/control/shred.c src/node/control/shred.h \
	src/node/control/survivor.c src/node/control/survivor.h \
	src/node/control/sweep.c src/node/control/sweep.h \
	src/node/control/unlock_set.c src/node/control/unlock_set.h \
	src/node/control/uses.c src/node/control/uses.h \
	src/node/control/uses_anchor.c src/node/control/uses_anchor.h \
	src/node/control/uses_counts.c src/node/control/uses_counts.h \
	src/node/control/uses_entry.h \
	src/node/control/uses_event.c src/node/control/uses_event.h \
	src/node/control/uses_file.c src/node/control/uses_file.h \
	src/node/control/uses_group.c src/node/control/uses_group.h \
	src/node/control/uses_list.c src/node/control/uses_list.h \
	src/node/control/uses_page.c src/node/control/uses_page.h \
	src/node/control/uses_queue.c src/node/control/uses_queue.h \
	src/node/control/uses_receipt.c src/node/control/uses_receipt.h \
	src/node/control/uses_writer.c src/node/control/uses_writer.h \
	src/node/control/zeroize.c src/node/control/zeroize.h \
	src/node/control/zeroize_report.c src/node/control/zeroize_report.h \
	src/node/login/challenge.c src/node/login/challenge.h \
	src/node/login/handle_login.c \
	src/node/login/handle_reset.c \
	src/node/login/handle_role.c \
	src/node/login/handle_user.c \
	src/node/login/handlers.h \
	src/node/login/login.c src/node/login/login.h \
	src/node/login/login_pending.c src/node/login/login_pending.h \
	src/node/login/pincache.c src/node/login/pincache.h \
	src/node/login/role_record.c src/node/login/role_record.h \
	src/node/login/ticket_judge.c src/node/login/ticket_judge.h \
	src/node/login/user_list.c src/node/login/user_list.h \
	src/node/object/handle_find.c \
	src/node/object/handle_make.c \
	src/node/object/handle_object.c \
	src/node/object/handle_underkey.c \
	src/node/object/handle_use.c \
	src/node/object/handle_use_long.c \
	src/node/object/handlers.h \
	src/node/object/key_use.c src/node/object/key_use.h \
	src/node/object/made.c src/node/object/made.h \
	src/node/object/mech_message.c src/node/object/mech_message.h \
	src/node/object/object_answer.c src/node/object/object_answer.h \
	src/node/object/object_pack.c src/node/object/object_pack.h \
	src/node/object/object_scene.c src/node/object/object_scene.h \
	src/node/object/use_batch.c src/node/object/use_batch.h \
	src/node/object/use_kind.h \
	src/node/port/conn.c src/node/port/conn.h \
	src/node/port/conn_post.c \
	src/node/port/conn_private.h \
	src/node/port/conn_read.c \
	src/node/port/conn_write.c \
	src/node/port/lookout.c src/node/port/lookout.h \
	src/node/port/service.c src/node/port/service.h \
	src/node/port/service_thread.c src/node/port/service_thread.h \
	src/node/port/shares.c src/node/port/shares.h \
	src/node/port/tls_server.c src/node/port/tls_server.h \
	src/node/request/inbox.c src/node/request/inbox.h \
	src/node/request/long_uses.c src/node/request/long_uses.h \
	src/node/request/node.h \
	src/node/request/rates.c src/node/request/rates.h \
	src/node/request/request.c src/node/request/request.h \
	src/node/request/request_place.h \
	src/node/request/request_result.c \
	src/node/request/shape.c src/node/request/shape.h \
	src/node/request/shape_access.c \
	src/node/request/shape_approvals.c \
	src/node/request/shape_backup.c \
	src/node/request/shape_private.h \
	src/node/request/shape_renewal.c \
	src/node/request/shape_rules.c \
	src/node/request/shape_unlock.c \
	src/node/request/shape_users.c \
	src/node/request/shape_zeroize.c \
	src/node/request/workers.c src/node/request/workers.h \
	src/node/view/keycache.c src/node/view/keycache.h \
	src/node/view/view.c src/node/view/view.h \
	src/node/view/view_bulk.c src/node/view/view_bulk.h \
	src/node/view/view_common.c src/node/view/view_common.h \
	src/node/view/view_index.c src/node/view/view_index.h \
	src/node/view/view_object.h \
	src/node/view/view_rcu.c src/node/view/view_rcu.h \
	src/node/view/view_table.c src/node/view/view_table.h
libqh_node_la_LIBADD = libqh-batch.la libqh-hsm.la libqh-config.la libqh-glue.la $(URCU_LIBS) libqh-split.la

# What only the daemon needs, with its HTTP server.
noinst_LTLIBRARIES += libqh-metrics.la
libqh_metrics_la_SOURCES = \
	src/node/metrics/endpoint.c src/node/metrics/endpoint.h \
	src/node/metrics/metrics.c src/node/metrics/metrics.h \
	src/node/metrics/opcount.c src/node/metrics/opcount.h \
	src/node/metrics/outlook.c src/node/metrics/outlook.h \
	src/node/metrics/page.c src/node/metrics/page.h \
	src/node/metrics/page_chart.c src/node/metrics/page_chart.h \
	src/node/metrics/page_style.h \
	src/node/metrics/promtext.c src/node/metrics/promtext.h \
	src/node/metrics/recent.c src/node/metrics/recent.h \
	src/node/metrics/relay.c src/node/metrics/relay.h \
	src/node/metrics/sample.c src/node/metrics/sample.h \
	src/node/metrics/show.h \
	src/node/metrics/show_cluster.c \
	src/node/metrics/show_disk.c \
	src/node/metrics/show_hardware.c \
	src/node/metrics/show_node.c \
	src/node/metrics/show_operations.c \
	src/node/metrics/show_partitions.c \
	src/node/metrics/show_process.c \
	src/node/metrics/trend.c src/node/metrics/trend.h
AM_CFLAGS += $(MICROHTTPD_CFLAGS)

sbin_PROGRAMS += quadhsmd
quadhsmd_SOURCES = src/node/main.c
quadhsmd_LDADD = libqh-metrics.la libqh-node.la $(MICROHTTPD_LIBS)
