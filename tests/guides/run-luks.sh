#!/bin/bash
# doc/guides/luks.md: systemd-cryptenroll puts a volume's key under an RSA key of the token, and cryptsetup unlocks the volume
# with it, while each node is killed once. The volume is a file, and is never mapped.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
need cryptsetup systemd-cryptenroll
guides_cluster disks root
guide_open doc/guides/luks.md
guide_value=([/dev/sdb1]=$work/volume)

make_key() {
    settled guide_sh 'key generate' && guide_sh 'key request' && settled guide_sh 'key import'
}

enrols() {
    PIN=$PIN PASSWORD=passphrase guide_sh systemd-cryptenroll && prints systemd-pkcs11 cryptsetup luksDump volume
}

# systemd lists only what calls itself hardware.
is_listed() {
    printf 'pkcs11:\n  hardware: true\n' | cat /etc/quadhsm/client.yaml - >/etc/quadhsm/hardware.yaml &&
        QUADHSM_CONFIG=/etc/quadhsm/hardware.yaml prints token=disks systemd-cryptenroll --pkcs11-token-uri=list &&
        prints_no token=disks systemd-cryptenroll --pkcs11-token-uri=list
}

unlock() { # PIN
    printf %s "$1" | guide_sh --test-passphrase
}

unlocks() {
    unlock "$PIN"
}

# systemd lists nothing if another module, such as SoftHSM, has an uninitialized token.
find /usr/share/p11-kit/modules -name '*.module' ! -name quadhsm.module -delete
truncate -s 24M volume
printf passphrase >passphrase
cryptsetup luksFormat --batch-mode --type luks2 --pbkdf pbkdf2 --pbkdf-force-iterations 1000 volume passphrase >format.log 2>&1 ||
    skip "no LUKS volume can be made without a device: $(tail -n 1 format.log)"
check "a key and its certificate are made" make_key
check "the volume is put under the key" enrols
check "the token is listed where it is to be called hardware" is_listed
check "the volume is unlocked" unlocks
check_refused "a wrong PIN does not unlock it" 1 "PIN for token 'disks' is incorrect" unlock wrong-pin
run nodes_catch_up alpha beta
check "the right PIN still does" settled unlocks
check "it is unlocked again and again while each node is killed once" steady_outlives unlocks
steady_say "LUKS, unlocked"
run slot_make_not_removable
check "unlocking waits while both nodes are gone, and goes on" steady_outlives_both unlocks
steady_say "LUKS, both nodes gone"
guide_close
finish
