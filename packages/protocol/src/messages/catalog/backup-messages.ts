import { createRemedy, TAKE_SNAPSHOT } from '../remedy.ts'
import { type Catalog, fix } from './definition.ts'

const ADD_LOCATION =
  'to survive the loss of a machine, add a host with drover join-command, allow one with drover backup hosts, or run drover backup target add nas /mnt/nas/drover'
const FIX_UPLOADS =
  'fix that cause, and Drover tries again within an hour; drover get snapshots {cluster} shows what has arrived'

/** Messages about snapshots and backups. */
export const BACKUP_MESSAGES = {
  'why.snapshot': '{who} asked for a snapshot',
  'why.snapshot.delete': '{who} asked to delete it',
  'why.snapshot.copy': 'the coordinator has no backup of it',
  'why.snapshot.fetch': '{host} no longer has it',
  'why.schedule': "the schedules on {host} don't match the spec",
  'why.schedule.none': '{host} has a schedule that is no longer in the spec',
  'finding.backups-would-expire': {
    text: "the new spec doesn't keep {count}, which would be deleted {days} days after it is applied, on {day} at the earliest",
    fix: 'if that is a mistake, raise keep or the other counts in the spec',
  },
  'finding.backups-expiring': {
    text: "{count} of {cluster} will be deleted on {day}, because its spec has changed and doesn't keep them",
    fix: 'to keep them, raise the counts in the spec. To delete them now: drover backup prune {cluster} --end-grace-period',
  },
  'finding.backups-expiring.unapplied': {
    text: "the spec of {cluster} doesn't keep {count}, but no backup is deleted for that until a week after it is fully applied",
    fix: 'to keep them, raise the counts in the spec. To delete them now: drover backup prune {cluster} --end-grace-period',
  },
  'finding.no-snapshot': {
    text: "{host} didn't take the snapshot of {cluster} planned for {planned} (tries: {tries}): {message}",
    ...fix`fix that on {host}; Drover retries automatically, or take one now with ${TAKE_SNAPSHOT}`,
    condition: { type: 'SnapshotRecent', reason: 'SnapshotFailed' },
  },
  'finding.snapshot-late': {
    text: 'there is no new snapshot of cluster {cluster} since {since}, although its schedule planned one for {planned}',
    ...fix`check with drover get hosts that a server is connected, then run ${TAKE_SNAPSHOT}`,
    condition: {
      type: 'SnapshotRecent',
      reason: 'SnapshotOverdue',
      hasCommand: true,
    },
  },
  'finding.copies-refused': {
    text: '{host} refuses to back up its snapshots to the coordinator, so they are only on its own disk: {message}',
    fix: 'nothing to do if you want it so; otherwise allow snapshot.copy on {host}, and Drover backs them up within a day',
  },
  'snapshot.copy-damaged':
    'the backup of snapshot {name} of {cluster} is damaged and no longer counts: {reason}',
  'finding.backup-late': {
    text: "the newest backup of {cluster} is {age} old, and newer snapshots aren't reaching the coordinator: {reason}",
    fix: FIX_UPLOADS,
    condition: { type: 'BackupRecent', reason: 'BackupOverdue' },
  },
  'finding.backup-missing': {
    text: "{cluster} has no backup, because its snapshots aren't reaching the coordinator: {reason}",
    fix: FIX_UPLOADS,
    condition: { type: 'BackupRecent', reason: 'BackupOverdue' },
  },
  'finding.backup-damaged': {
    text: 'the backup of snapshot {snapshot} of {cluster} is damaged: {reason}',
    ...fix`check the coordinator's disk and keys. If a server still has the snapshot, Drover backs it up again; otherwise run ${TAKE_SNAPSHOT}`,
    condition: { type: 'BackupRecent', reason: 'BackupDamaged' },
  },
  'finding.snapshot-future': {
    text: "{server} has {snapshots} of {cluster} dated up to {ahead} in the future: its clock was ahead, or the coordinator's is behind",
    fix: 'correct the clock, if it is still wrong. New scheduled snapshots replace them one by one; to delete them yourself, list them with drover get snapshots {cluster}',
  },

  // Where backups are, and whether they restore.
  'finding.backup-one-location': {
    text: 'the newest backup of {cluster} has only one location: {reason}',
    fix: 'fix that cause, and Drover copies it; drover get backups {cluster} shows the state of each location',
    condition: { type: 'BackupRedundant', reason: 'OneLocation' },
  },
  'finding.backup-no-other-host': {
    text: 'no other host or off-site target stores the backups of {cluster}',
    fix: ADD_LOCATION,
  },
  'finding.backup-target-behind': {
    text: "the newest backup of {cluster} isn't in target {target}: {reason}",
    fix: 'see why with drover backup target test {target}',
    condition: { type: 'BackupRedundant', reason: 'TargetBehind' },
  },
  'finding.drill-failed': {
    text: 'the last restore drill of {cluster} failed for backup {backup} from {location}: {reason}',
    ...fix`take a new snapshot and test it: drover snapshot create {cluster} --wait && ${createRemedy('backup verify', '{cluster}')}`,
    condition: { type: 'BackupRestorable', reason: 'DrillFailed' },
  },
  'finding.drill-overdue': {
    text: 'the restore drill of {cluster} is overdue: {reason}',
    ...fix`fix that cause, then run ${createRemedy('backup verify', '{cluster}')}`,
    condition: { type: 'BackupRestorable', reason: 'DrillOverdue' },
  },
  'finding.drill-skipped': {
    text: 'the last restore drill of {cluster} was skipped: {reason}',
    ...fix`fix that cause, then run ${createRemedy('backup verify', '{cluster}')}`,
  },
  'finding.coordinator-backup-late': {
    text: "the coordinator isn't backing up its own state: {reason}",
    fix: 'fix that cause, and Drover tries again; drover get tasks shows the last attempt',
  },
  'finding.coordinator-one-location': {
    text: "the coordinator's newest backup has only one location: {reason}",
    fix: 'fix that cause, and Drover copies it; drover backup hosts shows the state of each host',
  },
  'finding.coordinator-backup-locked': {
    text: "the coordinator's backups are of no use on another machine, because no recovery key opens them",
    fix: 'create one with drover backup key create',
  },
  'finding.coordinator-no-other-host': {
    text: "no other host or off-site target stores the coordinator's backups",
    fix: ADD_LOCATION,
  },
  'finding.target-failing': {
    text: 'the backup target {id} fails: {reason}',
    fix: 'fix that cause, then run drover backup target test {id}',
  },
  'finding.target-behind': {
    text: 'the backup target {id} lacks the newest backup of {owners}',
    fix: 'run drover backup target test {id}, and check its bandwidth limit with drover backup target list',
  },

  // Copies on hosts.
  'step.copies.store': 'update the copies of backups on the host',
  'step.copies.store.irreversible': 'a copy is deleted only after its replacement is complete',
  'step.copies.read': 'check the copies of backups on the host',
  'step.copies.read.irreversible': 'it changes nothing on the host',
  'step.archive.read': 'send a copy of a backup to the coordinator',
  'step.release.store': "store the coordinator's release",
  'step.release.remove': "remove the coordinator's stored release",
  'step.release.store.irreversible': 'a release is replaced only after the new one is complete',
  'why.copies': 'backups are also stored on other hosts',
  'why.copies.read': 'the coordinator needs this copy of a backup',
  'copies.no-backup': 'there is no backup to copy yet',
  'copies.no-recovery-key':
    "the coordinator's newest backup isn't encrypted to a recovery key, so no other machine could open it",
  'copies.no-other-host': 'there is no other host. To add one: drover join-command',
  'copies.excluded': "{host} isn't allowed to store copies. To see the settings: drover backup hosts",
  'copies.old-agent':
    'the Drover agent on {host} is too old to store copies. To update it: drover upgrade agents',
  'copies.unreachable':
    "{host} is unreachable, so its copies don't count. To check it: drover describe host {host}",
  'copies.pending': "the newest backup hasn't reached {host} yet",
  'copies.failed':
    "{host} can't store or list copies: {reason}. To use other hosts: drover backup hosts --help",
  'copies.damaged':
    "{host} doesn't have an intact copy of backup {backup}, although it reports one. Check its disk, or run: drover backup hosts --exclude {host}",
  'copies.settings-changed':
    '{who} changed the hosts that store backups: only {only}; excluded {exclude}; budget {budget}',

  // Restore drills.
  'step.backup.drill': 'test the backup of snapshot {name} of cluster {cluster} in an isolated k3s',
  'why.backup.drill': 'only a restore proves that a backup works',
  'drill.passed':
    'the restore drill of {cluster} passed: backup {backup} from {location} restored on {host} with {objects}',
  'drill.failed': 'the restore drill of {cluster} failed for backup {backup} from {location}: {reason}',
  'drill.skipped': 'the restore drill of {cluster} was skipped: {reason}',
} satisfies Catalog
