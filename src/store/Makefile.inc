noinst_LIBRARIES += libqh-store.a
libqh_store_a_SOURCES = \
	src/store/record.c src/store/record.h \
	src/store/store.c src/store/store.h \
	src/store/store_private.h \
	src/store/store_snapshot.c src/store/store_snapshot.h \
	src/store/tree.c src/store/tree.h \
	src/store/tree_private.h \
	src/store/txn.c src/store/txn.h
