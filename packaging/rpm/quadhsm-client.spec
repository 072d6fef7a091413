# scripts/packaging/portable.sh builds the files, and defines qh_version and qh_stage.
#
# The package owns nothing in /etc. If it owned /etc/quadhsm, each upgrade would give that folder back to root, and the
# application could no longer read its key or renew its certificate. It needs no scripts either, because the dynamic
# loader searches /usr/lib64 without its cache.

# rpm 4.14 of Red Hat 8 reads this. The files are stripped already, and may be for another processor.
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8
%global _build_id_links none
%global __os_install_post %{nil}
%global debug_package %{nil}
# The module is loaded by its path, and the .pc file must not make the package need pkg-config.
%global __provides_exclude_from /pkcs11/
%global __requires_exclude_from /pkgconfig/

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
%defattr(-,root,root,-)
/usr/bin/quadhsm
/usr/include/quadhsm.h
/usr/include/quadhsm_constants.h
/usr/lib64/libquadhsm.so*
/usr/lib64/pkcs11/libquadhsm-pkcs11.so
/usr/lib64/pkgconfig/quadhsm.pc
/usr/share/bash-completion/completions/quadhsm
/usr/share/fish/vendor_completions.d/quadhsm.fish
/usr/share/p11-kit/modules/quadhsm.module
/usr/share/zsh/site-functions/_quadhsm
%doc /usr/share/doc/quadhsm-client
%doc /usr/share/man/man*/*
%license /usr/share/licenses/quadhsm-client
