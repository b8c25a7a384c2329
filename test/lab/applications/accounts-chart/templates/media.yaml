apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-media
  labels:
    {{- include "accounts.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "accounts.selectorLabels" . | nindent 4 }}
    app.kubernetes.io/component: media
  ports:
    - name: http
      port: 80
      targetPort: http
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}-media
  labels:
    {{- include "accounts.labels" . | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: {{ .Values.media.size }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-media
  labels:
    {{- include "accounts.labels" . | nindent 4 }}
spec:
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      {{- include "accounts.selectorLabels" . | nindent 6 }}
      app.kubernetes.io/component: media
  template:
    metadata:
      labels:
        {{- include "accounts.selectorLabels" . | nindent 8 }}
        app.kubernetes.io/component: media
    spec:
      containers:
        - name: media
          {{- include "accounts.container" . | nindent 10 }}
          args: [media.ts]
          volumeMounts:
            - name: data
              mountPath: /data
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: {{ .Release.Name }}-media
