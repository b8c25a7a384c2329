import type { Volume, VolumeMove } from '@drover/protocol/volumes'
import { nullOnCliError } from '../cli-error.ts'
import { shouldFollow } from '../input/shared-options.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { fetchClusterRun } from '../queries/resources.ts'
import { type ApprovalOptions, executePlan } from './execute-plan.ts'
import { awaitClaimPods, readUnreadyWorkloads } from './await-claim-pods.ts'
import { followLastRun } from './last-run.ts'
import { listWhenRecovered } from './restore-volumes.ts'

const isSelected = ({ claims, namespace }: VolumeMove, { name }: Volume): boolean =>
  (claims?.includes(name) ?? true) && (namespace === undefined || name.startsWith(`${namespace}/`))

/** Returns the host of each selected claim. */
const readHosts = async (io: Io, name: string, move: VolumeMove): Promise<ReadonlyMap<string, string>> => {
  const { volumes } = await listWhenRecovered(io, name, { refresh: 'true' })
  return new Map(
    volumes.flatMap((one) => (one.host !== null && isSelected(move, one) ? [[one.name, one.host]] : [])),
  )
}

/** Moves volumes, and waits for their pods. After an interruption, it first lets the earlier run end. */
export const moveVolumes = async (
  io: Io,
  name: string,
  { body, ...options }: ApprovalOptions & { readonly body: VolumeMove },
): Promise<void> => {
  const { from, onto, claims = [] } = body
  const before = await readHosts(io, name, body)
  const cluster = await io.client().call('cluster.read', { params: { name } })
  const last = await fetchClusterRun(io, cluster)
  // If that run stops, the new plan takes its place.
  if (last?.kind === 'restore-volumes') await followLastRun(io, name).catch(nullOnCliError)
  const hosts = await readHosts(io, name, body)
  const left = [...hosts].filter(
    ([claim, host]) =>
      host === (from ?? host) && (onto === undefined ? host === before.get(claim) : host !== onto),
  )
  const isKnown =
    claims.every((claim) => hosts.has(claim)) && cluster.members.some(({ host }) => host === (from ?? host))
  const unreadyBefore = await readUnreadyWorkloads(io, name)
  if (left.length === 0 && hosts.size > 0 && isKnown)
    printResult(io, { plan: null, run: null }, 'No claim is left to move.\n')
  else await executePlan(io, await io.client().call('volume.move', { params: { name }, body }), options)
  const moved = [...before].flatMap(([claim, host]) => (host === (from ?? host) ? claim : []))
  if (shouldFollow(io, options)) await awaitClaimPods(io, name, { claims: moved, unreadyBefore })
}
