import type { Catalog } from './definition.ts'

/** Messages that describe each step, for plans, logs and docs. A feature's own steps are in its file. */
export const STEP_MESSAGES = {
  'step.binary.install': 'install k3s {version} (origin: {origin})',
  'step.sysctl.set': 'set {values}, now and at every boot',
  'step.k3s.adopt': 'adopt the k3s {role} for cluster {cluster}; it keeps running',
  'step.k3s.config': 'write the k3s {role} settings for cluster {cluster}',
  'step.k3s.config.peer': 'point its k3s settings at another server',
  'step.packages.install': "install the distribution's packages for {programs}, and enable {unit}",
  'step.packages.add': "install {names} from the host's package sources",
  'step.packages.install.irreversible': 'the packages stay on the host, since others may come to use them',
  'step.vip.set': 'run the virtual IP {address} on {iface}, together with {peers} (keepalived)',
  'step.vip.set.none': 'remove the virtual IP',
  'step.route.keep': 'add a dummy default route and a route to {services} on {iface}, now and at every boot',
  'step.k3s.start.server': 'start the k3s server of cluster {cluster}',
  'step.k3s.start.agent': 'start the k3s agent of cluster {cluster}',
  'step.k3s.restart.server': 'restart the k3s server of cluster {cluster}',
  'step.k3s.restart.agent': 'restart the k3s agent of cluster {cluster}',
  'step.k3s.rotate.ca': 'give the datastore of cluster {cluster} a new certificate authority',
  'step.k3s.rotate.server-token': 'give the datastore of cluster {cluster} a new server token',
  'step.k3s.rotate.key-1': 'add a new key for the Secrets of cluster {cluster}',
  'step.k3s.rotate.key-2': 'encrypt new Secrets of cluster {cluster} with the new key',
  'step.k3s.rotate.key-3': 'encrypt all Secrets of cluster {cluster} with the new key and drop the old one',
  'step.k3s.rotate.irreversible': 'the datastore keeps the change; the next attempt continues from there',
  'step.k3s.to-etcd':
    'move cluster {cluster} from SQLite to etcd; its API is unavailable for about 10 s, and a copy of the old data stays',
  'step.etcd.promote': 'promote {host} to etcd voter',
  'step.etcd.promote.irreversible': 'a voter stays one until it is removed',
  'step.node.drain': 'drain {host}: cordon its Node and evict its pods',
  'step.node.drain.force':
    'drain {host} by force: cordon its Node and delete its pods, ignoring their PodDisruptionBudgets',
  'step.node.uncordon': 'uncordon {host}: its Node accepts pods again',
  'step.node.uncordon.irreversible': 'a Node accepts pods until someone cordons it',
  'step.node.label': 'set {given} on the Node of {host}',
  'step.node.label.less': 'remove {gone} from the Node of {host}',
  'step.node.label.other': 'set {given} on the Node of {host}, and remove {gone}',
  'step.node.label.irreversible': 'labels and taints stay until the spec has others',
  'step.node.delete': 'delete the Node of {host}',
  'step.node.delete.irreversible':
    'once its Node is deleted, a host is only back in the cluster after joining again',
  'step.etcd.remove': 'remove the etcd member of {host} from the cluster',
  'step.etcd.remove.learner': 'remove the learner of {host} from etcd',
  'step.etcd.remove.irreversible': 'a removed member can only come back as a new one',
  'step.kubeconfig.read': 'read the kubeconfig with the address {server}, encrypted for the requester',
  'step.k3s.uninstall': 'uninstall the k3s {role} of cluster {cluster}',
  'step.k3s.release': 'release the k3s {role} of cluster {cluster}; it keeps running',
  'step.snapshot.take': 'take snapshot {name} of cluster {cluster}',
  'step.snapshot.copy': 'back up snapshot {name} of cluster {cluster} to the coordinator',
  'step.snapshot.copy.irreversible': 'the backup stays until it is deleted or newer ones replace it',
  'step.snapshot.fetch': 'fetch the backup of snapshot {name} of cluster {cluster} from the coordinator',
  'step.snapshot.delete': 'delete snapshot {name} of cluster {cluster}',
  'step.snapshot.delete.irreversible': "a deleted snapshot can't be recovered",
  'step.snapshot.tidy':
    'remove old data that Drover kept from changes, except the newest {keep} and the last {days} days',
  'step.snapshot.tidy.irreversible': "what is removed can't be recovered",
  'step.k3s.restore':
    'restore cluster {cluster} from snapshot {snapshot}; the current data is moved to a rollback copy',
  'step.k3s.restore.pods':
    "restore cluster {cluster} from snapshot {snapshot}, then stop the host's pods; the current data is moved to a rollback copy",
  'step.k3s.set-aside.pods':
    'stop k3s and its pods, and move its data to a rollback copy, so that the host can join the restored cluster {cluster}',
  'step.k3s.stop-pods': 'stop the k3s agent and its pods',
  'step.k3s.restore.log':
    'start cluster {cluster} afresh from all the writes in this etcd member; its data is kept as a rollback copy',
  'step.etcd.stop': 'stop k3s until the cluster has moved',
  'step.etcd.leave': 'stop k3s, and move the data of its etcd member at {ip} to a rollback copy',
  'step.k3s.set-aside':
    'stop k3s and move its data to a rollback copy, so that the host can join the restored cluster {cluster}',
  'step.k3s.uninstall.irreversible': 'the k3s data is deleted; only a snapshot can bring it back',
  'step.schedule.set': 'set the schedules of the host: {names} ({cron}, {zone})',
  'step.schedule.set.later':
    "set the schedules of the host: {names} ({cron}, {zone}), {seconds/duration} later than planned so that the servers don't all start at once",
  'step.schedule.set.each': 'set its schedules: {names} ({cron}, {zone})',
  'step.schedule.set.none': 'remove the schedules from the host',
  'step.manifests.set': 'write the manifests of add-on {names}: k3s applies them',
  'step.manifests.set.empty': 'empty the manifests of add-on {names}: k3s deletes their resources',
  'step.manifests.set.none': 'remove the manifest files of add-on {names}: no object is deleted',
  'step.firewall.stage':
    'test new firewall rules on {nics}; they roll back after {seconds} s unless confirmed',
  'step.firewall.commit': 'keep firewall rules {rules}',
  'step.firewall.stage.each': 'test new firewall rules for at most {seconds} s',
  'step.firewall.commit.each': 'keep the new firewall rules',
  'step.firewall.members':
    "let the cluster's members through the firewall (nodes: {nodes}, servers: {servers})",
  'step.firewall.replace.off': 'turn {frontEnd} off',
  'step.firewall.replace.on': 'turn {frontEnd} on again',
  'step.firewall.remove': "remove Drover's firewall",
} satisfies Catalog
