# src/wire
UNIT_TESTS += tests/unit/wire/test_operation tests/unit/wire/test_frame
tests_unit_wire_test_operation_SOURCES = tests/unit/wire/test_operation.c
tests_unit_wire_test_operation_LDADD = libqh-wire.la libqh-proto.la $(UNIT_LIBS) $(PROTOBUF_LIBS) $(SODIUM_LIBS)
tests_unit_wire_test_frame_SOURCES = tests/unit/wire/test_frame.c
tests_unit_wire_test_frame_LDADD = libqh-wire.la libqh-proto.la $(UNIT_LIBS) $(PROTOBUF_LIBS) $(SODIUM_LIBS)
