#!/bin/bash
# The reseal of doc/guides/helm.md, without Kubernetes. Each pod is a process with the configuration that Helm renders, and
# its volumes and the Secret are folders. run-guide.sh shows the restore in real pods. Ends with "N passed, N failed".
# shellcheck disable=SC2317 # check and the guide call the functions
set -u
# shellcheck source=scripts/packaging/conda.sh
. "$(dirname "$0")/../../scripts/packaging/conda.sh"
conda_environment helm linux-64 kubernetes-helm=4
# shellcheck source=tests/lib/cluster.sh
. "$(dirname "$0")/../lib/cluster.sh"
# shellcheck source=tests/lib/guide.sh
. "$(dirname "$0")/../lib/guide.sh"
[ "$(uname -m)" = x86_64 ] || skip "the program of Helm is for x86-64"
cd "$work" || exit 1
pods=(hsm-0 hsm-1 hsm-2)
node_role=([hsm-0]=hsm [hsm-1]=hsm [hsm-2]=witness)
QUADHSM_CONFIG=$work/owner/admin/client.yaml
so_password=owner/officer.password

# ---- in place of Kubernetes

pod_run() { ROLE=${node_role[$1]} node_start "$1"; } # POD

pod_start() { # POD
    mkdir -p "$1/secrets" "claims/data-$1" "claims/state-$1" && cp secret/founding.yaml "$1/secrets" &&
        cp "secret/$1.join" "$1/secrets/join" || return 1
    [ "${node_role[$1]}" = witness ] || cp "secret/$1.unlock" "$1/secrets/unlock" || return 1
    sed -n '/^  node\.yaml: |/,/^---/s/^    //p' release.yaml | sed -E "
        s/\\$\\{POD}/$1/g; s/ROLE_.*/ROLE}/; s/\\$\\{REGION_.*/main/
        s/hsm-([0-9])\\.hsm\\.[a-z.]+/$net.1\\1/; s/ \"0\\.0\\.0\\.0/ \"$net.1${1#hsm-}/
        s| /run/secrets/quadhsm| $work/$1/secrets|; s| /run/quadhsm| $work/$1|
        s| /var/lib/quadhsm-state| $work/claims/state-$1|; s| /var/lib/quadhsm| $work/claims/data-$1|" >"$1.yaml"
    pod_run "$1"
}

each_pod() { # COMMAND...
    local pod

    for pod in "${pods[@]}"; do
        "$@" "$pod" || return 1
    done
}

helm() { # install|uninstall ARGUMENT...
    [ "$1" = install ] || { each_pod node_stop && rm -r "${pods[@]}"; return; }
    HOME=$work KUBECONFIG=/dev/null "$conda/helm/bin/helm" template "${@:2}" >release.yaml && each_pod pod_start
}

kubectl() { # ARGUMENT...
    case $* in
    'create secret generic hsm-nodes --from-file '*) mkdir secret && cp "$6"/* secret ;;
    'delete secret hsm-nodes') rm -r secret ;;
    'delete pvc --selector '*) rm -r claims ;;
    *) return 1 ;;
    esac
}

restore_offline() {
    ROLE=hsm "$quadhsm" backup restore new/resealed.qhbackup --recovery /dev/stdin --yes --config hsm-0.yaml \
        --daemon "$bin/quadhsmd" <new/recovery.txt
}

joins() { # POD [OPTION]
    officer cluster token "${@:2}" | node_control join "$1" --token-file -
}

# ---- the first installation

guide_open doc/guides/helm.md 'Replace the master key'
guide_place='Replace the master key'
guide_value=([packaging/chart]=$top_srcdir/packaging/chart)
echo 'image: quadhsm' >values.yaml
run "$quadhsm" cluster prepare --cluster prod --admin ops --nodes hsm-0,hsm-1 --witness hsm-2 --endpoint "$net.10:7600" --out owner
run kubectl create secret generic hsm-nodes --from-file owner/nodes
run helm install hsm "$top_srcdir/packaging/chart" --values values.yaml --set found=true
run each_pod wait_for 60 node_is_ready
node_control show-admin hsm-0 >owner/admin/client.crt
node_control show-admin hsm-0 --ca >owner/admin/ca.crt
run partition_make apps
run key generate --type ec:P-256 --label first
run key sign first --in values.yaml --out signature
run officer backup secret --out recovery.txt

# ---- the reseal

check "the cluster is frozen" guide officer 'quadhsm cluster freeze'
run guide "$quadhsm" 'backup create'
check "the last backup is resealed" guide "$quadhsm" 'backup reseal' --yes
run guide "$quadhsm" 'cluster prepare'
for words in 'helm uninstall' 'delete pvc' 'delete secret' 'create secret' 'helm install' 'cp new'; do
    run guide_in eval "$words" # The nodes must be children of this shell.
done
check "the nodes have new unlock keys" not cmp owner/nodes/hsm-0.unlock hsm-0/secrets/unlock
check "the first one waits" soon node_is hsm-0 uninitialized
run each_pod node_stop
check "the backup is restored on its volumes" prints 'begins frozen' restore_offline
run each_pod pod_run
run wait_for 30 node_is_ready hsm-0
run soon node_leads hsm-0
so_password=new/so-password
check "the second node joins" joins hsm-1
check "the witness joins" joins hsm-2 --witness
run each_pod wait_for 30 node_is_ready
check "the freeze is lifted" guide officer 'freeze --off'
check "the key is the same" key verify first --in values.yaml --signature signature
check "a new one is made" key generate --type aes:256 --label second
guide_close
finish
