{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- define "pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false # a node refuses unknown variables such as CRETO_API_PORT
securityContext:
  runAsUser: 10001
  runAsGroup: 10001
  runAsNonRoot: true
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch # a node refuses keys that the group may read
  seccompProfile: {type: RuntimeDefault}
topologySpreadConstraints:
  - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway,
     labelSelector: {matchLabels: {creto: {{ .Release.Name }}}}}
{{- end }}
{{- define "confined" -}}
{readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
{{- end }}
{{- define "claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ first . }}}}
{{ with last . }}storageClassName: {{ . }}{{ end }}
{{- end }}
