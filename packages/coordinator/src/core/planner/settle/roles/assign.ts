import { type Finding, type HostId, type HostView, type Role, type Said, say, votes } from '@drover/protocol'
import { finding } from '../../findings/finding.ts'
import type { SettleInput } from '../settle-input.ts'
import {
  type Candidate,
  candidatesOf,
  isFree,
  isKept,
  isLost,
  matches,
  mayTake,
  ownerOf,
  selectorText,
} from './candidate.ts'
import { tooFewServers } from './near-servers.ts'
import { compareGrades, type Grade, scoreHost } from './score-host.ts'

/** Each host's role, with the reasons, the runners-up and the findings. */
export type Assigned = {
  readonly roles: ReadonlyMap<HostId, Role>
  /** The members that are no longer in the spec. */
  readonly leaving: ReadonlySet<HostId>
  readonly why: readonly Said[]
  readonly runnersUp: readonly Said[]
  readonly findings: readonly Finding[]
}

type Draft = {
  roles: Map<HostId, Role>
  leaving: Set<HostId>
  why: Said[]
  runnersUp: Said[]
  findings: Finding[]
}
type Graded = Candidate & { readonly grade: Grade; readonly isWorker: boolean }

const SHOWN = 10
const roleLimit = (host: HostView, role: Role): Said =>
  say('finding.role-limit', { host: host.name, limit: host.mayBe, role })

/**
 * Assigns the hosts that the spec names, regardless of hardware. An unknown or lost host, or one whose join
 * token forbids the role, is a fatal finding.
 */
const pin = (
  draft: Draft,
  names: readonly string[],
  of: {
    readonly input: SettleInput
    readonly role: Role
    readonly byName: ReadonlyMap<string, Candidate>
  },
): void => {
  for (const name of names) {
    const found = of.byName.get(name)
    if (found !== undefined && isLost(of.input, found.id))
      draft.findings.push(finding('fatal', say('finding.lost-named', { host: name }), [found.id]))
    else if (found === undefined)
      draft.findings.push(finding('fatal', say('finding.unknown-host', { host: name })))
    else if (draft.roles.has(found.id)) continue
    else if (!mayTake(found.host, of.role))
      draft.findings.push(finding('fatal', roleLimit(found.host, of.role), [found.id]))
    else {
      draft.roles.set(found.id, of.role)
      draft.why.push(say('role.pinned', { host: name, role: of.role }))
    }
  }
}

const isWanted = (input: SettleInput, { host }: Candidate): boolean => {
  const { agents } = input.spec
  return (
    agents?.names?.includes(host.name) === true ||
    (agents?.select !== undefined && matches(host, agents.select))
  )
}

const byGrade = (a: Graded, b: Graded): number =>
  Number(a.isWorker) - Number(b.isWorker) ||
  compareGrades(a.grade, b.grade) ||
  (a.host.name < b.host.name ? -1 : 1)

/** Repeatedly picks the best host from the failure domains used least so far. */
const pickSpread = (
  pool: readonly Graded[],
  count: number,
  spread: string | undefined,
): readonly Graded[] => {
  const picked: Graded[] = []
  const domain = ({ host }: Graded): string => (spread === undefined ? '' : (host.labels[spread] ?? ''))
  const used = (one: Graded): number => picked.filter((other) => domain(other) === domain(one)).length
  const rest = [...pool]
  while (picked.length < count && rest.length > 0) {
    const least = Math.min(...rest.map(used))
    const [next] = rest.splice(
      rest.findIndex((one) => used(one) === least),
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
const chooseServers = (input: SettleInput, draft: Draft, free: readonly Candidate[]): void => {
  const { select, count, spread } = input.spec.servers
  const missing =
    count - [...draft.roles].filter(([id, role]) => role === 'server' && !draft.leaving.has(id)).length
  if (missing <= 0) return
  const meant = free.filter(
    (one) => !draft.roles.has(one.id) && (select === undefined || matches(one.host, select)),
  )
  const pool = meant
    .filter(({ host }) => mayTake(host, 'server'))
    .map((one) => ({ ...one, grade: scoreHost(one.host), isWorker: isWanted(input, one) }))
    .toSorted(byGrade)
  const picked = pickSpread(pool, missing, spread)
  for (const { id, host, grade } of picked) {
    draft.roles.set(id, 'server')
    if (select !== undefined)
      draft.why.push(
        say('role.selected', { host: host.name, role: 'server', selector: selectorText(select) }),
      )
    draft.why.push(say('role.graded', { host: host.name, grade: grade.text }))
  }
  const rest = pool.filter((one) => !picked.includes(one))
  draft.runnersUp.push(
    ...rest
      .slice(0, SHOWN)
      .map(({ host, grade }) => say('role.runner-up', { host: host.name, grade: grade.text })),
  )
  const isShort = picked.length < missing
  const limited = meant.filter(({ host }) => (select !== undefined || isShort) && !mayTake(host, 'server'))
  draft.findings.push(...limited.map(({ id, host }) => finding('note', roleLimit(host, 'server'), [id])))
}

/** Reports a spec that asks for more servers than there are eligible hosts. */
const findTooFew = (input: SettleInput, draft: Draft, all: readonly Candidate[]): void => {
  const { roles, leaving } = draft
  const have = [...roles].filter(([id, role]) => role === 'server' && !leaving.has(id)).length
  if (have < input.spec.servers.count) draft.findings.push(tooFewServers(input, all, { roles, have }))
}

const chooseAgents = (input: SettleInput, draft: Draft, free: readonly Candidate[]): void => {
  const select = input.spec.agents?.select
  if (select === undefined) return
  for (const { id, host } of free) {
    if (draft.roles.has(id) || !mayTake(host, 'agent') || !matches(host, select)) continue
    draft.roles.set(id, 'agent')
    draft.why.push(say('role.selected', { host: host.name, role: 'agent', selector: selectorText(select) }))
  }
}

const whyLeftOut = (input: SettleInput, one: Candidate): Said => {
  const { host } = one
  const owner = ownerOf(host)
  if (host.state !== undefined) return say('finding.not-active', { host: host.name, state: host.state })
  if (owner !== null && owner !== input.spec.cluster)
    return say('finding.other-cluster', { host: host.name, cluster: owner })
  return mayTake(host, 'agent') ? say('finding.no-inventory', { host: host.name }) : roleLimit(host, 'agent')
}

/** Reports why hosts that match the agent selector weren't taken. Named hosts have already been reported. */
const findLeftOut = (input: SettleInput, draft: Draft, all: readonly Candidate[]): void => {
  for (const one of all) {
    const isNamed = input.spec.agents?.names?.includes(one.host.name) === true
    if (isNamed || isLost(input, one.id) || draft.roles.has(one.id) || !isWanted(input, one)) continue
    draft.findings.push(finding('note', whyLeftOut(input, one), [one.id]))
  }
}

const isMeant = (input: SettleInput, one: Candidate, role: Role): boolean => {
  if (role === 'agent') return isWanted(input, one)
  const { names, select } = input.spec.servers
  return names?.includes(one.host.name) ?? (select === undefined || matches(one.host, select))
}

/**
 * Picks the servers to remove when there are more than the spec's count: non-voters first, then the slowest,
 * and the first server last.
 */
const surplus = (
  input: SettleInput,
  draft: Draft,
  known: ReadonlyMap<HostId, Candidate>,
): readonly HostId[] => {
  const { names, count } = input.spec.servers
  const stay = [...draft.roles].flatMap(([id, role]) =>
    role === 'server' && !draft.leaving.has(id) ? (known.get(id) ?? []) : [],
  )
  if (names !== undefined || stay.length <= count) return []
  const isSilent = ({ host }: Candidate): boolean =>
    !host.online.value || (input.previous?.etcd !== undefined && !votes(host.own.etcd))
  const rank = (one: Candidate): number => (one.id === input.previous?.seed ? 2 : 0) + (isSilent(one) ? 0 : 1)
  const order = stay.toSorted(
    (a, b) =>
      rank(a) - rank(b) ||
      compareGrades(scoreHost(b.host), scoreHost(a.host)) ||
      (a.host.name < b.host.name ? 1 : -1),
  )
  return order.slice(0, stay.length - count).map(({ id }) => id)
}

/** Existing members keep their roles. Those no longer in the spec are marked as leaving. */
const keepMembers = (input: SettleInput, draft: Draft, all: readonly Candidate[]): void => {
  const { previous, view } = input
  if (previous === null) return
  const known = new Map(all.map((one) => [one.id, one]))
  for (const [key, role] of Object.entries(previous.roles)) {
    const id = key as HostId
    if (!isKept(view, previous, id)) continue
    draft.roles.set(id, role)
    const one = known.get(id)
    if (one === undefined || isLost(input, id) || !isMeant(input, one, role)) draft.leaving.add(id)
  }
  for (const id of surplus(input, draft, known)) draft.leaving.add(id)
}

/** Assigns roles by name, then by label, then by hardware. Existing members keep theirs. */
export const assignRoles = (input: SettleInput): Assigned => {
  const draft: Draft = { roles: new Map(), leaving: new Set(), why: [], runnersUp: [], findings: [] }
  const all = candidatesOf(input.view)
  const byName = new Map(all.map((one) => [one.host.name, one]))
  const free = all.filter((one) => isFree(input, one))
  keepMembers(input, draft, all)
  pin(draft, input.spec.servers.names ?? [], { input, role: 'server', byName })
  pin(draft, input.spec.agents?.names ?? [], { input, role: 'agent', byName })
  if (input.spec.servers.names === undefined) {
    chooseServers(input, draft, free)
    findTooFew(input, draft, all)
  }
  chooseAgents(input, draft, free)
  findLeftOut(input, draft, all)
  return draft
}
