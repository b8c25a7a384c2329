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
workloadFailover: true # DNS, ingress and applications outlive a dead host
volumeBackups: true # backs up the data in local-path volumes
applicationHealth: true # alerts you to a broken workload, volume or certificate
reserveMemory: true # pods can't take the memory that their host needs
shutdownGraceSeconds: 60 # a poweroff or reboot waits for pods to stop
network:
  followAddresses: true # a host that gets a new address is moved to it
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
