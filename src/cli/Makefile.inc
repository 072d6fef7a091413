# The quadhsm command: all but its main function in a library, so that tests can link it.
noinst_LTLIBRARIES += libqh-cli.la
libqh_cli_la_SOURCES = \
	src/cli/access.c src/cli/access.h \
	src/cli/approval.c \
	src/cli/attrlist.c src/cli/attrlist.h \
	src/cli/audit.c \
	src/cli/audit_chains.c src/cli/audit_chains.h \
	src/cli/audit_check.c src/cli/audit_check.h \
	src/cli/audit_filter.c src/cli/audit_filter.h \
	src/cli/audit_receipt.c src/cli/audit_receipt.h \
	src/cli/audit_rows.c src/cli/audit_rows.h \
	src/cli/audit_source.c src/cli/audit_source.h \
	src/cli/backup.c \
	src/cli/backup_input.c src/cli/backup_input.h \
	src/cli/backup_keep.c src/cli/backup_keep.h \
	src/cli/backup_make.c src/cli/backup_make.h \
	src/cli/backup_part.c src/cli/backup_part.h \
	src/cli/backup_plan.c src/cli/backup_plan.h \
	src/cli/backup_restore.c src/cli/backup_restore.h \
	src/cli/backup_verify.c src/cli/backup_verify.h \
	src/cli/bench.c \
	src/cli/bench_kind.c src/cli/bench_kind.h \
	src/cli/bench_load.c src/cli/bench_load.h \
	src/cli/capture.c src/cli/capture.h \
	src/cli/check.c src/cli/check.h \
	src/cli/check_judge.c src/cli/check_judge.h \
	src/cli/check_values.c \
	src/cli/cli.c src/cli/cli.h \
	src/cli/cli_login.c \
	src/cli/client.c \
	src/cli/cluster.c \
	src/cli/cluster_state.c src/cli/cluster_state.h \
	src/cli/control.c src/cli/control.h \
	src/cli/credentials.c src/cli/credentials.h \
	src/cli/datacheck.c \
	src/cli/deploy.c \
	src/cli/deploy_apply.c src/cli/deploy_apply.h \
	src/cli/deploy_host.c src/cli/deploy_host.h \
	src/cli/deploy_packages.c src/cli/deploy_packages.h \
	src/cli/deploy_plan.c src/cli/deploy_plan.h \
	src/cli/deploy_relay.c \
	src/cli/deploy_remote.c src/cli/deploy_remote.h \
	src/cli/deploy_run.c src/cli/deploy_run.h \
	src/cli/deploy_scripts.h \
	src/cli/deploy_session.c src/cli/deploy_session.h \
	src/cli/deploy_status.c src/cli/deploy_status.h \
	src/cli/deploy_upgrade.c src/cli/deploy_upgrade.h \
	src/cli/deploy_work.c src/cli/deploy_work.h \
	src/cli/join_token.c src/cli/join_token.h \
	src/cli/kept.c src/cli/kept.h \
	src/cli/key.c \
	src/cli/keyexport.c src/cli/keyexport.h \
	src/cli/keyfile.c src/cli/keyfile.h \
	src/cli/keyfile_certificate.c \
	src/cli/keyfile_key.c \
	src/cli/keyfile_openssh.c \
	src/cli/keyfile_pkcs12.c \
	src/cli/keyfile_private.h \
	src/cli/keyfind.c src/cli/keyfind.h \
	src/cli/keyimport.c src/cli/keyimport.h \
	src/cli/keyinfo.c src/cli/keyinfo.h \
	src/cli/keyplan.c src/cli/keyplan.h \
	src/cli/keyreport.c src/cli/keyreport.h \
	src/cli/keytext.c src/cli/keytext.h \
	src/cli/keywrapped.c src/cli/keywrapped.h \
	src/cli/latency.c src/cli/latency.h \
	src/cli/limits.c \
	src/cli/members.c src/cli/members.h \
	src/cli/migrate.c \
	src/cli/migrate_copy.c src/cli/migrate_copy.h \
	src/cli/migrate_proof.c src/cli/migrate_proof.h \
	src/cli/migrate_report.c src/cli/migrate_report.h \
	src/cli/migrate_there.c src/cli/migrate_there.h \
	src/cli/monitor.c \
	src/cli/node.c src/cli/node.h \
	src/cli/node_socket.c src/cli/node_socket.h \
	src/cli/options.c src/cli/options.h \
	src/cli/outfile.c src/cli/outfile.h \
	src/cli/outfile_new.c src/cli/outfile_new.h \
	src/cli/output.c src/cli/output.h \
	src/cli/partition.c \
	src/cli/partition_policy.c src/cli/partition_policy.h \
	src/cli/partition_rules.c src/cli/partition_rules.h \
	src/cli/partition_rules_text.c \
	src/cli/password.c src/cli/password.h \
	src/cli/pemfile.c src/cli/pemfile.h \
	src/cli/progress.c src/cli/progress.h \
	src/cli/recover.c src/cli/recover.h \
	src/cli/rekey.c \
	src/cli/renewal.c \
	src/cli/role.c \
	src/cli/role_reset.c \
	src/cli/share_input.c src/cli/share_input.h \
	src/cli/share_sheets.c src/cli/share_sheets.h \
	src/cli/signer.c src/cli/signer.h \
	src/cli/signer_place.h \
	src/cli/signer_token.c src/cli/signer_token.h \
	src/cli/signer_uri.c src/cli/signer_uri.h \
	src/cli/source.c src/cli/source.h \
	src/cli/source_key.c \
	src/cli/source_use.c \
	src/cli/status_certificates.c \
	src/cli/status_clocks.c \
	src/cli/status_gather.c src/cli/status_gather.h \
	src/cli/status_versions.c \
	src/cli/status_view.c src/cli/status_view.h \
	src/cli/stream.c src/cli/stream.h \
	src/cli/support.c \
	src/cli/support_bundle.c src/cli/support_bundle.h \
	src/cli/support_gather.c \
	src/cli/support_system.c \
	src/cli/tarball.c src/cli/tarball.h \
	src/cli/transfer.c src/cli/transfer.h \
	src/cli/unlock_shares.c \
	src/cli/unreached.c src/cli/unreached.h \
	src/cli/user.c \
	src/cli/zeroize.c
libqh_cli_la_LIBADD = $(JANSSON_LIBS) libqh-split.la

bin_PROGRAMS += quadhsm
quadhsm_SOURCES = src/cli/main.c
quadhsm_LDADD = libqh-cli.la libqh-client.la libqh-hsm.la libqh-crypto.la libqh-base.la

dist_man_MANS += doc/man/quadhsm.1 doc/man/quadhsm.yaml.5 doc/man/quadhsmd.8
