{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- if .Values.init }}
{{- $member := .Values.member | default dict }}
{{- $hasFiles := or $member.owner $member.authority }}
{{- if $hasFiles }}
apiVersion: v1
kind: ConfigMap
metadata: {name: init-{{ .Release.Name }}}
binaryData:
  {{- with $member.owner }}
  owner.json: {{ b64enc . }}
  {{- end }}
  {{- with $member.authority }}
  ca.crt: {{ b64enc . }}
  {{- end }}
{{- end }}
{{- range until (include "nodes" . | int) }}
{{- $name := printf "%s-%d" $.Release.Name . }}
{{- $address := printf "%s.%s.%s.svc:7000" $name $.Release.Name $.Release.Namespace }}
---
{{- /* The StatefulSet finds the claim by this name. */}}
{{ include "keptClaim" (list $ (print "keys-" $name) $.Values.storage.keys) }}
---
apiVersion: batch/v1
kind: Job
metadata: {name: init-{{ $name }}}
spec:
  backoffLimit: 0
  template:
    metadata: {labels: {creto: {{ $.Release.Name }}}}
    spec: {{- include "pod" $ | nindent 6 }}
      {{- include "spread" $ | nindent 6 }}
      restartPolicy: Never
      volumes:
        - {name: keys, persistentVolumeClaim: {claimName: keys-{{ $name }}}}
        {{- if $hasFiles }}
        - {name: public, configMap: {name: init-{{ $.Release.Name }}}}
        {{- end }}
      initContainers:
        - name: init
          image: {{ $.Values.image }}
          args: [init, --name, {{ $member.name | default $name | quote }},
                 --stake, {{ include "text" (dig "stake" 100 $member) | quote }},
                 {{- with $member.url }} --url, {{ quote . }},{{ end }}
                 {{- if $member.owner }} --owner, /etc/creto/owner.json,{{ end }}
                 {{- if and $member.url ($.Values.tls).secret }}
                 --authority, {{ if $member.authority }}/etc/creto/ca.crt{{ else }}public{{ end }},
                 {{- end }}
                 --address, {{ $member.address | default $address | quote }}]
          resources: {{ toJson $.Values.resources }}
          securityContext: {{ include "confined" . }}
          volumeMounts:
            - {name: keys, mountPath: /var/lib/creto}
            {{- if $hasFiles }}
            - {name: public, mountPath: /etc/creto, readOnly: true}
            {{- end }}
      containers:
        - name: show
          image: {{ $.Values.catImage }}
          command: [cat, /validator.json]
          resources: {{ toJson $.Values.resources }}
          securityContext: {{ include "confined" . }}
          volumeMounts: [{name: keys, subPath: validator.json, mountPath: /validator.json, readOnly: true}]
{{- end }}
{{- end }}
