// Chooses a host for each group of claims that must leave theirs.
import { formatMessage } from '@drover/protocol'
import type { ClaimUse } from '@drover/protocol/inspections'
import { whyUnmovable } from '../../core/planner/restore/claim-effects.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import type { HostRow } from '../../store/hosts.ts'
import { type ClaimGroup, readClaimGroups } from '../volumes/claim-groups.ts'
import { checkHostTies, readClaimUses } from '../volumes/claim-uses.ts'
import { findLackOfRoom, type Movable, type Move } from '../volumes/move-items.ts'
import type { VolumeJob } from '../volumes/run-step.ts'

export type MeasuredClaim = Movable & { readonly bytes: number }

export type PlacedClaim = Move &
  MeasuredClaim & { readonly use: ClaimUse | undefined; readonly isReady: boolean }

export type StuckClaim = { readonly name: string; readonly host: HostRow; readonly reason: string }

/** The hosts to try, best first. Those that are `joining` have no Node yet, so pods are assumed to fit. */
export type Targets = { readonly members: readonly HostRow[]; readonly joining: readonly HostRow[] }

type Attempt = {
  readonly claims: readonly MeasuredClaim[]
  readonly targets: Targets
  /** The claims of earlier groups, which take room too. */
  readonly placed: readonly PlacedClaim[]
}

const NO_HOST = 'no other host of the cluster is connected'
const NO_FIT =
  "its pods fit on no other host: check their node selectors, affinities, tolerations and requests, and that a Node is Ready and isn't cordoned"

const readGroups = (
  { context, cluster }: VolumeJob,
  claims: readonly Movable[],
  { members }: Targets,
): Promise<readonly ClaimGroup[]> =>
  readClaimGroups(context, cluster, { claims: claims.map(({ name }) => name), hosts: members })

const findTie = async (
  { context }: VolumeJob,
  uses: Iterable<ClaimUse>,
  target: HostRow,
): Promise<string | null> => {
  for (const use of uses) {
    const tie = (await checkHostTies(context, use, target)).find(({ level }) => level === 'fatal')
    if (tie !== undefined) return formatMessage(tie.said)
  }
  return null
}

const without = ({ members, joining }: Targets, host: HostRow): Targets => ({
  members: members.filter((one) => one !== host),
  joining: joining.filter((one) => one !== host),
})

/** Tries one host after another. Returns the moves, or what is wrong with the first host. */
const placeGroup = async (
  job: VolumeJob,
  { claims, targets, placed }: Attempt,
  group: ClaimGroup | undefined,
): Promise<readonly PlacedClaim[] | string> => {
  const { context, cluster } = job
  const target = group?.host ?? targets.joining[0]
  if (target === undefined) return targets.members.length === 0 ? NO_HOST : NO_FIT
  const destinations = claims.map(({ claim, host }) => ({
    claim: claim.template,
    node: nodeNameOfHost(cluster.resolved, group?.host ?? host),
  }))
  const { byClaim } = await readClaimUses(context, cluster, destinations)
  const [stopObstacle] = [...byClaim.values()].flatMap((use) => whyUnmovable(use) ?? [])
  if (stopObstacle !== undefined) return stopObstacle
  const sharing = [...claims, ...placed.filter((one) => one.target === target)]
  const bytes = sharing.reduce((sum, one) => sum + one.bytes, 0)
  const obstacle =
    (await findLackOfRoom(job, target, bytes)) ?? (await findTie(job, byClaim.values(), target))
  const common = { target, group: placed.length, isReady: group?.unready === null }
  if (obstacle === null) return claims.map((one) => ({ ...one, ...common, use: byClaim.get(one.name) }))
  const others = without(targets, target)
  const [regrouped] = await readGroups(job, claims, others)
  const next = await placeGroup(job, { claims, targets: others, placed }, regrouped)
  return typeof next === 'string' ? obstacle : next
}

export const placeClaims = async (
  job: VolumeJob,
  all: readonly MeasuredClaim[],
  targets: Targets,
): Promise<{ readonly placed: readonly PlacedClaim[]; readonly stuck: readonly StuckClaim[] }> => {
  const placed: PlacedClaim[] = []
  const stuck: StuckClaim[] = []
  for (const group of all.length === 0 ? [] : await readGroups(job, all, targets)) {
    const claims = all.filter(({ name }) => group.claims.includes(name))
    const result = await placeGroup(job, { claims, targets, placed }, group)
    if (typeof result === 'string') stuck.push(...claims.map((one) => ({ ...one, reason: result })))
    else placed.push(...result)
  }
  return { placed, stuck }
}
