/** Messages about backups, and about which snapshot a restore uses. */
export const BACKUP_MESSAGES = {
  'snapshot.copy-damaged':
    'the backup of snapshot {name} of {cluster} is damaged and no longer counts: {reason}',
  'finding.backup-late':
    "the newest backup of {cluster} is {age} old, and newer snapshots aren't reaching the coordinator: {reason}",
  'finding.backup-missing':
    "{cluster} has no backup, because its snapshots aren't reaching the coordinator: {reason}",
  'finding.backup-damaged': 'the backup of snapshot {snapshot} of {cluster} is damaged: {reason}',
  'finding.snapshot-future':
    "{server} has {snapshots} of {cluster} dated up to {ahead} in the future: its clock was ahead, or the coordinator's is behind",
  'finding.restore-age':
    'snapshot {snapshot} is {age} old (taken {taken}); later writes are kept only in a rollback copy',
  'finding.restore-age-unknown': 'the age of snapshot {snapshot} is unknown: a wrong clock dated it {taken}',
  'finding.restore-earlier-cluster':
    'snapshot {snapshot} is of an earlier cluster of this name, and only opens with the server token of that cluster',
  'finding.restore-latest':
    '--latest takes the newest good snapshot that is available; with several servers, it prefers one that you asked for or that two servers reported',
  'finding.restore-stale-nodes':
    'if the snapshot has Nodes of hosts that have left the cluster, they are deleted',
  'finding.restore-newer':
    'skipped the newer snapshot {snapshot} ({taken}): it {reason}. To restore it, run {command}',
  'finding.restore-newer-away':
    'skipped the newer snapshot {snapshot} ({taken}): it {reason}. To restore it, bring {server} back and run {command}',
  'finding.restore-newer-unusable':
    "skipped the newer snapshot {snapshot} ({taken}), which can't be restored: it {reason}",
  'finding.restore-unlisted':
    "{location} may have a newer backup: its copies haven't been listed since the coordinator started",
  'why.node.stale': "the snapshot brought back the Node of {host}, which isn't a member any more",
} as const

const FIX_UPLOADS =
  'fix that cause, and Drover tries again within an hour; drover get snapshots {cluster} shows what has arrived'
const APPROVE_IF = 'approve this plan only if you want the older snapshot'

/** The remedy for each backup and restore finding. */
export const BACKUP_FIXES = {
  'finding.backup-late': FIX_UPLOADS,
  'finding.backup-missing': FIX_UPLOADS,
  'finding.backup-damaged':
    "check the coordinator's disk and keys. If a server still has the snapshot, Drover backs it up again; otherwise run drover snapshot now {cluster}",
  'finding.snapshot-future':
    'correct the clock. New scheduled snapshots replace them one by one; to delete them yourself, list them with drover get snapshots {cluster}',
  'finding.restore-age-unknown': 'approve this plan only if you know that this is the snapshot you want',
  'finding.restore-earlier-cluster': "approve this plan only if you want that cluster's data in this one",
  'finding.restore-unlisted':
    'plan the restore again in a minute, or approve this plan if you know that this is the snapshot you want',
  'finding.restore-newer': APPROVE_IF,
  'finding.restore-newer-away': APPROVE_IF,
  'finding.restore-newer-unusable': APPROVE_IF,
} as const
