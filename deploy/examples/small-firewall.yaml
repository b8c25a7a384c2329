# yaml-language-server: $schema=./drover-spec.schema.json
# The cluster of small.yaml with a firewall. Apply it at any time to close the ports, and small.yaml again to open them.
cluster: home
k3s:
  version: v1.36.2+k3s1
servers:
  count: 1
  select: { role: server }
agents:
  select: { role: worker }
workloadFailover: true # DNS, ingress and applications outlive a dead host
volumeBackups: true # backs up the data in local-path volumes
applicationHealth: true # alerts you to a broken workload, volume or certificate
reserveMemory: true # pods can't take the memory that their host needs
shutdownGraceSeconds: 60 # a poweroff or reboot waits for pods to stop
network:
  followAddresses: true # a host that gets a new address is moved to it
  node: 10.0.0.0/24
options:
  disable: [traefik]
firewall:
  admins: [203.0.113.0/24]   # your networks: nobody else can use SSH
  expose:
    - { ports: [6443], to: admins, on: servers } # kubectl from your desk
    - { ports: [80, 443], to: anyone, on: agents }
