apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-web
  labels:
    {{- include "accounts.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "accounts.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: web
  ports:
    - name: http
      port: 80
      targetPort: http
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-web
  labels:
    {{- include "accounts.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  selector:
    matchLabels:
      {{- include "accounts.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: web
  template:
    metadata:
      labels:
        {{- include "accounts.labels" . | nindent 8 }}
        app.kubernetes.io/component: web
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels:
              app.kubernetes.io/component: web
      containers:
        - name: web
          {{- include "accounts.container" . | nindent 10 }}
          args: [accounts.ts]
          env:
            - name: PGHOST
              value: {{ .Release.Name }}-postgresql
            - name: PGUSER
              value: {{ .Values.postgresql.auth.username }}
            - name: PGDATABASE
              value: {{ .Values.postgresql.auth.database }}
            - name: PGPASSWORD
              {{- include "accounts.password" . | nindent 14 }}
          lifecycle:
            preStop:
              sleep:
                seconds: 3
