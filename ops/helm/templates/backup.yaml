{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{- if and (.Values.backup).schedule (not .Values.init) }}
{{- $pod := print .Release.Name "-0" }}
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup-{{ .Release.Name }}}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ include "isStopped" . | default false }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        spec: {{- include "pod" . | nindent 10 }}
          restartPolicy: Never
          affinity: # only the machine of the node can mount its data
            podAffinity: {{- include "machineOf" $pod | nindent 14 }}
          volumes: # not the keys
            {{- include "genesisVolumes" . | nindent 12 }}
            # Without readOnly, SELinux would relabel the files for this pod, and lock the node out.
            - {name: data, persistentVolumeClaim: {claimName: data-{{ $pod }}, readOnly: true}}
            - name: backup
              persistentVolumeClaim:
                claimName: {{ required "backup.schedule needs backup.claim" .Values.backup.claim }}
          {{- include "initContainers" (list . .Values.backup.resources) | nindent 10 }}
          containers:
            - name: backup
              image: {{ .Values.image }}
              args: [backup, new, /backup/creto]
              {{- include "env" (list . .Values.backup.resources) | nindent 14 }}
              resources: {{ toJson .Values.backup.resources }}
              securityContext: {{ include "confined" . }}
              volumeMounts:
                {{- include "genesisMounts" . | nindent 16 }}
                - {name: data, mountPath: /data, readOnly: true}
                - {name: backup, mountPath: /backup}
{{- end }}
