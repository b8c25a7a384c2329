/** Messages about where backups are, and whether they restore. */
export const BACKUP_HEALTH_MESSAGES = {
  'finding.backup-one-location': 'the newest backup of {cluster} has only one location: {reason}',
  'finding.backup-no-other-host': 'no other host or target stores the backups of {cluster}',
  'finding.backup-old-agent':
    "the backups of {cluster} aren't copied to another host, because the Drover agent on {host} is too old",
  'finding.backup-target-behind': "the newest backup of {cluster} isn't in target {target}: {reason}",
  'finding.drill-failed':
    'the last restore drill of {cluster} failed for backup {backup} from {location}: {reason}',
  'finding.drill-overdue': 'the restore drill of {cluster} is overdue: {reason}',
  'finding.drill-skipped': 'the last restore drill of {cluster} was skipped: {reason}',
  'finding.coordinator-backup-late': "the coordinator isn't backing up its own state: {reason}",
  'finding.coordinator-one-location': "the coordinator's newest backup has only one location: {reason}",
  'finding.coordinator-backup-locked':
    "the coordinator's backups are of no use on another machine, because no recovery key opens them",
  'finding.coordinator-no-other-host': "no other host or target stores the coordinator's backups",
  'finding.coordinator-old-agent':
    "the coordinator's backups aren't copied to another host, because the Drover agent on {host} is too old",
  'finding.target-failing': 'the backup target {id} fails: {reason}',
  'finding.target-behind': 'the backup target {id} lacks the newest backup of {owners}',
} as const

const ADD_LOCATION =
  'to survive the loss of a machine, add a host with drover join-command, allow one with drover backup hosts, or run drover backup target add nas /mnt/nas/drover'
const UPDATE_AGENT = 'run drover join-command, and paste its output on {host}'
const DRILL_AGAIN = 'fix that cause, then run drover backup verify {cluster}'

export const BACKUP_HEALTH_FIXES = {
  'finding.backup-one-location':
    'fix that cause, and Drover copies it; drover get backups {cluster} shows the state of each location',
  'finding.backup-no-other-host': ADD_LOCATION,
  'finding.backup-old-agent': UPDATE_AGENT,
  'finding.backup-target-behind': 'see why with drover backup target test {target}',
  'finding.drill-failed':
    'take a new snapshot with drover snapshot create {cluster}, then run drover backup verify {cluster}',
  'finding.drill-overdue': DRILL_AGAIN,
  'finding.drill-skipped': DRILL_AGAIN,
  'finding.coordinator-backup-late':
    'fix that cause, and Drover tries again; drover get tasks shows the last attempt',
  'finding.coordinator-one-location':
    'fix that cause, and Drover copies it; drover backup hosts shows the state of each host',
  'finding.coordinator-backup-locked': 'create one with drover backup key create',
  'finding.coordinator-no-other-host': ADD_LOCATION,
  'finding.coordinator-old-agent': UPDATE_AGENT,
  'finding.target-failing': 'fix that cause, then run drover backup target test {id}',
  'finding.target-behind':
    'run drover backup target test {id}, and check its bandwidth limit with drover backup target list',
} as const
