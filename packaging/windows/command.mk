# quadhsm.exe, with the commands of src/cli/table/groups_client.c.
all: quadhsm.exe
PACKAGE += .:quadhsm.exe

objects_in = $(patsubst $(top)/%.c,%.o,$(wildcard $(addprefix $(top)/,$(1:=.c))))
POSIX := $(call objects_in,$(addprefix src/base/os/windows/,$(addsuffix _windows,account posix program staged stream terminal)))
COMMAND := $(filter-out src/cli/term/typed.o src/cli/checkup/doctor.o src/health/needs.o,$(call objects_in, \
	$(addprefix src/cli/,main checkup/* key/* keyfile/* manual/* object/* reach/* term/* use/* \
		$(addprefix access/,client credentials grant reassign renewal) \
		$(addprefix core/,ask cli control defaults early freshness node_socket outfile outrule pace parallel pemfile question target variables) \
		$(addprefix foreign/,module module_use) $(addprefix login/,kept_none login signer*) \
		$(addprefix status/,faults fill) $(addprefix table/,groups groups_client guess overview)) \
	src/health/* src/hsm/formats))

$(COMMAND): PRELUDE = -include base/os/windows/posix_windows.h
$(COMMAND): | dlfcn.h

dlfcn.h:
	: >$@

# Linux gives the main thread 8 MiB.
quadhsm.exe: $(COMMAND) $(POSIX) libqh-client.a
	$(CC) $(LDFLAGS) -Wl,--stack,8388608 -o $@ $(COMMAND) $(POSIX) $(CLIENT_LIBS)
