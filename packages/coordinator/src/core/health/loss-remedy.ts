// Chooses the one command for a cluster whose unreachable hosts never return.
import type { HostId, Role } from '@drover/protocol'
import { createRemedy, type Remedy } from '@drover/protocol/health'
import { canRegainQuorum, countVoters, deadStraysOf, hasVote, type Quorum } from '../quorum/judge-quorum.ts'

export type Absence = {
  readonly cluster: string
  readonly quorum: Quorum
  readonly members: readonly {
    readonly id: HostId
    readonly name: string
    readonly role: Role
    /** `away`: it may be reconnecting or rebooting, or the other hosts see its k3s run. */
    readonly presence: 'connected' | 'away' | 'lost'
    readonly hasMoved: boolean
    /** It has no k3s, as after a removal that a restored database lacks. */
    readonly isBare?: boolean
    /** An approved plan has declared it lost, although it may be back. */
    readonly isGivenUp: boolean
  }[]
  /** A template's box is replaced only by a host that the user names. */
  readonly isBox: boolean
  readonly hasSnapshot: () => boolean
}

type LossRemedy = { readonly hosts: readonly string[]; readonly remedy: Remedy }

/** More agents than this share a cause, such as a switch. */
const MAX_AGENTS = 5

export const namesWhere = (
  { members }: Absence,
  role: Role,
  ...presences: readonly Absence['members'][number]['presence'][]
): readonly string[] =>
  members.filter((one) => one.role === role && presences.includes(one.presence)).map(({ name }) => name)

const replace = (hosts: readonly string[], ...options: readonly string[]): LossRemedy => ({
  hosts,
  remedy: createRemedy('replace host', ...hosts, ...options),
})

/** A server's replacement needs the API, unless its plan also moves the others to their new addresses. */
const canReplaceWithQuorum = (absence: Absence): boolean => {
  const { quorum } = absence
  if (quorum.state === 'held') return findDeadStray(absence) === undefined
  return canRegainQuorum(quorum) && countVoters(quorum, 'moved') > 0
}

export const findDeadStray = ({ quorum, members }: Absence): string | undefined =>
  deadStraysOf(quorum).find((node) => members.every(({ name }) => name !== node))

/** A restore in place needs a voter at its address. A server at a new one can only start as a new host would. */
const restoreWithout = ({ cluster, members, quorum }: Absence, hosts: readonly string[]): LossRemedy => {
  const servers = members.filter(
    (one) => one.role === 'server' && one.presence === 'connected' && !one.isGivenUp,
  )
  const restore = (...options: readonly string[]): LossRemedy => ({
    hosts,
    remedy: createRemedy('restore', cluster, '--latest', ...options),
  })
  if (servers.some(({ id, hasMoved, isBare }) => !hasMoved && !isBare && hasVote(quorum, id)))
    return restore('--without', ...hosts)
  const moved = servers.find(({ hasMoved }) => hasMoved)
  return moved === undefined ? replace(hosts) : restore('--onto', moved.name)
}

/** Returns the command that gives the lost servers up, together with the writes since the last snapshot. */
export const remedyWithoutQuorum = (absence: Absence): LossRemedy | null => {
  const hosts = namesWhere(absence, 'server', 'lost')
  if (hosts.length === 0 || namesWhere(absence, 'server', 'away').length > 0) return null
  if (absence.isBox) return replace(hosts, '--with', 'HOST')
  return absence.hasSnapshot() ? restoreWithout(absence, hosts) : null
}

/** Returns null if no host is lost, or no such command would be accepted now. Servers come first. */
export const remedyForLoss = (absence: Absence): LossRemedy | null => {
  if (!canRegainQuorum(absence.quorum)) return remedyWithoutQuorum(absence)
  const servers = namesWhere(absence, 'server', 'lost')
  if (servers.length > 0) return canReplaceWithQuorum(absence) ? replace(servers) : null
  const agents = namesWhere(absence, 'agent', 'lost')
  if (agents.length === 0 || absence.quorum.state !== 'held') return null
  return replace(agents.length > MAX_AGENTS ? agents.slice(0, 1) : agents)
}
