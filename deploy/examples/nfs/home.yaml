# yaml-language-server: $schema=../drover-spec.schema.json
# Two machines and a NAS. Pods on any host can mount the claim default/media.
cluster: home
k3s: { version: v1.36.2+k3s1 }
servers: { count: 1, select: { role: server } }
agents: { select: { role: worker } }
workloadFailover: true # DNS, ingress and applications outlive a dead host
volumeBackups: true # backs up local-path volumes; the NAS needs backups of its own
applicationHealth: true # alerts you to a broken workload, volume or certificate
reserveMemory: true # pods can't take the memory that their host needs
shutdownGraceSeconds: 60 # a poweroff or reboot waits for pods to stop
network:
  followAddresses: true # a host that gets a new address is moved to it
packages: [nfs-common] # the NFS client; it is nfs-utils with dnf, and nfs-client with zypper
addons:
  - name: media
    manifest: media.yaml
