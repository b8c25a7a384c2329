# yaml-language-server: $schema=./drover-spec.schema.json
# Three servers, which tolerate the failure of one, and agents.
cluster: ha-three
k3s:
  version: v1.36.2+k3s1
servers:
  select: { role: server }     # hosts added with --label role=server
  count: 3                     # an odd number; with more than one, the datastore is etcd
  spread: site                 # one per site, if there are enough sites
agents:
  select: { role: worker }
options:
  disable: [traefik, servicelb]
