import {
  type ClusterViewPatch,
  createMessage,
  type HostFacts,
  type HostId,
  type HostView,
  type InFlightOrder,
  isK3sRunning,
  isStepKind,
  maxDurationMs,
  type Ms,
  type PlannerInput,
  quorumOf,
  remedyFor,
  type Round,
  type Time,
  type Wait,
} from '@drover/protocol'
import { hasFreshReport } from '../cluster-state/freshness.ts'
import type { Member } from '../cluster-state/members.ts'
import { stepDefinitionOf } from '../step-of.ts'
import { startedServers } from '../cluster-state/servers.ts'

const minutes = (count: number): Ms => count * 60_000

/** How long each kind of wait may last before the operator is asked. */
export const WAIT_LIMITS_MS = {
  offline: minutes(30),
  offlineDeletion: minutes(2),
  clone: minutes(30),
  stale: minutes(10),
  claims: minutes(10),
  prepared: minutes(40),
  api: minutes(10),
  /** Allows for a slow host, which imports its images before its Node is Ready. */
  node: minutes(10),
  /**
   * A CNI's images are large. This exceeds an add-on's default limit, so that the add-on's more detailed
   * timeout message comes first.
   */
  cni: minutes(20),
  /** Effectively unlimited, for tasks that the operator was asked to do. */
  operator: minutes(365 * 24 * 60),
  member: minutes(7),
  quorum: minutes(10),
  /**
   * Shorter than `member`, so that unreachable hosts are reported before the servers that can't vote without
   * them.
   */
  lostQuorum: minutes(6),
  ca: minutes(10),
  finding: minutes(2),
  tolerance: minutes(2),
  vip: minutes(5),
} as const

const assumeHost = (id: HostId, facts: Partial<HostFacts>): ClusterViewPatch => ({ hosts: { [id]: facts } })

/** Waits for an offline Drover agent. A plan preview continues with the host as it was last seen. */
const waitForOfflineHost = ({ id, name, own, external }: Member): Wait => ({
  kind: 'offline',
  key: `offline@${id}`,
  reason: createMessage('wait.offline', { host: name }),
  on: [id],
  endsWhen: createMessage('wait.offline.ends'),
  limit: WAIT_LIMITS_MS.offline,
  assume: assumeHost(id, { ...own, ...external }),
})

/** Waits until the operator has decided which of two machines with the same key is the real host. */
const waitForCloneResolution = ({ id, name, own, external }: Member): Wait => ({
  kind: 'clone',
  key: `clone@${id}`,
  reason: createMessage('wait.clone'),
  on: [id],
  endsWhen: createMessage('wait.clone.ends', { host: name }),
  limit: WAIT_LIMITS_MS.clone,
  assume: assumeHost(id, { ...own, ...external }),
})

const asRemovalWait = (wait: Wait, code: 'wait.offline.deletion' | 'wait.leave.offline'): Wait =>
  wait.kind === 'offline'
    ? {
        ...wait,
        kind: 'removal-offline',
        reason: createMessage(code, wait.reason.args),
        limit: WAIT_LIMITS_MS.offlineDeletion,
      }
    : wait

/**
 * Shortens the wait for an offline host during a cluster deletion. The operator who approved it is present,
 * and can bring the host back or keep the cluster.
 */
export const asClusterDeletionWait = (wait: Wait): Wait => asRemovalWait(wait, 'wait.offline.deletion')

/**
 * Gives the wait for an offline, leaving host a short limit and its own message. The host must be waited for,
 * because nothing else can stop its k3s.
 */
export const asHostRemovalWait = (wait: Wait): Wait => asRemovalWait(wait, 'wait.leave.offline')

/** Waits for fresh facts from an online host. */
export const waitForFreshFacts = ({ id, name, online, own, seenAt, external }: Member, now: Time): Wait => ({
  kind: 'stale-facts',
  key: `stale@${id}`,
  reason: createMessage('wait.stale', {
    host: name,
    seconds: Math.floor((now - (seenAt ?? online.seenAt)) / 1000),
  }),
  on: [id],
  endsWhen: createMessage('wait.stale.ends'),
  limit: WAIT_LIMITS_MS.stale,
  assume: assumeHost(id, { ...own, ...external }),
})

/**
 * Returns the wait for a host that is cloned, offline or has stale facts. Null if actions can be planned for
 * it.
 */
export const waitIfUnreachable = (input: PlannerInput, member: Member): Wait | null => {
  if (member.clone === true) return waitForCloneResolution(member)
  if (!member.online.value) return waitForOfflineHost(member)
  return hasFreshReport(member, input.now) ? null : waitForFreshFacts(member, input.now)
}

/** Waits until a planned server has written its cluster membership record (claim) to disk and reported it. */
export const waitForMembershipRecord = (input: PlannerInput, { id, name }: Member): Wait => {
  const { incarnation, seed } = input.resolved
  return {
    kind: 'claim',
    key: `claim@${id}`,
    reason: createMessage('wait.claims', { host: name }),
    on: [id],
    endsWhen: createMessage('wait.claims.ends', { cluster: input.spec.cluster, incarnation }),
    limit: WAIT_LIMITS_MS.claims,
    assume: assumeHost(id, { claim: { cluster: input.spec.cluster, incarnation, seed } }),
  }
}

/**
 * Waits until a host has everything that k3s needs to start. A plan preview assumes nothing for this wait,
 * because other planned actions provide those things.
 */
export const waitForPrerequisites = (input: PlannerInput, { id, name }: Member, what: string): Wait => ({
  kind: 'prerequisites',
  key: `prepared@${id}`,
  reason: createMessage('wait.prepared', { host: name, what }),
  on: [id],
  endsWhen: createMessage('wait.prepared.ends', { version: input.spec.k3s.version }),
  limit: WAIT_LIMITS_MS.prepared,
  assume: {},
})

/** For plan previews: assumes that a starting k3s unit has become active. */
const assumeStarted = ({ own: { k3s } }: Member): Partial<HostFacts> =>
  k3s?.state === 'starting' ? { k3s: { ...k3s, state: 'active' } } : {}

/** Only a k3s that was started can come up. Until then, other waits and actions come first. */
const isStarted = ({ own: { k3s } }: Member): boolean => isK3sRunning(k3s)

/**
 * The time limit for a new server's API starts when k3s starts. Before that, a longer limit applies, because
 * the server may still be downloading k3s or testing its firewall.
 */
const apiTimerOf = (member: Member): Pick<Wait, 'key' | 'limit'> =>
  isStarted(member) || member.own.k3s?.wasActive === true
    ? { key: `api@${member.id}`, limit: WAIT_LIMITS_MS.api }
    : { key: `api-unstarted@${member.id}`, limit: WAIT_LIMITS_MS.prepared + WAIT_LIMITS_MS.api }

export const waitForApi = (member: Member): Wait => ({
  kind: 'api',
  ...apiTimerOf(member),
  reason: createMessage('wait.api', { host: member.name }),
  on: [member.id],
  endsWhen: createMessage('wait.api.ends'),
  assume: isStarted(member)
    ? { ...assumeHost(member.id, assumeStarted(member)), cluster: { api: 'up' } }
    : {},
})

export const waitNodeReady = (member: Member): Wait => ({
  kind: 'node-ready',
  key: `node@${member.id}`,
  reason: createMessage('wait.node', { host: member.name }),
  on: [member.id],
  endsWhen: createMessage('wait.node.ends'),
  limit: WAIT_LIMITS_MS.node,
  assume: assumeHost(member.id, { ...assumeStarted(member), node: 'ready' }),
})

/** Waits until a host whose k3s is up has registered its Node. */
export const waitNodeRegistered = (member: Member): Wait => ({
  kind: 'node-registered',
  key: `registered@${member.id}`,
  reason: createMessage('wait.registered', { host: member.name }),
  on: [member.id],
  endsWhen: createMessage('wait.registered.ends', { host: member.name }),
  limit: WAIT_LIMITS_MS.node,
  assume: assumeHost(member.id, { given: [] }),
})

/** Waits until a server's etcd member votes. */
export const waitEtcdVote = (member: Member): Wait => ({
  kind: 'etcd-vote',
  key: `member@${member.id}`,
  reason: createMessage('wait.member', { host: member.name }),
  on: [member.id],
  endsWhen: createMessage('wait.member.ends'),
  limit: WAIT_LIMITS_MS.member,
  assume: assumeHost(member.id, { ...assumeStarted(member), etcd: 'voter' }),
})

/** The plan of a recovery has the facts of the cluster that was lost. */
const memberOrFirstServer = ({ roles, seed }: PlannerInput['resolved'], id: HostId): HostId =>
  id in roles ? id : seed

/**
 * Waits until all servers report the same CA, because a joining host sends its token only to a server with
 * that CA. Null if they already do.
 */
export const waitForMatchingCa = ({ view: { facts }, resolved }: PlannerInput): Wait | null => {
  const other = facts.otherCa?.value ?? null
  const awaited = other ?? facts.awaitedCa?.value ?? null
  if (awaited === null) return null
  const id = other ?? memberOrFirstServer(resolved, awaited)
  return {
    kind: 'ca',
    key: `ca@${id}`,
    reason: createMessage(other === null ? 'wait.ca-awaited' : 'wait.ca'),
    on: [id],
    endsWhen: createMessage(other === null ? 'wait.ca-awaited.ends' : 'wait.ca.ends'),
    limit: WAIT_LIMITS_MS.ca,
    assume: { cluster: { otherCa: null, awaitedCa: null } },
  }
}

/** Waits until a server holds the virtual IP, before the first agents join. */
export const waitForVip = ({ spec: { vip } }: PlannerInput, { id, own }: Member): Wait => ({
  kind: 'vip',
  key: `vip@${id}`,
  reason: createMessage('wait.vip', { address: vip?.address ?? '' }),
  on: [id],
  endsWhen: vip?.by === 'kube-vip' ? createMessage('wait.vip.ends.pod') : createMessage('wait.vip.ends'),
  limit: WAIT_LIMITS_MS.vip,
  assume: assumeHost(id, { vip: { ...own.vip, holds: true } }),
})

/** Makes an agent wait until a server has restarted. */
export const waitForServerRestart = (agent: Member, { name }: Member): Wait => ({
  kind: 'server-restart',
  key: `after-servers@${agent.id}`,
  reason: createMessage('wait.server-first', { server: name }),
  on: [agent.id],
  endsWhen: createMessage('wait.server-first.ends', { server: name }),
  limit: WAIT_LIMITS_MS.prepared,
  assume: {},
})

/** Waits for a step already sent to a host to end, and then for a host report newer than that. */
export const waitForStepInFlight = (order: InFlightOrder, host: HostView | undefined): Wait => {
  const { kind } = order
  const isOffline = host?.online.value === false
  const timeout = isStepKind(kind) ? stepDefinitionOf(kind).timeout : 0
  return {
    kind: isOffline ? 'order-offline' : 'order',
    key: `order@${order.key}`,
    reason: createMessage(isOffline ? 'wait.order.silent' : 'wait.order', {
      host: host?.name ?? order.host,
      kind,
    }),
    on: [order.host],
    endsWhen: createMessage(isOffline ? 'wait.offline.ends' : 'wait.order.ends'),
    limit: (isOffline ? timeout : maxDurationMs(timeout)) + minutes(2),
    assume: {},
  }
}

/** The members that aren't voting, and the code of the message that explains the wait. */
type MissingVotes = {
  readonly nonVoters: readonly Member[]
  readonly code: 'wait.quorum' | 'wait.quorum.leave'
}

/**
 * Builds the wait before a server is restarted or removed. Both take away an etcd vote, so all other members
 * must be voting first.
 */
export const waitForOtherVoters = (
  input: PlannerInput,
  server: Member,
  { nonVoters, code }: MissingVotes,
): Wait => {
  const voters = startedServers(input).length
  const args = {
    others: nonVoters.map(({ name }) => name).join(', '),
    left: voters - nonVoters.length - 1,
    voters,
    quorum: quorumOf(voters),
  }
  return {
    kind: 'quorum',
    key: `quorum@${server.id}`,
    reason: createMessage(code, args),
    on: [server.id],
    endsWhen: createMessage('wait.quorum.ends'),
    limit: WAIT_LIMITS_MS.quorum,
    assume: { hosts: Object.fromEntries(nonVoters.map(({ id }) => [id, { etcd: 'voter' as const }])) },
  }
}

/**
 * Turns each fatal finding that appears while a plan is executing into a wait, instead of asking the operator
 * at once. It may clear on its own, e.g. when a port is freed or a clock is set. Before approval there are no
 * such waits, because a fatal finding prevents approval.
 */
export const withFindingWaits = (plan: Round): Round => {
  const waits = plan.findings.flatMap(({ level, said: message, on }): readonly Wait[] =>
    level === 'fatal'
      ? [
          {
            kind: 'finding',
            key: `finding@${message.code}@${on.join()}`,
            reason: message,
            on,
            endsWhen: createMessage('wait.finding.ends', { step: remedyFor(message) ?? '' }),
            limit: WAIT_LIMITS_MS.finding,
            assume: {},
          },
        ]
      : [],
  )
  return waits.length === 0 ? plan : { ...plan, waits: [...waits, ...plan.waits] }
}
