# yaml-language-server: $schema=./drover-spec.schema.json
# Three servers, which tolerate the failure of one, and agents.
cluster: ha-three
k3s:
  version: v1.36.2+k3s1
servers:
  select: { role: server }     # hosts added with --label role=server
  count: 3                     # an odd number; with more than one, the datastore is etcd
  spread: site                 # one per site, if there are enough sites
agents:
  select: { role: worker }
workloadFailover: true # DNS, ingress and applications outlive a dead host
volumeBackups: true # backs up the data in local-path volumes
applicationHealth: true # alerts you to a broken workload, volume or certificate
reserveMemory: true # pods can't take the memory that their host needs
shutdownGraceSeconds: 60 # a poweroff or reboot waits for pods to stop
network:
  followAddresses: true # a host that gets a new address is moved to it
options:
  disable: [traefik, servicelb]
