# yaml-language-server: $schema=./drover-spec.schema.json
# One server and one agent, with SQLite: two machines at home.
cluster: home
k3s:
  version: v1.36.2+k3s1
  origin: release          # the coordinator's cache if it has the file, otherwise the upstream release
servers:
  count: 1
  select: { role: server } # hosts added with --label role=server
agents:
  select: { role: worker }
workloadFailover: true # DNS, ingress and applications outlive a dead host
volumeBackups: true # backs up the data in local-path volumes
applicationHealth: true # alerts you to a broken workload, volume or certificate
reserveMemory: true # pods can't take the memory that their host needs
shutdownGraceSeconds: 60 # a poweroff or reboot waits for pods to stop
network:
  followAddresses: true # a host that gets a new address is moved to it
  node: 10.0.0.0/24        # the network that the nodes use to reach each other
options:
  disable: [traefik]
