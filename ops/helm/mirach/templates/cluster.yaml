# How the driver reaches Mirach. Storage pods add ca.pem and the token themselves.
apiVersion: v1
kind: ConfigMap
metadata:
  name: mirach
  namespace: {{ quote .Release.Namespace }}
data:
  {{- if .Values.storage.enabled }}
  endpoints: {{ include "mirach.endpoints" . | quote }}
  {{- else }}
  endpoints: {{ join "," .Values.cluster.endpoints | quote }}
  ca.pem: {{ quote .Values.cluster.ca }}
  {{- end }}
{{- if not .Values.cluster.tokenSecret }}
---
apiVersion: v1
kind: Secret
metadata:
  name: mirach-token
  namespace: {{ quote .Release.Namespace }}
  annotations: {helm.sh/resource-policy: keep}
{{- with .Values.cluster.token }}
data:
  token: {{ trim . | b64enc | quote }}
{{- end }}
{{- end }}
{{- if .Values.storage.enabled }}
---
# The storage pods record their cluster's id here, and pass join tokens.
apiVersion: v1
kind: Secret
metadata:
  name: mirach-cluster
  namespace: {{ quote .Release.Namespace }}
  annotations: {helm.sh/resource-policy: keep}
{{- end }}
