# What the portable package quadhsm-server has beyond the client. Sourced by portable.sh, not run.
#
# The client's libraries are linked into each program. The others are Debian's unchanged files in lib/quadhsm, because the node checks
# libraft's build id, and because the LGPL lets owners exchange several of them.
# shellcheck shell=bash disable=SC2154

# Unlike a RUNPATH, an RPATH also holds for the libraries' own needs, and precedes LD_LIBRARY_PATH. The loader ignores $ORIGIN in
# its secure mode, which a file capability or a change of the SELinux domain can cause, so the installed folders follow.
server_link() {
    rm -f "$built"/quadhsm{d,-gateway}
    cross_make "$flags" quadhsmd quadhsm-gateway \
        QH_PROGRAM_LDFLAGS="-pie -Wl,--disable-new-dtags -Wl,-rpath,'\$\$ORIGIN/../lib/quadhsm:/usr/lib/quadhsm:/usr/local/lib/quadhsm'"
}

server_add_libraries() { # FILE...: those that the files need, except glibc
    local library private=$stage/usr/lib/quadhsm

    for library in $(readelf -dW "$@" | sed -n 's/.*(NEEDED).*\[\(.*\)\]/\1/p'); do
        [[ ! -e $private/$library && ! -e $sysroot/lib64/$library ]] || continue
        install -m 644 "$libraries/usr/lib/$processor-linux-gnu/$library" "$private" || return
        server_add_libraries "$private/$library" || return
    done
}

# The examples are where the native packages have them, because the guides name these paths.
server_add_documents() {
    local package documents=$stage/usr/share/doc

    for package in quadhsm quadhsm-node quadhsm-gateway; do
        mkdir -p "$documents/$package/examples" &&
            xargs cp -r --no-preserve=mode -t "$documents/$package/examples" <"packaging/debian/$package.examples" || return
    done
    install -m 644 /usr/share/common-licenses/{GPL-2,GPL-3,LGPL-2.1,LGPL-3} "$stage/usr/share/licenses/$name"
}

server_stage() {
    local private=$stage/usr/lib/quadhsm

    rm -r "$stage"/usr/{lib64/quadhsm,bin/quadhsm-chaos,share/man/man1/quadhsm-chaos.1} &&
        install "$built"/quadhsm{d,-gateway} "$stage/usr/sbin" &&
        install -D -t "$private" packaging/server/setup &&
        install -m 644 packaging/needrestart/quadhsm-node.conf "$private/needrestart.conf" &&
        mv "$stage/usr/lib/tmpfiles.d" "$private" &&
        say "$version" >"$private/version" &&
        server_add_libraries "$stage"/usr/sbin/* &&
        server_add_documents
}

server_fill_in() { # FILE
    sed "s/@version@/$version/g; s/@processor@/$processor/g; s/@architecture@/${debian_architecture[$processor]}/g
        s/@glibc@/${glibc_version[server]}/g; s/@format@/$format/; s/@size@/$(du -sk --apparent-size "$stage" | cut -f 1)/" "$1"
}

# The package has no Replaces, so dpkg removes the native packages before it unpacks this one. In the other order it would delete
# our units, which Debian 12's packages know by their other path below /lib. Each dpkg reads gzip.
server_make_deb() {
    local root=$built/deb folder=lib/$processor-linux-gnu

    rm -rf "$root" && cp -a "$stage" "$root" &&
        mv "$root/usr/lib64" "$root/usr/$folder" &&
        mv "$root"/usr/share/zsh/{site-functions,vendor-completions} &&
        sed -i "s|/lib64|/$folder|" "$root/usr/$folder/pkgconfig/quadhsm.pc" "$root/usr/share/p11-kit/modules/quadhsm.module" &&
        install -D -t "$root/DEBIAN" packaging/server/{preinst,postinst,prerm} &&
        server_fill_in packaging/server/control >"$root/DEBIAN/control" &&
        say 'activate-noawait ldconfig' >"$root/DEBIAN/triggers" &&
        (cd "$root" && find usr -type f | sort | xargs md5sum >DEBIAN/md5sums) &&
        SOURCE_DATE_EPOCH=$epoch dpkg-deb --root-owner-group -Zgzip -z6 --build "$root" "$output"
}

# The files that come after the list "files" are not installed.
server_add_installer() { # FOLDER
    sed -i -E 's,=/usr/(s?bin/quadhsm),=/usr/local/\1,' "$1"/lib/systemd/system/*.service &&
        install packaging/server/uninstall "$1/lib/quadhsm" &&
        : >"$1/lib/quadhsm/files" &&
        find "$1" ! -type d -printf '%P\n' | sort >"$1/lib/quadhsm/files" &&
        say "$format" >"$1/FORMAT" &&
        server_fill_in packaging/server/install >"$1/install" &&
        chmod +x "$1/install"
}
