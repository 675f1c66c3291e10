{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- if .Values.init }}
{{- range until (int .Values.validators) }}
{{- $name := printf "%s-%d" $.Release.Name . }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: keys-{{ $name }} # the StatefulSet finds it by this name
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "claim" (list $.Values.storage.keys $.Values.storageClass) | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: init-{{ $name }}}
spec:
  backoffLimit: 0
  template:
    metadata: {labels: {creto: {{ $.Release.Name }}}}
    spec: {{- include "pod" $ | nindent 6 }}
      restartPolicy: Never
      volumes: [{name: keys, persistentVolumeClaim: {claimName: keys-{{ $name }}}}]
      initContainers:
        - name: init
          image: {{ $.Values.image }}
          args: [init, --name, {{ $name }}, --stake, '100',
                 --address, '{{ $name }}.{{ $.Release.Name }}.{{ $.Release.Namespace }}.svc:7000']
          securityContext: {{ include "confined" . }}
          volumeMounts: [{name: keys, mountPath: /var/lib/creto}]
      containers:
        - name: show
          image: {{ $.Values.catImage }}
          command: [cat, /validator.json]
          securityContext: {{ include "confined" . }}
          volumeMounts: [{name: keys, subPath: validator.json, mountPath: /validator.json, readOnly: true}]
{{- end }}
{{- end }}
