{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- if and (.Values.gateway).nodes (not .Values.init) }}
{{- $gateway := .Values.gateway }}
{{- $name := print .Release.Name "-gateway" }}
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}}
spec:
  selector: {creto-gateway: {{ .Release.Name }}}
  ports: [{name: http, port: 8080}]
{{- if $gateway.signs }}
---
{{ include "keptClaim" (list . (print "journal-" $name) $gateway.storage) }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }}}
spec:
  replicas: 1
  strategy: {type: Recreate} # only one machine can mount the journal
  selector: {matchLabels: {creto-gateway: {{ .Release.Name }}}}
  template:
    metadata: {labels: {creto-gateway: {{ .Release.Name }}}}
    spec: {{- include "pod" . | nindent 6 }}
      volumes:
        {{- include "genesisVolumes" . | nindent 8 }}
        - name: secret
          secret:
            secretName: {{ required "the gateway needs gateway.secret, with its callers" $gateway.secret }}
            defaultMode: 288 # 0440
        {{- if $gateway.signs }}
        - {name: journal, persistentVolumeClaim: {claimName: journal-{{ $name }}}}
        {{- end }}
      {{- include "initContainers" (list . $gateway.resources) | nindent 6 }}
      containers:
        - name: gateway
          image: {{ .Values.image }}
          workingDir: /etc/creto-gateway
          args: [gateway, --listen, '0.0.0.0:8080', --public, --callers, callers,
                 {{- if $gateway.signs }} --key, client.key, --journal, /journal/journal,{{ end }}
                 {{- range $gateway.args }} {{ include "text" . | quote }},{{ end }}
                 --genesis, {{ include "genesisPath" . }}, --api, {{ join "," $gateway.nodes | quote }}]
          # Not /readyz: while no node takes transactions, callers can still read, and get an answer.
          readinessProbe: {httpGet: {path: /livez, port: 8080}, timeoutSeconds: 5}
          livenessProbe: {httpGet: {path: /livez, port: 8080}, timeoutSeconds: 5, failureThreshold: 12}
          resources: {{ toJson $gateway.resources }}
          securityContext: {{ include "confined" . }}
          volumeMounts:
            {{- include "genesisMounts" . | nindent 12 }}
            - {name: secret, mountPath: /etc/creto-gateway, readOnly: true}
            {{- if $gateway.signs }}
            - {name: journal, mountPath: /journal}
            {{- end }}
{{- end }}
