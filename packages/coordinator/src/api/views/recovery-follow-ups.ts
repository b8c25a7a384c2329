import { compareNames, type CoordinatorRecovery, remedyFor, isBelowFloor } from '@drover/protocol'
import { isFetchingArtifacts } from '../../backups/targets/sync-artifacts.ts'
import type { Context } from '../../fleet/context.ts'
import { suggestRestoreHost } from '../../backups/snapshots/restore-candidates.ts'
import { missingArtifactMessage } from '../../core/planner/upgrade/check-lost-files.ts'
import { isInCache } from '../../hosts/releases/artifact-cache.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import { canRegainQuorum } from '../../core/quorum/judge-quorum.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { isDbRestoreUnconfirmed, isRehearsal } from '../../fleet/state/recovery.ts'
import { readArtifacts } from '../../store/artifacts.ts'
import type { HostRow } from '../../store/hosts.ts'
import { isGivenUp } from '../../fleet/state/replaced-hosts.ts'
import { awaitedServersOf } from '../../failover/takeover/await-servers.ts'

export type FollowUpDeps = Pick<Context, 'state' | 'db' | 'dataDir' | 'settings' | 'now'>

type FollowUps = Pick<
  CoordinatorRecovery,
  | 'rehearsal'
  | 'fetchingArtifacts'
  | 'superseded'
  | 'waitingClusters'
  | 'lostClusters'
  | 'missingHosts'
  | 'missingArtifacts'
>

const CONNECT_COMMAND = 'sudo /opt/drover/current/node /opt/drover/current/agent.cjs connect'

const isOnline = ({ live }: FleetState, { id }: HostRow): boolean => live.get(id)?.online === true

/** Whether a host hasn't connected since the last restore of the database. */
const isMissing = (state: FleetState, host: HostRow): boolean =>
  !isOnline(state, host) && (host.lastSeen ?? 0) < (state.recovery.restore?.since ?? 0)

const sortedHosts = ({ hosts }: FleetState): readonly HostRow[] =>
  [...hosts.values()]
    .filter(({ state }) => state === 'active')
    .toSorted((a, b) => compareNames(a.name, b.name))

const lostClustersOf = ({ state, now }: FollowUpDeps): FollowUps['lostClusters'] => {
  const taken = new Set<string>()
  return [...state.clusters.values()].flatMap((row): NonNullable<FollowUps['lostClusters']> => {
    const {
      name: cluster,
      resolved: { roles },
    } = row
    const all = memberHostsOf(state, roles).filter(({ id }) => roles[id] === 'server')
    const servers = all
      .filter((host) => isMissing(state, host))
      .map(({ name }) => name)
      .toSorted(compareNames)
    if (servers.length === 0 || canRegainQuorum(quorumOfCluster(state, row, now()))) return []
    const restore = `drover restore ${cluster} --latest`
    if (servers.length < all.length)
      return [{ cluster, servers, command: `${restore} --without ${servers.join(' ')}` }]
    const onto = suggestRestoreHost(state, row, taken)
    if (onto !== null) taken.add(onto)
    return [{ cluster, servers, command: onto === null ? null : `${restore} --onto ${onto}` }]
  })
}

const missingHostsOf = ({ state, settings }: FollowUpDeps): FollowUps['missingHosts'] =>
  (state.recovery.takeover === null ? [] : sortedHosts(state))
    .filter(
      (host) =>
        isMissing(state, host) && !state.recovery.removedMembers.has(host.id) && !isGivenUp(state, host),
    )
    .map((host) => ({
      host: host.name,
      command: isBelowFloor(host) ? null : `${CONNECT_COMMAND} ${settings.advertise[0] ?? ''}`,
    }))

const missingArtifactsOf = async ({
  state,
  db,
  dataDir,
}: FollowUpDeps): Promise<FollowUps['missingArtifacts']> =>
  (isDbRestoreUnconfirmed(state) ? await readArtifacts(db) : [])
    .filter((artifact) => !isInCache(dataDir, artifact))
    .map((artifact) => ({
      name: artifact.name,
      sha256: artifact.sha256,
      command: remedyFor(missingArtifactMessage(artifact)) ?? '',
    }))

/** Lists what is left to do after a recovery, with the commands. */
export const recoveryFollowUps = async (context: FollowUpDeps): Promise<FollowUps> => {
  const { state } = context
  const { superseded, takeover } = state.recovery
  if (superseded !== null) return { superseded: { at: superseded.at, addresses: superseded.endpoints } }
  return {
    ...(isRehearsal(state) ? { rehearsal: true } : {}),
    ...(isFetchingArtifacts(state) ? { fetchingArtifacts: true } : {}),
    waitingClusters: Object.keys(takeover?.awaited ?? {}).map((cluster) => {
      const { servers = [], needed = 0 } = awaitedServersOf(state, cluster, context.now()) ?? {}
      return { cluster, servers: servers.map((id) => hostNameOf(state, id)).toSorted(compareNames), needed }
    }),
    lostClusters: lostClustersOf(context),
    missingHosts: missingHostsOf(context),
    missingArtifacts: await missingArtifactsOf(context),
  }
}
