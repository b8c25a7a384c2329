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
workloadFailover: true # DNS, ingress and applications outlive a dead host
volumeBackups: true # backs up the data in local-path volumes
applicationHealth: true # alerts you to a broken workload, volume or certificate
reserveMemory: true # pods can't take the memory that their host needs
shutdownGraceSeconds: 60 # a poweroff or reboot waits for pods to stop
network:
  followAddresses: true # a host that gets a new address is moved to it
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
