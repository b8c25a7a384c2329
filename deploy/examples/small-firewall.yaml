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
network:
  node: 10.0.0.0/24
options:
  disable: [traefik]
firewall:
  admins: [203.0.113.0/24]   # your networks: nobody else can use SSH
  expose:
    - { ports: [6443], to: admins, on: servers } # kubectl from your desk
    - { ports: [80, 443], to: anyone, on: agents }
