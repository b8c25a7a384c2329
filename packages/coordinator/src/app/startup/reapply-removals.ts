import { deleteBackupTarget, readBackupTargets } from '../../store/backups/backup-targets.ts'
import { deleteClusterSecrets, readClusterSecrets, sharedSecretOwner } from '../../store/cluster-secrets.ts'
import { readClusters } from '../../store/clusters.ts'
import type { Db } from '../../store/db.ts'
import { deleteNotificationChannel, readNotificationChannels } from '../../store/notification-channels.ts'
import { readRecoveryKeys } from '../../store/backups/recovery-keys.ts'
import { readSettingOrDefault, writeSetting } from '../../store/settings.ts'
import { readTemplates, writeTemplate } from '../../store/templates.ts'
import { RECORD_NAMES, type Revocations } from '../../fleet/revocations.ts'

const removeKeys = async (db: Db, removals: Revocations): Promise<void> => {
  const all = await readRecoveryKeys(db)
  const kept = all.filter(
    (key) => key.addedAt > removals.removedUpTo(RECORD_NAMES.recoveryKey(key.recipient)),
  )
  if (kept.length < all.length) await writeSetting(db, { key: 'recovery-keys', value: kept })
  const updates = await readSettingOrDefault(db, 'agent-updates')
  if (updates.key !== null && removals.removedUpTo(RECORD_NAMES.releaseKey(updates.key)) > 0)
    await writeSetting(db, { key: 'agent-updates', value: { ...updates, key: null, signed: null } })
}

/** A secret that the restored spec uses stays, because its hosts can't be repaired without it. */
const removeSecrets = async (db: Db, removals: Revocations): Promise<void> => {
  const removed = (await readClusterSecrets(db)).filter(
    (secret) => secret.revision <= removals.removedUpTo(RECORD_NAMES.secret(secret)),
  )
  if (removed.length === 0) return
  const used = new Set(
    (await readClusters(db)).flatMap(({ name, resolved: { secrets = {}, template } }) => [
      ...Object.keys(secrets).map((secret) => `${name} ${secret}`),
      ...Object.keys(template?.secrets ?? {}).map(
        (secret) => `${sharedSecretOwner(template?.name ?? '')} ${secret}`,
      ),
    ]),
  )
  await deleteClusterSecrets(
    db,
    removed.filter(({ cluster, name }) => !used.has(`${cluster} ${name}`)),
  )
}

/**
 * Removes again the keys, backup targets, notification channels, secrets and templates that an older database
 * still has.
 */
export const reapplyRemovals = async (db: Db, removals: Revocations): Promise<void> => {
  await removeKeys(db, removals)
  await removeSecrets(db, removals)
  for (const [name, { current }] of await readTemplates(db))
    if (current.revision <= removals.removedUpTo(RECORD_NAMES.template(name)))
      await writeTemplate(db, { name, record: null })
  for (const { name, updatedAt } of await readBackupTargets(db))
    if (updatedAt <= removals.removedUpTo(RECORD_NAMES.target(name))) await deleteBackupTarget(db, name)
  for (const { shown, boxed } of await readNotificationChannels(db))
    if (removals.removedUpTo(RECORD_NAMES.channel(boxed)) > 0) await deleteNotificationChannel(db, shown.name)
}
