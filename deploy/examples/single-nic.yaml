# yaml-language-server: $schema=./drover-spec.schema.json
# Hosts with one NIC, which nodes, people and clients share.
cluster: single-nic
k3s:
  version: v1.36.2+k3s1
servers:
  count: 3
  select: { role: server }
agents:
  select: { role: worker }
network:
  node: 10.10.0.0/24             # where all hosts have their addresses
options:
  disable: [traefik, servicelb]
  embedded-registry: true        # nodes get images from each other
firewall:
  admins: [203.0.113.0/24]       # your networks: nobody else can use SSH
  expose:
    - { ports: [6443], to: admins, on: servers }  # kubectl from your desk
    - { ports: [ingress, kafka-external, redis, telegraf], to: anyone }
    - { ports: [8086, 9093], to: nodes }          # Telegraf's listener and Alertmanager, if they run on the hosts' own network
    # - { ports: [longhorn], to: nodes }          # only with a storage network of its own: its traffic is in the pod network
