# yaml-language-server: $schema=./drover-spec.schema.json
# The cluster of small.yaml with three servers. Apply it to that cluster, and its data moves from SQLite to etcd.
cluster: home
k3s:
  version: v1.36.2+k3s1
servers:
  count: 3                   # an odd number: two tolerate no failure, and four only one, like three
  select: { role: server }
agents:
  select: { role: worker }
network:
  node: 10.0.0.0/24
options:
  disable: [traefik]
