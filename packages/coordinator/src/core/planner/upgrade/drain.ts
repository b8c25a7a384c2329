import { type Action, NameSchema, type PlanInput, say } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { forceOf } from '../actions/force-of.ts'
import { startedServers } from '../servers/in-turn.ts'
import { isReachable } from '../servers/facts.ts'
import { isLeaving, type Member, stayersOf } from '../servers/members.ts'
import { isUpgrade } from './is-upgrade.ts'
import { drainOf } from '../servers/under-way.ts'

/**
 * Picks the server that runs kubectl: the first server or another one, and the host itself only as a last
 * resort.
 */
const speakerFor = (input: PlanInput, member: Member): Member | undefined => {
  const able = startedServers(input).filter(
    (server) =>
      !isLeaving(input, server.id) && isReachable(input, server) && server.own.k3s?.state === 'active',
  )
  const others = able.filter(({ id }) => id !== member.id)
  return others.find(({ id }) => id === input.settled.seed) ?? others[0] ?? able[0]
}

const aboutOf = ({ spec, settled }: PlanInput, { id, name }: Member) => ({
  cluster: spec.cluster,
  incarnation: settled.incarnation,
  member: id,
  node: NameSchema.parse(name),
})

/** Evicted pods need another Node that is Ready and not cordoned. */
const hasOther = (input: PlanInput, { id }: Member): boolean =>
  stayersOf(input).some((other) => other.id !== id && other.heard.node === 'ready')

/** A cordoned Node is skipped, because it is already drained or a user has dealt with it. */
const isToDrain = (input: PlanInput, member: Member): boolean =>
  input.spec.upgrade?.drain === true &&
  isUpgrade(member) &&
  member.own.k3s?.state === 'active' &&
  member.heard.node === 'ready' &&
  hasOther(input, member)

/**
 * Returns the action that drains a host before its upgrade, if the spec asks for it. Null if no drain is
 * needed or possible.
 */
export const drainFirst = (input: PlanInput, member: Member): Action | null => {
  const begun = drainOf(input, member.id)
  const isDue = begun !== undefined || isToDrain(input, member)
  const by = begun?.host ?? speakerFor(input, member)?.id
  if (by === undefined || !isDue) return null
  const about = { ...aboutOf(input, member), returns: true, ...forceOf(input, member) } as const
  const action = makeAction(['node.drain', by], about, say('why.drain.upgrade', { host: member.name }))
  return { ...action, change: member.id }
}

/** Returns the action that uncordons a host, or null if no server is available. */
export const uncordonAction = (input: PlanInput, member: Member): Action | null => {
  const by = speakerFor(input, member)
  if (by === undefined) return null
  const why = say('why.uncordon', { host: member.name })
  return makeAction(['node.uncordon', by.id], aboutOf(input, member), why)
}
