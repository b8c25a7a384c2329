const AGAIN = 'then run drover etcd defrag {cluster}'
const RAISE_QUOTA = 'in the spec of {cluster}, {change} and apply it, which also clears the alarm'
const AT_MAX_QUOTA =
  'the quota is at its maximum, so delete objects if the API still answers, or go back to a snapshot with drover restore {cluster} --latest; see docs/guides/etcd.md'

/** Messages about etcd's space. Each `etcd.problem.X` has its next step in `etcd.remedy.X`. */
export const ETCD_MESSAGES = {
  'step.etcd.compact': "discard the history in etcd's database",
  'step.etcd.compact.irreversible': 'the discarded history is gone',
  'step.etcd.defrag': 'defragment the etcd member',
  'step.etcd.disarm': "clear etcd's NOSPACE alarm",
  'why.etcd.upkeep': "{who} asked to free space in etcd's database",
  'why.etcd.quota': 'etcd on {host} is full, so k3s restarts there with a quota of {quota} MB',
  'wait.etcd.quota': 'etcd on {host} is still starting with its larger quota',
  'wait.etcd.quota.ends': 'its database is below the quota that it runs with',
  'agent-too-old.defrag': 'defragmenting etcd',

  'finding.etcd-fills':
    'etcd of cluster {cluster} uses {used} MB, {percent} % of its {quota} MB quota; once it is full, Kubernetes can no longer change anything',
  'finding.etcd-full':
    "etcd of cluster {cluster} is full ({used} MB of data, quota {quota} MB): pods keep running, but Kubernetes can't change anything until there is room",
  'finding.etcd-data':
    "etcd of cluster {cluster} is full, and defragmenting doesn't help: its live data takes {used} MB of the {quota} MB quota",
  'finding.etcd-data-max':
    "etcd of cluster {cluster} is full, and defragmenting doesn't help: its live data takes {used} MB of the largest quota, {quota} MB",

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
  'etcd.remedy.unreachable': `bring {host} back, or if it's permanently lost, run drover replace host {host}; ${AGAIN}`,
  'etcd.problem.stopped': 'k3s is stopped on {host}, and every etcd member must be up',
  'etcd.remedy.stopped': `run sudo systemctl start --no-block k3s on {host}, ${AGAIN}`,
  'etcd.problem.unhealthy': "the etcd member on {host} isn't a healthy voter, and every member must be",
  'etcd.remedy.unhealthy': `find the cause with drover doctor {cluster} and fix it, ${AGAIN}`,
  'etcd.problem.foreign':
    'etcd has more members than {cluster} has servers, and every member must be checked',
  'etcd.remedy.foreign': `find the extra one with drover get members {cluster} and remove it, ${AGAIN}`,
  'etcd.problem.corrupt': 'etcd has a CORRUPT alarm',
  'etcd.remedy.corrupt':
    'restore a snapshot from before the alarm; drover get snapshots {cluster} lists them',
  'etcd.problem.not-up': "the NOSPACE alarm is cleared, but k3s on {host} isn't running steadily yet",
  'etcd.remedy.not-up': 'find the cause with drover doctor {cluster}',
  'etcd.problem.busy': 'a run is changing {cluster}',
  'etcd.remedy.busy': `follow it with drover status {cluster} until it ends, ${AGAIN}`,
  'etcd.problem.superseded': 'another coordinator has taken over',
  'etcd.remedy.superseded': `log in to that coordinator, ${AGAIN}`,
  'etcd.problem.data':
    'the live data fills etcd: {host} still needs {size} MB of its {quota} MB quota, and the NOSPACE alarm is cleared only below 90 %',
  'etcd.quota.field': 'set etcd.quotaGb to {next} or more (at most 8)',
  'etcd.quota.option': 'raise or remove quota-backend-bytes in etcd-arg, which overrides etcd.quotaGb,',
  'etcd.remedy.data': `${RAISE_QUOTA}; or if the API still answers, delete objects that you don't need, ${AGAIN}`,
  'etcd.remedy.data-max': AT_MAX_QUOTA,
} as const

export const ETCD_FIXES = {
  'finding.etcd-fills':
    'run drover etcd defrag {cluster}; if that frees too little, delete what fills it, or set a larger etcd.quotaGb (at most 8) in the spec and apply it',
  'finding.etcd-full': 'run drover etcd defrag {cluster}',
  'finding.etcd-data': RAISE_QUOTA,
  'finding.etcd-data-max': AT_MAX_QUOTA,
} as const
