import { createMessage, DroverError, type Finding, formatNameList, MINUTE_MS } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { VolumeMove } from '@drover/protocol/volumes'
import {
  awaitRepository,
  findLackOfRoom,
  itemOfMove,
  measureMove,
  type Movable,
  type Move,
} from '../../backups/volumes/move-items.ts'
import type { VolumeJob } from '../../backups/volumes/run-step.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import { type VolumeStatus, volumeStatusesOf } from '../../backups/volumes/volume-status.ts'
import { finding } from '../../core/planner/finding.ts'
import { findGitOpsTools, whyUnmovable } from '../../core/planner/restore/claim-effects.ts'
import { moveObstacleOf } from '../../core/volumes/moves.ts'
import { DEFAULT_MAX_STOP_MINUTES } from '../../core/volumes/work-age.ts'
import type { Context } from '../../fleet/context.ts'
import { isHostOnline } from '../../fleet/state/queries.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { assertNoActiveRun } from '../requests/plan-request.ts'
import { readClaimGroups, requireMember, volumeHostsOf } from '../../backups/volumes/claim-groups.ts'
import { checkHostTies, type ClaimUses, readClaimUses } from '../../backups/volumes/claim-uses.ts'
import { selectVolumes } from './select-volumes.ts'
import { findInPlaceEffects, planVolumeRequest, stillFetchingError } from './volume-request.ts'

const refusal = (message: string): DroverError => new DroverError('resource.conflict', message)

const requireMovable = ({ context, cluster }: VolumeJob, status: VolumeStatus): Movable => {
  const { name, claim, host, state, reason } = status
  const obstacle = claim === undefined || state === 'lost' ? reason : moveObstacleOf(cluster.spec, claim)
  if (obstacle !== null || claim === undefined || host === undefined)
    throw refusal(
      `${name} can't move: ${obstacle ?? 'its host has left the cluster'}. See drover get volumes ${cluster.name}`,
    )
  if (!isHostOnline(context.state, host))
    throw refusal(
      `${name} can't move while ${host.name} is unreachable. If that is permanently lost: drover replace host ${host.name}`,
    )
  return { ...status, claim, host }
}

const selectClaims = async (job: VolumeJob, request: VolumeMove): Promise<readonly Movable[]> => {
  const { context, cluster } = job
  const { claims, from, onto } = request
  for (const name of [from, onto]) if (name !== undefined) requireMember(context.state, cluster, name)
  const selected = (await selectVolumes(context, cluster, request)).filter(({ host }) =>
    host === undefined ? claims !== undefined : host.name === (from ?? host.name) && host.name !== onto,
  )
  if (selected.length === 0) throw refusal(`no claim is left to move: see drover get volumes ${cluster.name}`)
  return selected.map((status) => requireMovable(job, status))
}

/** Adds the other claims of the same pods, and chooses each group's host. */
const chooseMoves = async (job: VolumeJob, request: VolumeMove): Promise<readonly Move[]> => {
  const { context, cluster } = job
  const { onto } = request
  const selected = await selectClaims(job, request)
  const hosts = volumeHostsOf(context.state, cluster).filter(({ id, name }) =>
    onto === undefined ? selected.every(({ host }) => host.id !== id) : name === onto,
  )
  if (hosts.length === 0)
    throw refusal(
      `${onto ?? 'each other host'} is unreachable or leaving: see drover get hosts ${cluster.name}`,
    )
  const groups = await readClaimGroups(context, cluster, { claims: selected.map(({ name }) => name), hosts })
  const all = volumeStatusesOf(context.state, cluster, context.now())
  return groups.flatMap(({ claims, host: target }, group) => {
    if (target === undefined)
      throw refusal(
        `the pods of ${formatNameList(claims)} wouldn't fit on ${onto ?? 'any other host'}: check their node selectors, affinities, tolerations and requests, and that the Node is Ready and not cordoned`,
      )
    return all
      .filter(({ name, host }) => claims.includes(name) && host?.id !== target.id)
      .map((status) => ({ ...requireMovable(job, status), target, group }))
  })
}

const requireRoomForMoves = async (job: VolumeJob, moves: readonly Move[]): Promise<void> => {
  const repository = await awaitRepository(job)
  const needed = new Map<HostRow, number>()
  for (const move of moves)
    needed.set(move.target, (needed.get(move.target) ?? 0) + (await measureMove(job, repository, move)))
  for (const [target, bytes] of needed) {
    const lack = await findLackOfRoom(job, target, bytes)
    if (lack !== null) throw refusal(`${lack}: free space there, or choose another host with --onto`)
  }
}

/** Refuses before anything is copied, and gives the command for the claims that can move. */
const assertStoppable = (
  moves: readonly Move[],
  { byClaim }: ClaimUses,
  { cluster, onto }: Pick<VolumeJob, 'cluster'> & VolumeMove,
): void => {
  const stuck = moves.flatMap(({ name, group }) => {
    const use = byClaim.get(name)
    const reason = use && whyUnmovable(use)
    return reason ? [{ name, group, reason }] : []
  })
  const [first, ...more] = stuck
  if (first === undefined) return
  const others = moves
    .filter(({ group }) => stuck.every((one) => one.group !== group))
    .map(({ name }) => name)
  const also = more.length === 0 ? '' : ` Neither can ${formatNameList(more.map(({ name }) => name))}.`
  const command = `drover volume move ${cluster.name} ${others.join(' ')}${onto === undefined ? '' : ` --onto ${onto}`}`
  throw refusal(
    `${first.name} can't move: ${first.reason}.${also}${others.length === 0 ? '' : ` To move the others: ${command}`}`,
  )
}

const describeMoves = (
  moves: readonly Move[],
  { byClaim }: ClaimUses,
  minutes: number,
): readonly Finding[] => {
  const users = [...byClaim.values()].flatMap((use) => use.users).map(({ name }) => name)
  const pause = { users: formatNameList(users) || 'the workload', limit: formatDuration(minutes * MINUTE_MS) }
  return [
    ...[...Map.groupBy(moves, ({ target }) => target.name)].map(([host, own]) =>
      createMessage('finding.volume-move', { host, claims: formatNameList(own.map(({ name }) => name)) }),
    ),
    createMessage('finding.volume-move-pause', pause),
  ].map((message) => finding('note', message))
}

export const planVolumeMove = async (
  context: Context,
  cluster: ClusterRow,
  { by, maxStopMinutes = DEFAULT_MAX_STOP_MINUTES, ...request }: VolumeMove & { readonly by: string },
): Promise<StoredPlan> => {
  // The repository takes no backup until it is complete.
  if (volumesOf(context.state, cluster).isFetching) throw stillFetchingError()
  assertNoActiveRun(context, cluster)
  const job = { context, cluster, signal: new AbortController().signal }
  const moves = (await chooseMoves(job, request)).map((move) => ({ ...move, item: itemOfMove(job, move) }))
  const volumes = moves.map(({ item }) => item)
  const uses = await readClaimUses(context, cluster, volumes)
  assertStoppable(moves, uses, { cluster, ...request })
  await requireRoomForMoves(job, moves)
  const findings = [...describeMoves(moves, uses, maxStopMinutes), ...uses.findings]
  for (const move of moves) {
    const use = uses.byClaim.get(move.name)
    findings.push(
      ...findInPlaceEffects(cluster.name, move, use),
      ...(use === undefined ? [] : findGitOpsTools(use)),
      ...(await checkHostTies(context, use, move.target)),
    )
  }
  return planVolumeRequest(context, cluster, { volumes, maxStopMinutes, findings, by })
}
