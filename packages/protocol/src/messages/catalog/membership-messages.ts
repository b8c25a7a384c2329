import { APPLY, createRemedy, REPLACE_HOST } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION, orElse } from './definition.ts'

/** Messages about which hosts belong to a cluster, and in which role. */
export const MEMBERSHIP_MESSAGES = {
  // Choosing hosts and roles.
  'role.pinned': '{host} has the role {role}: the spec names it',
  'role.selected': '{host} has the role {role}, chosen by selector: {selector}',
  'role.graded': '{host} was chosen as a server: {grade}',
  'role.runner-up': "{host} wasn't chosen as a server: {grade}",
  'chosen.pinned': 'named in spec',
  'chosen.selected': '{selector}',
  'chosen.graded': 'by hardware',
  'selector.any': 'any host',
  'finding.unknown-host': {
    text: 'there is no host called {host}',
    fix: 'check the name with drover get hosts, or add the host with drover join-command',
  },
  'finding.no-server': {
    text: 'not enough hosts can become servers: {reason}',
    fix: 'add a host with drover join-command, or change servers in the spec',
  },
  'servers.found': '{have} of {count} found (selector: {selector})',
  'servers.no-other': '{found}, and there are no other hosts',
  'servers.nearest': '{found}; nearest: {near}',
  'near.pending': 'not approved yet: drover approve host {host}',
  'near.state': '{state}',
  'near.cluster': 'in cluster {cluster}',
  'near.agent': 'an agent in this cluster',
  'near.label': '{have} instead of {want}',
  'near.no-label': 'without the label {want}',
  'near.role': 'its join command only allows the role {limit}',
  'near.lost': 'declared permanently lost, and not cleaned up yet',
  'near.silent': 'unreachable',
  'near.no-inventory': 'no recent inventory yet',
  'finding.other-cluster': {
    text: '{host} belongs to cluster {cluster}',
    fix: 'choose another host, or delete cluster {cluster} first; if that cluster no longer exists, run k3s-uninstall.sh (k3s-agent-uninstall.sh) on {host}',
  },
  'finding.not-active': {
    text: '{host} is {state}',
    fix: "if it's pending, approve it with drover approve host {host}",
  },
  'finding.clone': {
    text: 'another machine is using the key of {host}, so neither gets any steps',
    fix: 'stop the clone or give it its own key (docs/guides/troubleshooting.md), then run drover approve host {host}',
  },
  'finding.role-limit': {
    text: 'the join command of {host} only allows the role {limit}, not {role}',
    fix: 'choose another host for the role {role}, or add {host} again with a join command that allows it',
  },
  'finding.no-agents': {
    text: 'no free host has the labels {selector}, so the cluster gets no agents',
    fix: 'check the labels with drover get hosts -o wide, add a host with drover join-command --label {selector}, or approve it as it is',
  },
  grade: '{cpus} CPUs, {memory} MB of memory, {disk} MB free, fsync p99 {fsync}',
  'grade.not-measured': 'not measured',
  'finding.no-inventory': {
    text: "{host} hasn't sent a recent inventory, so it isn't in this plan",
    fix: "check that it's connected (drover get hosts) and that its Drover agent is running (drover logs {host})",
  },

  // Joining, leaving and lost hosts.
  'why.snapshot.loss': "an etcd member is about to be removed, which can't be undone",
  'why.lost': '{host} is permanently lost',
  'volumes.more': '{names} and {more} more',
  'volumes.untold': "it hasn't said which it has",
  'finding.dead-nodes': {
    text: "Kubernetes still has Nodes in cluster {cluster} that aren't ready and belong to no host of it: {nodes}",
    fix: 'if their machines are permanently lost, run kubectl delete node {nodes}',
  },
  'finding.leaves': {
    text: '{host} will leave cluster {cluster}: its pods are evicted, k3s is uninstalled with all its data, and its Node is deleted',
    fix: 'to keep the host, add it to the spec again',
  },
  'finding.lost': {
    text: '{host} is permanently lost and is removed from cluster {cluster}; if it ever comes back, k3s is uninstalled there, and only its volumes stay',
    fix: 'make sure that {host} stays off, and approve',
  },
  'finding.evacuation': {
    text: '{claims} will move from {from} to {host} first. The pods of {users} stop for the last part of the copy',
    fix: 'approve when that pause is acceptable',
  },
  'finding.evacuation-stuck': {
    text: "{hosts} can't leave without losing data, because {claims} can't move: {reason}",
    fix: 'remove the cause, or keep the host in the spec. To delete the data instead, add --discard-claims {names}',
  },
  'finding.claims-discarded': {
    text: 'the data of {claims} is deleted, as you have asked',
    fix: 'copy what you still need before you approve this plan',
  },
  'finding.claims-not-discarded': {
    text: 'you have given up the data of {claims}, but this plan deletes none of it',
    fix: 'check the names with drover get volumes {cluster}',
  },
  'why.evacuation': 'its host leaves the cluster',
  'wait.evacuation': 'checking that no volume is left on {hosts}',
  'wait.evacuation.ends': 'the volumes have moved, and their workloads are ready',
  'wait.evacuation.new-host': '{host} gets volumes, so it joins before another host leaves',
  'wait.evacuation.unread': "the claims can't be read: {why}",
  'wait.evacuation.unready': 'the volumes have moved, and their old copies stay while {problem}',
  'wait.evacuation.stuck':
    "{hosts} stays in the cluster, because {claims} can't move: {reason}. Remove the cause and retry. To delete the data instead: drover apply {cluster} --discard-claims {names}",
  'finding.volumes-go': {
    text: 'the data of these volumes is on {host} alone, in {folder}, and is deleted there: {volumes}',
    fix: 'first back them up, or copy what you need out of {folder} on {host}. A claim without a backup must be created again afterwards, and filled from your copy',
  },
  'finding.volumes-lost': {
    text: 'the data of these volumes was on {host} alone, in {folder}: {volumes}',
    fix: 'if its disk can still be read, copy {folder} from it, to keep what no backup has',
  },
  'finding.spared': {
    text: '{host} is back after Drover automatically replaced it in cluster {cluster}. k3s stays there, though unused, and so do its volumes in {folder}: {volumes}',
    ...fix`run ${APPLY}, and approve the plan, which uninstalls k3s on {host} and leaves {folder} to you`,
  },
  'finding.lost-quorum': {
    text: 'only {voting} of the {voters|server} of {cluster} can vote, and it takes {quorum} to remove one',
    fix: 'bring one of the others back',
    ...orElse`; if they are permanently lost too, run ${createRemedy('replace host', '{without}')}`,
  },
  'finding.shrinks': {
    text: 'no host takes the place of {host}, so {cluster} goes on with {count|server} and tolerates {tolerates|failure}',
    fix: 'to get another server later, enrol a host, add it to servers in the spec, and apply that',
  },
  'finding.spec-names': {
    text: 'your own spec file still names {host}',
    fix: 'change it there too, before you apply it the next time',
  },
  'finding.repair-blocked': {
    text: "{host} is gone, and Drover can't replace it automatically: {why}",
    fix: 'fix that, and Drover tries again automatically',
    ...orElse`; or replace it yourself: ${REPLACE_HOST}`,
  },
  'finding.lost-named': {
    text: 'the spec still names {host}, which is permanently lost',
    fix: "if you have replaced it, name its replacement in the spec file. Otherwise run drover replace host {host} --with HOST, with a free host or a new machine's ssh login; or go on without it: drover replace host {host} --shrink",
  },
  'finding.last-server': {
    text: "{host} can't leave cluster {cluster}: no other server has its data. Its replacement has to become a voter first: name both, apply, then remove {host} from the spec",
    fix: 'name {host} and the new servers together, apply, then remove {host} from the spec',
  },
  'finding.other-first': {
    text: '{seed} takes over from {host} as the first server',
    fix: NO_ACTION,
  },
  'finding.endpoint-moves': {
    text: 'the API endpoint moves from {was} to {endpoint}: kubeconfigs with the old address stop working once that server has left',
    fix: 'when the run is done, get new ones with drover kubeconfig {cluster}; to keep them valid permanently, set apiEndpoint to a DNS name that covers all servers',
  },
  'finding.last-data': {
    text: "{host} can't leave cluster {cluster}: its SQLite file is the only copy of the data. Delete the cluster, or move it to etcd and add another server first",
    fix: 'keep {host} in the spec, or run drover delete cluster {cluster}',
  },
  'finding.leaves-quorum': {
    text: "{hosts} can't leave: of the {voters|server} that would stay, {left} can vote now, and it takes {quorum}",
    fix: 'bring the others back first; drover get members {cluster} shows who can vote',
  },
  'finding.cordoned': {
    text: 'the Node of {host} is already cordoned, so Drover treats it as drained: pods that still run there stop with k3s',
    fix: 'to have it drained, run kubectl uncordon {host} first',
  },
  'why.start.join': '{host} joins etcd through {url}',
  'why.start.member': '{host} is already an etcd member and carries on as one',
  'why.promote': "{host} becomes a voter as soon as etcd allows it, without waiting for k3s's own 15 s timer",
  'why.drain': '{host} is leaving the cluster, so its pods move elsewhere first',
  'why.leave': '{host} is leaving the cluster',
  'why.node.delete': '{host} has left the cluster and no longer runs k3s',
  'why.etcd.remove':
    "{host} has left the cluster; its etcd member is removed too, if k3s didn't remove it with the Node",
  'why.etcd.remove.learner':
    '{host} was lost while joining; etcd accepts no other new server until this learner is removed',
  'why.etcd.remove.first':
    '{host} is leaving and is one of {voters} voters: its etcd member is removed before its k3s stops, since a stopped member still counts for the quorum',

  // Role changes.
  'finding.role-change': {
    text: "{host} is drained, leaves the cluster and joins again with the role {role}; until then its Services' ports, such as 80 and 443, are closed, and its Node keeps its labels and taints, but loses the annotations that others have added",
    fix: 'if you have annotated its Node, do that again afterwards',
  },
  'finding.labels-unread': {
    text: "the labels and taints of the Node of {host} can't be read, so its change of role would lose those that aren't in the spec: {why}",
    fix: 'repeat this command once the API answers and the Drover agents on the servers are up to date',
  },
  'finding.role-change.volumes': {
    text: 'these local volumes stay on {host}, and their pods are down until it has joined again: {volumes}',
    fix: 'approve when those pods can be down for a few minutes',
  },
  'finding.role-change.sqlite': {
    text: "{host} can't hand its data to another server while it is in SQLite",
    fix: 'set datastore to etcd in the spec',
  },
  'wait.role-change': 'it changes its role once the Node of {other} is Ready',
  'why.role-change': '{host} joins again with the role {role}',

  // Deleting and releasing a cluster.
  'why.delete': '{who} asked to delete the cluster',
  'why.release': '{who} asked to release the cluster',
  'finding.kubeconfigs-stay': {
    text: 'Drover can no longer revoke the personal kubeconfigs of {users}, which work until they expire',
    fix: 'to end them now: kubectl delete clusterrolebindings -l drover/kubeconfig',
  },
  'finding.released': {
    text: "Drover's snapshots of {cluster} stop now. k3s takes one on each server every 12 hours, and they aren't copied off the host",
    fix: 'for copies elsewhere, set up the S3 uploads of k3s, and restart it',
  },
  'finding.left-behind': {
    text: '{host} is unreachable, so k3s stays on it: {script} is not run there',
    fix: "when it's back, run sudo {script} there, then drover delete host {host}",
  },
  'finding.copies-stay': {
    text: 'the coordinator keeps its backups of {cluster} ({count}) in {folder}',
    fix: 'nothing to do; list them with drover get backups {cluster}, delete one with drover snapshot delete {cluster} NAME',
  },
} satisfies Catalog
