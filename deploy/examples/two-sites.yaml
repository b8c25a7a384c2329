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
network:
  node: tailscale0               # or wg0; the MTU of pods and the VPN's own port in the firewall follow
  # Without a VPN, where the hosts reach each other by public addresses, leave node out and encrypt the pods' traffic:
  # flannel: wireguard-native
firewall:
  admins: [203.0.113.0/24]       # your networks; add 100.64.0.0/10 if you come through the tailnet
  expose:
    - { ports: [6443], to: admins, on: servers }  # kubectl from your desk
    - { ports: [ingress], to: anyone, on: agents }
