import { createRemedy } from '../remedy.ts'
import { type Catalog, fix, NO_ACTION } from './definition.ts'

const restore = (args: string) => createRemedy('volume restore', '{cluster}', args)
const RESTORE_BACKUP = restore('{claim} --backup {backup}')

/** Messages about backups and restores of volumes. */
export const VOLUME_MESSAGES = {
  'why.volume.backup': 'a backup of the volume is due',
  'why.volume.restore': '{who} asked to restore it',
  'step.volume.backup': 'back up the volume of {claim}',
  'step.volume.restore-file': 'restore a file of {claim}',
  'step.volume.restore-file.irreversible': 'a file that it overwrites is gone, unless a backup has it',
  'step.volume.drill': 'restore and compare a sample of the backup of {claim}',
  'step.volume.copy': 'update the copy of the volume backups',
  'step.workload.stop': 'stop the workloads that use {claim}',
  'step.workload.stop.irreversible': 'a later step starts them again',
  'step.workload.start': 'start the workloads that were stopped',
  'step.volume.restore': 'restore backup {backup} into a new volume for {claim}, and verify it',
  'step.volume.restore.empty': 'verify the dump {backup}, and create an empty volume for {claim}',
  'step.volume.create': 'create an empty volume for {claim}',
  'step.volume.mount': 'mount {claim} on {node}, in a temporary pod',
  'step.volume.mount.new':
    'get a new volume of the class {storageClass} for {claim}, and mount it on {node} in a temporary pod',
  'step.volume.mount.irreversible': 'a later step removes the pod',
  'step.volume.unmount': 'remove the temporary pod for {claim}',
  'step.volume.bind': 'create the claim {claim} for the new volume on {host}',
  'step.volume.bind.replace': 'bind {claim} to the new volume on {host}, and restart its pods',
  'step.volume.bind.irreversible': 'the claim stays on the new volume, and the old one is retained',
  'step.volume.load': 'load the dump in the pod of {claim}: {command}',
  'step.volume.load.isolated':
    'load the dump of {claim} in a temporary pod that no client can reach: {command}',
  'step.volume.load.irreversible': 'the new volume keeps what was loaded',
  'step.volume.rebind': 'keep the current volumes of {claims}',
  'why.snapshot.volumes': 'the earlier snapshots name the old volumes',
  'why.volume.rebind': 'the snapshot may name older volumes',
  'run.asks.move-pause':
    'the move of {claims} {problem}, so Drover starts the workload again on its old volume. No write is lost. Check the disks and the network of {hosts}. To try again: {command}',
  'why.volume.move': '{who} asked to move it',
  'step.volume.send.first': 'send the files of {claim} while its pods run',
  'step.volume.send.final': 'send what has changed in {claim}',
  'step.volume.receive.first': 'receive the files of {claim}',
  'step.volume.receive.final': 'receive the changes of {claim}, and verify its files',
  'step.volume.bind.move': 'bind {claim} to the new volume on {host}, unless its pods have run meanwhile',
  'volumes.moved': 'moved {claims} in cluster {cluster}',
  'volumes.restored': 'restored {claims} in cluster {cluster}',
  'volumes.backed-up': 'backed up {claim} on request',
  'volumes.accepted': '{who} accepted the loss of data in {claim} or its backups',
  'volumes.deleted': '{who} deleted the backups of {claim}',

  'finding.restic-missing': {
    text: "the coordinator doesn't have restic yet, which backs up the volumes. If it has no Internet access, download {urls} on another machine, and run: {commands}",
    fix: NO_ACTION,
  },
  'finding.volumes-unreadable': {
    text: "no volume of {cluster} is backed up, because its claims can't be read: {reason}",
    fix: 'fix that cause, then check with drover get volumes {cluster}',
    condition: { type: 'BackupRecent', reason: 'VolumeBackupFailed' },
  },
  'finding.volume-workload-stopped': {
    text: "a workload in {cluster} was stopped for a volume backup, and can't be started again: {reason}",
    fix: 'fix that cause, and Drover starts it. To list such workloads: kubectl get deployments,statefulsets,cronjobs -A -l drover.io/stopped-replicas',
    condition: { type: 'BackupRecent', reason: 'VolumeBackupFailed' },
  },
  'finding.volume-backup-failed': {
    text: "{claims} in {cluster} can't be backed up ({last}): {reason}",
    ...fix`fix that cause, then run ${createRemedy('volume backup', '{cluster}')}. To do without a backup, list the claim in volumeBackups.exclude`,
    condition: { type: 'BackupRecent', reason: 'VolumeBackupFailed' },
  },
  'finding.volumes-to-restore': {
    text: 'the data of {claims} in {cluster} is lost, and has a backup: {reason}',
    ...fix`run ${restore('--lost')}`,
    condition: {
      type: 'BackupRecent',
      reason: 'VolumeLost',
      hasCommand: true,
    },
  },
  'finding.volume-shrunk': {
    text: '{claim} in {cluster} has shrunk: {change}. Its full backups are kept',
    ...fix`if its disk is missing, mount it and run drover volume backup {cluster} {claim}. To get the data back: ${restore('{claim}')}. If the change is intended: drover volume accept {cluster} {claim}`,
    condition: { type: 'BackupRecent', reason: 'VolumeShrunk' },
  },
  'finding.volume-backups-incomplete': {
    text: "{count} of {claim} in {cluster} can't be restored, because no copy has returned the missing data (complete: {left}). Nothing is pruned meanwhile",
    fix: 'bring back any host or target with a copy. To give those backups up: drover volume accept {cluster} {claim}',
    condition: { type: 'BackupRestorable', reason: 'VolumeBackupIncomplete' },
  },
  'finding.volumes-not-backed-up': {
    text: 'no backup has the current data of {claims} in {cluster}: {reason}',
    ...fix`a first backup begins by itself, or now with ${createRemedy('volume backup', '{cluster}')}. Change any other cause, or list the claim in volumeBackups.exclude; drover get volumes {cluster} shows each claim`,
    condition: { type: 'BackupRecent', reason: 'VolumeBackupFailed' },
  },
  'finding.volumes-not-covered': {
    text: "{claims} in {cluster} can't be backed up: {reason}",
    fix: 'change that. To do without a backup, add this to volumeBackups.exclude in the spec: `{names}`',
    condition: { type: 'BackupRecent', reason: 'VolumeBackupFailed' },
  },
  'finding.volume-backups-end': {
    text: 'the backups of {claims} end with this change: {reason}. The existing ones stay',
    fix: NO_ACTION,
  },
  'finding.volume-prune-held': {
    text: "the volume backups of {cluster} aren't pruned, because {locations} may have files that the coordinator lacks",
    fix: 'bring that host or target back, or remove it from Drover if it is permanently lost; drover get hosts shows the hosts',
  },
  'finding.volume-restore-last-full': {
    text: '{claim} has shrunk, so a backup from before that is restored. --backup chooses another',
    fix: NO_ACTION,
  },
  'finding.volume-recreated': {
    text: 'the claim {claim} in {cluster} was created again; backup {backup} is the newest of the earlier one',
    ...fix`to get that data back, run ${RESTORE_BACKUP}`,
  },
  'finding.volume-unreliable': {
    text: 'the application of {claims} in {cluster} may not restore from its newest backup: {why}{consistent}',
    fix: '{fix}. To accept such backups, give the claim the mode live in volumeBackups.claims',
    condition: { type: 'BackupRestorable', reason: 'VolumeUnreliable' },
  },
  'finding.volume-over-budget': {
    text: '{claims} is backed up less often than its schedule says, because backups have used the daily budget for writes to the disk of {machine}',
    fix: "if that disk can bear more, raise volumeBackups.databases.dailyBudgetGb, or the same field in the claim's entry",
  },
  'finding.volume-after-peak': {
    text: '{claim} is back at its usual size of {size}, from {peak}. Backup {backup} has that peak, and stays for seven days',
    ...fix`if data is missing, run ${RESTORE_BACKUP}`,
  },
  'finding.volumes-deleted': {
    text: '{claims} no longer exists, and its backups stay until you delete them (about {size})',
    fix: "if you don't need them, run drover volume delete-backups {cluster} --deleted --older-than 7d",
  },
  'finding.volume-database': {
    text: '{claims} seems to hold a database ({database}), and a copy of its files while it runs may not restore',
    fix: 'give the claim the mode pause, dump or stop in volumeBackups.claims, or the mode live to hide this notice',
  },
  'finding.volume-database.official': {
    text: '{claims} seems to hold a database ({database}), and a copy of its files while it runs may not restore',
    fix: 'back up a dump instead, if the volume has nothing but the database. For the official {image} image, {change}',
  },
  'finding.volume-database.other-files': {
    text: '{claim} seems to hold a database ({database}), and a copy of its files while it runs may not restore. A dump would leave out {files}',
    fix: 'give the claim the mode stop in volumeBackups.claims, or put the database on a claim of its own. The mode live hides this notice',
  },
  'finding.volume-dump-begins': {
    text: 'the backups of {claims} will have only the dump, and none of the files on the volume',
    fix: NO_ACTION,
  },
  'finding.volume-dump-omits': {
    text: 'the dump of {claim} in {cluster} leaves out {files}, so these get no backup',
    fix: 'give the claim the mode stop in volumeBackups.claims, or put the database on a claim of its own',
  },
  'finding.volume-restore-dump': {
    text: 'the backup of {claim} is a dump, so the new volume gets the database and no other file',
    fix: NO_ACTION,
  },
  'finding.volume-restore-omits': {
    text: 'the backup of {claim} is a dump, so the new volume will lack {files}, which stay in the current volume on {host}',
    fix: 'copy them from there afterwards',
  },
  'finding.volume-restore-omits.earlier': {
    text: 'the backup of {claim} in {cluster} is a dump, so the new volume will lack {files}. Backup {backup} of {age} ago has the files of that time',
    ...fix`to get them in a claim of their own: ${restore('{claim} --backup {backup} --as restored')}`,
  },
  'finding.volume-restore-omits.lost': {
    text: 'the backup of {claim} is a dump, so the new volume will lack {files}, which no backup has',
    fix: 'copy them from the old disk, if you can still read it',
  },
  'finding.volume-restore-partial': {
    text: '{claim} gets the volume of {partial}, which has only a part of its dump',
    fix: 'check that the data you need is there before you approve',
  },
  'finding.volume-load-no-pod': {
    text: 'no workload in {cluster} uses {claim}, so there is no pod in which its dump could be loaded',
    ...fix`deploy its database first. To get the dump as a file: ${restore('{claim} --as restored')}`,
  },
  'finding.volume-name-in-manifest': {
    text: 'the manifest of {claim} names its volume, and Kubernetes will refuse it from {manager} once the claim has the new volume {volume}',
    fix: 'afterwards, set volumeName: {volume} in that manifest, and remove the old PersistentVolume from your manifests. Until then, suspend any tool that applies them by itself, such as Flux or Argo CD',
  },
  'finding.volume-host-path-missing': {
    text: "{user} mounts the hostPath {value}, which {host} doesn't have, and which isn't part of its claim",
    fix: 'copy or attach it to {host} first, or choose another host with --onto',
  },
  'finding.volume-host-path': {
    text: "{user} mounts the hostPath {value}, whose files aren't part of its claim, and don't come along to {host}",
    fix: 'check that {host} has the same files there',
  },
  'finding.volume-node-name': {
    text: "{user} has nodeName: {value}, so it can't run on {host}",
    fix: 'remove that field, because its volume places the pod anyway',
  },
  'finding.volume-node-selector': {
    text: "{user} has a node selector or affinity that rules out {host}, so its next pod won't start",
    fix: 'change that, or choose another host with --onto',
  },
  'finding.volume-image': {
    text: "{user} never pulls its image {value}, which {host} doesn't seem to have",
    fix: 'import the image on {host} first',
  },
  'finding.volume-host-port': {
    text: "{user} listens on its host's ports, so it will answer at the address of {host}",
    fix: 'change the clients that use the old address',
  },
  'finding.volume-move-gitops': {
    text: '{tool} may start {user} again during the move, which then fails and loses nothing',
    fix: 'if it corrects drift, suspend it until the move is done',
  },
  'finding.volumes-rebound': {
    text: "if the snapshot names an older volume for {claims}, the claim keeps today's, and the older PersistentVolume is retained",
    fix: NO_ACTION,
  },
  'finding.volume-restore-database': {
    text: 'the backup of {claim} has the files of a running application ({database}), which may not start from them',
    fix: 'check the data afterwards. If it is damaged, choose another backup with --backup',
  },
  'finding.volume-restore-older': {
    text: '{claim} gets an older backup, because the newest {reason}',
    ...fix`to restore the newest, run ${RESTORE_BACKUP}`,
  },
  'finding.volume-restore-split': {
    text: "{claims} was backed up together with {others}, which this plan doesn't restore from that backup. An application that uses both, such as a database with its log, may not start or may have wrong data",
    ...fix`to restore them as one, run ${restore('{names} --backup {backup}')}`,
  },
  'finding.volume-restore-consistent': {
    text: 'the older backup {backup} of {claim} is of one instant, and is {age} old',
    ...fix`to restore that one, run ${RESTORE_BACKUP}`,
  },
  'finding.volume-restore-without': {
    text: 'the backup of {claim} leaves out the contents of {folders}, so they start empty',
    fix: NO_ACTION,
  },
  'finding.volume-disk': {
    text: "the coordinator's disk has {free}% free, and the volume backups of {cluster} stop at 10%",
    fix: 'free space there. Or lower volumeBackups.keep and volumeBackups.keepDaily, apply that, and run drover backup prune {cluster} --end-grace-period; drover get volumes {cluster} -o wide shows the sizes',
    condition: { type: 'BackupRecent', reason: 'BackupDiskLow' },
  },
  'finding.volume-fetching': {
    text: 'the coordinator is fetching the volume backups of {cluster} from their copies, and makes no new ones until then',
    fix: NO_ACTION,
  },
  'finding.volume-fetch-failed': {
    text: "the coordinator can't fetch the volume backups of {cluster} from {location}, and makes no new ones until then: {reason}",
    fix: 'fix that cause, and Drover tries again within a minute. Keep that host or target, because it may have the only copy',
    condition: { type: 'BackupRecent', reason: 'VolumeFetchFailed' },
  },
  'finding.volume-copy-behind': {
    text: 'the newest volume backups of {cluster} have no copy on {location}: {reason}',
    fix: 'fix that cause, and Drover tries again within an hour; drover get volumes {cluster} shows the copies',
    condition: { type: 'BackupRedundant', reason: 'VolumeCopyBehind' },
  },
  'finding.volume-prune-failed': {
    text: "the volume backups of {cluster} can't be checked, pruned or repaired: {reason}",
    ...fix`fix that cause, then run ${createRemedy('backup verify', '{cluster}')}`,
    condition: { type: 'BackupRestorable', reason: 'VolumePruneFailed' },
  },
  'finding.volume-work-stuck': {
    text: "the volume backups of {cluster} are stuck: {work} makes no progress, and can't be ended",
    fix: "check the coordinator's disk and the mounts of folder targets, then run systemctl restart drover-coordinator there",
    condition: { type: 'BackupRecent', reason: 'VolumeBackupFailed' },
  },
  'finding.volumes-destroyed': {
    text: 'these volumes are deleted with {cluster}: {volumes}',
    fix: "copy what you still need before you approve this plan. Their backups stay, and so do files outside k3s's data folder, as on NFS",
  },
  'finding.volume-backup-ages': {
    text: 'backups of the volumes on {host}: {ages}. If they are still lost afterwards, restore them with: drover volume restore {cluster} --lost',
    fix: NO_ACTION,
  },
  'finding.volume-restore': {
    text: '{claim} gets its data of {age} ago, from backup {backup}',
    fix: NO_ACTION,
  },
  'finding.volume-pods-fit-nowhere': {
    text: 'the pods of {claims} seem to fit on no host, so they may stay Pending after the restore',
    fix: 'check their node selectors, tolerations and requests, or choose a host with --onto',
  },
  'finding.volume-old-folder': {
    text: '{host} still has an earlier volume of {claim} in {path}, and no claim uses that PersistentVolume, {volume}. If the claim was restored, that folder has the writes since the backup',
    fix: 'copy what you need, then delete the folder on {host}, and run kubectl delete pv {volume}',
  },
  'finding.volume-move': {
    text: '{claims} will move to {host}. All replicas of the workload stop for the last part of the copy',
    fix: NO_ACTION,
  },
  'finding.volume-move-pause': {
    text: 'the move stops {users}, for at most {limit}. --max-stop allows longer',
    fix: NO_ACTION,
  },
  'finding.volume-retained': {
    text: "the current data of {claim} stays on {host}, until you run kubectl patch pv {volume} -p '{patch}'",
    fix: NO_ACTION,
  },
  'finding.volume-not-restorable': {
    text: "{claim} in {cluster} can't be restored in place: {reason}",
    ...fix`change that, or restore it beside the original with ${restore('{claim} --as restored')}`,
  },
  'finding.volume-needs-claim': {
    text: "{claim} in {cluster} can't get a new volume, because {reason}",
    ...fix`create an empty claim in its namespace, and restore into that: ${restore('{claim} --into restored')}`,
  },
  'finding.volumes-not-in-snapshot': {
    text: 'a snapshot has no data of volumes, so those that still exist keep their current data. If others are still lost afterwards, restore them with: drover volume restore {cluster} --lost',
    fix: NO_ACTION,
  },
} as const satisfies Catalog
