import {
  type BackupHosts,
  type BackupHostsBody,
  createMessage,
  DroverError,
  formatMessage,
  type HostId,
  type Message,
} from '@drover/protocol'
import { backupSeriesOf, COORDINATOR_SERIES } from '@drover/protocol/backups'
import { commit } from '../../fleet/commit.ts'
import type { ChangeDeps, Context } from '../../fleet/context.ts'
import { localArchives } from '../archives/local-archives.ts'
import { hostLocationKey } from '../../fleet/state/backup-location.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import { HOST_COPIES_TASK, wakeTask } from '../../fleet/state/tasks.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { hostCopyStatusOf } from './copy-status.ts'
import { seriesOfCluster } from './update-placement.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import type { SettingValue } from '../../store/setting-table.ts'
import { hostCopyStateOf } from '../catalog/host-copy-state.ts'

const namesOf = (state: FleetState, hosts: readonly HostId[]): readonly string[] =>
  hosts.map((id) => hostNameOf(state, id))

const idsOf = (state: FleetState, names: readonly string[] | undefined): readonly HostId[] | undefined =>
  names &&
  [...new Set(names)].map((name) => {
    const host = hostByName(state, name)
    if (host !== null) return host.id
    throw new DroverError(
      'resource.unknown',
      `there is no host called ${name}; list them with drover get hosts`,
    )
  })

const changeMessage = (
  state: FleetState,
  { only, exclude, budgetBytes }: SettingValue<'backup-hosts'>,
  who: string,
): Message =>
  createMessage('copies.settings-changed', {
    who,
    only: namesOf(state, only).join(', ') || 'any',
    exclude: namesOf(state, exclude).join(', ') || 'none',
    budget: budgetBytes === null ? 'default' : `${String(Math.round(budgetBytes / 1_000_000))} MB`,
  })

/** A new budget may end a shortage, so the hosts needn't wait for their next attempt. */
const forgetFailedTransfers = (state: FleetState): void => {
  for (const { problems } of hostCopyStateOf(state).holders.values())
    for (const scope of problems.keys())
      if (scope === 'release' || scope.startsWith('series/')) problems.delete(scope)
}

/** Changes the settings that the request names. The copies move with the next pass. */
export const setBackupHosts = (context: ChangeDeps, body: BackupHostsBody, who: string): Promise<void> =>
  context.withLock(async () => {
    const { state } = context
    const before = await readSettingOrDefault(context.db, 'backup-hosts')
    const { budgetBytes = before.budgetBytes } = body
    const only = idsOf(state, body.only) ?? before.only
    const exclude = idsOf(state, body.exclude) ?? before.exclude
    const both = only.find((id) => exclude.includes(id))
    if (both !== undefined)
      throw new DroverError(
        'request.invalid',
        `${hostNameOf(state, both)} can't be both chosen and excluded; see the settings with drover backup hosts`,
      )
    const settings = { only, exclude, budgetBytes }
    await commit(context, {
      settings: [{ key: 'backup-hosts', value: settings }],
      events: [{ at: context.now(), said: changeMessage(state, settings, who) }],
    })
    if (budgetBytes !== before.budgetBytes) forgetFailedTransfers(state)
    wakeTask(state, HOST_COPIES_TASK)
  })

/** The cluster of each series, and null for the coordinator's. */
const seriesNames = ({ clusters }: FleetState): readonly (readonly [string, string | null])[] => [
  [COORDINATOR_SERIES, null],
  ...[...clusters.values()].map((cluster) => [seriesOfCluster(cluster), cluster.name] as const),
]

const hostsOf = (state: FleetState): BackupHosts['hosts'] => {
  const { placements, holders } = hostCopyStateOf(state)
  const duties = Map.groupBy(
    seriesNames(state).flatMap(([series, cluster]) =>
      (placements?.get(series)?.holders ?? []).map((host) => ({ host, cluster })),
    ),
    ({ host }) => host,
  )
  return [...holders]
    .filter(([host, { usedBytes }]) => duties.has(host) || usedBytes > 0)
    .map(([host, { usedBytes, release, listedAt }]) => {
      const clusters = (duties.get(host) ?? []).map(({ cluster }) => cluster)
      const location = state.backupLocations.get(hostLocationKey(host))
      return {
        name: hostNameOf(state, host),
        storesCoordinator: clusters.includes(null),
        clusters: clusters.filter((name) => name !== null),
        copies: location?.copies.size ?? 0,
        usedBytes,
        hasRelease: release !== null,
        checkedAt: listedAt,
        error: location?.error ?? null,
      }
    })
    .toSorted((a, b) => a.name.localeCompare(b.name))
}

const missingOf = (state: FleetState): BackupHosts['missing'] => {
  const archives = Map.groupBy(localArchives(state), ({ manifest }) => backupSeriesOf(manifest))
  return seriesNames(state).flatMap(([series, cluster]) => {
    const status = hostCopyStatusOf(state, series, archives.get(series)?.[0])
    const reason = status?.holders.length === 0 ? status.missing : null
    return reason === null ? [] : [{ cluster, reason: formatMessage(reason) }]
  })
}

export const backupHostsView = async ({ db, state }: Pick<Context, 'db' | 'state'>): Promise<BackupHosts> => {
  const { only, exclude, budgetBytes } = await readSettingOrDefault(db, 'backup-hosts')
  return {
    only: namesOf(state, only),
    exclude: namesOf(state, exclude),
    budgetBytes,
    hosts: hostsOf(state),
    missing: missingOf(state),
  }
}
