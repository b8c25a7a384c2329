import {
  type Finding,
  type HostId,
  type HostView,
  type Role,
  type Message,
  createMessage,
} from '@drover/protocol'
import { finding } from '../../finding.ts'
import type { ResolveInput } from '../../cluster-state/resolve-input.ts'
import {
  type RoleCandidate,
  displacedMemberOf,
  roleCandidatesOf,
  isAssignable,
  isDeclaredLost,
  isSelectedAsAgent,
  matchesSelector,
  mayTakeRole,
  owningClusterOf,
  formatSelector,
} from '../../cluster-state/role-candidate.ts'
import { tooFewServersFinding } from './too-few-servers.ts'
import { compareHostScores, type HostScore, scoreHost } from './score-host.ts'
import { keepMembers } from './keep-members.ts'

/**
 * Each host's role, with the reasons, the findings, and messages about the hosts that weren't chosen as
 * servers.
 */
export type RoleAssignment = {
  readonly roles: ReadonlyMap<HostId, Role>
  /** The members that the spec no longer wants in their role. */
  readonly leaving: ReadonlySet<HostId>
  /** The role in which each leaving member joins again, if it does. */
  readonly nextRoles: ReadonlyMap<HostId, Role>
  readonly why: readonly Message[]
  readonly runnersUp: readonly Message[]
  readonly findings: readonly Finding[]
}

type Draft = {
  roles: Map<HostId, Role>
  leaving: Set<HostId>
  nextRoles: Map<HostId, Role>
  why: Message[]
  runnersUp: Message[]
  findings: Finding[]
}
type ScoredCandidate = RoleCandidate & { readonly grade: HostScore; readonly cost: number }

const MAX_RUNNERS_UP = 10

const targetRoleOf = ({ roles, leaving, nextRoles }: Draft, id: HostId): Role | undefined =>
  leaving.has(id) ? nextRoles.get(id) : roles.get(id)

const countServers = (draft: Draft): number =>
  [...draft.roles.keys()].filter((id) => targetRoleOf(draft, id) === 'server').length

/** A member has to leave the cluster before it can take another role. */
const giveRole = (draft: Draft, id: HostId, role: Role): void => {
  if (draft.roles.has(id)) {
    draft.leaving.add(id)
    draft.nextRoles.set(id, role)
  } else draft.roles.set(id, role)
}

const roleLimit = (host: HostView, role: Role): Message =>
  createMessage('finding.role-limit', { host: host.name, limit: host.mayBe, role })

/**
 * Assigns the hosts that the spec names, regardless of hardware. An unknown or lost host, or one whose join
 * token forbids the role, is a fatal finding. A host that is a server stays one, even if `agents` names it.
 */
const assignNamedHosts = (
  draft: Draft,
  names: readonly string[],
  of: {
    readonly input: ResolveInput
    readonly role: Role
    readonly byName: ReadonlyMap<string, RoleCandidate>
  },
): void => {
  for (const name of names) {
    const found = of.byName.get(name)
    if (found !== undefined && isDeclaredLost(of.input, found.id))
      draft.findings.push(finding('fatal', createMessage('finding.lost-named', { host: name }), [found.id]))
    else if (found === undefined)
      draft.findings.push(finding('fatal', createMessage('finding.unknown-host', { host: name })))
    else if (targetRoleOf(draft, found.id) === 'server' || targetRoleOf(draft, found.id) === of.role) continue
    else if (!mayTakeRole(found.host, of.role))
      draft.findings.push(finding('fatal', roleLimit(found.host, of.role), [found.id]))
    else {
      giveRole(draft, found.id, of.role)
      draft.why.push(createMessage('role.pinned', { host: name, role: of.role }))
    }
  }
}

const byScore = (a: ScoredCandidate, b: ScoredCandidate): number =>
  a.cost - b.cost || compareHostScores(a.grade, b.grade) || (a.host.name < b.host.name ? -1 : 1)

/** Repeatedly picks the best host from the failure domains used least so far. */
const pickSpread = (
  pool: readonly ScoredCandidate[],
  count: number,
  spread: string | undefined,
): readonly ScoredCandidate[] => {
  const picked: ScoredCandidate[] = []
  const domain = ({ host }: ScoredCandidate): string =>
    spread === undefined ? '' : (host.labels[spread] ?? '')
  const used = (one: ScoredCandidate): number =>
    picked.filter((other) => domain(other) === domain(one)).length
  const rest = [...pool]
  while (picked.length < count && rest.length > 0) {
    const min = Math.min(...rest.map(used))
    const [next] = rest.splice(
      rest.findIndex((one) => used(one) === min),
      1,
    )
    if (next !== undefined) picked.push(next)
  }
  return picked
}

/**
 * Rates how much making a host a server disturbs the cluster or the spec. From cheapest to most expensive: a
 * promotion that was already approved, an unused host, a host meant as an agent, a running agent, an offline
 * member.
 */
const promotionCostOf = (input: ResolveInput, draft: Draft, one: RoleCandidate): number => {
  const { id, host } = one
  if (draft.roles.has(id) && !host.online.value) return 5
  if (input.previous?.roleChanges?.[id]?.role === 'server' || draft.roles.get(id) === 'server') return 0
  if (draft.roles.has(id)) return 4
  return freeHostCostOf(input, one)
}

const freeHostCostOf = (input: ResolveInput, one: RoleCandidate): number => {
  if (input.spec.agents?.names?.includes(one.host.name) === true) return 3
  return isSelectedAsAgent(input, one) ? 2 : 1
}

/** An automatic repair doesn't take a running agent down, because its plan isn't reviewed. */
const mayPromoteAgents = ({ previous }: ResolveInput): boolean =>
  Object.keys(previous?.roles ?? {}).every((id) => previous?.lost?.[id as HostId]?.unasked !== true)

/**
 * Spreads the servers over the hosts with a low promotion cost. Hosts with a higher cost are used only if
 * there are too few cheap hosts.
 */
const pickServers = (
  pool: readonly ScoredCandidate[],
  count: number,
  spread: string | undefined,
): readonly ScoredCandidate[] => {
  const cheap = pickSpread(
    pool.filter(({ cost }) => cost < 3),
    count,
    spread,
  )
  return [
    ...cheap,
    ...pickSpread(
      pool.filter(({ cost }) => cost >= 3),
      count - cheap.length,
      spread,
    ),
  ]
}

/** Picks the missing servers among the hosts that match the selector, by cost and then by score. */
const chooseServers = (input: ResolveInput, draft: Draft, usable: readonly RoleCandidate[]): void => {
  const { select, count, spread } = input.spec.servers
  const missing = count - countServers(draft)
  if (missing <= 0) return
  const matching = usable.filter(
    ({ id, host }) =>
      targetRoleOf(draft, id) !== 'server' &&
      (!draft.roles.has(id) || mayPromoteAgents(input)) &&
      (select === undefined || matchesSelector(host, select)),
  )
  const pool = matching
    .filter(({ host }) => mayTakeRole(host, 'server'))
    .map((one) => ({ ...one, grade: scoreHost(one.host), cost: promotionCostOf(input, draft, one) }))
    .toSorted(byScore)
  const picked = pickServers(pool, missing, spread)
  for (const { id, host, grade } of picked) {
    giveRole(draft, id, 'server')
    if (select !== undefined)
      draft.why.push(
        createMessage('role.selected', { host: host.name, role: 'server', selector: formatSelector(select) }),
      )
    draft.why.push(createMessage('role.graded', { host: host.name, grade: grade.text }))
  }
  const rest = pool.filter((one) => one.cost < 3 && !picked.includes(one))
  draft.runnersUp.push(
    ...rest
      .slice(0, MAX_RUNNERS_UP)
      .map(({ host, grade }) => createMessage('role.runner-up', { host: host.name, grade: grade.text })),
  )
  const isShort = picked.length < missing
  const limited = matching.filter(
    ({ host }) => (select !== undefined || isShort) && !mayTakeRole(host, 'server'),
  )
  draft.findings.push(...limited.map(({ id, host }) => finding('note', roleLimit(host, 'server'), [id])))
}

/** Reports a spec that asks for more servers than there are eligible hosts. */
const checkServerCount = (input: ResolveInput, draft: Draft, all: readonly RoleCandidate[]): void => {
  const roles = new Map([...draft.roles, ...draft.nextRoles])
  const have = countServers(draft)
  if (have < input.spec.servers.count) draft.findings.push(tooFewServersFinding(input, all, { roles, have }))
}

const chooseAgents = (input: ResolveInput, draft: Draft, usable: readonly RoleCandidate[]): void => {
  const select = input.spec.agents?.select
  if (select === undefined) return
  const isApproved = ({ id }: RoleCandidate): boolean => input.previous?.roles[id] !== undefined
  for (const { id, host } of input.unasked === true ? usable.filter(isApproved) : usable) {
    if (
      targetRoleOf(draft, id) !== undefined ||
      !mayTakeRole(host, 'agent') ||
      !matchesSelector(host, select)
    )
      continue
    giveRole(draft, id, 'agent')
    draft.why.push(
      createMessage('role.selected', { host: host.name, role: 'agent', selector: formatSelector(select) }),
    )
  }
}

const skipReason = (input: ResolveInput, one: RoleCandidate): Message => {
  const { host } = one
  const owner = owningClusterOf(host)
  if (host.state !== undefined)
    return createMessage('finding.not-active', { host: host.name, state: host.state })
  if (owner !== null && owner !== input.spec.cluster)
    return createMessage('finding.other-cluster', { host: host.name, cluster: owner })
  const member = displacedMemberOf(input, one)
  if (member !== undefined)
    return createMessage('finding.has-members-address', { host: member.name, other: host.name })
  return mayTakeRole(host, 'agent')
    ? createMessage('finding.no-inventory', { host: host.name })
    : roleLimit(host, 'agent')
}

/** Reports why hosts that match the agent selector weren't taken. Named hosts have already been reported. */
const reportSkippedHosts = (input: ResolveInput, draft: Draft, all: readonly RoleCandidate[]): void => {
  for (const one of all) {
    const isNamed = input.spec.agents?.names?.includes(one.host.name) === true
    const hasRole = targetRoleOf(draft, one.id) !== undefined
    if (isNamed || isDeclaredLost(input, one.id) || hasRole || !isSelectedAsAgent(input, one)) continue
    draft.findings.push(finding('note', skipReason(input, one), [one.id]))
  }
}

/** A member needs no fresh inventory to get another role, because it keeps its address. */
const isUsable = (input: ResolveInput, draft: Draft, one: RoleCandidate): boolean =>
  draft.roles.has(one.id)
    ? !isDeclaredLost(input, one.id) && one.host.state === undefined
    : isAssignable(input, one)

/** Assigns the servers, then the agents. Members keep their roles as long as the spec allows it. */
export const assignRoles = (input: ResolveInput): RoleAssignment => {
  const all = roleCandidatesOf(input.view)
  const draft: Draft = {
    ...keepMembers(input, all),
    nextRoles: new Map(),
    why: [],
    runnersUp: [],
    findings: [],
  }
  const byName = new Map(all.map((one) => [one.host.name, one]))
  const usable = all.filter((one) => isUsable(input, draft, one))
  assignNamedHosts(draft, input.spec.servers.names ?? [], { input, role: 'server', byName })
  if (input.spec.servers.names === undefined) chooseServers(input, draft, usable)
  assignNamedHosts(draft, input.spec.agents?.names ?? [], { input, role: 'agent', byName })
  if (input.spec.servers.names === undefined) checkServerCount(input, draft, all)
  chooseAgents(input, draft, usable)
  if (input.unasked !== true) reportSkippedHosts(input, draft, all)
  return draft
}
