# yaml-language-server: $schema=./drover-spec.schema.json
# Two virtual machines at home: master is the server, worker an agent.
# Services get addresses of your LAN, and volumes have a replica on each machine.
cluster: home
k3s:
  version: v1.36.2+k3s1
servers:
  names: [master] # 192.168.1.10
agents:
  names: [worker] # 192.168.1.11
network:
  node: 192.168.1.0/24
firewall:
  admins: [192.168.1.0/24] # your networks: nobody else can use SSH or kubectl
  expose:
    - { ports: [6443], to: admins, on: servers }
    - { ports: [80, 443], to: anyone } # also at the addresses of Services
addons:
  - name: metallb # takes the place of k3s's own ServiceLB
    pool: [192.168.1.100-192.168.1.150] # outside your router's DHCP range
  - name: longhorn # Drover installs open-iscsi and an NFS client on both machines
