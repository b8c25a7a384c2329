# yaml-language-server: $schema=./drover-spec.schema.json
# Two rented machines, with SQLite: one runs only the control plane, the other the workloads.
cluster: two-vps
k3s:
  version: v1.36.2+k3s1
servers:
  select: { role: master }     # hosts added with --label role=master
  labels: { node-role: master }
  taints:
    - { key: node-role.kubernetes.io/control-plane, effect: NoSchedule }
agents:
  select: { role: worker }
  labels: { node-role: worker }
tlsSans: [198.51.100.11]       # the server's public address, for the certificate of the API: kubectl from outside needs it
options:
  disable: [traefik, servicelb]
  secrets-encryption: true
  protect-kernel-defaults: true # Drover sets the kernel values that it needs
  write-kubeconfig-mode: "600"
firewall:
  admins: [203.0.113.0/24]     # your networks: nobody else can use SSH
  expose:
    - { ports: [80, 443], to: anyone, on: agents }
    # - { ports: [6443], to: admins, on: servers } # kubectl from your desk; without it, only nodes can reach the API
addons:                        # each in a namespace of its own
  - name: traefik              # answers on ports 80 and 443 of the worker
  - name: cert-manager
    # email: you@example.com   # yours; it creates the Let's Encrypt issuers
  - name: monitoring
  - name: apps                 # your own workloads; manifest can also name a file beside this one
    manifest: "{ apiVersion: v1, kind: Namespace, metadata: { name: apps } }"
