/** Messages about add-ons, for plans and cluster status. */
export const ADDON_MESSAGES = {
  'why.manifests': "the manifests of {names} on {host} don't match the spec",
  'why.manifests.leaving': "add-on {names} isn't in the spec any more",
  'why.manifests.changed': 'someone has changed the manifests of {names} on {host}',
  'why.packages': 'add-on {name} needs them on {host}',
  'wait.manifest': "add-on {name} isn't ready yet",
  'wait.manifest.why': "add-on {name} isn't ready yet: {why}",
  'wait.manifest.ends': 'its pods are ready',
  'wait.manifest.gone': 'the resources of add-on {name} are being deleted',
  'wait.manifest.gone.why': 'the resources of add-on {name} are being deleted: {why}',
  'wait.manifest.gone.ends': 'they are all gone',
  'finding.pool-taken': '{ip} in the pool {pool} is the address of {whose}',
  'finding.pool-used': 'something already answers at {ips} in the pool {pool} (probed from {host})',
  'finding.pool-cloud':
    "{host} runs in {cloud}, whose network doesn't pass ARP: the pool {text} would be unreachable",
  'finding.port-clash': '{one} and {other} both need {port} on every host, and only one of them can have it',
  'finding.port-shared':
    "{one} and {other} both need {port} of their host, so they can't run on the same one",
  'finding.chart-not-cached': "the chart of add-on {name} isn't in the coordinator's cache",
  'finding.pool-outside': 'the pool {pool} is in none of the networks of the hosts: {networks}',
  'finding.pool-partly':
    "the pool {pool} is outside the network of {hosts}, which can't answer for its addresses",
  'finding.addon-late': "add-on {name} of cluster {cluster} isn't ready",
  'finding.addon-late.why': "add-on {name} of cluster {cluster} isn't ready: {why}",
  'finding.addon-changed': 'someone has changed the manifests of add-on {name} on {hosts}',
  'finding.addon-data': 'this deletes {what} of add-on {name}, including all their data',
  'finding.longhorn-lacks': "{host} lacks {missing}, which Longhorn's volumes need",
  'finding.longhorn-module':
    "the kernel of {host} has no module iscsi_tcp, so Longhorn can't attach volumes there",
  'finding.longhorn-room':
    '{host} has only {gb} GiB free for volumes, and Longhorn leaves a quarter of each disk unused',
  'finding.longhorn-multipath':
    "multipathd on {host} can take the disks of Longhorn's volumes, which then can't be mounted",
  'finding.longhorn-evicts':
    'these Longhorn volumes have healthy replicas only on {hosts}: {volumes}. The drain waits until Longhorn has rebuilt them on another host',
  'finding.longhorn-loses':
    "the cluster loses these Longhorn volumes: {volumes}. They have healthy replicas only on {hosts}, and Drover can't evict replicas from a Node that is cordoned or not Ready",
  'finding.longhorn-leaves':
    'Longhorn is removed, and all its volumes with it; it refuses that until you confirm it there',
} as const
