import type { ClusterConditions, Condition } from '@drover/protocol'

/** A condition of the cluster, or one that reads the same on all of `members`. */
export type ConditionGroup = Condition & { readonly cluster: string; readonly members: readonly string[] }

/**
 * The order of `drover status`: faults before what is unknown, and a host or k3s that is down before the
 * rest.
 */
const rankOf = ({ type, status }: Condition): number =>
  (status === 'False' ? 0 : 2) + (type === 'Reachable' || type === 'K3sRunning' ? 0 : 1)

/** Ignores the host's name and all numbers, so that a fault of a thousand hosts is one group. */
const similarityKey = (host: string, { type, status, reason, message, causedBy, muted }: Condition): string =>
  JSON.stringify([
    [type, status, reason, causedBy, muted],
    status === 'True' ? '' : message.split(/[\s,:;.']+/).filter((word) => word !== host && !/^\d/.test(word)),
  ])

/** Lists the hosts' conditions, merging equal ones, and then the cluster's: likely causes before effects. */
export const groupConditions = ({
  cluster,
  conditions,
  hosts,
}: ClusterConditions): readonly ConditionGroup[] => {
  const all = hosts.flatMap(({ name, conditions: own }) =>
    own.map((condition, position) => ({ name, condition, position })),
  )
  const groups = Map.groupBy(
    all.toSorted((a, b) => a.position - b.position),
    ({ name, condition }) => similarityKey(name, condition),
  )
  return [
    ...[...groups.values()].flatMap((group) =>
      group.slice(0, 1).map(({ condition }) => {
        const members = group.map(({ name }) => name)
        return { ...condition, cluster, members, hosts: members }
      }),
    ),
    ...conditions.map((condition) => ({ ...condition, cluster, members: [] })),
  ]
}

/** Returns the conditions that aren't True and aren't the effect of another, the false ones first. */
export const rootCausesOf = <T extends Condition>(all: readonly T[]): readonly T[] => {
  const problems = all.filter(({ status }) => status !== 'True')
  const roots = problems.filter(({ causedBy }) => causedBy === undefined)
  return (roots.length === 0 ? problems : roots)
    .filter((one, at, list) => list.findIndex(({ message }) => message === one.message) === at)
    .toSorted((a, b) => rankOf(a) - rankOf(b))
}
