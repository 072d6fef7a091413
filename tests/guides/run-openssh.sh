#!/bin/bash
# doc/guides/openssh.md: users' keys, a host's key and a certificate authority's key of the token, with ssh, ssh-agent,
# ssh-keygen and sshd, while each node is killed once.
# shellcheck source=tests/guides/interop.sh
. "$(dirname "$0")/interop.sh"
need ssh ssh-keygen ssh-agent ssh-add sshd
guides_cluster web root
guide_open doc/guides/openssh.md
echo '127.0.0.1 server.example.org' >>/etc/hosts
run useradd --create-home --password '*' --shell /bin/sh alice
mkdir .ssh ~alice/.ssh
printf '%s\n' 'User alice' 'PreferredAuthentications publickey' 'StrictHostKeyChecking yes' >.ssh/config

# The PIN is asked for by a program, as on a desktop.
export SSH_ASKPASS=/usr/local/sbin/askpass SSH_ASKPASS_REQUIRE=force
stand_in askpass <<<"echo \"\$1\" >>$work/asked && cat $PIN_FILE"

# Public keys are read without a PIN.
makes_key() { # LABEL TYPE
    settled guide_with 'label alice' alice "$1" ec:P-256 "$2" && guide_with '>alice.pub' alice "$1" && [ ! -e asked ]
}

makes_authority() {
    settled guide_sh 'label ca' && guide_sh '>ca.pub' && cp ca.pub /etc/ssh/
}

starts_host_agent() {
    stand_in quadhsm-pin <<<'cat /etc/quadhsm.pin' && chmod 700 /usr/local/sbin/quadhsm-pin &&
        guide_start host-agent 'ssh-agent -D' && process_soon host-agent test -S /run/quadhsm-agent.sock &&
        guide_sh SSH_ASKPASS && [ ! -e asked ]
}

start_server() {
    cp host.pub /etc/ssh/ && cat alice.pub rsa.pub >~alice/.ssh/authorized_keys &&
        echo "server.example.org $(cat host.pub)" >.ssh/known_hosts &&
        { guide_text HostKeyAgent && echo 'TrustedUserCAKeys /etc/ssh/ca.pub'; } >/etc/ssh/sshd_config && systemctl restart ssh
}

start_agent() {
    export SSH_AUTH_SOCK=$work/agent.sock
    process_start agent ssh-agent -D -a "$SSH_AUTH_SOCK"
    process_soon agent fails_with 1 'no identities' ssh-add -l
}

agent_loads() {
    guide_sh 'ssh-add -s $MODULE' && prints ' alice ' ssh-add -l && prints ' rsa ' ssh-add -l
}

agent_signs() { # LABEL...
    local label

    for label in "$@"; do
        ssh-add -T "$work/$label.pub" || return 1
    done
}

logs_in() { # WORDS [OLD NEW]...
    prints '^alice$' guide_with "$@" <<<whoami
}

# The client itself loads the module, and asks for the PIN.
logs_in_directly() { # [OLD NEW]...
    rm -f asked
    logs_in 'ssh -I' "$@" && grep web asked
}

logs_in_with() { # FILE [OPTIONS]
    logs_in 'ssh server' ssh "ssh -i $1 -o IdentitiesOnly=yes ${2:-}"
}

# The authority's key signs a user's, with which that user logs in.
authority_signs() { # [OLD NEW]...
    rm -f id_ed25519*
    ssh-keygen -q -t ed25519 -N '' -f id_ed25519 && guide_with '-s ca.pub' "$@" && logs_in_with id_ed25519 '-o IdentityAgent=none'
}

run guide_sh MODULE=
check "a user's key is made and listed, without a PIN" makes_key alice ec:P-256
check "so is an RSA key" makes_key rsa rsa:2048
check "and a host's key" makes_key host ec:P-384
check "an authority's key is made" makes_authority
check "the host's agent gets the PIN from a script" starts_host_agent
run start_server
check "ssh logs in" logs_in_directly
check "ssh logs in with an RSA key" logs_in_directly -I '-o PubkeyAcceptedAlgorithms=rsa-sha2-256,rsa-sha2-512 -I'
check "ssh logs in with a P-256 key" logs_in_directly -I '-o PubkeyAcceptedAlgorithms=ecdsa-sha2-nistp256 -I'
run start_agent
check "the agent loads the module" agent_loads
check "the agent signs" agent_signs rsa alice host ca
check "ssh logs in through the agent" logs_in 'ssh server'
check "ssh logs in with an agent's RSA key" logs_in_with rsa.pub
check "ssh logs in with an agent's P-256 key" logs_in_with alice.pub
check "ssh-keygen certifies a user's key, who logs in" authority_signs
check "ssh-keygen certifies by the agent" authority_signs '-D $MODULE' -U
check "the agent signs while each node is killed once" steady_outlives agent_signs rsa alice
steady_say "ssh-agent, two signatures each"
check "logins go on while each node is killed once" steady_outlives logs_in_with alice.pub
steady_say "logins, with the host's and the user's signature"
check "the agent waits while both nodes are gone, and goes on" steady_outlives_both agent_signs alice
steady_say "ssh-agent, both nodes gone"
rm id_ed25519-cert.pub
check_refused "a key that is not the token's is refused" 255 'Permission denied \(publickey' \
    ssh -i id_ed25519 -o IdentitiesOnly=yes server.example.org true
guide_close
finish
