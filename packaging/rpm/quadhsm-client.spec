# scripts/packaging/portable.sh builds the files, and defines qh_version and qh_stage.
#
# The package owns nothing in /etc. If it owned /etc/quadhsm, each upgrade would give that folder back to root, and the
# application could no longer read its key or renew its certificate. It needs no scripts either, because the dynamic
# loader searches /usr/lib64 without its cache.

%include packaging/rpm/macros.inc

Name: quadhsm-client
Version: %{qh_version}
Release: 1
Summary: PKCS#11 module, C library and command for a Quadhsm cluster
License: not stated; Apache-2.0 AND ISC AND MIT AND BSD-2-Clause for the linked libraries
URL: https://quadhsm.example/
%include %{qh_stage}.provides

%description
Quadhsm is a replicated software HSM. This package lets applications use the keys
of a cluster. It has its own OpenSSL, and needs only glibc. It contains no node.

%install
cp -a %{qh_stage}/. %{buildroot}

%files
%include packaging/rpm/files.inc
