noinst_LIBRARIES += libqh-hsm.a
libqh_hsm_a_SOURCES = \
	src/hsm/amendment.c src/hsm/amendment.h \
	src/hsm/audit_jump.c src/hsm/audit_jump.h \
	src/hsm/audit_older_head.h \
	src/hsm/access_key.c src/hsm/access_key.h \
	src/hsm/bearer.c src/hsm/bearer.h \
	src/hsm/cmk.c src/hsm/cmk.h \
	src/hsm/directory.c src/hsm/directory.h \
	src/hsm/directory_credential.c src/hsm/directory_credential.h \
	src/hsm/directory_private.h \
	src/hsm/directory_user.c \
	src/hsm/formats.c src/hsm/formats.h \
	src/hsm/former.c src/hsm/former.h \
	src/hsm/generation.c src/hsm/generation.h \
	src/hsm/invariants.c src/hsm/invariants.h \
	src/hsm/join_token.c src/hsm/join_token.h \
	src/hsm/jwt.c src/hsm/jwt.h \
	src/hsm/drill/key_check.c src/hsm/drill/key_check.h \
	src/hsm/keyring.c src/hsm/keyring.h \
	src/hsm/last_backup.c src/hsm/last_backup.h \
	src/hsm/logins.c src/hsm/logins.h \
	src/hsm/object.c src/hsm/object.h \
	src/hsm/object_change.c \
	src/hsm/object_codec.c src/hsm/object_head.c \
	src/hsm/object_create.c \
	src/hsm/object_generate.c \
	src/hsm/object_inherit.c src/hsm/object_inherit.h \
	src/hsm/object_origin.c src/hsm/object_origin.h \
	src/hsm/object_kind.c \
	src/hsm/object_nested.c \
	src/hsm/gate/fixed.c src/hsm/gate/fixed.h \
	src/hsm/gate/group.c src/hsm/gate/group.h \
	src/hsm/gate/tombstone.c src/hsm/gate/tombstone.h \
	src/hsm/lifecycle.c src/hsm/lifecycle.h \
	src/hsm/reseal/convert.c \
	src/hsm/reseal/exposure.c src/hsm/reseal/exposure.h \
	src/hsm/reseal/former_session.c src/hsm/reseal/former_session.h \
	src/hsm/named.c src/hsm/named.h \
	src/hsm/named_return.c src/hsm/named_return.h \
	src/hsm/object_private.h \
	src/hsm/object_split.c src/hsm/object_split.h \
	src/hsm/object_table.c \
	src/hsm/object_template.c \
	src/hsm/object_wrap_derive.c \
	src/hsm/object_use.c \
	src/hsm/revision_proof.c src/hsm/revision_proof.h \
	src/hsm/record.c src/hsm/record.h \
	src/hsm/record_kinds.c src/hsm/record_kinds.h \
	src/hsm/reseal/opener.c src/hsm/reseal/opener.h \
	src/hsm/reseal/custody.h \
	src/hsm/reseal/removals.c src/hsm/reseal/removals.h \
	src/hsm/reseal/renew.c \
	src/hsm/reseal/reseal.c src/hsm/reseal/reseal.h \
	src/hsm/reseal/reseal_file.c \
	src/hsm/reseal/reseal_private.h \
	src/hsm/reseal/stolen.c src/hsm/reseal/stolen.h \
	src/hsm/reseal/survey.c \
	src/hsm/reseal/trail.c src/hsm/reseal/trail.h \
	src/hsm/reseal/trail_event.c src/hsm/reseal/trail_event.h \
	src/hsm/restored.c src/hsm/restored.h \
	src/hsm/rule.c src/hsm/rule.h \
	src/hsm/rules.c src/hsm/rules.h \
	src/hsm/rules_judge.c src/hsm/rules_judge.h \
	src/hsm/shortlist.c src/hsm/shortlist.h \
	src/hsm/succession.c src/hsm/succession.h \
	src/hsm/ticket.c src/hsm/ticket.h
