{{- /* What values.schema.json cannot say clearly, or without printing a secret. */}}
{{- $cluster := .Values.cluster }}
{{- $storage := .Values.storage }}
{{- if not .Values.image.registry }}
  {{- fail "set image.registry to the registry that has Mirach's image" }}
{{- end }}

{{- if not $storage.enabled }}
  {{- if or (not $cluster.endpoints) $storage.hosts $storage.className }}
    {{- fail "set storage.enabled=true to run storage nodes, or only cluster.endpoints for an existing Mirach cluster" }}
  {{- else if or (not (contains "BEGIN CERTIFICATE" $cluster.ca)) (contains "PRIVATE KEY" $cluster.ca) }}
    {{- fail "cluster.ca must be the output of 'mirach ca show --pem'; use --set-file cluster.ca=FILE" }}
  {{- else if eq (empty $cluster.token) (empty $cluster.tokenSecret) }}
    {{- fail "set either cluster.token or cluster.tokenSecret" }}
  {{- else if and $cluster.token (not (regexMatch "^mirach_[0-9]+_[0-9a-f]{64}$" (trim $cluster.token))) }}
    {{- fail "cluster.token must be the output of 'mirach token create'; use --set-file cluster.token=FILE" }}
  {{- else if (.Values.backup).enabled }}
    {{- fail "backup.enabled needs storage.enabled; an existing Mirach cluster has its own backup workers" }}
  {{- else if lookup "apps/v1" "StatefulSet" .Release.Namespace "mirach-storage" }}
    {{- fail "this would stop the storage nodes; set storage.enabled=true, or uninstall first" }}
  {{- end }}
{{- else }}
  {{- $replicas := include "mirach.replicas" . | int }}
  {{- if or $cluster.endpoints $cluster.ca $cluster.token $cluster.tokenSecret }}
    {{- fail "with storage.enabled, leave the values under 'cluster' empty" }}
  {{- else if or (eq (empty $storage.hosts) (empty $storage.className)) (ne (empty $storage.hosts) (empty $storage.paths)) }}
    {{- fail "set either storage.hosts and storage.paths, or storage.className" }}
  {{- else if lt $replicas 3 }}
    {{- fail "storage.hosts needs at least three machines" }}
  {{- else if and $storage.hosts (not (has (int $storage.replicas) (list 3 $replicas))) }}
    {{- fail "storage.hosts determines the number of nodes; leave out storage.replicas" }}
  {{- else if and $storage.hosts (ne (len (uniq $storage.hosts)) $replicas) }}
    {{- fail "storage.hosts names a machine twice" }}
  {{- else if has $storage.statePath ($storage.paths | default list) }}
    {{- fail "storage.statePath must not be one of storage.paths" }}
  {{- else if has .Values.storageClass.name (list $storage.className $storage.stateClassName "mirach-local") }}
    {{- fail "storage nodes cannot keep their data in Mirach's own storage class" }}
  {{- end }}
  {{- range $config := append (values ($storage.nodeConfig | default dict)) ($storage.config | default dict) }}
    {{- range list "name" "state-dir" "data-dirs" "http-address" "native-address" "raft-address" }}
      {{- if hasKey $config . }}
        {{- fail (printf "the chart sets %s itself; remove it from storage.config and storage.nodeConfig" .) }}
      {{- end }}
    {{- end }}
  {{- end }}
  {{- /* Only a guard: nothing that is rendered depends on it, so 'helm template' gives the same objects. */}}
  {{- range lookup "v1" "Secret" .Release.Namespace "mirach-cluster" | dig "data" "members" "" | b64dec | splitList " " }}
    {{- if ge (trimPrefix "mirach-storage-" . | atoi) $replicas }}
      {{- fail (printf "%s is still a member: first run 'mirach node drain %s' and 'mirach node remove %s'" . . .) }}
    {{- end }}
  {{- end }}
{{- end }}
