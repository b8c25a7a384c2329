# yaml-language-server: $schema=./drover-spec.schema.json
# Hosts at two sites, joined by a VPN that already exists: Tailscale, or WireGuard set up by you.
# Drover never sees its keys.
cluster: two-sites
k3s:
  version: v1.36.2+k3s1
servers:
  count: 3
  select: { role: server }       # keep them at one site: every etcd write waits for a round trip between servers
agents:
  select: { role: worker }       # at any site
workloadFailover: true # DNS, ingress and applications outlive a dead host
volumeBackups: true # backs up the data in local-path volumes
applicationHealth: true # alerts you to a broken workload, volume or certificate
reserveMemory: true # pods can't take the memory that their host needs
shutdownGraceSeconds: 60 # a poweroff or reboot waits for pods to stop
network:
  followAddresses: true # a host that gets a new address is moved to it
  node: tailscale0               # or wg0; the MTU of pods and the VPN's own port in the firewall follow
  # Without a VPN, where the hosts reach each other by public addresses, leave node out and encrypt the pods' traffic:
  # flannel: wireguard-native
firewall:
  admins: [203.0.113.0/24]       # your networks; add 100.64.0.0/10 if you come through the tailnet
  expose:
    - { ports: [6443], to: admins, on: servers }  # kubectl from your desk
    - { ports: [ingress], to: anyone, on: agents }
