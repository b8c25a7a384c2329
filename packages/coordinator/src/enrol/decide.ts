import { capabilityOf, DroverError, type HostId, type Said, say, type Time } from '@drover/protocol'
import type { HelloBody } from '@drover/protocol/wire'
import type { Decide, Decision, EnrolGreeting, Greeting, ResumeGreeting } from '@drover/protocol/node'
import { commit, commitTold } from '../commit.ts'
import type { Context } from '../context.ts'
import { hostIdOf } from '../new-id.ts'
import { hasAuthority } from '../store/api-tokens.ts'
import type { Changes } from '../store/changes.ts'
import { type HostRow, readHostByKey } from '../store/hosts.ts'
import { type JoinTokenRow, readJoinToken } from '../store/join-tokens.ts'
import { clusterOf, hostByName } from '../world/world.ts'
import { addressIn } from './address-in.ts'
import { detectOlderDatabase, firstFence } from './detect-older-database.ts'
import { gone, turnAway } from './gone.ts'
import { freeName, machineFindings } from './same-machine.ts'
import { serialOf, stateBy } from './standing.ts'

const refused = (
  code: 'token-refused' | 'unknown-node' | 'revoked' | 'suspended',
  retryAfterMs = 60_000,
): Decision => ({ ok: false, code, retryAfterMs })

/**
 * Decides which hosts may connect. Consumes join tokens, recognises known hosts, and readmits hosts that are
 * missing from a restored database backup.
 */
export const createDecide = (context: Context): Decide => ({
  tokenKey: async (id) => (await readJoinToken(context.db, id))?.publicKey ?? null,
  enrol: (greeting) => context.turn(async () => removed(context, greeting) ?? enrol(context, greeting)),
  resume: (greeting) => context.turn(async () => removed(context, greeting) ?? resume(context, greeting)),
})

/** Refuses a removed host, even if an older database backup has no record of its removal. */
const removed = ({ removals }: Context, { nodePub }: Greeting): Decision | null =>
  removals.has(hostIdOf(nodePub)) ? refused('revoked', 3_600_000) : null

/**
 * Enrols a host. A host whose key is already known needs and consumes no token, because it only lost the
 * response or its enrolment record.
 */
const enrol = async (context: Context, greeting: EnrolGreeting): Promise<Decision> => {
  const now = context.now()
  const known = await readHostByKey(context.db, greeting.nodePub)
  if (known !== null) return resume(context, { ...greeting, claimed: null })
  const token = await readJoinToken(context.db, greeting.tokenId)
  if (token === null || !(await hasAuthority(context.db, token.createdBy, context.wallTime())))
    return refused('token-refused')
  const replaced = replacedBy(context, token)
  const host = newHost(context, { greeting, token, replaced, now })
  const said = say('host.enrolled', { host: host.name, address: greeting.remoteAddress })
  const isIn = await letIn(context, {
    tokenUses: [{ id: token.id, host: host.id, now: context.wallTime() }],
    hosts: [...(replaced === null ? [] : [gone(replaced)]), host],
    fences: firstFence(host),
    events: [{ at: now, host: host.name, said }],
  })
  if (!isIn) return refused('token-refused')
  if (replaced !== null) turnAway(context, replaced.id)
  context.log.info({ host: host.name, address: greeting.remoteAddress }, 'host enrolled')
  return admitted(host)
}

/** Returns false, without changing anything, if the token has no uses left. */
const letIn = async (context: Context, changes: Changes): Promise<boolean> => {
  try {
    await commit(context, changes)
    return true
  } catch (error) {
    if (error instanceof DroverError && error.code === 'enrol.token') return false
    throw error
  }
}

/** Returns the reinstalled host that a token replaces, or null if that host is connected or in a cluster. */
const replacedBy = ({ world }: Context, token: JoinTokenRow): HostRow | null => {
  const host = token.replaces === null ? null : hostByName(world, token.replaces)
  return host === null || world.live.get(host.id)?.online === true || clusterOf(world, host.id) !== null
    ? null
    : host
}

const newHost = (
  context: Context,
  about: { greeting: EnrolGreeting; token: JoinTokenRow; replaced: HostRow | null; now: Time },
): HostRow => {
  const { greeting, token, replaced, now } = about
  const { hostname } = greeting.body
  const isOutside =
    token.cidrs.length > 0 && !token.cidrs.some((cidr) => addressIn(greeting.remoteAddress, cidr))
  const others = [...context.world.hosts.values()].filter((host) => host !== replaced)
  return {
    ...identity(greeting, hostIdOf(greeting.nodePub)),
    name: replaced?.name ?? freeName(others, token.replaces ?? hostname),
    state: token.approve === 'manual' || isOutside ? 'pending' : 'active',
    labels: { ...replaced?.labels, ...token.labels },
    role: token.role,
    clusterLimit: token.cluster,
    tokenId: token.id,
    enrolledAt: now,
    lastSeen: now,
    findings: machineFindings(others, greeting.body),
    inventory: { sections: {}, seenAt: {} },
    facts: null,
  }
}

type Identity = Pick<
  HostRow,
  | 'id'
  | 'publicKey'
  | 'sealKey'
  | 'sealSerial'
  | 'address'
  | 'hostname'
  | 'agentVersion'
  | 'capability'
  | 'machine'
  | 'bootCount'
  | 'journalCount'
>

const identity = (greeting: Greeting, id: HostId): Identity => ({
  id,
  publicKey: greeting.nodePub,
  sealKey: greeting.sealPub,
  sealSerial: greeting.body.sealSerial,
  address: greeting.remoteAddress,
  hostname: greeting.body.hostname,
  agentVersion: greeting.body.agentVersion,
  capability: capabilityOf(greeting.body),
  machine: greeting.body.machine,
  bootCount: greeting.body.bootCount,
  journalCount: greeting.body.journalHead.count,
})

const resume = async (context: Context, greeting: ResumeGreeting): Promise<Decision> => {
  const known = await readHostByKey(context.db, greeting.nodePub)
  if (known === null) return greeting.claimed === null ? refused('unknown-node') : takeBack(context, greeting)
  await detectOlderDatabase(context, known, greeting.body)
  const findings = rolledBack(known, greeting.body)
  const row: HostRow = {
    ...known,
    ...identity(greeting, known.id),
    ...live(context, known),
    lastSeen: context.now(),
    findings: [...known.findings, ...findings],
  }
  const events = findings.map((said) => ({ at: context.now(), host: row.name, said }))
  await commitTold(context, { hosts: [row], events })
  return admitted(row)
}

const live = (context: Context, known: HostRow): Partial<HostRow> => {
  const held = context.world.hosts.get(known.id)
  return held === undefined ? {} : { inventory: held.inventory, facts: held.facts }
}

/**
 * Reports a host as rolled back if its boot or order count has decreased. The finding is stored until the
 * operator acknowledges it, because the next session would report the same counts and look normal.
 */
const rolledBack = (known: HostRow, hello: HelloBody): Said[] => {
  const isOlder = hello.bootCount < known.bootCount || hello.journalHead.count < known.journalCount
  return isOlder && !known.findings.some((said) => said.code === 'host.rolled-back')
    ? [say('host.rolled-back', { host: known.name })]
    : []
}

/**
 * Readmits a host that is missing from a restored database, on the strength of an enrolment record that this
 * coordinator signed. The host is active only if the record says that it was unrestricted.
 */
const takeBack = async (context: Context, greeting: ResumeGreeting): Promise<Decision> => {
  const others = [...context.world.hosts.values()]
  const row: HostRow = {
    ...identity(greeting, hostIdOf(greeting.nodePub)),
    name: freeName(others, greeting.body.hostname),
    state: stateBy(greeting.claimed?.serial),
    labels: {},
    role: 'any',
    clusterLimit: null,
    tokenId: null,
    enrolledAt: greeting.claimed?.at ?? context.now(),
    lastSeen: context.now(),
    findings: machineFindings(others, greeting.body),
    inventory: { sections: {}, seenAt: {} },
    facts: null,
  }
  const said = say('host.enrolled', { host: row.name, address: greeting.remoteAddress })
  await commit(context, {
    hosts: [row],
    fences: firstFence(row),
    events: [{ at: row.lastSeen ?? row.enrolledAt, host: row.name, said }],
  })
  return admitted(row)
}

const admitted = (host: HostRow): Decision => ({
  ok: true,
  nodeId: host.id,
  state: host.state === 'pending' ? 'pending' : host.state === 'suspended' ? 'suspended' : 'active',
  serial: serialOf(host),
  enrolledAt: host.enrolledAt,
})
