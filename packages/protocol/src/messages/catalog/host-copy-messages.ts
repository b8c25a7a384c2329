/** Messages about the copies of backups on hosts. */
export const HOST_COPY_MESSAGES = {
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
    'the Drover agent on {host} is too old to store copies. To update it: drover join-command',
  'copies.unreachable':
    "{host} is unreachable, so its copies don't count. To check it: drover describe host {host}",
  'copies.pending': "the newest backup hasn't reached {host} yet",
  'copies.failed':
    "{host} can't store or list copies: {reason}. To use other hosts: drover backup hosts --help",
  'copies.damaged':
    "{host} doesn't have an intact copy of backup {backup}, although it reports one. Check its disk, or run: drover backup hosts --exclude {host}",
  'copies.settings-changed':
    '{who} changed the hosts that store backups: only {only}; excluded {exclude}; budget {budget}',
} as const
