{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/*
A pod on the volumes of a stopped node. While the node still stops, the affinity keeps this pod from its
machine, and ReadWriteOnce from its volumes. It does not have the label by which Services find the nodes.
*/}}
{{- define "stoppedPod" -}}
{{- $pod := printf "%s-%d" .Release.Name (int .Values.taskNode) -}}
{{ include "pod" . }}
restartPolicy: Never
affinity:
  podAntiAffinity: {{- include "machineOf" $pod | nindent 4 }}
volumes: {{- include "volumes" . | nindent 2 }}
  {{- include "claimsOf" $pod | nindent 2 }}
  {{- with (.Values.backup).claim }}
  - {name: backup, persistentVolumeClaim: {claimName: {{ . }}}}
  {{- end }}
{{- end }}

{{- define "asStoppedNode" -}}
securityContext: {{ include "confined" . }}
volumeMounts: {{- include "mounts" . | nindent 2 }}
  {{- if (.Values.backup).claim }}
  - {name: backup, mountPath: /backup}
  {{- end }}
{{- end }}

{{- if .Values.task }}
{{- if not (kindIs "slice" .Values.task) }}
{{- fail "task must be a list, such as --set 'task={guard,show}'" }}
{{- end }}
{{- /* These work in the folder of a stopped signer, as its user. */}}
{{- $isOfSigner := regexMatch "^signer (allow|forget|remove) " (join " " .Values.task) }}
{{- if and $isOfSigner (not (.Values.signer).enabled) }}
{{- fail "this task needs signer.enabled" }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: task-{{ .Release.Name }}
  # As a hook it runs after the node is told to stop, Helm waits for it, and a rollback does not repeat it.
  annotations: {helm.sh/hook: 'post-install,post-upgrade', helm.sh/hook-delete-policy: before-hook-creation}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    spec: {{- include "stoppedPod" . | nindent 6 }}
      {{- if not $isOfSigner }}
      {{- include "initContainers" (list . .Values.resources (include "signer" .)) | nindent 6 }}
      {{- end }}
      containers:
        - name: creto
          image: {{ .Values.image }}
          args:
            {{- range .Values.task }}
            - {{ include "text" . | quote }}
            {{- end }}
          {{- include "env" (list . .Values.resources) | nindent 10 }}
          resources: {{ toJson .Values.resources }}
          {{- include (ternary "asSigner" "asStoppedNode" $isOfSigner) . | nindent 10 }}
{{- end }}

{{- if .Values.shell }}
---
apiVersion: v1
kind: Pod
metadata: {name: shell-{{ .Release.Name }}}
spec: {{- include "stoppedPod" . | nindent 2 }}
  terminationGracePeriodSeconds: 1 # as process 1, sleep ignores SIGTERM
  containers:
    - name: node
      image: {{ .Values.catImage }}
      command: [sleep, 365d]
      resources: {{ toJson .Values.resources }}
      {{- include "asStoppedNode" . | nindent 6 }}
    {{- if (.Values.signer).enabled }}
    - name: signer
      image: {{ .Values.catImage }}
      command: [sleep, 365d]
      resources: {{ toJson .Values.signer.resources }}
      {{- include "asSigner" . | nindent 6 }}
    {{- end }}
{{- end }}
