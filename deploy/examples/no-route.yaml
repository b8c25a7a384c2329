# yaml-language-server: $schema=./drover-spec.schema.json
# Two hosts in an air-gapped network: no default route, and files from the coordinator's cache.
cluster: home
k3s:
  version: v1.36.2+k3s1
  origin: cache            # fill it with drover artifacts import FILE, see docs/guides/air-gap.md
servers:
  count: 1
  select: { role: server }
agents:
  select: { role: worker }
network:
  node: 10.0.0.0/24        # needed here: without a default route, nothing else shows the node's address
options:
  disable: [traefik]
