# rpm 4.14 of Red Hat 8 reads this. The files are stripped already, and may be for another processor.
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8
%global _build_id_links none
%global __os_install_post %{nil}
%global debug_package %{nil}
# The module and the private libraries are loaded by their paths, and the .pc file must not make the package need pkg-config.
%global __provides_exclude_from /(pkcs11|lib/quadhsm)/
%global __requires_exclude_from /pkgconfig/
