#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# The commands of docs/guides/kubernetes.md against the API server and controllers of Kubernetes, under the Pod Security
# level `restricted`. Pods are created and admitted. No kubelet runs them: member.sh runs their commands.
cd "${CRETO_ROOT:?}" || exit
if [ -z "${OPS_UNSHARED:-}" ]; then
    [ -x .deps/kubernetes/bin/kube-apiserver ] || micromamba create --yes --quiet --prefix "$PWD/.deps/kubernetes" \
        --override-channels --channel conda-forge kubernetes-{server,client}=1.34 etcd || exit
    # With an empty environment and a network of its own, the test cannot reach a cluster of the user.
    exec env -i OPS_UNSHARED=1 PATH="$PWD/.deps/kubernetes/bin:$PWD/.deps/ops/bin:$CRETO_BIN_DIR:$PATH" \
        CRETO_ROOT="$PWD" CRETO_BIN_DIR="$CRETO_BIN_DIR" \
        unshare --net --pid --fork --kill-child --mount-proc tests/ops/kubernetes.sh
fi
. tests/e2e/lib.sh
. tests/ops/pod.bash
export HOME=$home KUBECONFIG=$home/kubeconfig
guide_values | sed 's/^  enabled: true/  enabled: false/' >"$home/member.yaml" # without the Prometheus Operator
git archive --prefix=released/ 01a3bd4 ops/helm | tar -xC "$home" # 0.4.0
cd "$home" && cp -r "$CRETO_ROOT/ops" . && ip link set lo up || exit

# ---- the cluster ----
serve() { # serve PROGRAM OPTION...
    mkdir "node-$1"
    "$@" &>"node-$1/node.log" &
    started+=($!)
}
api() { curl -sf --cacert tls/apiserver.crt -H 'Authorization: Bearer test' "https://127.0.0.1:6443$1" "${@:2}"; }
find_object() { api "/api/v1/namespaces/default/$1" | jq -cer "$2" | grep .; } # find_object PATH FILTER
has_object() { find_object "$1" "${2:-.} // empty" >/dev/null; }
set_status() { # set_status PATH JSON: as a kubelet or a cloud would
    wait_until 150 api "/api/v1/namespaces/default/$1/status" -o /dev/null -X PATCH \
        -H 'Content-Type: application/merge-patch+json' -d "{\"status\": $2}"
}
finish_job() {
    local pods="pods?labelSelector=job-name=$1&fieldSelector=status.phase=Pending"
    wait_until 150 has_object "$pods" '.items[0]' &&
        set_status "pods/$(find_object "$pods" '.items[0].metadata.name')" '{"phase": "Succeeded"}'
}

openssl ecparam -name prime256v1 -genkey -noout -out accounts.key
echo test,admin,1,system:masters >tokens.csv
cat >kubeconfig <<END
apiVersion: v1
kind: Config
clusters: [{name: test, cluster: {server: 'https://127.0.0.1:6443', certificate-authority: tls/apiserver.crt}}]
users: [{name: test, user: {token: test}}]
contexts: [{name: test, context: {cluster: test, user: test, namespace: default}}]
current-context: test
END
serve etcd --data-dir etcd --{listen,advertise}-client-urls=http://127.0.0.1:2379
serve kube-apiserver --etcd-servers http://127.0.0.1:2379 --{bind,advertise}-address=127.0.0.1 --cert-dir tls \
    --endpoint-reconciler-type none --token-auth-file tokens.csv --service-cluster-ip-range 192.0.2.0/24 \
    --service-account-{,signing-}key-file=accounts.key --service-account-issuer https://127.0.0.1:6443
must 'the API server is ready' wait_until 150 eval 'sleep 1; api /readyz -o /dev/null'
serve kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
    --root-ca-file tls/apiserver.crt \
    --controllers statefulset,deployment,replicaset,job,serviceaccount,root-ca-cert-publisher,resourcequota
must 'the controllers run' wait_until 150 eval 'sleep 1; has_object serviceaccounts/default'
must 'the namespace is restricted' works kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
check 'so it refuses an ordinary pod' fails_with 1 'violates PodSecurity' kubectl run plain --image none
must 'it has a quota' works kubectl create quota member --hard requests.cpu=100,requests.memory=100Gi
must 'which is in force' wait_until 150 has_object resourcequotas/member .status.used

make_genesis() { # make_genesis ACCOUNTS [VALIDATORS]
    rm -f genesis.json
    works creto genesis new genesis.json --chain test --validator bank/validator.json &&
        grow_genesis genesis.json "$@" && works creto genesis id genesis.json
}
creto init --home bank --name bank --address bank.example:7000 >/dev/null

# ---- joining ----
creto key new owner.key >/dev/null && creto key show owner.key --json >owner.json
eval "$(guide_commands Joining | sed -n '/^helm install/,/[^\\]$/p')" >/dev/null &
installing=$! started+=($!)
must 'the pod that makes the keys is admitted' finish_job init-creto-0
set_status persistentvolumeclaims/keys-creto-0 '{"phase": "Bound"}'
set_status services/creto-p2p '{"loadBalancer": {"ingress": [{"hostname": "bank6.example"}]}}'
must 'and the installation ends' wait $installing
eval "$(guide_commands Joining | grep '^up()' | sed 's/network=network/genesis=genesis/')"

# ---- the genesis as a value, and an upgrade from 0.4.0 ----
must 'a small genesis' make_genesis 1
must 'the chart of 0.4.0 takes it' \
    works helm upgrade creto released/ops/helm -f member.yaml --set-file genesis=genesis.json
must 'the pod of the node is admitted' wait_until 150 has_object pods/creto-0
check 'an upgrade with the stored values' works helm upgrade creto ops/helm --reuse-values
must 'a genesis that Helm can just store' make_genesis 115
check 'is taken as a value' works up
check 'and arrives' cmp genesis.json <(find_object configmaps/creto '.binaryData["genesis.json"]' | base64 -d)
must 'a slightly larger genesis' make_genesis 118
check 'was too large for 0.4.0' fails_with 1 '1048576 bytes' \
    helm upgrade creto released/ops/helm -f member.yaml --set-file genesis=genesis.json
check 'and is refused with the way out' fails_with 1 'use genesisVolume' up
check 'but not without a release' works helm template creto ops/helm --set-file genesis=genesis.json

# ---- the largest genesis ----
must 'a genesis with all accounts and validators' make_genesis 1024 128
check 'is refused as a value' fails_with 1 'use genesisVolume' up
must 'and is taken by the commands of the guide' works bash -ec "$(guide_commands 'A large genesis')"
eval "$(guide_commands 'A large genesis' | grep '^up()')"
checks_id="any(.spec.initContainers[]?; .args[-1] == \"$(creto genesis id genesis.json)\")"
is_admitted() { wait_until 150 has_object "pods?labelSelector=$1" "any(.items[]; $checks_id)"; }
kubectl delete pod creto-0 --ignore-not-found >/dev/null # a rolling update waits for a pod that is not ready
check 'the node is admitted, and checks the id' is_admitted creto=creto
join_parts() {
    local name
    for name in $(find_object pods/creto-0 '.spec.volumes[].projected.sources[]?.configMap.name'); do
        api "/api/v1/namespaces/default/configmaps/$name" | jq -j '.data[]'
    done
}
check 'its volume has the genesis' cmp genesis.json <(join_parts)
check 'the gateway is admitted' is_admitted creto-gateway=creto
kubectl create job backup --from cronjob/backup-creto >/dev/null
check 'a backup, too' is_admitted job-name=backup
up --set 'task={repair,--apply}' >/dev/null &
upgrading=$! started+=($!)
must 'and a task' is_admitted job-name=task-creto
check 'for which the node stops' wait_until 150 has_object 'pods?fieldSelector=metadata.name=creto-0' '(.items == [])'
finish_job task-creto
check 'Helm waits for the task' wait $upgrading
check 'the shell is admitted' eval 'works up --set shell=true && has_object pods/shell-creto'
check 'the genesis can be in a claim' works up --set genesisVolume.source.persistentVolumeClaim.claimName=shared
check 'which the node mounts' wait_until 150 has_object pods/creto-0 \
    'any(.spec.volumes[]; .persistentVolumeClaim.claimName == "shared")'
check 'the release is removed' works helm uninstall creto
check 'but not its keys' has_object persistentvolumeclaims/keys-creto-0 '(.metadata.deletionTimestamp == null)'
