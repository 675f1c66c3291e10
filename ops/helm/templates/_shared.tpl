{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
`helm upgrade --reuse-values` leaves out the defaults of values that the installed chart did not have. So the
templates read such values as (.Values.a).b, or by dig with the default.
*/}}

{{- define "nodes" -}}
{{ if (.Values.member).name }}1{{ else }}{{ int .Values.validators }}{{ end }}
{{- end }}

{{- define "hasTls" -}}
{{ if or (.Values.member).url (.Values.tls).secret }}true{{ end }}
{{- end }}

{{- define "isStopped" -}}
{{ if or .Values.task .Values.shell }}true{{ end }}
{{- end }}

{{/* What all pods have. */}}
{{- define "pod" -}}
{{- $user := dig "user" 10001 .Values.AsMap }}
{{- $group := dig "group" 10001 .Values.AsMap -}}
automountServiceAccountToken: false
enableServiceLinks: false # a node refuses unknown variables such as CRETO_API_PORT
securityContext:
  {{- if ne (toString $user) "auto" }}
  runAsUser: {{ include "id" (list "user" $user) }}
  {{- end }}
  {{- if ne (toString $group) "auto" }}
  runAsGroup: {{ include "id" (list "group" $group) }}
  fsGroup: {{ include "id" (list "group" $group) }}
  {{- end }}
  runAsNonRoot: true
  fsGroupChangePolicy: OnRootMismatch # a node refuses keys that the group may read
  {{- with .Values.seLinuxLevel }}
  seLinuxOptions: {level: {{ quote . }}}
  {{- end }}
  seccompProfile: {type: RuntimeDefault}
{{- range $key, $value := pick .Values.AsMap "imagePullSecrets" "nodeSelector" "tolerations" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- define "id" -}}
{{- if le (int64 (last .)) 0 }}{{ fail (print (first .) " must be a number above 0") }}{{ end }}
{{- int64 (last .) }}
{{- end }}

{{- define "spread" -}}
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
     labelSelector: {matchLabels: {creto: {{ .Release.Name }}}}}
{{- end }}

{{/* The machine of the pod with this name, as a rule of affinity. */}}
{{- define "machineOf" -}}
requiredDuringSchedulingIgnoredDuringExecution:
  - topologyKey: kubernetes.io/hostname
    labelSelector: {matchLabels: {statefulset.kubernetes.io/pod-name: {{ . }}}}
{{- end }}

{{- define "confined" -}}
{readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
{{- end }}

{{- define "claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ first . }}}}
{{ with last . }}storageClassName: {{ . }}{{ end }}
{{- end }}

{{/* A claim that outlasts the release. Arguments: the root, the name, the size. */}}
{{- define "keptClaim" -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ index . 1 }}
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "claim" (list (last .) (first .).Values.storageClass) | nindent 2 }}
{{- end }}
