{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- if not .Values.init }}
{{- $name := .Release.Name }}
{{- $isMember := (.Values.member).name }}
{{- $tls := include "hasTls" . }}
{{- $port := ternary "port: 7443, scheme: HTTPS" "port: 7080" (not (empty $tls)) }}
{{- $stopWait := hasKey .Values "stopWaitSeconds" | ternary .Values.stopWaitSeconds 120 | int }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}}
{{- $isInline := not (.Values.genesisVolume).id }}
binaryData: {{- if not (or $isInline .Values.files) }} {}{{ end }}
  {{- if $isInline }}
  genesis.json: {{ include "genesisText" . |
                   required "give --set-file genesis=FILE or network=FILE, or first --set init=true" | b64enc }}
  {{- end }}
  {{- with .Values.network }}
  network.json: {{ b64enc . }}
  {{- end }}
  {{- range $file, $text := .Values.files }}
  {{ quote $file }}: {{ b64enc $text | quote }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}, labels: {creto: {{ $name }}}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no validator is ready before it has found the others
  selector: {creto: {{ $name }}}
  ports:
    - {name: p2p, port: 7000, protocol: UDP}
    - {{ if $tls }}{name: https, port: 7443}{{ else }}{name: http, port: 7080}{{ end }}
{{- if not $isMember }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {creto: {{ $name }}}}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}}
spec:
  serviceName: {{ $name }}
  replicas: {{ if include "isStopped" . }}0{{ else }}{{ include "nodes" . }}{{ end }}
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector: {matchLabels: {creto: {{ $name }}}}
  template:
    metadata: {labels: {creto: {{ $name }}}}
    spec: {{- include "pod" . | nindent 6 }}
      {{- include "spread" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ add $stopWait 120 }}
      volumes: {{- include "volumes" . | nindent 8 }}
        {{- if $isMember }}{{ include "claimsOf" (print $name "-0") | nindent 8 }}{{ end }}
      {{- include "initContainers" (list . .Values.resources (include "signer" .) (include "join" .)) | nindent 6 }}
      containers:
        - name: creto
          image: {{ .Values.image }}
          args:
            - start
            {{- range $key, $value := include "config" . | fromYaml }}
            - --set
            - {{ print $key "=" $value | quote }}
            {{- end }}
          {{- include "env" (list . .Values.resources) | nindent 10 }}
          # /livez passes as soon as the port is open, so no limit applies to executing a long log.
          startupProbe:
            httpGet: {path: /livez, {{ $port }}}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: {{ div (add (.Values.startupSeconds | default 86400) 4) 5 }}
          livenessProbe: {httpGet: {path: /livez, {{ $port }}}, timeoutSeconds: 5, failureThreshold: 12}
          readinessProbe:
            httpGet: {path: {{ if (.Values.member).standby }}/startupz{{ else }}/readyz{{ end }}, {{ $port }}}
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec: {command: [/usr/bin/creto, may-stop, --home, /var/lib/creto, --wait, {{ $stopWait }}s]}
          resources: {{ toJson .Values.resources }}
          securityContext: {{ include "confined" . }}
          volumeMounts: {{- include "mounts" . | nindent 12 }}
  {{- if not $isMember }}
  # An upgrade cannot change these, so neither can the defaults of `storage`.
  volumeClaimTemplates:
    {{- range $volume, $size := .Values.storage }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: {{ $volume }}}
      spec: {{- include "claim" (list $size $.Values.storageClass) | nindent 8 }}
    {{- end }}
  {{- end }}
{{- end }}
