apiVersion: v1
kind: PersistentVolume
metadata: { name: media }
spec:
  nfs: { server: 192.168.1.20, path: /srv/media } # your NAS and its export
  mountOptions: [nfsvers=4.1, hard]
  capacity: { storage: 100Gi }
  accessModes: [ReadWriteMany]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: media, namespace: default }
spec:
  volumeName: media
  storageClassName: ""
  accessModes: [ReadWriteMany]
  resources: { requests: { storage: 100Gi } }
