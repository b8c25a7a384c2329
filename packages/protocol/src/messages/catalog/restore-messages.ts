import { createRemedy, RETRY } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION } from './definition.ts'

const APPROVE_IF = 'approve this plan only if you want the older snapshot'

/** Messages about restoring a cluster. */
export const RESTORE_MESSAGES = {
  'why.config.snapshot-token': 'the snapshot was taken with another server token than {host} has now',
  'why.snapshot.after': "it's the first snapshot of the restored cluster",
  'why.restore': '{who} asked to restore the cluster',
  'why.set-aside':
    '{host} still has data from before the restore; the old cluster stops before the restored one starts',
  'why.set-aside.late': '{host} is back with data from before the restore',
  'why.stop-pods': "they have run on {host} since before the restore, and wouldn't notice it",
  'finding.restore-restarts': {
    text: 'all pods restart, because a controller that kept running would miss the restore. Applications are down until their hosts have joined the restored cluster',
    fix: NO_ACTION,
  },
  'finding.restore-absent': {
    text: "can't reach {hosts}: {away} of the {members} etcd members, and a quorum of {quorum} could keep the old cluster running. The restore waits for them, so that you never have two clusters side by side",
    fix: 'turn them back on, or make sure they stay off permanently and name them after --without',
  },
  'finding.restore-without': {
    text: "the restore won't wait for {hosts}: {away} of the {members} etcd members. If they are still running somewhere, a quorum of {quorum} is enough to keep the old cluster going",
    fix: 'make sure they are off before you approve; any that come back later are stopped, their data is moved to a rollback copy, and they join again',
  },
  'finding.restore-late': {
    text: "can't reach {hosts}: too few of the {members} etcd members to keep the old cluster running (that takes {quorum}). Any that come back are stopped, their data is moved to a rollback copy, and they join again",
    fix: 'nothing to do; the run waits for them at the end',
  },
  'finding.restore-onto': {
    text: '{host} becomes the only server, in the place of {gone}; from then on the spec of the cluster names {host}',
    fix: 'name {host} under servers in your own spec file too, with datastore: etcd if there were several servers',
  },
  'finding.replaced-hosts-stop': {
    text: 'if a replaced host ({hosts}) connects again, its k3s and its pods are stopped, and stay stopped. It keeps its volumes, and a server also its datastore, as a rollback copy',
    fix: 'keep them off if you can: a host that boots runs its old pods until it reaches the coordinator',
  },
  'finding.replaced-hosts-run': {
    text: 'if a replaced host ({hosts}) boots again, it runs a second copy of the cluster: its Drover agent is too old to stop the pods',
    fix: 'keep them off, or run the uninstall script there first',
  },
  'why.replaced-host': '{host} was replaced in a restore, and still has the old cluster',
  'finding.replaced-host-runs': {
    text: '{host} was replaced in a restore, but still runs k3s with an old copy of {cluster}, whose pods may take writes',
    fix: 'to stop it and keep its data, run this on {host}: sudo systemctl disable --now {unit} && sudo {killall}',
  },
  'finding.replaced-host-stopped': {
    text: '{host} was replaced in a restore. Its k3s is stopped, and it still has its old data',
    fix: 'to use it again as a k3s {role}, name it in the spec and apply that. To delete all its data, and free it for any use, run this on {host}: sudo {uninstall}',
  },
  'finding.unrecorded-agent': {
    text: "{host} runs as an agent of {cluster}, but the coordinator's database doesn't list it there",
    fix: 'if it joined after the backup that the coordinator was restored from, apply the spec that has it',
  },
  'finding.unrecorded-agent.labels': {
    text: "{host} runs as an agent of {cluster}, but the coordinator's database doesn't list it there",
    fix: 'if it joined after the backup that the coordinator was restored from, run drover label host {host} {labels} && drover apply {cluster}',
  },
  'finding.restore-k3s': {
    text: 'all hosts and the spec of the cluster are rolled back from k3s {have} to {want}',
    fix: 'set k3s.version to {want} in your own spec file too',
  },
  'finding.restore-seed': {
    text: '{host} has the snapshot, so it becomes the first server; {seed}, the first server until now, joins like the others',
    fix: NO_ACTION,
  },

  // The workloads of a restored cluster.
  'wait.restored-workloads': "the workloads of the restored cluster aren't back yet: {what}",
  'wait.restored-workloads.ends':
    'they have as many ready pods as in the snapshot (to skip this: drover retry {run} --skip-wait)',
  'finding.restored-workloads-late': {
    text: "{cluster} is restored, but these workloads aren't back after {seconds/duration}, so run {run} has stopped: {what}",
    ...fix`fix that, then run ${RETRY}; or finish without them: drover retry {run} --skip-wait`,
  },
  'restore.workloads-left': "the restore hasn't waited for these workloads, which aren't back yet: {what}",
  'restore.workloads-unknown':
    "the restore hasn't waited for the workloads, because their state in the snapshot can't be read; check them with kubectl get pods -A",

  // The one-time work of a restored cluster.
  'finding.restore-holds': {
    text: "work that may have run since the snapshot doesn't start again: unfinished Jobs come back suspended, unfinished pods that run once as failed, and CronJobs wait for their next run. The run names each one, with the command that starts it",
    fix: NO_ACTION,
  },
  'finding.restore-repeats': {
    text: "the snapshot's unfinished Jobs will run again, and its CronJobs may repeat a run, because the Drover agent on {host} is too old to hold them",
    fix: 'to prevent that, first run drover upgrade agents',
  },
  'restore.held.job':
    'Job {work} is suspended, because it may have run since the snapshot. To run it: {command}',
  'restore.held.pod':
    'Pod {work} is marked as failed, because it may have run since the snapshot. To run it: {command}',
  'restore.held.cron-job':
    "CronJob {work} keeps its schedule, but doesn't make up a run that was due since the snapshot. To run it now: {command}",
  'restore.held.more':
    'More Jobs, pods and CronJobs are held in the same way ({count}). To list them: kubectl get jobs,pods,cronjobs -A',
  'restore.held.unknown':
    "Jobs and CronJobs may repeat work that they have done since the snapshot, because Drover can't read them in it. To check them: kubectl get jobs -A",

  // Which snapshot a restore uses.
  'finding.restore-age': {
    text: 'snapshot {snapshot} is {age} old (taken {taken}); the cluster loses all later writes',
    fix: NO_ACTION,
  },
  'finding.restore-age-unknown': {
    text: 'the age of snapshot {snapshot} is unknown: a wrong clock dated it {taken}',
    fix: 'approve this plan only if you know that this is the snapshot you want',
  },
  'finding.restore-undone': {
    text: 'no snapshot of the present data is usable. Snapshot {snapshot} {reason}, so this plan brings those changes back',
    fix: 'approve this plan only if you know that this is the snapshot you want',
  },
  'finding.restore-earlier-cluster': {
    text: 'snapshot {snapshot} is of an earlier cluster of this name, and only opens with the server token of that cluster',
    fix: "approve this plan only if you want that cluster's data in this one",
  },
  'finding.restore-latest': {
    text: '--latest takes the newest good snapshot that is available; with several servers, it prefers one that you asked for or that two servers reported',
    fix: NO_ACTION,
  },
  'finding.restore-stale-nodes': {
    text: 'if the snapshot has Nodes of hosts that have left the cluster, they are deleted',
    fix: NO_ACTION,
  },
  'finding.restore-newer': {
    text: 'skipped the newer snapshot {snapshot} ({taken}): it {reason}. To restore it, run {command}',
    fix: APPROVE_IF,
  },
  'finding.restore-newer-away': {
    text: 'skipped the newer snapshot {snapshot} ({taken}): it {reason}. To restore it, bring {server} back and run {command}',
    fix: APPROVE_IF,
  },
  'finding.restore-newer-unusable': {
    text: "skipped the newer snapshot {snapshot} ({taken}), which can't be restored: it {reason}",
    fix: APPROVE_IF,
  },
  'finding.restore-unlisted': {
    text: "{location} may have a newer backup: its copies haven't been listed since the coordinator started",
    fix: 'plan the restore again in a minute, or approve this plan if you know that this is the snapshot you want',
  },
  'why.node.stale': "the snapshot brought back the Node of {host}, which isn't a member any more",

  // A cluster that has lost all its servers.
  'finding.restore-onto.agent': {
    text: 'once {host} has fetched and checked the backup, its k3s agent and pods are stopped; it keeps its local volumes, images and Node',
    fix: 'if your own spec file lists {host} under agents.names, remove it there',
  },
  'finding.restore-onto.away': {
    text: "can't reach {host}, so the restore finishes without it; it is connected to the new server when it comes back",
    fix: 'if it is permanently lost, then after the restore run: drover replace host {host}',
  },
  'finding.restore-onto.endpoint': {
    text: 'the API endpoint stays {endpoint}, but the only server is at {ip}',
    fix: 'point that name or load balancer at {ip}, or change apiEndpoint in the spec afterwards',
  },
  'finding.restore-onto.unfinished': {
    text: "the restore of {cluster} onto {host} isn't finished, so this plan would start an empty cluster",
    ...fix`run it again: ${createRemedy('restore', '{cluster}', '--latest', '--onto', '{host}')}`,
  },
  'finding.restore-no-server': {
    text: 'no server of {cluster} is reachable, so this restore waits for {server}. If all servers are permanently lost, run this instead: {command}',
    fix: 'approve this plan only if {server} is coming back',
  },
  'finding.restore-no-host': {
    text: 'no server of {cluster} is reachable, so this restore waits for {server}; no connected host can replace it',
    fix: 'if all servers are permanently lost, add a host with drover join-command, and name it after --onto',
  },
  'why.snapshot.fetch.agent': 'the k3s agent on {host} keeps running until the backup is there',
  'why.restore-onto': '{host} becomes the server, and keeps its local volumes, images and k3s binary',
} satisfies Catalog
