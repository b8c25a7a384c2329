import { createRemedy, RESTORE_LATEST } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION } from './definition.ts'

const RUN_DEFRAG_AGAIN = 'then run drover etcd defrag {cluster}'
const RAISE_QUOTA = 'in the spec of {cluster}, {change} and apply it, which also clears the alarm'
const AT_MAX_QUOTA =
  'the quota is at its maximum, so delete objects if the API still answers, or go back to a snapshot with {remedy}; see docs/guides/etcd.md'

/** Messages about etcd. */
export const ETCD_MESSAGES = {
  // etcd's members and timing, and the move from SQLite.
  'why.snapshot.to-etcd':
    'this snapshot lets you recover the data as it was before the move from SQLite to etcd',
  'why.snapshot.on-etcd': "the snapshots from SQLite can't be restored on etcd",
  'why.old-datastores': 'they hold Secrets in clear text, and a backup replaces them',
  'why.to-etcd': 'the spec asks for etcd, and {host} still has its data in SQLite',
  'finding.even': {
    text: 'with {count} servers the cluster tolerates {tolerates|failure}, no more than with {less}, and {quorum} must agree on every write',
    fix: 'add or remove one server, or give your reason in servers.accept.even',
  },
  'finding.even.meant': {
    text: 'with {count} servers the cluster tolerates {tolerates|failure}, no more than with {less}, and {quorum} must agree on every write; the reason in the spec: {why}',
    fix: NO_ACTION,
  },
  'finding.to-etcd': {
    text: "{cluster} moves from SQLite to etcd: its API will be unavailable once, for about 10 s, while {host} moves the data. You can't switch back to SQLite",
    fix: 'apply when you can do without the API for 10 s; pods keep running',
  },
  'finding.to-etcd-unknown': {
    text: "{cluster} ran on SQLite and its spec asks for etcd, but the Drover agent on {host} doesn't say what is on the disk",
    fix: "check that its Drover agent is connected and has the coordinator's version, then plan again",
  },
  'finding.to-sqlite': {
    text: "{cluster} runs on etcd and can't switch back to SQLite; etcd works with one server too",
    fix: 'set datastore to etcd',
  },
  'finding.rtt': {
    text: "the round trip between servers {a} and {b} takes {rtt} ms: every etcd write waits for it, and above {most} ms etcd isn't stable",
    fix: 'choose servers that are closer together and make distant hosts agents, or give your reason in servers.accept.distance',
  },
  'finding.rtt.meant': {
    text: 'the round trip between servers {a} and {b} takes {rtt} ms, and every etcd write waits for it; the reason in the spec: {why}',
    fix: NO_ACTION,
  },
  'finding.etcd-timing': {
    text: "etcd keeps the election timeout of {has} ms that it was created with; for the servers' current links and disks it would be {want} ms",
    fix: 'expect an occasional leader election while a disk or link is slow, or choose faster hosts as servers',
  },
  'etcd.timing.measured':
    'etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms: the servers are at most {rtt} ms apart, and the slowest disk has an fsync p99 of {fsync} ms',
  'etcd.timing.alone':
    'etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms: there is one server, and its disk has an fsync p99 of {fsync} ms',
  'unmeasured.rtt': 'the round trip between some of the servers',
  'unmeasured.fsync': "the fsync time of some server's disk",
  'etcd.timing.unmeasured':
    "etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms, the k3s defaults: {what} hasn't been measured",
  'etcd.timing.slow':
    'etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms, the k3s defaults, although {rtt} ms between servers and an fsync p99 of {fsync} ms call for more',
  'etcd.timing.kept':
    'etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms, as when it was created',

  // etcd's disk space. Each `etcd.problem.X` has its next step in `etcd.remedy.X`.
  'step.etcd.compact': "discard the history in etcd's database",
  'step.etcd.compact.irreversible': 'the discarded history is gone',
  'step.etcd.defrag': 'defragment the etcd member',
  'step.etcd.disarm': "clear etcd's NOSPACE alarm",
  'why.etcd.upkeep': "{who} asked to free space in etcd's database",
  'why.etcd.quota': 'etcd on {host} is full, so k3s restarts there with a quota of {quota} MB',
  'wait.etcd.quota': 'etcd on {host} is still starting with its larger quota',
  'wait.etcd.quota.ends': 'its database is below the quota that it runs with',
  'finding.etcd-fills': {
    text: 'etcd of cluster {cluster} uses {used} MB, {percent} % of its {quota} MB quota; once it is full, Kubernetes can no longer change anything',
    ...fix`run ${createRemedy('etcd defrag', '{cluster}')}; if that frees too little, delete what fills it, or set a larger etcd.quotaGb (at most 8) in the spec and apply it`,
    condition: { type: 'EtcdSpaceAvailable', reason: 'EtcdNearlyFull' },
  },
  'finding.etcd-full': {
    text: "etcd of cluster {cluster} is full ({used} MB of data, quota {quota} MB): pods keep running, but Kubernetes can't change anything until there is room",
    ...fix`run ${createRemedy('etcd defrag', '{cluster}')}`,
    condition: { type: 'EtcdAlarmsClear', reason: 'EtcdFull', hasCommand: true },
  },
  'finding.etcd-data': {
    text: "etcd of cluster {cluster} is full, and defragmenting doesn't help: its live data takes {used} MB of the {quota} MB quota",
    fix: RAISE_QUOTA,
    condition: { type: 'EtcdAlarmsClear', reason: 'EtcdFull' },
  },
  'finding.etcd-data-max': {
    text: "etcd of cluster {cluster} is full, and defragmenting doesn't help: its live data takes {used} MB of the largest quota, {quota} MB",
    fix: AT_MAX_QUOTA,
    remedy: RESTORE_LATEST,
    condition: { type: 'EtcdAlarmsClear', reason: 'EtcdFull' },
  },
  'etcd.defrag.requested': '{who} started to defragment etcd of {cluster}',
  'etcd.defrag.fragmented': 'defragmenting etcd of {cluster}, because half of its database is unused',
  'etcd.defrag.near-quota': 'defragmenting etcd of {cluster}, because its database is close to the quota',
  'etcd.defrag.full': 'compacting and defragmenting etcd of {cluster}, because it is full',
  'etcd.defrag.done':
    'etcd of {cluster} was defragmented: its largest database went from {before} MB to {after} MB',
  'etcd.defrag.no-gain': "etcd of {cluster} wasn't defragmented, because there was nothing to gain",
  'etcd.defrag.cleared': 'etcd of {cluster} accepts writes again: its largest database has {after} MB',
  'etcd.defrag.failed': 'defragmenting etcd of {cluster} failed: {reason}',
  'etcd.progress.compact': 'compacting the history, through {host}',
  'etcd.progress.defrag': 'defragmenting {host}',
  'etcd.progress.disarm': 'clearing the NOSPACE alarm',
  'etcd.problem.unreachable': '{host} is unreachable, and every etcd member must be up',
  'etcd.remedy.unreachable': `bring {host} back, or if it's permanently lost, run drover replace host {host}; ${RUN_DEFRAG_AGAIN}`,
  'etcd.problem.stopped': 'k3s is stopped on {host}, and every etcd member must be up',
  'etcd.remedy.stopped': `run sudo systemctl start --no-block k3s on {host}, ${RUN_DEFRAG_AGAIN}`,
  'etcd.problem.unhealthy': "the etcd member on {host} isn't a healthy voter, and every member must be",
  'etcd.remedy.unhealthy': `find the cause with drover doctor {cluster} and fix it, ${RUN_DEFRAG_AGAIN}`,
  'etcd.problem.foreign':
    'etcd has more members than {cluster} has servers, and every member must be checked',
  'etcd.remedy.foreign': `find the extra one with drover get members {cluster} and remove it, ${RUN_DEFRAG_AGAIN}`,
  'etcd.problem.corrupt': 'etcd has a CORRUPT alarm',
  'etcd.remedy.corrupt':
    'restore a snapshot from before the alarm; drover get snapshots {cluster} lists them',
  'etcd.problem.not-up': "the NOSPACE alarm is cleared, but k3s on {host} isn't running steadily yet",
  'etcd.remedy.not-up': 'find the cause with drover doctor {cluster}',
  'etcd.problem.busy': 'a run is changing {cluster}',
  'etcd.remedy.busy': `follow it with drover status {cluster} until it ends, ${RUN_DEFRAG_AGAIN}`,
  'etcd.problem.superseded': 'another coordinator has taken over',
  'etcd.remedy.superseded': `log in to that coordinator, ${RUN_DEFRAG_AGAIN}`,
  'etcd.problem.data':
    'the live data fills etcd: {host} still needs {size} MB of its {quota} MB quota, and the NOSPACE alarm is cleared only below 90 %',
  'etcd.quota.field': 'set etcd.quotaGb to {next} or more (at most 8)',
  'etcd.quota.option': 'raise or remove quota-backend-bytes in etcd-arg, which overrides etcd.quotaGb,',
  'etcd.remedy.data': `${RAISE_QUOTA}; or if the API still answers, delete objects that you don't need, ${RUN_DEFRAG_AGAIN}`,
  'etcd.remedy.data-max': { text: AT_MAX_QUOTA, remedy: RESTORE_LATEST },

  // The snapshots of a server whose k3s is uninstalled.
  'finding.snapshots-go': {
    text: 'this deletes {count|snapshot} of {cluster} from {host}, because snapshots hold Secrets in clear text; their backups stay',
    fix: NO_ACTION,
  },
  'finding.snapshots-stay': {
    text: 'these snapshots stay on {host} with the Secrets of {cluster} in clear text, unless they have a backup by then, because they may be the only copy: {paths}',
    fix: 'once you no longer need them, run this on {host}: sudo rm -rf {paths}',
  },
  'finding.snapshots-stay.old-agent': {
    text: 'these snapshots stay on {host} with the Secrets of {cluster} in clear text, because its Drover agent is too old to delete them: {paths}',
    fix: 'first run drover upgrade agents, or afterwards run this on {host}: sudo rm -rf {paths}',
  },
} satisfies Catalog
