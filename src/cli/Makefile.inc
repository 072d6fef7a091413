# The quadhsm command: all but its main function in a library, so that tests can link it.
noinst_LIBRARIES += libqh-cli.a
libqh_cli_a_SOURCES = \
	src/cli/access/approval.c \
	src/cli/access/certfile.c src/cli/access/certfile.h \
	src/cli/access/client.c src/cli/access/client.h \
	src/cli/access/credential.h src/cli/access/credential.c \
	src/cli/access/credentials.c src/cli/access/credentials.h \
	src/cli/access/gateway.c \
	src/cli/access/grant.c \
	src/cli/access/https.c src/cli/access/https.h \
	src/cli/access/issuer.c \
	src/cli/access/issuer_refresh.c src/cli/access/issuer_refresh.h \
	src/cli/access/jwks.c src/cli/access/jwks.h \
	src/cli/access/reassign.c src/cli/access/reassign.h \
	src/cli/access/renewal.c \
	src/cli/access/rights.c \
	src/cli/access/rights_ask.c src/cli/access/rights_ask.h \
	src/cli/access/rights_draft.c src/cli/access/rights_draft.h \
	src/cli/access/rights_show.c src/cli/access/rights_show.h \
	src/cli/access/role.c \
	src/cli/access/user.c \
	src/cli/access/user_pages.c src/cli/access/user_pages.h \
	src/cli/access/web_proxy.c src/cli/access/web_proxy.h \
	src/cli/audit/audit.c src/cli/audit/commands.h \
	src/cli/audit/export.c \
	src/cli/audit/file.c src/cli/audit/file.h \
	src/cli/audit/filter.c src/cli/audit/filter.h \
	src/cli/audit/kept.c \
	src/cli/audit/keys.c src/cli/audit/keys.h \
	src/cli/audit/keys_older.c src/cli/audit/keys_older.h \
	src/cli/audit/list.c \
	src/cli/audit/live.c src/cli/audit/live.h \
	src/cli/audit/merge.c src/cli/audit/merge.h \
	src/cli/audit/missing.c src/cli/audit/missing.h \
	src/cli/audit/receipt.c src/cli/audit/receipt.h \
	src/cli/audit/resealed.c src/cli/audit/resealed.h \
	src/cli/audit/rows.c src/cli/audit/rows.h \
	src/cli/audit/source.c src/cli/audit/source.h \
	src/cli/audit/spans.c src/cli/audit/spans.h \
	src/cli/audit/verify.c \
	src/cli/audit/verify_chain.c src/cli/audit/verify_chain.h \
	src/cli/audit/verify_file.c src/cli/audit/verify_file.h \
	src/cli/backup/ask.c src/cli/backup/ask.h \
	src/cli/backup/backup.c \
	src/cli/backup/commands.h \
	src/cli/backup/contents.c \
	src/cli/backup/copy.c src/cli/backup/copy_job.h \
	src/cli/backup/copy_older.c \
	src/cli/backup/copy_prune.c \
	src/cli/backup/drill.c \
	src/cli/backup/keep.c src/cli/backup/keep.h \
	src/cli/backup/make.c src/cli/backup/make.h \
	src/cli/backup/part.c \
	src/cli/backup/plan.c src/cli/backup/plan.h \
	src/cli/backup/custody.c src/cli/backup/custody.h \
	src/cli/backup/record.c src/cli/backup/record.h \
	src/cli/backup/reseal.c \
	src/cli/backup/reseal_folder.c src/cli/backup/reseal_folder.h \
	src/cli/backup/reseal_job.c src/cli/backup/reseal_job.h \
	src/cli/backup/reseal_plan.c src/cli/backup/reseal_plan.h \
	src/cli/backup/restore.c \
	src/cli/backup/stolen_text.c src/cli/backup/stolen_text.h \
	src/cli/backup/verify.c \
	src/cli/bench/bench.c \
	src/cli/bench/kind.c src/cli/bench/kind.h \
	src/cli/bench/load.c src/cli/bench/load.h \
	src/cli/checkup/checkup.c src/cli/checkup/checkup.h \
	src/cli/checkup/doctor.c \
	src/cli/checkup/nodes.c src/cli/checkup/nodes.h \
	src/cli/checkup/report.c src/cli/checkup/report.h \
	src/cli/checkup/survey.c src/cli/checkup/survey.h \
	src/cli/cluster/cluster.c \
	src/cli/cluster/commands.c src/cli/cluster/commands.h \
	src/cli/cluster/datacheck.c \
	src/cli/cluster/format.c src/cli/cluster/format.h \
	src/cli/cluster/freeze.c \
	src/cli/cluster/join_token.c src/cli/cluster/join_token.h \
	src/cli/cluster/exposure.c \
	src/cli/cluster/exposure_report.c src/cli/cluster/exposure_report.h \
	src/cli/cluster/limits.c \
	src/cli/cluster/members.c \
	src/cli/cluster/node.c \
	src/cli/cluster/placement.c src/cli/cluster/placement.h \
	src/cli/cluster/pods.c src/cli/cluster/pods.h \
	src/cli/cluster/prepare.c \
	src/cli/cluster/preview.c src/cli/cluster/preview.h \
	src/cli/cluster/recover.c \
	src/cli/cluster/rekey.c \
	src/cli/cluster/removals.c src/cli/cluster/removals.h \
	src/cli/cluster/stolen.c src/cli/cluster/stolen.h \
	src/cli/cluster/roll.c \
	src/cli/cluster/unlock_shares.c \
	src/cli/cluster/zeroize.c \
	src/cli/core/ask.c src/cli/core/ask.h \
	src/cli/core/cli.c src/cli/core/cli.h \
	src/cli/core/control.c src/cli/core/control.h \
	src/cli/core/defaults.c \
	src/cli/core/early.c src/cli/core/early.h \
	src/cli/core/freshness.c src/cli/core/freshness.h \
	src/cli/core/node_socket.c src/cli/core/node_socket.h \
	src/cli/core/outfile.c src/cli/core/outfile.h \
	src/cli/core/outrule.c src/cli/core/outrule.h \
	src/cli/core/pace.c src/cli/core/pace.h \
	src/cli/core/parallel.c src/cli/core/parallel.h \
	src/cli/core/pemfile.c src/cli/core/pemfile.h \
	src/cli/core/question.c \
	src/cli/core/target.c src/cli/core/target.h \
	src/cli/core/variables.c src/cli/core/variables.h \
	src/cli/deploy/apply.c \
	src/cli/deploy/backups.c \
	src/cli/deploy/builds.c \
	src/cli/deploy/controls.c \
	src/cli/deploy/deploy.h \
	src/cli/deploy/edits/edits.c src/cli/deploy/edits/edits.h \
	src/cli/deploy/endpoints.c src/cli/deploy/endpoints.h \
	src/cli/deploy/gateway.c \
	src/cli/deploy/gateway_client.c \
	src/cli/deploy/gateway_plan.c \
	src/cli/deploy/gateway_users.c \
	src/cli/deploy/guard.c \
	src/cli/deploy/job.c src/cli/deploy/job.h \
	src/cli/deploy/edits/kept.c src/cli/deploy/edits/kept.h \
	src/cli/deploy/legacy.c \
	src/cli/deploy/link.c \
	src/cli/deploy/look.c \
	src/cli/deploy/node_plan.c \
	src/cli/deploy/node_steps.c \
	src/cli/deploy/observe.c \
	src/cli/deploy/old_data.c \
	src/cli/deploy/packages.c src/cli/deploy/packages.h \
	src/cli/deploy/partitions.c \
	src/cli/deploy/placement.c \
	src/cli/deploy/plan.c src/cli/deploy/plan.h \
	src/cli/deploy/planner.c \
	src/cli/deploy/recover.c \
	src/cli/deploy/relay.c \
	src/cli/deploy/release/checksums.c src/cli/deploy/release/checksums.h \
	src/cli/deploy/removed.c \
	src/cli/deploy/reseal.c \
	src/cli/deploy/reseal_new.c \
	src/cli/deploy/reseal_old.c \
	src/cli/deploy/reseal_plan.c \
	src/cli/deploy/restore.c \
	src/cli/deploy/restore_plan.c \
	src/cli/deploy/rights.c \
	src/cli/deploy/rules.c src/cli/deploy/rules.h \
	src/cli/deploy/run.c \
	src/cli/deploy/scripts.h \
	src/cli/deploy/session.c src/cli/deploy/session.h \
	src/cli/deploy/ssh.c src/cli/deploy/ssh.h \
	src/cli/deploy/status.c \
	src/cli/deploy/stolen.c \
	src/cli/deploy/survivors.c \
	src/cli/deploy/turn.c \
	src/cli/deploy/turns.c \
	src/cli/deploy/turns_plan.c \
	src/cli/deploy/way_back.c \
	src/cli/deploy/world.c src/cli/deploy/world.h \
	src/cli/dev/children.c \
	src/cli/dev/cluster.c \
	src/cli/dev/dev.c src/cli/dev/dev.h \
	src/cli/dev/folder.c \
	src/cli/dev/gateway.c \
	src/cli/dev/layout.c \
	src/cli/dev/switch.c \
	src/cli/foreign/module.c src/cli/foreign/module.h \
	src/cli/foreign/module_key.c \
	src/cli/foreign/module_use.c \
	src/cli/foreign/softhsm.c \
	src/cli/key/bounds.c src/cli/key/bounds.h \
	src/cli/key/commands.h \
	src/cli/key/destroy.c \
	src/cli/key/export.c \
	src/cli/key/derive.c src/cli/key/derive.h \
	src/cli/key/folder.c \
	src/cli/key/import.c \
	src/cli/key/importer.c src/cli/key/importer.h \
	src/cli/key/key.c \
	src/cli/key/names.c src/cli/key/names.h \
	src/cli/key/pending.c src/cli/key/pending.h \
	src/cli/key/restrict.c \
	src/cli/key/state.c \
	src/cli/key/trust.c src/cli/key/trust.h \
	src/cli/key/unwrap.c src/cli/key/unwrap.h \
	src/cli/key/wrap_form.c src/cli/key/wrap_form.h \
	src/cli/key/wrap_input.c src/cli/key/wrap_input.h \
	src/cli/key/wrapped.c \
	src/cli/keyfile/bind.c \
	src/cli/keyfile/cause.c \
	src/cli/keyfile/certificate.c \
	src/cli/keyfile/jwk.c \
	src/cli/keyfile/key.c \
	src/cli/keyfile/keyfile.c src/cli/keyfile/keyfile.h \
	src/cli/keyfile/keyfile_private.h \
	src/cli/keyfile/numbers.c \
	src/cli/keyfile/openssh.c \
	src/cli/keyfile/pem.c src/cli/keyfile/pem.h \
	src/cli/keyfile/pkcs12.c \
	src/cli/keyfile/pkcs12_mac.c \
	src/cli/keyfile/pkcs8.c \
	src/cli/keyfile/secret.c \
	src/cli/keyfile/tsig.c \
	src/cli/keyfile/wrapped.c \
	src/cli/local/installed.c src/cli/local/installed.h \
	src/cli/local/offline.c src/cli/local/offline.h \
	src/cli/local/scratch.c src/cli/local/scratch.h \
	src/cli/login/commands.c \
	src/cli/login/kept.c src/cli/login/kept.h \
	src/cli/login/login.c src/cli/login/login.h \
	src/cli/login/manager.c src/cli/login/manager.h \
	src/cli/login/signer.c src/cli/login/signer.h \
	src/cli/login/signer_uri.c src/cli/login/signer_uri.h \
	src/cli/login/ticket_file.c src/cli/login/ticket_file.h \
	src/cli/manual/complete.c src/cli/manual/complete.h \
	src/cli/manual/manual.c src/cli/manual/manual.h \
	src/cli/migrate/compare.c src/cli/migrate/compare.h \
	src/cli/migrate/copy.c src/cli/migrate/copy.h \
	src/cli/migrate/migrate.c \
	src/cli/migrate/report.c \
	src/cli/migrate/trial.c src/cli/migrate/trial.h \
	src/cli/migrate/ways.c src/cli/migrate/ways.h \
	src/cli/object/attrlist.c src/cli/object/attrlist.h \
	src/cli/object/describe.c src/cli/object/describe.h \
	src/cli/object/find.c src/cli/object/find.h \
	src/cli/object/keyref.h \
	src/cli/object/keyref_copies.c \
	src/cli/object/keyref_explain.c \
	src/cli/object/listing.c src/cli/object/listing.h \
	src/cli/object/returned.c src/cli/object/returned.h \
	src/cli/object/template.c src/cli/object/template.h \
	src/cli/object/transfer.c src/cli/object/transfer.h \
	src/cli/object/trash.c src/cli/object/trash.h \
	src/cli/object/trash_commands.c \
	src/cli/object/trash_keys.c src/cli/object/trash_private.h \
	src/cli/offsite/copies.c src/cli/offsite/copies.h \
	src/cli/offsite/destination.c src/cli/offsite/destination.h \
	src/cli/offsite/rclone_text.c src/cli/offsite/rclone_text.h \
	src/cli/offsite/sums.c src/cli/offsite/sums.h \
	src/cli/partition/partition.c \
	src/cli/partition/rules.c src/cli/partition/rules.h \
	src/cli/partition/rules_text.c src/cli/partition/rules_text.h \
	src/cli/reach/cluster_state.c src/cli/reach/cluster_state.h \
	src/cli/reach/unreached.c src/cli/reach/unreached.h \
	src/cli/shares/backup_choice.c src/cli/shares/backup_choice.h \
	src/cli/shares/backup_input.c src/cli/shares/backup_input.h \
	src/cli/shares/share_input.c src/cli/shares/share_input.h \
	src/cli/shares/share_sheets.c src/cli/shares/share_sheets.h \
	src/cli/status/check.c src/cli/status/check.h \
	src/cli/status/check_values.c src/cli/status/check_values.h \
	src/cli/status/faults.c src/cli/status/faults.h \
	src/cli/status/fill.c src/cli/status/fill.h \
	src/cli/status/gather.c src/cli/status/gather.h \
	src/cli/status/view.c src/cli/status/view.h \
	src/cli/support/bundle.c src/cli/support/bundle.h \
	src/cli/support/gather.c \
	src/cli/support/support.c \
	src/cli/support/system.c \
	src/cli/support/tarball.c src/cli/support/tarball.h \
	src/cli/table/deploy.c \
	src/cli/table/groups.c src/cli/table/groups.h \
	src/cli/table/groups_all.c \
	src/cli/table/guess.c src/cli/table/guess.h \
	src/cli/table/shells.h \
	src/cli/term/newfile.c src/cli/term/newfile.h \
	src/cli/term/options.c src/cli/term/options.h \
	src/cli/term/output.c src/cli/term/output.h \
	src/cli/term/password.c src/cli/term/password.h \
	src/cli/term/progress.c src/cli/term/progress.h \
	src/cli/term/scoped.h \
	src/cli/term/similar.c src/cli/term/similar.h \
	src/cli/term/spool.c src/cli/term/spool.h \
	src/cli/term/typed.c src/cli/term/typed.h \
	src/cli/use/content_key.c src/cli/use/content_key.h \
	src/cli/use/crypt.c \
	src/cli/use/data.c src/cli/use/data.h \
	src/cli/use/envelope.c src/cli/use/envelope.h \
	src/cli/use/request.c \
	src/cli/use/scheme.c src/cli/use/scheme.h \
	src/cli/use/sign.c \
	src/cli/use/subject.c src/cli/use/subject.h \
	src/cli/use/uri.c \
	src/cli/use/use.h \
	src/cli/use/usekey.c src/cli/use/usekey.h

# For the command on Windows.
EXTRA_DIST += src/cli/login/kept_none.c src/cli/table/groups_client.c

bin_PROGRAMS += quadhsm
quadhsm_SOURCES = src/cli/main.c
quadhsm_LDADD = $(COMMAND_LIBS)

dist_man_MANS += doc/man/quadhsm.yaml.5 doc/man/quadhsmd.8

# The command prints its own man page. A cross build cannot run it, so give make another command of this
# version, or an emulator: QUADHSM_FOR_BUILD='qemu-aarch64 ./quadhsm'. Otherwise the page has only its prose.
QUADHSM_FOR_BUILD = ./quadhsm$(EXEEXT)
COMMAND_PAGE = src/cli/quadhsm.1
nodist_man1_MANS = $(COMMAND_PAGE)
CLEANFILES += $(COMMAND_PAGE)
$(COMMAND_PAGE): $(srcdir)/doc/man/quadhsm.1.in quadhsm$(EXEEXT)
	$(AM_V_GEN)if $(QUADHSM_FOR_BUILD) __manual <$(srcdir)/doc/man/quadhsm.1.in >$@.new; then :; \
	elif test '$(host_triplet)' != '$(build_triplet)'; then \
		echo 'warning: $@ lacks the commands: set QUADHSM_FOR_BUILD to a quadhsm that runs here' >&2; \
		cat $(srcdir)/doc/man/quadhsm.1.in >$@.new; \
	else rm -f $@.new; false; fi && mv $@.new $@

# The completion scripts ask the command, so they are plain files. `quadhsm completion` prints copies of them.
completionsdir = $(datadir)/bash-completion/completions
completions_DATA = packaging/completions/quadhsm
zshcompletionsdir = $(datadir)/zsh/site-functions
zshcompletions_DATA = packaging/completions/_quadhsm
fishcompletionsdir = $(datadir)/fish/vendor_completions.d
fishcompletions_DATA = packaging/completions/quadhsm.fish
nodist_libqh_cli_a_SOURCES = src/cli/table/shell_scripts.c
CLEANFILES += src/cli/table/shell_scripts.c
src/cli/table/shell_scripts.c: $(completions_DATA) $(zshcompletions_DATA) $(fishcompletions_DATA)
	$(AM_V_GEN)$(MKDIR_P) src/cli/table && ( echo '#include "cli/table/shells.h"'; \
	for pair in bash:$(completions_DATA) zsh:$(zshcompletions_DATA) fish:$(fishcompletions_DATA); do \
		echo "const char shells_$${pair%%:*}[] ="; \
		sed -e 's/[\\"?]/\\&/g' -e 's/.*/"&\\n"/' "$(srcdir)/$${pair#*:}" || exit; \
		echo ';'; \
	done ) >$@.new && mv $@.new $@

# The scripts that `quadhsm deploy` runs on hosts. scripts.h lists them.
deploy_scripts = $(srcdir)/src/cli/deploy/scripts
nodist_libqh_cli_a_SOURCES += src/cli/deploy/scripts.c
CLEANFILES += src/cli/deploy/scripts.c
EXTRA_DIST += $(deploy_scripts)/*.sh $(deploy_scripts)/lib/*.sh src/cli/deploy/scripts.awk
src/cli/deploy/scripts.c: $(deploy_scripts).awk $(deploy_scripts).h $(deploy_scripts)/*.sh $(deploy_scripts)/lib/*.sh
	$(AM_V_GEN)$(MKDIR_P) src/cli/deploy && \
	$(AWK) -v folder=$(deploy_scripts) -f $(deploy_scripts).awk $(deploy_scripts).h >$@.new && mv $@.new $@
