import type { HostId, PlanInput, Settled } from '@drover/protocol'
import { isLeaving, type Member, membersOf } from './members.ts'
import { hasFirewall, holdsAnything } from './left-on-host.ts'

/**
 * True once a leaving host has nothing of the cluster left, and the cluster has nothing of the host, as far
 * as is known.
 */
const hasLeft = (input: PlanInput, member: Member): boolean => {
  const { node, listed = 'none' } = member.heard
  const isOut = node === 'absent' && listed === 'none'
  return (
    isLeaving(input, member.id) && isOut && !holdsAnything(member, input.spec.cluster) && !hasFirewall(member)
  )
}

/** Other caches are keyed by the resolved config's identity, so the same result must be the same object. */
const KNOWN = new WeakMap<Settled, Map<string, Settled>>()

type Gone = { readonly gone: readonly HostId[]; readonly cleaned: readonly HostId[] }

const drop = (settled: Settled, { gone, cleaned }: Gone): Settled => {
  const { leaving = [], lost = {}, roles, node, ...rest } = settled
  const without = <T>(of: Readonly<Record<HostId, T>>): Readonly<Record<HostId, T>> =>
    Object.fromEntries(Object.entries(of).filter(([id]) => !gone.includes(id as HostId))) as Readonly<
      Record<HostId, T>
    >
  const left = leaving.filter((id) => !gone.includes(id))
  const away = Object.entries(lost).filter(([id]) => !cleaned.includes(id as HostId))
  return {
    ...rest,
    roles: without(roles),
    node: without(node),
    ...(left.length === 0 ? {} : { leaving: left }),
    ...(away.length === 0 ? {} : { lost: Object.fromEntries(away) }),
  }
}

/** Returns the resolved config without the hosts that have left. The same hosts give the same object. */
export const settledWithoutRemoved = (input: PlanInput): Settled => {
  if (input.settled.leaving === undefined) return input.settled
  const gone = membersOf(input)
    .filter((member) => hasLeft(input, member))
    .map(({ id }) => id)
  if (gone.length === 0) return input.settled
  // A lost host is forgotten only after it has come back and been cleaned up.
  const cleaned = gone.filter((id) => input.view.hosts[id]?.online.value === true)
  const known = KNOWN.get(input.settled) ?? new Map<string, Settled>()
  KNOWN.set(input.settled, known)
  const key = `${gone.join()} ${cleaned.join()}`
  const made = known.get(key) ?? drop(input.settled, { gone, cleaned })
  known.set(key, made)
  return made
}

/** Returns the planner input without the hosts that have left the cluster. */
export const withoutRemovedHosts = (input: PlanInput): PlanInput => {
  const settled = settledWithoutRemoved(input)
  return settled === input.settled ? input : { ...input, settled }
}
