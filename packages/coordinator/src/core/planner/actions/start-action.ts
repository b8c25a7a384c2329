import {
  type Action,
  type ActionOfKind,
  createMessage,
  isK3sRunning,
  type Message,
  type PlannerInput,
  type StepParams,
} from '@drover/protocol'
import { makeAction } from './action.ts'
import { currentDatastoreOf, isOnEtcd } from '../cluster-state/datastore.ts'
import { isSkippableOfflineAgent, type Member } from '../cluster-state/members.ts'
import { certificateRotation, desiredCertificateGeneration } from '../desired-state/rotation.ts'
import { quorumMembersOf, startedServers, votesOf } from '../cluster-state/servers.ts'
import { joinUrl } from '../desired-state/host-config.ts'
import { hasLostData, hasPendingUpgrade } from '../cluster-state/host-state.ts'
import { needsRepair, type RepairableFault, restartReasonOf } from '../cluster-state/restart-reason.ts'
import { isBystander } from '../cluster-state/record.ts'
import { isReachable } from '../cluster-state/freshness.ts'

type RepairParams = Pick<StepParams<'k3s.start'>, 'restartFor' | 'noWait'>

const isDown = ({ own }: Member): boolean => !isK3sRunning(own.k3s) || own.health === 'K3sFrozen'

/**
 * True if this server can't come up until another server that is down has started too. Only one server
 * changes at a time, so waiting for this server would block the other server's start.
 */
const needsAnotherServer = (input: PlannerInput, member: Member): boolean => {
  if (member.role === 'agent' || !isOnEtcd(input)) return false
  const others = quorumMembersOf(input).filter(
    (other) => other.id !== member.id && isReachable(input, other) && !hasLostData(input, other),
  )
  const running = others.filter((other) => !isDown(other)).length
  return member.membership !== 'none' && running < others.length && running + 1 < votesOf(input).quorum
}

const toParams = ({ restartFor, noWait }: RepairParams): RepairParams => ({
  ...(restartFor === undefined ? {} : { restartFor }),
  ...(noWait === undefined ? {} : { noWait }),
})

/**
 * Returns the k3s.start params that repair a fault. A step in flight keeps the params that it was sent with.
 * The step changes the facts that the params are derived from, and different params would make a second
 * action.
 */
const repairParamsOf = (input: PlannerInput, member: Member): RepairParams => {
  const order = input.open.find(({ kind, host }) => kind === 'k3s.start' && host === member.id)
  if (order?.kind === 'k3s.start') return toParams(order.params)
  return toParams({
    restartFor: restartReasonOf(input, member) ?? undefined,
    noWait: needsAnotherServer(input, member) ? true : undefined,
  })
}

const whyStart = (input: PlannerInput, { id, role, name, own }: Member): Message => {
  const { seed } = input.resolved
  const url = joinUrl(input, id) ?? ''
  const wasActive = own.k3s?.wasActive === true
  if (role === 'agent')
    return wasActive && !isK3sRunning(own.k3s)
      ? createMessage('why.start.stopped', { host: name })
      : createMessage('why.start.agent', { url })
  if (id !== seed)
    return wasActive
      ? createMessage('why.start.member', { host: name })
      : createMessage('why.start.join', { host: name, url })
  return createMessage(wasActive ? 'why.start.stopped' : 'why.start.first', { host: name })
}

/** True if an agent was started before a change to the settings that it inherits from the servers. */
export const hasOutdatedSharedSettings = (
  { resolved }: PlannerInput,
  { role, own: { k3s } }: Member,
): boolean => role === 'agent' && k3s?.shared !== undefined && k3s.shared < (resolved.shared ?? 0)

type WhyRestart = 'why.restart' | 'why.restart.shared' | 'why.restart.member' | 'why.restart.server'
type WhyRenew = 'why.renew' | 'why.renew.member' | 'why.renew.server'

const isSingleServer = (input: PlannerInput): boolean => startedServers(input).length < 2

export const whyRenew = (input: PlannerInput, { role }: Member): WhyRenew => {
  if (role === 'agent') return 'why.renew'
  return isSingleServer(input) ? 'why.renew.server' : 'why.renew.member'
}

const whyRestart = (input: PlannerInput, member: Member): WhyRestart | WhyRenew => {
  if (certificateRotation.isBehind(input, member) && member.own.k3s?.current === true)
    return whyRenew(input, member)
  if (member.role === 'agent') return member.own.k3s?.current === true ? 'why.restart.shared' : 'why.restart'
  return isSingleServer(input) ? 'why.restart.server' : 'why.restart.member'
}

const isOutdated = (input: PlannerInput, member: Member): boolean =>
  member.own.k3s?.current !== true ||
  hasOutdatedSharedSettings(input, member) ||
  certificateRotation.isBehind(input, member)

const FAULT_TEXTS: Readonly<Record<RepairableFault, string>> = {
  K3sFrozen: 'it is frozen',
  NodePasswordRejected: 'its node password is rejected',
  TokenRejected: 'its token is rejected',
  CertificateExpired: 'a certificate has expired',
  BinaryReplaced: 'its binary was replaced',
  NodeMissing: 'its Node was deleted',
  KubeletNotResponding: "its kubelet doesn't respond",
  ContainerRuntimeDown: "containerd doesn't respond",
  IPForwardingDisabled: 'IP forwarding is off',
  BridgeNetfilterDisabled: 'bridge netfilter is off',
  FlannelInterfaceMissing: "flannel's interface or routes are missing",
  ServiceRulesMissing: "kube-proxy's rules are missing",
  MemberRemoved: 'its etcd member was removed',
}

/** Explains a start that repairs something. Null for any other start. */
const whyRepair = (input: PlannerInput, member: Member): Message | null => {
  const { name: host, role, own } = member
  const reason = restartReasonOf(input, member)
  const isOnlyServer = role === 'server' && isSingleServer(input)
  if (reason !== null)
    return createMessage(isOnlyServer ? 'why.restart.fault.server' : 'why.restart.fault', {
      host,
      reason: FAULT_TEXTS[reason],
    })
  if (hasLostData(input, member)) return createMessage('why.drift.data', { host })
  if (isOutdated(input, member) || !needsRepair(input, member)) return null
  return createMessage(own.k3s?.disabled === true ? 'why.drift.disabled' : 'why.drift.password', { host })
}

/**
 * Authorizes the restart of a host whose Node is missing after a restore. The restore's plan can't list that
 * restart, because it can't know which Nodes the snapshot contains.
 */
const withRestoreAuthority = (action: ActionOfKind<'k3s.start'>): Action =>
  action.params.restartFor === 'NodeMissing'
    ? { ...action, authority: { kind: 'follow-up', after: [{ kind: 'k3s.restore' }] } }
    : action

/**
 * Builds the action that starts or restarts k3s on a host. The params are the same each time, so a retry is
 * the same action. Only the repair params vary, and approval ignores them.
 */
export const startK3sAction = (input: PlannerInput, member: Member, restart: boolean): Action => {
  const { incarnation, seed } = input.resolved
  const initialises = member.role === 'server' && member.id === seed
  const restartReason = createMessage(whyRestart(input, member), { host: member.name })
  const params = {
    role: member.role,
    cluster: input.spec.cluster,
    incarnation,
    initialises,
    datastore: currentDatastoreOf(input),
    ...(member.role === 'server' || input.resolved.shared === undefined
      ? {}
      : { shared: input.resolved.shared }),
    ...(desiredCertificateGeneration(input) === 0
      ? {}
      : { certificates: desiredCertificateGeneration(input) }),
    ...repairParamsOf(input, member),
  }
  const why =
    whyRepair(input, member) ??
    (restart && isK3sRunning(member.own.k3s) ? restartReason : whyStart(input, member))
  return withRestoreAuthority(makeAction(['k3s.start', member.id], params, why))
}

/**
 * True if an agent waits for its restart batch although its k3s is still starting. A k3s agent may exit when
 * its server restarts. Restarting such agents at once would upgrade them all together, without a canary or
 * batches. One whose server has a new address would never get any further without its restart.
 */
const awaitsTurnWhileStarting = (input: PlannerInput, member: Member): boolean =>
  isSkippableOfflineAgent(input, member) ||
  (member.role === 'agent' && hasPendingUpgrade(member)) ||
  hasOutdatedSharedSettings(input, member)

/**
 * True if k3s has run on the host since the last restore and needs a repair, or has outdated settings or
 * certificates. Outdated settings and certificates are ignored while k3s is still starting, except on an
 * agent that is offline, is about to be upgraded, or inherits new settings.
 */
export const needsRestart = (input: PlannerInput, member: Member): boolean => {
  const { k3s } = member.own
  if (isBystander(input, member.id)) return false
  if (k3s?.wasActive !== true || k3s.incarnation !== input.resolved.incarnation || hasLostData(input, member))
    return false
  return (
    needsRepair(input, member) ||
    (isOutdated(input, member) && (k3s.state !== 'starting' || awaitsTurnWhileStarting(input, member)))
  )
}
