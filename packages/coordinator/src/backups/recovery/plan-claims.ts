// Gives each claim its outcome, for the plan of a recovery.
import type { HostId, RequestParams, Time } from '@drover/protocol'
import { type ClaimOutcome, claimNameOf, restoredFolderOf } from '@drover/protocol/volumes'
import { outcomeOfLostClaim } from '../../core/volumes/claim-outcomes.ts'
import { bindingsNewerThan, type KnownBinding } from '../../core/volumes/bindings.ts'
import type { ChangeDeps } from '../../fleet/context.ts'
import { hostNameOf, nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { observedClusterOf } from '../../fleet/state/observed-cluster.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import { type InspectDeps, inspectingServersOf, isApiReady } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { volumeHostsOf } from '../volumes/claim-groups.ts'
import { readClaims } from '../volumes/read-claims.ts'
import { volumesOf } from '../volumes/volume-state.ts'
import { type KnownClaim, knownClaimsOf, lostMountedClaimsOf, uncertaintyOf } from './known-claims.ts'
import { placementOf, placeVolumes } from './place-volumes.ts'
import { asLostVolume, type Item, templateOf } from '../volumes/volume-items.ts'

type Deps = ChangeDeps & InspectDeps
type Recovery = RequestParams<'recover'>

export type Loss = Pick<Recovery, 'hosts' | 'reinstalled'> & {
  /** The cluster's config after the plan. */
  readonly target: Pick<ClusterRow, 'spec' | 'resolved'>
  /** Set if the plan restores a snapshot. */
  readonly snapshotAt?: Time
}

const isGone = ({ resolved }: Loss['target'], host: HostId | undefined): boolean =>
  host === undefined || resolved.roles[host] === undefined || resolved.lost?.[host] !== undefined

/**
 * A reinstalled host gets its own volumes back, because their pods may select it. After a snapshot's restore
 * the first server is ready long before the others.
 */
const preferredHostOf = (
  { reinstalled, snapshotAt, target }: Loss,
  { host }: KnownClaim,
): HostId | undefined => {
  const own = reinstalled.find(({ was }) => was === host)?.id ?? (isGone(target, host) ? undefined : host)
  return own ?? (snapshotAt === undefined ? undefined : target.resolved.seed)
}

const planLostClaims = async (
  context: Deps,
  cluster: ClusterRow,
  { lost, ...loss }: Loss & { readonly lost: readonly KnownClaim[] },
): Promise<readonly ClaimOutcome[]> => {
  const { state } = context
  const { nodeOf } = observedClusterOf(state, cluster)
  const isMember = (id: HostId): boolean => loss.snapshotAt === undefined && id in cluster.resolved.roles
  const { upkeep } = loss.target.resolved
  // A member whose join is left to an unfinished goal gets no Node in this run.
  const staysOut = (host: HostRow): boolean =>
    upkeep?.isAlone === true && !upkeep.hosts.includes(host.id) && nodeOf(host) === 'absent'
  const hosts = volumeHostsOf(state, loss.target).filter(
    (host) => !isMember(host.id) || (nodeOf(host) !== 'notReady' && !staysOut(host)),
  )
  const placements = await placeVolumes(context, cluster, {
    volumes: lost.map((one) => ({
      ...asLostVolume(cluster.spec, one),
      preferred: preferredHostOf(loss, one),
    })),
    hosts,
    nodes: hosts.filter(({ id }) => isMember(id)),
  })
  const uncertainty = uncertaintyOf({ state, now: context.now() }, cluster)
  return lost.map((one) =>
    outcomeOfLostClaim({ ...one, host: placementOf(placements, one.name)?.host?.name }, uncertainty),
  )
}

/** `volume.bind` can use a folder that has the name which local-path gives it. */
const itemOfFolder = ({ state }: Deps, { resolved }: ClusterRow, known: KnownClaim): readonly Item[] => {
  const { volume, path = '', backup } = known
  const claim = templateOf(known)
  const host = known.host && state.hosts.get(known.host)
  const storage = path.slice(0, path.lastIndexOf('/'))
  if (claim === undefined || !host || restoredFolderOf({ storage, volume, claim }) !== path) return []
  const node = nodeNameOfHost(resolved, host)
  const manifest = backup?.manifest && { manifest: backup.manifest.json }
  return [
    {
      claim,
      volume,
      storage,
      host: host.id,
      node,
      replaces: false,
      load: null,
      isLost: true,
      isPartial: true,
      ...manifest,
    },
  ]
}

/** Returns the claims that a snapshot may lack. */
const newClaimsOf = (
  all: readonly KnownClaim[],
  bindings: readonly KnownBinding[],
  snapshotAt: Time | undefined,
) => {
  if (snapshotAt === undefined) return []
  const newer = bindingsNewerThan(bindings, snapshotAt).map(({ claim }) => claimNameOf(claim))
  const isBound = (name: string): boolean => bindings.some(({ claim }) => claimNameOf(claim) === name)
  return all.filter(
    ({ name, backup }) => newer.includes(name) || (!isBound(name) && (backup?.at ?? Infinity) > snapshotAt),
  )
}

/** Call it without the global lock. */
export const planClaims = async (context: Deps, cluster: ClusterRow, loss: Loss): Promise<Recovery> => {
  const { state } = context
  const { hosts, reinstalled, target, snapshotAt } = loss
  const hasApi = inspectingServersOf(context, cluster).some(isApiReady)
  if (hasApi) await readClaims(context, cluster)
  const source = { state, now: context.now() }
  const successors = memberIdsIn(target.resolved.roles).filter((id) => !(id in cluster.resolved.roles))
  const all = [
    ...knownClaimsOf(source, cluster, snapshotAt ?? Infinity),
    ...lostMountedClaimsOf(source, cluster, { hosts, successors }),
  ]
  const isLost = ({ host, loss: reason }: KnownClaim): boolean =>
    isGone(target, host) || (reason !== null && hosts.includes(hostNameOf(state, host ?? '')))
  const { lost = [], kept = [] } = Object.groupBy(all, (one) => (isLost(one) ? 'lost' : 'kept'))
  const { repository, read, bindings } = volumesOf(state, cluster)
  const newer = newClaimsOf(all, bindings, snapshotAt)
  const isCertain = hasApi && read?.error === null && uncertaintyOf(source, cluster) === null
  return {
    hosts,
    successors,
    reinstalled,
    claims: [
      ...(await planLostClaims(context, cluster, { ...loss, lost })),
      ...kept.map((one): ClaimOutcome => ({
        claim: one.name,
        outcome: 'kept',
        host: hostNameOf(state, one.host ?? ''),
        ...(!newer.includes(one) && { result: 'done' }),
      })),
    ],
    isListed: repository === null || (isCertain && snapshotAt === undefined),
    recreates: newer.map(({ name }) => name),
    kept: kept.filter((one) => newer.includes(one)).flatMap((one) => itemOfFolder(context, cluster, one)),
  }
}
