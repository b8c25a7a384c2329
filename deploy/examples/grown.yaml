# yaml-language-server: $schema=./drover-spec.schema.json
# The cluster of small.yaml with three servers. Apply it to that cluster, and its data moves from SQLite to etcd.
cluster: home
k3s:
  version: v1.36.2+k3s1
servers:
  count: 3                   # an odd number: two tolerate no failure, and four only one, like three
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
