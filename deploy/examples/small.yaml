# yaml-language-server: $schema=./drover-spec.schema.json
# One server and one agent, with SQLite: two machines at home.
cluster: home
k3s:
  version: v1.36.2+k3s1
  origin: release          # the coordinator's cache if it has the file, otherwise the upstream release
servers:
  count: 1
  select: { role: server } # hosts added with --label role=server
agents:
  select: { role: worker }
network:
  node: 10.0.0.0/24        # the network that the nodes use to reach each other
options:
  disable: [traefik]
