# scripts/packaging/portable.sh builds the files, and defines qh_version, qh_glibc and qh_stage.
#
# The package contains the client. It does not obsolete it, or a repository with both would give each client a node.

%include packaging/rpm/macros.inc

Name: quadhsm-server
Version: %{qh_version}
Release: 1
Summary: Node, gateway and client of a Quadhsm cluster
License: not stated; see /usr/share/licenses/quadhsm-server for the libraries
URL: https://quadhsm.example/
AutoReq: no
Requires: libc.so.6(GLIBC_%{qh_glibc})(64bit), systemd >= 249
Requires(post,preun): systemd, coreutils, grep
Provides: quadhsm-client = %{version}-%{release}
Conflicts: quadhsm-client
%include %{qh_stage}.provides

%description
Quadhsm is a replicated software HSM. This package has the node, the gateway,
the command, the C library and the PKCS#11 module. It brings all libraries
except glibc, so system updates do not reach them.

%install
cp -a %{qh_stage}/. %{buildroot}

%pre
%include packaging/server/preinst

%post
if [ "$1" -eq 1 ]; then
    /usr/lib/quadhsm/setup install
else
    /usr/lib/quadhsm/setup upgrade
fi

%preun
[ "$1" -gt 0 ] || /usr/lib/quadhsm/setup remove

%files
%include packaging/rpm/files.inc
/usr/bin/quadhsm-history
/usr/lib/quadhsm
/usr/lib/systemd/system/*
/usr/lib/sysusers.d/*
/usr/sbin/*
