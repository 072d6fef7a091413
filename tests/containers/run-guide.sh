#!/bin/bash
# doc/guides/helm.md on Kubernetes: a pair is installed and backed up, loses one volume, and then all of them.
# Ends with "N passed, N failed".
set -u
# shellcheck source=tests/containers/release.sh
. "$(dirname "$0")/release.sh"

claims_delete() { # POD...
    kubectl delete pvc --wait=false "${@/#/data-}" "${more_claims[@]}" && kubectl delete pod "$@"
}

waits() { # POD
    prints uninitialized in_pod "$1" node status && fails_with 1 '' in_pod "$1" node status --ready
}

# A founder that could found would do so within a few seconds.
keep_waiting() { # POD...
    local pod

    for pod in "$@"; do
        wait_for 60 waits "$pod" || return
    done
    sleep 15
    for pod in "$@"; do
        waits "$pod" || return
    done
    are_ready $((pod_count - $#)) "$nodes"
}

is_in_dns() { # POD
    kubectl exec --namespace shop encrypter -- getent hosts "$1.hsm.default.svc.cluster.local" |
        grep -wF "$(pod_field "$1" .status.podIP)"
}

has_first_authority() { # POD
    in_pod "$1" node show-admin --ca | cmp - owner/admin/ca.crt
}

guide_open doc/guides/helm.md Prepare 'Install on Kubernetes' 'Fit the platform' 'Connect an application' 'Back up' 'Replace a lost volume' Restore
kubernetes_start a b c
guide_text commonLabels >values.yaml
release_install 3
check "the nodes have another user id" prints '^3$' pgrep --count --uid 1000680000 --exact quadhsmd
check "the witness sees no unlock key" fails_with 1 'No such file' in_pod hsm-2 backup verify /run/secrets/quadhsm/unlock
applications_start

run guide officer 'backup secret'
run guide officer 'enroll backup'
run guide owner 'secret generic hsm-backup'
echo '{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"}, "spec": {"storageClassName": "shared",
    "volumeName": "shared-any-1", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}' >claim.json
run kubectl apply --filename claim.json
guide_text backup: >>values.yaml
run upgrade
run guide owner 'create job'
check "the job makes a backup" guide owner 'wait job'
check "its log names the file" prints 'prod-.*\.qhbackup' guide owner 'logs job'
run helm upgrade hsm "$top_srcdir/packaging/chart" --values values.yaml --set 'backup.schedule=* * * * *'
check "the schedule makes one too" wait_for 90 prints '^hsm-backup-.* Complete ' kubectl get jobs
run upgrade

more_claims=()
run claims_delete hsm-1
check "a pod without its volume stays unready" keep_waiting hsm-1
for pod in hsm-0 hsm-2; do
    check_refused "the budget protects $pod" 1 'disruption budget' evict "$pod"
done
check "the guide's command lets the pod join" guide officer 'node replace'
check "all nodes are ready again" wait_for 60 all_are_ready
check "no call has failed" no_call_failed

# This owner has forgotten to remove found.
run helm upgrade hsm "$top_srcdir/packaging/chart" --values values.yaml --set found=true --wait
more_claims=(state-hsm-0)
run claims_delete hsm-0
check "even with found, the founder without its volumes makes no second cluster" keep_waiting hsm-0
run forward_to hsm-1
check "the same command mends it" guide officer 'node replace' hsm-1=hsm-0
check "it is ready" wait_for 60 all_are_ready
check "it is in the first cluster" has_first_authority hsm-0
run upgrade
check "no call has failed" no_call_failed

more_claims=(state-hsm-{0,1,2})
run claims_delete hsm-{0,1,2}
check "without any volume, all pods wait" keep_waiting hsm-{0,1,2}
# Only a day's last copy stays, so the scheduled job has removed the first one.
backups=(volumes/shared-any-1/prod-*.qhbackup)
guide_text offline: FILE="${backups[-1]##*/}" >restore.yaml
run guide owner '-f restore.yaml'
run guide owner 'wait pod/hsm-offline'
check "the backup is restored" guide owner 'kubectl attach'
check "the command has succeeded" soon prints Succeeded pod_field hsm-offline .status.phase
run guide owner '--values values.yaml'
check "the restored node is ready" wait_for 60 are_ready 1 "$nodes"
run wait_for 60 is_in_dns hsm-0
run forward_to hsm-0
run wait_for 60 waits hsm-1
run wait_for 60 waits hsm-2
check "the second node joins" guide officer 'cluster token |'
check "the witness joins" guide officer 'cluster token --witness'
check "all nodes are ready" wait_for 60 all_are_ready
check "both applications continue with their keys" calls_work
check "they had failed meanwhile" not no_call_failed
check "no further call fails" no_call_failed

guide_close
finish
