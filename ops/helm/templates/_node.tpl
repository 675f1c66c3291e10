{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* What the node has in common with the jobs that work on its volumes. */}}

{{/* Helm reads every number of a file as a float, and prints a large one with an exponent. JSON does not. */}}
{{- define "text" -}}
{{ if kindIs "float64" . }}{{ toJson . }}{{ else }}{{ . }}{{ end }}
{{- end }}

{{/* The value `config` as a map of texts. `--set config.log.level=debug` gives it nested maps. */}}
{{- define "config" -}}
{{- include "flatten" (list "" (.Values.config | default dict)) }}
{{- end }}
{{- define "flatten" -}}
{{- range $key, $value := last . }}
{{- if kindIs "map" $value }}
{{- include "flatten" (list (print (first $) $key ".") $value) }}
{{- else if not (kindIs "invalid" $value) }}
{{ print (first $) $key | toJson }}: {{ include "text" $value | toJson }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The budget for pages in a container with these resources. Creto sees a limit, but not a request, and would take a
quarter of the whole machine. So without a limit the budget is a quarter of the request.
*/}}
{{- define "budget" -}}
{{- $request := include "text" ((.requests).memory | default "") }}
{{- $number := regexFind "^[0-9.]+([eE][+]?[0-9]+)?" $request }}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12
                   "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- $unit := get $units (trimPrefix $number $request) }}
{{- if and $number $unit (not (.limits).memory) }}
{{- divf (mulf $number $unit) 4 1048576 | int64 | max 16 | min 1048576 }}MiB
{{- end }}
{{- end }}

{{/*
Only `start` takes --set, so the other commands get the configuration from the environment. Arguments: the root, and
the resources of the container.
*/}}
{{- define "env" -}}
{{- $budget := include "budget" (last . | default dict) }}
{{- with first . }}
{{- $all := dict "node.genesis" (include "genesisPath" .) "storage.path" "/data/creto"
                 "api.listen" "0.0.0.0:7080" "p2p.listen" "0.0.0.0:7000" }}
{{- if $budget }}{{ $_ := set $all "storage.memory_bytes" $budget }}{{ end }}
{{- if include "hasTls" . }}
{{- $all = mergeOverwrite $all (dict "api.listen" "127.0.0.1:7080" "api.tls" "0.0.0.0:7443") }}
{{- end }}
{{- if (.Values.tls).secret }}
{{- $all = mergeOverwrite $all (dict "api.certificate" "/etc/creto-tls/tls.crt" "api.key" "/etc/creto-tls/tls.key") }}
{{- end }}
{{- if (.Values.tokens).secret }}{{ $_ := set $all "api.tokens" "/etc/creto-tokens/tokens" }}{{ end -}}
env:
  {{- range $key, $value := mergeOverwrite $all (include "config" . | fromYaml) }}
  {{- if not (hasPrefix "p2p.peer." $key) }}
  - {name: CRETO_{{ $key | upper | replace "." "_" }}, value: {{ toJson $value }}}
  {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The volumes of a node, except keys and data. 288 is the mode 0440. */}}
{{- define "volumes" -}}
{{ include "genesisVolumes" . }}
{{- with (.Values.tls).secret }}
- {name: tls, secret: {secretName: {{ . }}, defaultMode: 288}}
{{- end }}
{{- with (.Values.tokens).secret }}
- {name: tokens, secret: {secretName: {{ . }}, defaultMode: 288}}
{{- end }}
{{- if (.Values.signer).enabled }}
- {name: signer, persistentVolumeClaim: {claimName: signer-{{ .Release.Name }}-0}}
{{- end }}
{{- end }}

{{/* Keys and data of the pod with this name. */}}
{{- define "claimsOf" -}}
- {name: keys, persistentVolumeClaim: {claimName: keys-{{ . }}}}
- {name: data, persistentVolumeClaim: {claimName: data-{{ . }}}}
{{- end }}

{{- define "mounts" -}}
- {name: keys, mountPath: /var/lib/creto}
- {name: data, mountPath: /data}
{{ include "genesisMounts" . }}
{{- if (.Values.tls).secret }}
- {name: tls, mountPath: /etc/creto-tls, readOnly: true}
{{- end }}
{{- if (.Values.tokens).secret }}
- {name: tokens, mountPath: /etc/creto-tokens, readOnly: true}
{{- end }}
{{- if (.Values.signer).enabled }}
{{- /* The group may write the root of a volume, so the node could otherwise move the signer's folder away. */}}
- {name: signer, mountPath: /var/lib/creto-signer, readOnly: true}
{{- end }}
{{- end }}

{{- define "asSigner" -}}
{{- $user := dict "runAsUser" (include "id" (list "signer.user" .Values.signer.user) | int64) -}}
securityContext: {{ include "confined" . | fromYaml | merge $user | toJson }}
volumeMounts: [{name: signer, mountPath: /var/lib/creto-signer}]
{{- end }}

{{/* A sidecar starts before the node and stops after it, and does not keep a Job from ending. */}}
{{- define "signer" -}}
{{- if (.Values.signer).enabled -}}
- name: signer
  image: {{ .Values.image }}
  restartPolicy: Always
  args: [signer, start, /var/lib/creto-signer/main]
  resources: {{ toJson .Values.signer.resources }}
  {{- include "asSigner" . | nindent 2 }}
{{- end }}
{{- end }}

{{/* It runs before each start, and changes nothing when the node has joined with this file. */}}
{{- define "join" -}}
{{- if .Values.network }}
- name: join
  image: {{ .Values.image }}
  args: [join, /etc/creto/network.json, --fingerprint, {{ quote .Values.fingerprint }}]
  {{- include "env" (list . .Values.resources) | nindent 2 }}
  resources: {{ toJson .Values.resources }}
  securityContext: {{ include "confined" . }}
  volumeMounts: {{- include "mounts" . | nindent 4 }}
{{- end }}
{{- end }}
