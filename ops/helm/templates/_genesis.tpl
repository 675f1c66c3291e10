{{/* SPDX-License-Identifier: Apache-2.0 */}}
{{/* How a pod gets the genesis: from the ConfigMap of the release, or as a checked copy from genesisVolume. */}}

{{- define "genesisText" -}}
{{ if .Values.network }}{{ (fromJson .Values.network).genesis }}{{ else }}{{ .Values.genesis }}{{ end }}
{{- end }}

{{- define "genesisPath" -}}
/etc/creto{{ if (.Values.genesisVolume).id }}-genesis{{ end }}/genesis.json
{{- end }}

{{/* A genesis has at most 8 MiB, which are nine parts of a million bytes. */}}
{{- define "genesisParts" -}}
projected:
  sources:
    {{- range splitList "" "abcdefghi" }}
    - configMap: {name: {{ $.Release.Name }}-genesis-{{ . }}, optional: {{ ne . "a" }}}
    {{- end }}
{{- end }}

{{- define "genesisVolumes" -}}
- {name: genesis, configMap: {name: {{ .Release.Name }}}}
{{- if (.Values.genesisVolume).id }}
{{- $source := .Values.genesisVolume.source | default (include "genesisParts" . | fromYaml) }}
- {{ merge (dict "name" "genesis-source") $source | toJson }}
- {name: genesis-copy, emptyDir: {}}
{{- end }}
{{- end }}

{{- define "genesisMounts" -}}
- {name: genesis, mountPath: /etc/creto, readOnly: true}
{{- if (.Values.genesisVolume).id }}
- {name: genesis-copy, mountPath: /etc/creto-genesis, readOnly: true}
{{- end }}
{{- end }}

{{/* Arguments: the root, the resources of the pod, and perhaps the YAML of more init containers. */}}
{{- define "initContainers" -}}
{{- $root := first . }}
{{- $volume := $root.Values.genesisVolume | default dict }}
{{- $more := slice . 2 | join "" }}
{{- if or $volume.id $more -}}
initContainers:
{{- if $volume.id }}
  {{- $files := ternary "*" "genesis.json" (empty $volume.source) }}
  - name: genesis-copy
    image: {{ $root.Values.catImage }}
    command: [sh, -c, 'cat /source/{{ $files }} > {{ include "genesisPath" $root }}']
    resources: {{ index . 1 | toJson }}
    securityContext: {{ include "confined" $root }}
    volumeMounts:
      - {name: genesis-source, mountPath: /source, readOnly: true}
      - {name: genesis-copy, mountPath: /etc/creto-genesis}
  - name: genesis-check
    image: {{ $root.Values.image }}
    args: [genesis, id, {{ include "genesisPath" $root }}, --expect, {{ quote $volume.id }}]
    resources: {{ index . 1 | toJson }}
    securityContext: {{ include "confined" $root }}
    volumeMounts: [{name: genesis-copy, mountPath: /etc/creto-genesis, readOnly: true}]
{{- end }}
{{- $more | nindent 2 }}
{{- end }}
{{- end }}
