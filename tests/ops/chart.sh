#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# What the chart renders: releases of 0.3.0 can upgrade, objects find each other, and unsafe values are refused.
. "$(dirname "$0")/../e2e/lib.sh"
cd "${CRETO_ROOT:?}" || exit
. tests/ops/pod.bash
PATH=$PWD/.deps/ops/bin:$PATH
has() { equal "$(object "$1" "$2" "$3")" "$4"; } # has KIND NAME FILTER VALUE
pod=.spec.template.spec

# ---- upgrades ----
must 'the defaults are rendered' render --set genesis=text
claim() { # claim NAME SIZE
    printf '{"apiVersion":"v1","kind":"PersistentVolumeClaim","metadata":{"name":"%s"},' "$1"
    printf '"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"%s"}}}}' "$2"
}
check 'what a StatefulSet cannot change is as in 0.3.0' \
    has StatefulSet creto '.spec | [.serviceName, .podManagementPolicy, .selector, .volumeClaimTemplates]' \
    "[\"creto\",\"Parallel\",{\"matchLabels\":{\"creto\":\"creto\"}},[$(claim data 64Gi),$(claim keys 1Gi)]]"
check 'so are the objects' equal "$(jq -r '"\(.kind)/\(.metadata.name)"' <<<"$chart" | sort | xargs)" \
    'ConfigMap/creto PodDisruptionBudget/creto Service/creto StatefulSet/creto'
ids="$pod.securityContext | [.runAsUser, .runAsGroup, .fsGroup]"
check 'and the owner of the files' has StatefulSet creto "$ids" '[10001,10001,10001]'
check 'a start may take a day' has StatefulSet creto \
    "$pod.containers[0].startupProbe | .periodSeconds * .failureThreshold" 86400
check 'a pod waits until it may stop, and then has time to do so' has StatefulSet creto \
    "$pod | [.containers[0].lifecycle.preStop.exec.command[1, -1], .terminationGracePeriodSeconds]" \
    '["may-stop","120s",240]'
# With --reuse-values, the values of the installed chart take the place of the defaults.
cp -r ops/helm "$home/reused"
cat >"$home/reused/values.yaml" <<'END'
{image: 'localhost/creto:latest', catImage: 'docker.io/library/busybox:1.37', validators: 4, init: false, genesis: '',
 config: {}, storageClass: '', storage: {keys: 1Gi, data: 64Gi}, resources: {requests: {cpu: '1', memory: 1Gi}}}
END
for value in init=true genesis=text 'genesis=text,task={guard,show}'; do
    check "the values of 0.3.0 alone give the same with $value" \
        equal "$(helm template creto "$home/reused" --set "$value")" "$(helm template creto ops/helm --set "$value")"
done

# ---- values ----
echo 'config: {mempool.bytes: 67108864, p2p.gso: false, p2p.peer.bank-b: "b:1"}' >"$home/values.yaml"
render --set genesis=text --values "$home/values.yaml" --set config.log.level=debug,user=auto,group=auto
check 'the configuration is passed as it was written' has StatefulSet creto "$pod.containers[0].args | join(\" \")" \
    'start --set log.level=debug --set mempool.bytes=67108864 --set p2p.gso=false --set p2p.peer.bank-b=b:1'
check 'no peer is in the environment' has StatefulSet creto \
    "[$pod.containers[0].env[].name | select(test(\"PEER\"))]" '[]'
check 'the cluster can assign the ids' has StatefulSet creto "$ids" '[null,null,null]'
budget='[.. | select(.name? == "CRETO_STORAGE_MEMORY_BYTES").value] | unique | join(" ") | "[\(.)]"'
while read -r value expected; do
    render --set "genesis=text,$value"
    check "the budget for pages with $value" has StatefulSet creto "$budget" "[$expected]"
done <<'END'
validators=4 256MiB
resources.requests.memory=1.5G 357MiB
resources.requests.memory=8589934592 2048MiB
resources.requests.memory=32Mi 16MiB
config.storage.memory_bytes=1GiB 1GiB
resources.limits.memory=2Gi
resources=null
END
render --set 'genesis=text,task={guard,show},taskNode=2'
check 'a task of a trial names its node' has Job task-creto \
    "[$pod.volumes[].persistentVolumeClaim.claimName // empty]" '["keys-creto-2","data-creto-2"]'

guide_values >"$home/guide.yaml"
guide=(--values "$home/guide.yaml" --set genesis=text)
member=("${guide[@]}" --set monitoring.enabled=false)
for value in init=true shell=true 'task={repair}' member.standby=true; do
    check "the values of the guide pass the linter with $value" \
        works helm lint --strict --quiet ops/helm "${guide[@]}" --set "$value"
    check 'and the schemas' render "${member[@]}" --set "$value,seLinuxLevel=s0:c1"
    check 'each container has the requests that a ResourceQuota demands' equal "$(jq -r '.. |
        (.initContainers?, .containers?)[]? |
        select(.resources.requests | .cpu and .memory | not).name' <<<"$chart")" ''
    check 'all pods have one level of SELinux' equal "$(jq -r '.. | select(.containers?) |
        .securityContext.seLinuxOptions.level' <<<"$chart" | sort -u)" s0:c1
done
check 'a standby is ready without votes' has StatefulSet creto \
    "$pod.containers[0].readinessProbe.httpGet.path" /startupz

render "${member[@]}" --set member.address=bank6.example:30700,p2p.type=NodePort,api.http3=true,nodeSelector.disk=fast
check 'a member has one node' has StatefulSet creto .spec.replicas 1
check 'on the machines of the values' has StatefulSet creto $pod.nodeSelector '{"disk":"fast"}'
check 'its address leads to its UDP port, also before it is ready' has Service creto-p2p \
    '.spec | [.selector.creto, .publishNotReadyAddresses, (.ports[] | .protocol, .port, .nodePort, .targetPort)]' \
    '["creto",true,"UDP",30700,30700,7000]'
check 'only the port with TLS is public' has Service creto-api \
    '[.spec.ports[] | .port, .protocol]' '[7443,null,7443,"UDP"]'
check 'the signer is a sidecar' has StatefulSet creto "$pod.initContainers[0].restartPolicy" Always
check 'its claims outlast the release' equal "$(jq -r 'select(.metadata.annotations["helm.sh/resource-policy"] ==
    "keep").metadata.name' <<<"$chart" | sort | xargs)" \
    'data-creto-0 journal-creto-gateway keys-creto-0 signer-creto-0'
machine='.. | .matchLabels?["statefulset.kubernetes.io/pod-name"] // empty'
check 'a backup runs on the machine of the node' has CronJob backup-creto \
    ".spec.jobTemplate$pod.affinity.podAffinity | $machine" creto-0
check 'without relabelling its data' has CronJob backup-creto \
    '.. | select(.claimName? == "data-creto-0").readOnly' true
check 'with a budget by its own request' has CronJob backup-creto "$budget" '[64MiB]'
check 'when it is due' has CronJob backup-creto '.spec.suspend | tostring' false

for value in 'task={repair,--apply}' shell=true; do
    render "${member[@]}" --set "$value"
    check "$value stops the node" has StatefulSet creto .spec.replicas 0
    check 'and the backups' has CronJob backup-creto .spec.suspend true
    check 'it waits until the node has left' equal "$(jq -r 'select(.kind == "Job" or .kind == "Pod") |
        .. | .podAntiAffinity? // empty | '"$machine" <<<"$chart")" creto-0
    check 'Services lead only to the node' equal "$(jq -r 'select(.kind != "Service" and
        any(.. | .labels?.creto?; . == "creto")).kind' <<<"$chart")" StatefulSet
done
check 'the shell has a container for each user' has Pod shell-creto \
    '[.spec.containers[] | .name, .securityContext.runAsUser]' '["node",null,"signer",10002]'
users="$pod | [.initContainers[]?.name, .containers[0].securityContext.runAsUser]"
for command in allow forget remove; do
    render "${member[@]}" --set "task={signer,$command,/var/lib/creto-signer/main}"
    check "signer $command runs as the signer's user, and alone" has Job task-creto "$users" '[10002]'
done
render "${member[@]}" --set 'task={signer,add,/var/lib/creto-signer/main}'
check "signer add runs as the node's user, beside the signer" has Job task-creto "$users" '["signer",null]'

refuses() { # refuses VALUES TEXT
    check "$1 is refused" fails_with 1 "$2" helm template creto ops/helm "${guide[@]}" --set "$1"
}
refuses member.address=bank6.example 'must be the HOST:PORT'
refuses member.name= 'need member.name'
refuses member.url=,tls.secret= 'needs tls.secret and tokens.secret'
refuses member.url=,tokens.secret= 'needs tls.secret and tokens.secret'
refuses member.url=,member.owner=text 'member.owner needs member.url'
refuses config.api.client_ca=ca.crt 'no client certificate'
refuses signer.user=10001 'must differ'
refuses user=root 'above 0'
refuses monitoring.tokenSecret= 'needs monitoring.tokenSecret'
refuses monitoring.rules=alerts.yml 'groups of rules'
refuses gateway.secret= 'needs gateway.secret'
refuses backup.claim= 'needs backup.claim'
refuses 'init=true,task={repair}' 'only one of'
refuses 'signer.enabled=false,task={signer,allow,main,1}' 'needs signer.enabled'
refuses genesisVolume.id=9d02 'must be the 64 digits'
refuses genesisVolume.source.nfs.path=/ 'must be the 64 digits'
refuses "genesisVolume.id=$(printf a%063d 0)" 'leave out --set-file'
printf %01048577d 0 >"$home/large"
for value in genesis files.large; do
    check "too large a value $value is refused" fails_with 1 'use genesisVolume' \
        helm template creto ops/helm --set genesis=text --set-file "$value=$home/large"
done
refuses task=repair 'must be a list'
refuses 'task={repair},taskNode=1' 'number of a node'

# ---- the objects of the Prometheus Operator, which have schemas of their own ----
models=.deps/ops/operator
[ -d $models/node_modules/yaml ] || npm install --prefix $models --no-audit --ignore-scripts --silent \
    @kubernetes-models/prometheus-operator@6.0.0 yaml@2.9.1
chart=$(helm template creto ops/helm "${guide[@]}" --set-file monitoring.rules=ops/prometheus/alerts.yml |
    env -C $models node --input-type=module -e '
        import {text} from "node:stream/consumers";
        import {parseAllDocuments} from "yaml";
        for (const object of parseAllDocuments(await text(process.stdin)).map((d) => d.toJS()).filter(Boolean)) {
            if (object.apiVersion.startsWith("monitoring.")) {
                const name = `@kubernetes-models/prometheus-operator/${object.apiVersion}/${object.kind}`;
                new (await import(name))[object.kind](object).validate();
            }
            console.log(JSON.stringify(object));
        }')
must 'monitor and rules pass their schemas' equal $? 0
check 'the rules are those of the file' has PrometheusRule creto '[.spec.groups[].rules[].alert // empty] | length' \
    "$(grep -c -- '- alert:' ops/prometheus/alerts.yml)"
check 'the monitor has their job, TLS and a token' has ServiceMonitor creto \
    '.spec.endpoints[] | [.relabelings[0].replacement, .scheme, .port, .authorization.credentials.name]' \
    '["creto","https","https","creto-prometheus"]'
check 'it finds one Service, with that port' equal "$(jq -c --argjson labels "$(object ServiceMonitor creto \
    .spec.selector.matchLabels)" 'select(.kind == "Service" and .metadata.labels == $labels).spec.ports[] |
    select(.name == "https").port' <<<"$chart")" 7443
