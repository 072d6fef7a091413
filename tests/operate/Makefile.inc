# Scenarios of what operators do in the life of a cluster, while an application signs all the time.
OPERATE = \
	tests/operate/run-approvals-upgrade.sh \
	tests/operate/run-approvals.sh \
	tests/operate/run-audit.sh \
	tests/operate/run-backup.sh \
	tests/operate/run-backup-choice.sh \
	tests/operate/run-backup-drill.sh \
	tests/operate/run-backup-files.sh \
	tests/operate/run-bench.sh \
	tests/operate/run-certificates.sh \
	tests/operate/run-check.sh \
	tests/operate/run-crash-loop.sh \
	tests/operate/run-crash-quad.sh \
	tests/operate/run-disasters.sh \
	tests/operate/run-deploy-logins.sh \
	tests/operate/run-dev.sh \
	tests/operate/run-disk.sh \
	tests/operate/run-drain.sh \
	tests/operate/run-drain-vote.sh \
	tests/operate/run-events.sh \
	tests/operate/run-full.sh \
	tests/operate/run-invariants.sh \
	tests/operate/run-journal.sh \
	tests/operate/run-kept-logins.sh \
	tests/operate/run-key-certificate.sh \
	tests/operate/run-key-uri.sh \
	tests/operate/run-last-try.sh \
	tests/operate/run-local-admin.sh \
	tests/operate/run-logins.sh \
	tests/operate/run-mixed.sh \
	tests/operate/run-move.sh \
	tests/operate/run-officers.sh \
	tests/operate/run-people.sh \
	tests/operate/run-programs.sh \
	tests/operate/run-reboot.sh \
	tests/operate/run-recover.sh \
	tests/operate/run-region.sh \
	tests/operate/run-remove.sh \
	tests/operate/run-repair.sh \
	tests/operate/run-replica-promises.sh \
	tests/operate/run-replica-recover.sh \
	tests/operate/run-replace.sh \
	tests/operate/run-restore.sh \
	tests/operate/run-restart.sh \
	tests/operate/run-rights.sh \
	tests/operate/run-bulk.sh \
	tests/operate/run-queue.sh \
	tests/operate/run-hand-out.sh \
	tests/operate/run-notices.sh \
	tests/operate/run-rotation.sh \
	tests/operate/run-rules.sh \
	tests/operate/run-shares.sh \
	tests/operate/run-support.sh \
	tests/operate/run-system.sh \
	tests/operate/run-undelete.sh \
	tests/operate/run-users.sh \
	tests/operate/run-usage.sh \
	tests/operate/run-votes.sh \
	tests/operate/run-zeroize.sh
dist_check_SCRIPTS += $(OPERATE)
TESTS += $(OPERATE)
EXTRA_DIST += tests/operate/find-secrets.py tests/operate/lib.sh
EXTRA_DIST += tests/operate/forking-host.py tests/operate/replicas.sh tests/gateway/zero_iv.py
