{{- define "mirach.image" -}}
{{ printf "%s/%s:%s" .Values.image.registry .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
{{- end }}

{{/* Takes the root and an image's name. */}}
{{- define "mirach.sidecar" -}}
{{ printf "%s/%s" ((first .).Values.sidecars.registry | default (first .).Values.image.registry) (last .) | quote }}
{{- end }}

{{/* Takes the root and a component's values. */}}
{{- define "mirach.placement" -}}
nodeSelector: {{- merge (dict "kubernetes.io/os" "linux") ((last .).nodeSelector | default dict) | toYaml | nindent 2 }}
{{- with (last .).tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with (first .).Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Takes the same. Java would remember a storage pod's former address for 30 s. Kubernetes expands a single $. */}}
{{- define "mirach.java" }}
{{- with print ((first .).Values.storage.enabled | ternary "-Dsun.net.inetaddr.ttl=1 " "") (last .).javaOptions | trim }}
            - {name: MIRACH_JAVA_OPTS, value: {{ replace "$" "$$" . | quote }}}
{{- end }}
{{- end }}

{{- define "mirach.replicas" -}}
{{ .Values.storage.hosts | default list | len | default (int .Values.storage.replicas) }}
{{- end }}

{{- define "mirach.disks" -}}
{{ .Values.storage.paths | default list | len | default (int .Values.storage.disks) }}
{{- end }}

{{/* Takes the root and a storage pod's number. */}}
{{- define "mirach.host" -}}
mirach-storage-{{ last . }}.mirach-storage.{{ (first .).Release.Namespace }}.svc.{{ (first .).Values.clusterDomain }}
{{- end }}

{{- define "mirach.endpoints" -}}
{{ range until 3 }}{{ if . }},{{ end }}{{ include "mirach.host" (list $ .) }}:7480{{ end }}
{{- end }}
