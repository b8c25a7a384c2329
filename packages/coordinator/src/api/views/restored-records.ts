import { type CoordinatorRecovery, formatNameList } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { RECORD_NAMES } from '../../fleet/revocations.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { readBackupTargets } from '../../store/backups/backup-targets.ts'
import { readNotificationChannels } from '../../store/notification-channels.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import type { KindsWithPolicy } from '../../store/restore-policies.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import { coordinatorArchivesOf } from '../../backups/archives/local-archives.ts'
import { storedMutesOf } from '../../health/conditions/condition-memory.ts'

export type RestoredRecordsDeps = Pick<Context, 'db' | 'state' | 'removals'>
type Entries = NonNullable<CoordinatorRecovery['records']>

const entriesForNames = (what: string, names: readonly string[], command: string): Entries =>
  names.length === 0 ? [] : [{ what, value: names.join(', '), command }]

/** Returns the keys that open the newest backup on the coordinator's disk. */
const newestRecipientsOf = ({ state }: RestoredRecordsDeps): readonly string[] => {
  const manifests = [
    ...[...state.backups.values()].flatMap(({ archive }) => archive ?? []),
    ...coordinatorArchivesOf(state).values(),
  ].map(({ manifest }) => manifest)
  return manifests.toSorted((a, b) => b.createdAt - a.createdAt)[0]?.recipients ?? []
}

const recoveryKeys = async (context: RestoredRecordsDeps): Promise<Entries> => {
  const stored = await readRecipients(context.db)
  const isRemoved = (key: string): boolean => context.removals.removedUpTo(RECORD_NAMES.recoveryKey(key)) > 0
  const missing = newestRecipientsOf(context).filter((key) => !stored.includes(key) && !isRemoved(key))
  const what = 'recovery key'
  return [
    ...entriesForNames(what, stored, 'drover backup key list'),
    ...missing.map((key) => ({
      what,
      value: `${key} opens the newest backup, but is missing`,
      command: `drover backup key add ${key}`,
    })),
    ...(stored.length + missing.length > 0
      ? []
      : [{ what, value: 'none', command: 'drover backup key create' }]),
  ]
}

const agentUpdates = async ({ db, removals }: RestoredRecordsDeps): Promise<Entries> => {
  const { key, policy } = await readSettingOrDefault(db, 'agent-updates')
  const isRotated = key === null && removals.all().some((id) => id.startsWith('release-key-'))
  return [
    ...entriesForNames(
      'release key',
      isRotated ? ['rotated since the backup'] : [],
      'drover release-key register',
    ),
    ...entriesForNames('release key', key === null ? [] : [key], 'drover release-key show'),
    ...entriesForNames('agent updates', policy === 'auto' ? ['automatic'] : [], 'drover upgrade policy'),
  ]
}

/** Excludes clusters, hosts and secrets, which the recovery report lists under `differences` instead. */
type ListedKind = Exclude<KindsWithPolicy<'report'>, 'cluster' | 'host' | 'secret'>

const REPORTS: Readonly<Record<ListedKind, (context: RestoredRecordsDeps) => Promise<Entries>>> = {
  'recovery-keys': recoveryKeys,
  'agent-updates': agentUpdates,
  'backup-targets': async ({ db }) =>
    entriesForNames(
      'backup targets',
      (await readBackupTargets(db)).map(({ name }) => name),
      'drover backup target list',
    ),
  'backup-hosts': async ({ db, state }) => {
    const { only, exclude } = await readSettingOrDefault(db, 'backup-hosts')
    const names = (ids: typeof only): string => formatNameList(ids.map((id) => hostNameOf(state, id)))
    const limits = [only.length > 0 && `only ${names(only)}`, exclude.length > 0 && `not ${names(exclude)}`]
    return entriesForNames(
      'hosts that store backups',
      limits.filter((one) => one !== false),
      'drover backup hosts',
    )
  },
  receiver: async ({ db }) =>
    entriesForNames(
      'notification channels',
      (await readNotificationChannels(db)).map(({ shown }) => shown.name),
      'drover notify list',
    ),
  template: async ({ state }) =>
    entriesForNames(
      'templates',
      [...state.templates].map(([name, { current }]) => `${name} (revision ${String(current.revision)})`),
      'drover get templates',
    ),
  mutes: async ({ state }) =>
    entriesForNames(
      'muted conditions in',
      [...state.clusters.values()].flatMap(({ name, uid }) =>
        storedMutesOf(state).get(uid)?.length ? [name] : [],
      ),
      'drover status',
    ),
}

/** Lists the settings that a restored database has brought back, with the command to check or correct each. */
export const restoredRecordsOf = async (context: RestoredRecordsDeps): Promise<Entries> =>
  (await Promise.all(Object.values(REPORTS).map((report) => report(context)))).flat()
