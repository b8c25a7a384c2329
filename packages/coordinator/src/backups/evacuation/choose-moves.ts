// Decides what becomes of the claims on the hosts that leave a cluster: for a plan, and again in its run.
import { DroverError, type Evacuation, formatNameList, type HostId } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { retiringHostsOf } from '../../core/planner/cluster-state/retiring-hosts.ts'
import { workloadLimitsOf } from '../../core/planner/maintenance/workload-waits.ts'
import { moveObstacleOf } from '../../core/volumes/moves.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { isHostOnline } from '../../fleet/state/queries.ts'
import type { HostRow } from '../../store/hosts.ts'
import { type Item, volumeParamsFor } from '../volumes/volume-items.ts'
import { volumeHostsOf } from '../volumes/claim-groups.ts'
import { readClaimUses } from '../volumes/claim-uses.ts'
import { readUnreadyWorkloads } from '../volumes/inspect-claim.ts'
import { itemOfMove, measureMove, type Movable } from '../volumes/move-items.ts'
import type { Repository } from '../volumes/repository-files.ts'
import type { VolumeJob } from '../volumes/run-step.ts'
import { volumesOf } from '../volumes/volume-state.ts'
import { volumeStatusesOf } from '../volumes/volume-status.ts'
import {
  type MeasuredClaim,
  placeClaims,
  type PlacedClaim,
  type StuckClaim,
  type Targets,
} from './place-claims.ts'

/** `cluster` has the spec and the resolved config with which the hosts leave. */
export type EvacuationJob = VolumeJob & {
  readonly openRepository: (job: VolumeJob) => Promise<Repository>
  readonly isJoining: (host: HostId) => boolean
}

export type ChosenMoves = {
  readonly placed: readonly PlacedClaim[]
  readonly stuck: readonly StuckClaim[]
  /** Set if there are moves, and no claim is stuck. */
  readonly evacuation?: Evacuation
}

/** Returns the claims that had data on a leaving host at the last reading, discarded or not. */
export const claimsOnRetiringHosts = ({
  context: { state, now },
  cluster,
}: VolumeJob): readonly Movable[] => {
  const retiring = retiringHostsOf(cluster.resolved)
  const { missingFolders } = volumesOf(state, cluster)
  return volumeStatusesOf(state, cluster, now()).flatMap(({ claim, host, ...status }) => {
    if (claim === undefined || host === undefined || !retiring.includes(host.id)) return []
    return claim.isDeleting || missingFolders.has(claim.volume?.name ?? '')
      ? []
      : [{ ...status, claim, host }]
  })
}

/** A generic ephemeral volume goes with its pod, like an emptyDir. */
const withoutEphemeral = async (
  { context, cluster }: VolumeJob,
  claims: readonly Movable[],
): Promise<readonly Movable[]> => {
  const places = claims.map(({ claim, host }) => ({
    claim: claim.template,
    node: nodeNameOfHost(cluster.resolved, host),
  }))
  const { byClaim } = await readClaimUses(context, cluster, places)
  return claims.filter(({ name }) => (byClaim.get(name)?.ownerPod ?? null) === null)
}

const obstacleOf = ({ context: { state }, cluster }: VolumeJob, { claim, host }: Movable): string | null => {
  if (!isHostOnline(state, host))
    return `${host.name} is unreachable. If it is permanently lost, run drover replace host ${host.name}`
  if (volumesOf(state, cluster).isFetching)
    return 'the coordinator is still fetching the volume backups from their copies'
  return moveObstacleOf(cluster.spec, claim)
}

const reasonOf = (error: unknown): string => {
  if (error instanceof DroverError) return error.message
  throw error
}

const measure = async (job: EvacuationJob, claim: Movable): Promise<MeasuredClaim | StuckClaim> => {
  const reason = obstacleOf(job, claim)
  if (reason !== null) return { name: claim.name, host: claim.host, reason }
  try {
    return { ...claim, bytes: await measureMove(job, await job.openRepository(job), claim) }
  } catch (error) {
    return { name: claim.name, host: claim.host, reason: reasonOf(error) }
  }
}

/**
 * A host that only changes its role is back before another leaves. The hosts that a plan has named come
 * first.
 */
const targetsOf = ({ context, cluster: { spec, resolved }, isJoining }: EvacuationJob): Targets => {
  const leaving = (resolved.leaving ?? []).filter((id) => resolved.roleChanges?.[id] === undefined)
  const isPlanned = ({ id }: HostRow): boolean =>
    resolved.evacuation?.moves.volumes.some(({ host }) => host === id) === true
  const hosts = volumeHostsOf(context.state, { spec, resolved: { ...resolved, leaving } }).toSorted(
    (a, b) => Number(isPlanned(b)) - Number(isPlanned(a)),
  )
  return {
    members: hosts.filter(({ id }) => !isJoining(id)),
    joining: hosts.filter(({ id }) => isJoining(id)),
  }
}

/** A move keeps the name that the plan has shown for its volume. No run has used that name yet. */
const withPlannedName = (planned: Evacuation | undefined, item: Item): Item => {
  const same = planned?.moves.volumes.find(
    ({ claim, host }) => claimNameOf(claim) === claimNameOf(item.claim) && host === item.host,
  )
  return same === undefined || planned?.run !== undefined ? item : { ...item, volume: same.volume }
}

/** A workload that loses a discarded claim won't be ready again, and nor may its clients. */
const readinessOf = async (
  { context, cluster }: VolumeJob,
  placed: readonly PlacedClaim[],
): Promise<Pick<Evacuation, 'awaitedClaims' | 'unreadyBefore'>> => {
  if (workloadLimitsOf(cluster.spec).workloads === 0) return { awaitedClaims: [] }
  const awaitedClaims = placed.filter(({ isReady }) => isReady).map(({ name }) => name)
  if (cluster.resolved.discardedClaims !== undefined) return { awaitedClaims }
  const unready = await readUnreadyWorkloads(context, cluster)
  // A list that can't be read excuses no workload.
  return { awaitedClaims, unreadyBefore: unready?.names ?? [] }
}

const evacuationOf = async (job: VolumeJob, placed: readonly PlacedClaim[]): Promise<Evacuation> => {
  const { context, cluster } = job
  const { evacuation: before } = cluster.resolved
  const items = placed.map((move) => withPlannedName(before, itemOfMove(job, move)))
  const first = before?.snapshot ?? `after-move-${String(cluster.generation)}`
  return {
    moves: await volumeParamsFor(context, cluster, items),
    snapshot:
      before?.run === undefined ? first : first.replace(/(?:-at-\d+)?$/, `-at-${String(context.now())}`),
    ...(await readinessOf(job, placed)),
  }
}

/** Call it after a reading of the claims. */
export const chooseMoves = async (job: EvacuationJob): Promise<ChosenMoves> => {
  const { discardedClaims = [] } = job.cluster.resolved
  const kept = claimsOnRetiringHosts(job).filter(({ name }) => !discardedClaims.includes(name))
  const measured: MeasuredClaim[] = []
  const unmovable: StuckClaim[] = []
  for (const claim of await withoutEphemeral(job, kept)) {
    const result = await measure(job, claim)
    if ('bytes' in result) measured.push(result)
    else unmovable.push(result)
  }
  try {
    const { placed, stuck: unplaced } = await placeClaims(job, measured, targetsOf(job))
    const stuck = [...unmovable, ...unplaced]
    if (placed.length === 0 || stuck.length > 0) return { placed, stuck }
    return { placed, stuck, evacuation: await evacuationOf(job, placed) }
  } catch (error) {
    const reason = reasonOf(error)
    return { placed: [], stuck: [...unmovable, ...measured.map((one) => ({ ...one, reason }))] }
  }
}

/** Returns the arguments of one message for each cause. `names` has all claims, so that one option will do. */
export const describeStuckClaims = (stuck: readonly StuckClaim[]) =>
  [...Map.groupBy(stuck, ({ reason }) => reason)].map(([reason, own]) => ({
    hosts: formatNameList([...new Set(own.map(({ host }) => host.name))]),
    claims: own.map(({ name }) => name).join(', '),
    reason,
    names: stuck.map(({ name }) => name).join(','),
  }))
