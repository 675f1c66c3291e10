{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* Refuses values that would expose a node, or that cannot work. */}}
{{- $member := .Values.member | default dict }}
{{- $tls := include "hasTls" . }}
{{- $tokens := or $member.url (.Values.tokens).secret }}
{{- $config := include "config" . | fromYaml }}
{{- if and $member.name (not (regexMatch "^.+:[0-9]+$" (toString $member.address))) }}
{{- fail "member.address must be the HOST:PORT that the other validators dial" }}
{{- end }}
{{- if and (not $member.name) (or $member.address (.Values.api).type (.Values.signer).enabled) }}
{{- fail "member.address, api.type and signer.enabled need member.name" }}
{{- end }}
{{- if and (not $member.name) (or $member.url .Values.network) }}
{{- fail "member.url and network need member.name" }}
{{- end }}
{{- if or (and $member.owner (not $member.url)) (and $member.authority (not (and $member.url (.Values.tls).secret))) }}
{{- fail "member.owner needs member.url, and member.authority also needs tls.secret" }}
{{- end }}
{{- if and (.Values.api).type (not (and $tls $tokens)) }}
{{- fail "api.type opens the node to other machines, so it needs tls.secret and tokens.secret, or member.url" }}
{{- end }}
{{- if and $tls (get $config "api.client_ca") }}
{{- fail "api.client_ca would shut out the probes, which have no client certificate; use tokens.secret" }}
{{- end }}
{{- if and (.Values.signer).enabled (eq (int64 .Values.signer.user) (dig "user" 10001 .Values.AsMap | int64)) }}
{{- fail "signer.user must differ from user, or the node can read the key" }}
{{- end }}
{{- if and (.Values.monitoring).enabled $tokens (not .Values.monitoring.tokenSecret) }}
{{- fail "with tokens.secret or member.url, Prometheus needs monitoring.tokenSecret" }}
{{- end }}
{{- if gt (list .Values.init .Values.task .Values.shell | compact | len) 1 }}
{{- fail "give only one of init, task and shell" }}
{{- end }}
{{- if and (include "isStopped" .) (not (has (int .Values.taskNode) (until (include "nodes" . | int)))) }}
{{- fail "taskNode must be the number of a node, from 0 on" }}
{{- end }}

{{- $volume := .Values.genesisVolume | default dict }}
{{- if and (or $volume.id $volume.source) (not (regexMatch "^[0-9a-f]{64}$" (toString $volume.id))) }}
{{- fail "genesisVolume.id must be the 64 digits that 'creto genesis id genesis.json' prints" }}
{{- end }}
{{- if and $volume.id .Values.genesis }}
{{- fail "with genesisVolume, leave out --set-file genesis=FILE; with --reuse-values, add --set genesis=" }}
{{- end }}
{{- if and .Values.network (or .Values.genesis $volume.id) }}
{{- fail "network contains the genesis, so leave out genesis and genesisVolume" }}
{{- end }}
{{- if and .Values.network (not (regexMatch "^[0-9a-f]{64}$" (toString .Values.fingerprint))) }}
{{- fail "with network, set fingerprint to the 64 digits that the other members have confirmed" }}
{{- end }}
{{- if and .Values.network (not (fromJson .Values.network | default dict).genesis) }}
{{- fail "network must be the network.json that 'creto genesis new' writes" }}
{{- end }}
{{- if not .Values.init }}
{{- $genesis := include "genesisText" . | print (.Values.network | default "") }}
{{- $advice := "use genesisVolume, as 'A large genesis' in docs/reference/chart.md shows" }}
{{- /*
Helm's record of a release has the genesis twice, compressed, in 1 MiB. `helm template` makes no record, and its
lookups find nothing.
*/}}
{{- if or (gt (len $genesis) 1048576)
          (and (gt (len $genesis) 620000) (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt")) }}
{{- fail (printf "the genesis has %d bytes, too many for the value genesis; %s" (len $genesis) $advice) }}
{{- end }}
{{- if gt (.Values.files | default dict | values | join "" | print $genesis | len) 1048576 }}
{{- fail (print "genesis and files have more than 1 MiB together; copy files in with shell=true, or " $advice) }}
{{- end }}
{{- end }}
