#!/bin/bash
# doc/guides/java.md: keytool, jarsigner and a program use keys of the token. TokenServer.java then compares what SunPKCS11
# computes with what the JDK computes, and serves TLS while each node is killed once.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
need java keytool jarsigner jar
guides_cluster web root
guide_open doc/guides/java.md
# Little is done for long enough to be worth compiling well.
export JAVA_TOOL_OPTIONS='-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xshare:auto'

# The authority has an RSA key, so that a client can ask for RSA in the whole chain.
gets_certificate() {
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=authority -keyout authority.key -out authority.crt &&
        guide_sh -certreq && issue signer && cat signer.crt authority.crt >signer-with-ca.crt && settled guide_sh -importcert
}

lists() {
    prints 'Owner: CN=Example' guide_sh '-list -v' && grep 'Alias name: signer$' printed && grep 'Alias name: ec' printed &&
        grep 'Issuer: CN=authority' printed
}

signs_jar() {
    echo hello >hello.txt && jar -cf program.jar hello.txt && guide_sh -sigalg &&
        prints 'jar verified' guide_sh 'jarsigner -verify' && grep CN=Example printed
}

program_finds_key() {
    cat >Program.java <<END
import java.security.*;
class Program {
    public static void main(String[] arguments) throws Exception {
        char[] pin = arguments[0].toCharArray();
        $(guide_text addProvider)
        System.out.println(keys.getKey("signer", null));
    }
}
END
    prints 'SunPKCS11-Quadhsm RSA private key' java Program.java "$PIN"
}

needs_no_provider_option() {
    sed -i --follow-symlinks 's|^security.provider.12=SunPKCS11$|& /etc/quadhsm/java.cfg|' \
        "$(dirname "$(realpath "$(command -v java)")")/../conf/security/java.security" &&
        prints '^signer, PrivateKeyEntry' keytool -keystore NONE -storetype PKCS11 -storepass:file "$PIN_FILE" -list
}

start_server() {
    guide_text CKA_DERIVE >>/etc/quadhsm/java.cfg
    process_start server java "$top_srcdir/tests/guides/TokenServer.java" /etc/quadhsm/java.cfg "$PIN_FILE" "$host" 8443
    process_soon server grep -q '^listening' "$work/server.log"
}

shakes_hands() { # OPTION...
    prints 'Verify return code: 0' openssl s_client -connect "$host:8443" \
        -CAfile "$work/trusted.crt" -verify_return_error "$@"
}

serves() {
    shakes_hands -tls1_2 -cipher ECDHE-RSA-AES128-GCM-SHA256 &&
        shakes_hands -tls1_2 -cipher ECDHE-ECDSA-AES128-GCM-SHA256 && serves_both
}

# Java wants to see its certificate's own signature among those that the client takes, too.
serves_both() {
    shakes_hands -tls1_3 -sigalgs rsa_pss_rsae_sha256:rsa_pkcs1_sha256 &&
        shakes_hands -tls1_3 -sigalgs ecdsa_secp256r1_sha256
}

guide_text 'slot = ' "SLOT=$(as_admin quadhsm partition show web | sed -n 's/.*, slot //p')" >/etc/quadhsm/java.cfg
run guide_sh STORE=
check "an RSA key is made with its certificate" settled guide_sh -genkeypair
check "a P-256 key is made with its certificate" settled guide_with -genkeypair signer ec CN=Example CN=ec \
    '-keyalg RSA -keysize 2048' '-keyalg EC -groupname secp256r1'
check "a jar is signed and verified" signs_jar
check "a request is signed, and the authority's certificate imported" gets_certificate
check "both keys are listed, one with the authority's certificate" lists
check "a jar is signed with that certificate" signs_jar
run settled guide_sh 'key generate'
check "a secret key of the command has its label as the alias" prints '^Alias name: data$' guide_sh '-list -v'
check "a program finds the key" program_finds_key
check "the provider computes what the JDK computes, and a server starts" start_server
openssl s_client -connect "$host:8443" -sigalgs ecdsa_secp256r1_sha256 </dev/null 2>/dev/null |
    openssl x509 | cat - authority.crt >"$work/trusted.crt"
check "a TLS server uses both keys" serves
check "handshakes go on while each node is killed once" steady_outlives serves_both
steady_say "Java TLS server, an RSA and a P-256 handshake each"
check "handshakes wait while both nodes are gone, and go on" steady_outlives_both serves_both
steady_say "Java TLS server, both nodes gone"
check "with the line in java.security, keytool needs no provider" needs_no_provider_option
check "destroying an alias says that its private key stays" prints 'private key stays.*destroy (own/)?6563' quadhsm key destroy ec --yes
guide_close
finish
