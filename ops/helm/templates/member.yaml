{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
Arguments: the root, the suffix of the name, the values, the ports. It also leads to a node that is not ready:
such a node needs its peers, and clients read /readyz themselves.
*/}}
{{- define "publicService" -}}
{{- $name := (first .).Release.Name }}
{{- $values := index . 2 | default dict -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ index . 1 }}
  annotations: {{ $values.annotations | default dict | toJson }}
{{- $spec := dict "type" ($values.type | default "LoadBalancer") "publishNotReadyAddresses" true
                  "selector" (dict "creto" $name) "ports" (last .) }}
spec: {{ mergeOverwrite $spec ($values.spec | default dict) | toJson }}
{{- end }}

{{- if (.Values.member).name }}
{{- $pod := print .Release.Name "-0" }}
{{- /* It exists with `init`, too, so that the address is known before the genesis is written. */}}
{{- $port := dict "name" "p2p" "protocol" "UDP" "targetPort" 7000
                  "port" (toString .Values.member.address | splitList ":" | last | atoi) }}
{{- if eq (toString (.Values.p2p).type) "NodePort" }}{{ $_ := set $port "nodePort" $port.port }}{{ end }}
---
{{ include "publicService" (list . "p2p" .Values.p2p (list $port)) }}

{{- if not .Values.init }}
{{- if (.Values.api).type }}
{{- $https := dict "name" "https" "port" 7443 }}
{{- with .Values.member.url }}
{{- $_ := set $https "port" (regexFind ":[0-9]+$" (urlParse .).host | trimPrefix ":" | default "443" | atoi) }}
{{- $_ := set $https "targetPort" 7443 }}
{{- end }}
{{- $ports := list $https }}
{{- if .Values.api.http3 }}{{ $ports = append $ports (merge (dict "name" "http3" "protocol" "UDP") $https) }}{{ end }}
---
{{ include "publicService" (list . "api" .Values.api $ports) }}
{{- end }}
{{- /* Unlike the claim templates of a StatefulSet, these can grow, and exist before the first start. */}}
---
{{ include "keptClaim" (list . (print "keys-" $pod) .Values.storage.keys) }}
---
{{ include "keptClaim" (list . (print "data-" $pod) .Values.storage.data) }}
{{- if (.Values.signer).enabled }}
---
{{ include "keptClaim" (list . (print "signer-" $pod) .Values.signer.storage) }}
{{- end }}
{{- end }}
{{- end }}
