# yaml-language-server: $schema=./drover-spec.schema.json
# Three servers that share a virtual IP and run workloads too, with a GPU machine and an arm64 board as agents.
cluster: homelab
k3s:
  version: v1.36.2+k3s1
servers:                       # 192.168.20.221 to 223
  names: [polynode-1, polynode-2, polynode-3]
vip: 192.168.20.225            # free, in the same network, outside the DHCP range
agents:
  names: [rtx, pi]
  labels: { gpu: auto }        # gpu=nvidia on those that have such a card; the plan says what it lacks
nodes:
  pi:
    labels: { edge: "true" }
firewall:
  admins: [192.168.20.0/24]    # your networks: nobody else can use SSH or kubectl
  expose:
    - { ports: [6443], to: admins, on: servers }
    - { ports: [80, 443], to: anyone }
addons:                        # installed in this order; remove what you don't need
  - name: metallb
    pool: [192.168.20.230-192.168.20.250] # for Services; also outside the DHCP range
  - name: longhorn
  - name: traefik
  - name: cert-manager
    # email: you@example.com   # yours; it creates the Let's Encrypt issuers
  - name: monitoring
