# The files that both packages have.
%defattr(-,root,root,-)
/usr/bin/quadhsm
/usr/include/quadhsm.h
/usr/include/quadhsm_constants.h
/usr/include/quadhsm_queue.h
/usr/lib64/libquadhsm.so*
/usr/lib64/pkcs11/libquadhsm-pkcs11.so
/usr/lib64/pkgconfig/quadhsm.pc
/usr/share/bash-completion/completions/quadhsm
/usr/share/fish/vendor_completions.d/quadhsm.fish
/usr/share/p11-kit/modules/quadhsm.module
/usr/share/quadhsm
/usr/share/zsh/site-functions/_quadhsm
%doc /usr/share/doc/quadhsm*
%doc /usr/share/man/man*/*
%license /usr/share/licenses/%{name}
