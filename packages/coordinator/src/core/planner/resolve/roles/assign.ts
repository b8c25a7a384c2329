import {
  type Finding,
  type HostId,
  type HostView,
  type Role,
  type Message,
  createMessage,
  isVotingMember,
} from '@drover/protocol'
import { finding } from '../../finding.ts'
import type { ResolveInput } from '../resolve-input.ts'
import {
  type RoleCandidate,
  roleCandidatesOf,
  isAssignable,
  keepsRoleAndAddress,
  isDeclaredLost,
  matchesSelector,
  mayTakeRole,
  owningClusterOf,
  formatSelector,
} from '../../cluster-state/role-candidate.ts'
import { tooFewServersFinding } from './too-few-servers.ts'
import { compareHostScores, type HostScore, scoreHost } from './score-host.ts'

/**
 * Each host's role, with the reasons, the findings, and messages about the hosts that weren't chosen as
 * servers.
 */
export type RoleAssignment = {
  readonly roles: ReadonlyMap<HostId, Role>
  /** The members that are no longer in the spec. */
  readonly leaving: ReadonlySet<HostId>
  readonly why: readonly Message[]
  readonly runnersUp: readonly Message[]
  readonly findings: readonly Finding[]
}

type Draft = {
  roles: Map<HostId, Role>
  leaving: Set<HostId>
  why: Message[]
  runnersUp: Message[]
  findings: Finding[]
}
type ScoredCandidate = RoleCandidate & { readonly grade: HostScore; readonly isWorker: boolean }

const MAX_RUNNERS_UP = 10
const roleLimit = (host: HostView, role: Role): Message =>
  createMessage('finding.role-limit', { host: host.name, limit: host.mayBe, role })

/**
 * Assigns the hosts that the spec names, regardless of hardware. An unknown or lost host, or one whose join
 * token forbids the role, is a fatal finding.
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
    else if (draft.roles.has(found.id)) continue
    else if (!mayTakeRole(found.host, of.role))
      draft.findings.push(finding('fatal', roleLimit(found.host, of.role), [found.id]))
    else {
      draft.roles.set(found.id, of.role)
      draft.why.push(createMessage('role.pinned', { host: name, role: of.role }))
    }
  }
}

const isSelectedAsAgent = (input: ResolveInput, { host }: RoleCandidate): boolean => {
  const { agents } = input.spec
  return (
    agents?.names?.includes(host.name) === true ||
    (agents?.select !== undefined && matchesSelector(host, agents.select))
  )
}

const byScore = (a: ScoredCandidate, b: ScoredCandidate): number =>
  Number(a.isWorker) - Number(b.isWorker) ||
  compareHostScores(a.grade, b.grade) ||
  (a.host.name < b.host.name ? -1 : 1)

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
 * Picks servers by score among the free hosts that match the selector. Hosts also selected as agents come
 * last.
 */
const chooseServers = (input: ResolveInput, draft: Draft, free: readonly RoleCandidate[]): void => {
  const { select, count, spread } = input.spec.servers
  const missing =
    count - [...draft.roles].filter(([id, role]) => role === 'server' && !draft.leaving.has(id)).length
  if (missing <= 0) return
  const matching = free.filter(
    (one) => !draft.roles.has(one.id) && (select === undefined || matchesSelector(one.host, select)),
  )
  const pool = matching
    .filter(({ host }) => mayTakeRole(host, 'server'))
    .map((one) => ({ ...one, grade: scoreHost(one.host), isWorker: isSelectedAsAgent(input, one) }))
    .toSorted(byScore)
  const picked = pickSpread(pool, missing, spread)
  for (const { id, host, grade } of picked) {
    draft.roles.set(id, 'server')
    if (select !== undefined)
      draft.why.push(
        createMessage('role.selected', { host: host.name, role: 'server', selector: formatSelector(select) }),
      )
    draft.why.push(createMessage('role.graded', { host: host.name, grade: grade.text }))
  }
  const rest = pool.filter((one) => !picked.includes(one))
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
  const { roles, leaving } = draft
  const have = [...roles].filter(([id, role]) => role === 'server' && !leaving.has(id)).length
  if (have < input.spec.servers.count) draft.findings.push(tooFewServersFinding(input, all, { roles, have }))
}

const chooseAgents = (input: ResolveInput, draft: Draft, free: readonly RoleCandidate[]): void => {
  const select = input.spec.agents?.select
  if (select === undefined) return
  for (const { id, host } of free) {
    if (draft.roles.has(id) || !mayTakeRole(host, 'agent') || !matchesSelector(host, select)) continue
    draft.roles.set(id, 'agent')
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
  return mayTakeRole(host, 'agent')
    ? createMessage('finding.no-inventory', { host: host.name })
    : roleLimit(host, 'agent')
}

/** Reports why hosts that match the agent selector weren't taken. Named hosts have already been reported. */
const reportSkippedHosts = (input: ResolveInput, draft: Draft, all: readonly RoleCandidate[]): void => {
  for (const one of all) {
    const isNamed = input.spec.agents?.names?.includes(one.host.name) === true
    if (isNamed || isDeclaredLost(input, one.id) || draft.roles.has(one.id) || !isSelectedAsAgent(input, one))
      continue
    draft.findings.push(finding('note', skipReason(input, one), [one.id]))
  }
}

const isStillInSpec = (input: ResolveInput, one: RoleCandidate, role: Role): boolean => {
  if (role === 'agent') return isSelectedAsAgent(input, one)
  const { names, select } = input.spec.servers
  return names?.includes(one.host.name) ?? (select === undefined || matchesSelector(one.host, select))
}

/**
 * Picks the servers to remove when there are more than the spec's count: non-voters first, then the slowest,
 * and the first server last.
 */
const surplusServers = (
  input: ResolveInput,
  draft: Draft,
  known: ReadonlyMap<HostId, RoleCandidate>,
): readonly HostId[] => {
  const { names, count } = input.spec.servers
  const stay = [...draft.roles].flatMap(([id, role]) =>
    role === 'server' && !draft.leaving.has(id) ? (known.get(id) ?? []) : [],
  )
  if (names !== undefined || stay.length <= count) return []
  const isNotVoting = ({ host }: RoleCandidate): boolean =>
    !host.online.value || (input.previous?.etcd !== undefined && !isVotingMember(host.own.etcd))
  const rank = (one: RoleCandidate): number =>
    (one.id === input.previous?.seed ? 2 : 0) + (isNotVoting(one) ? 0 : 1)
  const order = stay.toSorted(
    (a, b) =>
      rank(a) - rank(b) ||
      compareHostScores(scoreHost(b.host), scoreHost(a.host)) ||
      (a.host.name < b.host.name ? 1 : -1),
  )
  return order.slice(0, stay.length - count).map(({ id }) => id)
}

/** Existing members keep their roles. Those no longer in the spec are marked as leaving. */
const keepMembers = (input: ResolveInput, draft: Draft, all: readonly RoleCandidate[]): void => {
  const { previous, view } = input
  if (previous === null) return
  const known = new Map(all.map((one) => [one.id, one]))
  for (const [key, role] of Object.entries(previous.roles)) {
    const id = key as HostId
    if (!keepsRoleAndAddress(view, previous, id)) continue
    draft.roles.set(id, role)
    const one = known.get(id)
    if (one === undefined || isDeclaredLost(input, id) || !isStillInSpec(input, one, role))
      draft.leaving.add(id)
  }
  for (const id of surplusServers(input, draft, known)) draft.leaving.add(id)
}

/** Assigns roles by name, then by label, then by hardware. Existing members keep theirs. */
export const assignRoles = (input: ResolveInput): RoleAssignment => {
  const draft: Draft = { roles: new Map(), leaving: new Set(), why: [], runnersUp: [], findings: [] }
  const all = roleCandidatesOf(input.view)
  const byName = new Map(all.map((one) => [one.host.name, one]))
  const free = all.filter((one) => isAssignable(input, one))
  keepMembers(input, draft, all)
  assignNamedHosts(draft, input.spec.servers.names ?? [], { input, role: 'server', byName })
  assignNamedHosts(draft, input.spec.agents?.names ?? [], { input, role: 'agent', byName })
  if (input.spec.servers.names === undefined) {
    chooseServers(input, draft, free)
    checkServerCount(input, draft, all)
  }
  chooseAgents(input, draft, free)
  reportSkippedHosts(input, draft, all)
  return draft
}
