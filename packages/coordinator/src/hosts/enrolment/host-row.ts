// Builds a host's row from its hello, and from its join token or its enrolment record.
import {
  createMessage,
  type HostId,
  isInAny,
  type Message,
  readCapabilityLevel,
  type Time,
} from '@drover/protocol'
import { type AuthenticatedHello, type EnrolHello, hostIdOf, type ResumeHello } from '@drover/protocol/node'
import type { Context } from '../../fleet/context.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { JoinTokenRow } from '../../store/auth/join-tokens.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import { findDuplicateMachines } from './duplicate-machines.ts'
import { unmapIpv4 } from '../../system/unmap-ipv4.ts'

/** Derives an unused host name from a hostname: lower case, without the domain, and numbered if already taken. */
const uniqueHostName = (others: readonly HostRow[], hostname: string): string => {
  const base =
    (hostname.toLowerCase().split('.')[0] ?? '')
      .replaceAll(/[^a-z0-9-]/g, '-')
      .replaceAll(/^-+|-+$/g, '')
      .slice(0, 55) || 'host'
  const taken = new Set(others.map((host) => host.name))
  for (let number = 1; ; number++) {
    const name = number === 1 ? base : `${base}-${String(number)}`
    if (!taken.has(name) && name !== 'local') return name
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

export const identityOf = (greeting: AuthenticatedHello, id: HostId): Identity => ({
  id,
  publicKey: greeting.nodePub,
  sealKey: greeting.sealPub,
  sealSerial: greeting.body.sealSerial,
  address: greeting.remoteAddress,
  hostname: greeting.body.hostname,
  agentVersion: greeting.body.agentVersion,
  capability: readCapabilityLevel(greeting.body),
  machine: greeting.body.machine,
  bootCount: greeting.body.bootCount,
  journalCount: greeting.body.journalHead.count,
})

/** A member keeps its name and its place until someone approves its replacement. */
const markAsSuccessor = ({ state }: Pick<Context, 'state'>, { replaces }: JoinTokenRow): Message[] => {
  const member = replaces === null ? null : hostByName(state, replaces)
  return member === null ? [] : [createMessage('host.replaces', { other: member.name, id: member.id })]
}

export const newHost = (
  context: Pick<Context, 'state'>,
  options: { greeting: EnrolHello; token: JoinTokenRow; replaced: HostRow | null; now: Time },
): HostRow => {
  const { greeting, token, replaced, now } = options
  const { hostname } = greeting.body
  const isOutside =
    token.cidrs.length > 0 && !isInAny(token.cidrs, unmapIpv4(greeting.remoteAddress).replace(/%.*/, ''))
  const others = [...context.state.hosts.values()].filter((host) => host !== replaced)
  const name = replaced?.name ?? uniqueHostName(others, token.replaces ?? hostname)
  return {
    ...identityOf(greeting, hostIdOf(greeting.nodePub)),
    name,
    state: token.approve === 'manual' || isOutside ? 'pending' : 'active',
    labels: { ...replaced?.labels, ...token.labels },
    role: token.role,
    clusterLimit: token.cluster,
    tokenId: token.id,
    enrolledAt: now,
    lastSeen: now,
    findings: [
      ...findDuplicateMachines(others, { name, machine: greeting.body.machine }),
      ...(replaced === null ? markAsSuccessor(context, token) : []),
    ],
    inventory: { sections: {}, seenAt: {} },
    facts: null,
  }
}

/**
 * The values of an enrolment record's `serial` field, which says whether the host may be readmitted without
 * approval. An existing field is used so that all Drover versions can read the record. Older records always
 * have 1.
 */
const SERIAL = { needsApproval: 1, unrestricted: 2 } as const

/**
 * Returns the `serial` for a host's enrolment record: `unrestricted` if the host is active and not restricted
 * to a role or cluster, otherwise `needsApproval`.
 */
export const recordSerialOf = ({ state, role, clusterLimit }: HostRow): number =>
  state === 'active' && role === 'any' && clusterLimit === null ? SERIAL.unrestricted : SERIAL.needsApproval

/** Returns the initial state of a host that is known only from its enrolment record. */
const stateFromRecordSerial = (serial: number | undefined): 'active' | 'pending' =>
  serial === SERIAL.unrestricted ? 'active' : 'pending'

export const hostFromRecord = (context: Pick<Context, 'state' | 'now'>, greeting: ResumeHello): HostRow => {
  const others = [...context.state.hosts.values()]
  const name = uniqueHostName(others, greeting.body.hostname)
  return {
    ...identityOf(greeting, hostIdOf(greeting.nodePub)),
    name,
    state: stateFromRecordSerial(greeting.claimed?.serial),
    labels: {},
    role: 'any',
    clusterLimit: null,
    tokenId: null,
    enrolledAt: greeting.claimed?.at ?? context.now(),
    lastSeen: context.now(),
    findings: findDuplicateMachines(others, { name, machine: greeting.body.machine }),
    inventory: { sections: {}, seenAt: {} },
    facts: null,
  }
}
