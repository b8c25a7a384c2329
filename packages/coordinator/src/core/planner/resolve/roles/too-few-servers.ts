import {
  type Finding,
  type HostId,
  formatMessage,
  type Role,
  type Message,
  createMessage,
} from '@drover/protocol'
import { finding } from '../../finding.ts'
import { hasFreshInventory } from '../../cluster-state/freshness.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import {
  type RoleCandidate,
  isDeclaredLost,
  mayTakeRole,
  owningClusterOf,
  formatSelector,
} from '../../cluster-state/role-candidate.ts'

const MAX_LISTED = 3

const labelReasons = (
  { host }: RoleCandidate,
  select: Readonly<Record<string, string>>,
): readonly Message[] =>
  Object.entries(select).flatMap(([key, value]) => {
    const have = host.labels[key]
    const want = `${key}=${value}`
    if (have === value) return []
    return [
      have === undefined
        ? createMessage('near.no-label', { want })
        : createMessage('near.label', { have: `${key}=${have}`, want }),
    ]
  })

const stateReasons = ({ host }: RoleCandidate): readonly Message[] => {
  if (host.state === undefined) return []
  return [
    host.state === 'pending'
      ? createMessage('near.pending', { host: host.name })
      : createMessage('near.state', { state: host.state }),
  ]
}

const inventoryReasons = (input: ResolveInput, { host }: RoleCandidate): readonly Message[] => {
  if (hasFreshInventory(host, input.now)) return []
  return [createMessage(host.online.value ? 'near.no-inventory' : 'near.silent')]
}

/** Returns every reason why a host can't be a server of the cluster. */
const ineligibilityReasons = (
  input: ResolveInput,
  one: RoleCandidate,
  role: Role | undefined,
): readonly Message[] => {
  const { host } = one
  const owner = owningClusterOf(host)
  const reasons = [
    ...stateReasons(one),
    ...(isDeclaredLost(input, one.id) ? [createMessage('near.lost')] : []),
    ...(owner === null || owner === input.spec.cluster
      ? []
      : [createMessage('near.cluster', { cluster: owner })]),
    ...labelReasons(one, input.spec.servers.select ?? {}),
    ...(mayTakeRole(host, 'server') ? [] : [createMessage('near.role', { limit: host.mayBe })]),
    ...inventoryReasons(input, one),
  ]
  // Only an automatic repair passes over an agent that could be promoted.
  return reasons.length === 0 && role === 'agent' ? [createMessage('near.agent')] : reasons
}

/** Lists the hosts with the fewest reasons against being a server, each with its reasons. */
const closestCandidates = (
  input: ResolveInput,
  all: readonly RoleCandidate[],
  roles: ReadonlyMap<HostId, Role>,
): readonly string[] =>
  all
    .filter(({ id }) => roles.get(id) !== 'server')
    .map((one) => ({ name: one.host.name, why: ineligibilityReasons(input, one, roles.get(one.id)) }))
    .toSorted((a, b) => a.why.length - b.why.length)
    .slice(0, MAX_LISTED)
    .map(({ name, why }) => `${name} (${why.map(formatMessage).join('; ')})`)

/**
 * Builds the finding for too few servers: how many were found, which hosts came closest, and why they don't
 * qualify.
 */
export const tooFewServersFinding = (
  input: ResolveInput,
  all: readonly RoleCandidate[],
  assigned: { readonly roles: ReadonlyMap<HostId, Role>; readonly have: number },
): Finding => {
  const { count, select } = input.spec.servers
  const near = closestCandidates(input, all, assigned.roles)
  const found = formatMessage(
    createMessage('servers.found', { have: assigned.have, count, selector: formatSelector(select ?? {}) }),
  )
  const reason =
    near.length === 0
      ? createMessage('servers.no-other', { found })
      : createMessage('servers.nearest', { found, near: near.join(', ') })
  return finding('fatal', createMessage('finding.no-server', { reason: formatMessage(reason) }))
}
