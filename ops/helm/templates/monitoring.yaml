{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- $monitoring := .Values.monitoring | default dict }}
{{- if and $monitoring.enabled (not .Values.init) }}
{{- $scheme := ternary "http" "https" (empty (include "hasTls" .)) }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {name: {{ .Release.Name }}, labels: {{ $monitoring.labels | default dict | toJson }}}
spec:
  selector: {matchLabels: {creto: {{ .Release.Name }}}}
  endpoints:
    - port: {{ $scheme }}
      scheme: {{ $scheme }}
      interval: 30s
      relabelings: # the rules ask for this job; the name of a pod outlasts its address
        - {action: replace, targetLabel: job, replacement: creto}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
      {{- with $monitoring.tokenSecret }}
      authorization: {credentials: {name: {{ . }}, key: token}}
      {{- end }}
      {{- with $monitoring.tlsConfig }}
      tlsConfig: {{ toJson . }}
      {{- end }}
{{- end }}
{{- if and $monitoring.rules (not .Values.init) }}
{{- $rules := fromYaml $monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: {{ .Release.Name }}, labels: {{ $monitoring.labels | default dict | toJson }}}
spec:
  groups: {{ required "give --set-file monitoring.rules=FILE, a file with groups of rules" $rules.groups | toJson }}
{{- end }}
