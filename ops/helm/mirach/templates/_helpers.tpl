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
{{- with include "mirach.requestMib" (last .) }}
            - {name: MIRACH_PLANNED_MIB, value: {{ quote . }}}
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

{{/* For the security context of a pod that writes folders of its host without privileges. */}}
{{- define "mirach.seLinux" }}
{{- with .Values.seLinuxType | default (empty .Values.openshift | ternary "" "spc_t") }}
        seLinuxOptions: {type: {{ quote . }}}
{{- end }}
{{- end }}

{{/* Takes a pod's values. Its memory request in MiB; empty if it has none, or a limit that its process can see. */}}
{{- define "mirach.requestMib" -}}
{{- $resources := .resources | default dict }}
{{- if and ($resources.requests).memory (not ($resources.limits).memory) }}
{{- $request := toString $resources.requests.memory }}
{{- $unit := regexFind "[A-Za-z]*$" $request }}
{{- $factors := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- div (mulf (trimSuffix $unit $request) (get $factors $unit | default 0) | int64) 1048576 }}
{{- end }}
{{- end }}

{{/* A node sizes its read cache by the memory limit, or else by the machine. This applies its rule to the request. */}}
{{- define "mirach.readCache" -}}
{{- with include "mirach.requestMib" .Values.storage }}
{{- $mib := int64 . }}
limits: {read-cache: {{ lt $mib 6144 | ternary 0 (div $mib 16 | min 4096) }}MiB}
{{- end }}
{{- end }}
