# yaml-language-server: $schema=./drover-spec.schema.json
# Two hosts in an air-gapped network: no default route, and files from the coordinator's cache.
cluster: home
k3s:
  version: v1.36.2+k3s1
  origin: cache            # fill it with drover artifacts import FILE, see docs/guides/air-gap.md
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
  node: 10.0.0.0/24        # needed here: without a default route, nothing else shows the node's address
options:
  disable: [traefik]
