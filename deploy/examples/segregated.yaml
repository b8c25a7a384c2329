# yaml-language-server: $schema=./drover-spec.schema.json
# Hosts with two NICs: a private network for the nodes, and a public one for admins and clients.
# It also fits hosts with more NICs, without a default route, or with firewalld or ufw.
cluster: segregated
k3s:
  version: v1.36.2+k3s1
servers:
  count: 3
  select: { role: server }
agents:
  select: { role: worker }
network:
  node: 10.10.0.0/24             # private: ports for nodes are open only on this network
  external: 198.51.100.0/24      # public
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
