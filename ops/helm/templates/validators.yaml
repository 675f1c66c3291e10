{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- if not .Values.init }}
{{- $name := .Release.Name }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}}
binaryData:
  genesis.json: {{ required "give --set-file genesis=FILE, or first --set init=true" .Values.genesis | b64enc }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # no validator is ready before it has found the others
  selector: {creto: {{ $name }}}
  ports: [{name: p2p, port: 7000, protocol: UDP}, {name: http, port: 7080}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ $name }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {creto: {{ $name }}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.validators }}
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector: {matchLabels: {creto: {{ $name }}}}
  template:
    metadata: {labels: {creto: {{ $name }}}}
    spec: {{- include "pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 120
      volumes: [{name: genesis, configMap: {name: {{ $name }}}}]
      containers:
        - name: creto
          image: {{ .Values.image }}
          args:
            - start
            {{- range $key, $value := .Values.config }}
            - --set
            - {{ printf "%s=%v" $key $value | quote }}
            {{- end }}
          env:
            - {name: CRETO_NODE_GENESIS, value: /etc/creto/genesis.json}
            - {name: CRETO_STORAGE_PATH, value: /data/creto}
            - {name: CRETO_API_LISTEN, value: '0.0.0.0:7080'}
            - {name: CRETO_P2P_LISTEN, value: '0.0.0.0:7000'}
          livenessProbe: {httpGet: {path: /livez, port: 7080}, failureThreshold: 12}
          readinessProbe: {httpGet: {path: /readyz, port: 7080}}
          resources: {{ toJson .Values.resources }}
          securityContext: {{ include "confined" . }}
          volumeMounts:
            - {name: keys, mountPath: /var/lib/creto}
            - {name: data, mountPath: /data}
            - {name: genesis, mountPath: /etc/creto, readOnly: true}
  volumeClaimTemplates:
    {{- range $volume, $size := .Values.storage }}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: {{ $volume }}}
      spec: {{- include "claim" (list $size $.Values.storageClass) | nindent 8 }}
    {{- end }}
{{- end }}
