noinst_LTLIBRARIES += libqh-wire.la
libqh_wire_la_SOURCES = \
	src/wire/basis.c src/wire/basis.h \
	src/wire/buffer.c src/wire/buffer.h \
	src/wire/detail.c src/wire/detail.h \
	src/wire/effect.c src/wire/effect.h \
	src/wire/frame.c src/wire/frame.h \
	src/wire/key_reach.c src/wire/key_reach.h \
	src/wire/key_rights.c src/wire/key_rights.h \
	src/wire/keyref.c src/wire/keyref.h \
	src/wire/keyref_gather.c src/wire/keyref_gather.h \
	src/wire/keyref_text.c \
	src/wire/kind.c src/wire/kind.h \
	src/wire/login_text.c src/wire/login_text.h \
	src/wire/kept.h \
	src/wire/operation.c src/wire/operation.h
libqh_wire_la_LIBADD = $(PROTOBUF_LIBS) $(SODIUM_LIBS)
