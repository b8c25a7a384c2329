# yaml-language-server: $schema=../drover-spec.schema.json
# Two machines and a NAS. Pods on any host can mount the claim default/media.
cluster: home
k3s: { version: v1.36.2+k3s1 }
servers: { count: 1, select: { role: server } }
agents: { select: { role: worker } }
packages: [nfs-common] # the NFS client; it is nfs-utils with dnf, and nfs-client with zypper
addons:
  - name: media
    manifest: media.yaml
