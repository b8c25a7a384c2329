import {
  DroverError,
  type Finding,
  type Forecast,
  render,
  type Rotation,
  say,
  type Settled,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import { incarnationOn, withHostIncarnation } from '../world/later-incarnation.ts'
import {
  type Named,
  serverToUpdate,
  type TokenHolder,
  tokenHolders,
  withRotations,
} from '../world/token-holders.ts'
import { membersOf, type World } from '../world/world.ts'
import { tokensFor } from './cluster-tokens.ts'
import { explainTokenGap, findTokenGap } from './token-gap.ts'

/**
 * Returns the hosts that already run a cluster that is missing from the database, because it was created
 * after the database backup.
 */
const forgottenMembers = ({ world }: Context, plan: Named): readonly TokenHolder[] =>
  world.clusters.has(plan.name) ? [] : tokenHolders(world, plan)

/**
 * If the database doesn't know the cluster, adds the restores and rotations that its hosts report to the
 * resolved config.
 */
export const withHostHistory = (context: Context, name: string, chosen: Settled): Settled => {
  if (context.world.clusters.has(name)) return chosen
  const settled = withHostIncarnation(context.world, { name, settled: chosen })
  return withRotations(
    settled,
    forgottenMembers(context, { name, settled }).map(({ held }) => held),
  )
}

const isDeletion = (world: World, { requests }: Forecast): boolean =>
  requests.some((id) => world.requests.get(id)?.kind === 'delete-cluster')

const tokenFinding = async (context: Context, plan: Forecast): Promise<Finding | null> => {
  const { cluster: name, settled } = plan
  const { world } = context
  const error = (named: Named, host: string): Finding => ({
    level: 'fatal',
    said: explainTokenGap(context, named, host),
    on: [],
  })
  const members = forgottenMembers(context, { name, settled })
  const member = members[0]?.host.name
  if (member !== undefined)
    return serverToUpdate(members) === undefined
      ? { level: 'note', said: say('finding.tokens-kept', { cluster: name, host: member }), on: [] }
      : error({ name, settled }, member)
  const cluster = world.clusters.get(name)
  if (cluster === undefined || isDeletion(world, plan)) return null
  const host = await findTokenGap(context, cluster)
  return host === null ? null : error(cluster, host)
}

/**
 * A server that is in a later incarnation than a plan refuses all of its orders. A restore is compared by the
 * incarnation that it starts from: a server that already has the next one would count as restored.
 */
const findRestoredLater = ({ world }: Context, plan: Forecast): readonly Finding[] => {
  const { cluster, settled, requests } = plan
  if (isDeletion(world, plan)) return []
  const { incarnation } = (requests.length > 0 ? world.clusters.get(cluster)?.settled : null) ?? settled
  const host = membersOf(world, settled.roles).find(
    ({ id }) =>
      settled.roles[id] === 'server' &&
      world.live.get(id)?.online === true &&
      incarnationOn(world, cluster, id) > incarnation,
  )
  return host === undefined
    ? []
    : [{ level: 'fatal', said: say('finding.restored-later', { cluster, host: host.name }), on: [] }]
}

/**
 * Adds a fatal finding to a plan if the hosts use tokens that the coordinator lacks, or are in a later
 * incarnation. Deletions are exempt.
 */
export const withTokenFinding = async (context: Context, plan: Forecast): Promise<Forecast> => {
  const found = await tokenFinding(context, plan)
  const added = [...(found === null ? [] : [found]), ...findRestoredLater(context, plan)]
  return added.length === 0 ? plan : { ...plan, findings: [...plan.findings, ...added] }
}

/** Whether a plan would undo a rotation. Only a snapshot restore may do so, and that raises the incarnation. */
const undoesRotation = ({ world }: Context, { cluster, settled }: Forecast): boolean => {
  const stored = world.clusters.get(cluster)?.settled
  if (stored?.incarnation !== settled.incarnation) return false
  return Object.entries(stored.rotated ?? {}).some(
    ([kind, count]) => count > (settled.rotated?.[kind as Rotation] ?? 0),
  )
}

/**
 * The tokens to generate when a plan is approved: none for a cluster that already runs with its own. Throws
 * forecast.stale if the plan would give a host an older or invented token.
 */
export const tokensToGenerate = async (context: Context, plan: Forecast): Promise<readonly string[]> => {
  const found = await tokenFinding(context, plan)
  if (found?.level === 'fatal') throw new DroverError('forecast.stale', render(found.said))
  if (undoesRotation(context, plan))
    throw new DroverError(
      'forecast.stale',
      `tokens or keys of ${plan.cluster} were rotated after this plan was made`,
    )
  return found === null ? tokensFor(plan.settled) : []
}
