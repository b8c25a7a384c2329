import {
  createMessage,
  formatMessage,
  type HostFacts,
  type Message,
  type MessageCode,
  type Ms,
  type PlannerInput,
  type Wait,
} from '@drover/protocol'
import { isApiUp } from '../cluster-state/servers.ts'
import { isOnEtcd } from '../cluster-state/datastore.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import type { Member } from '../cluster-state/members.ts'
import { waitForMaintenanceWindow } from '../upgrade/maintenance-window.ts'
import { waitIfUnreachable } from '../waits/wait.ts'

/** How long hosts get to reconnect to a coordinator that has just started. */
const RECONNECT_MS = 60_000

export const hasRebootOrder = ({ open }: PlannerInput, { id }: Pick<Member, 'id'>): boolean =>
  open.some(({ kind, host }) => kind === 'host.reboot' && host === id)

/** The coordinator may have been down for the whole limit, because its own host was rebooting. */
const limitFor = (
  { waiting, now }: PlannerInput,
  { online }: Member,
  wait: Pick<Wait, 'key' | 'limit'>,
): Ms =>
  online.value ? wait.limit : Math.max(wait.limit, online.seenAt + RECONNECT_MS - (waiting[wait.key] ?? now))

/** Waits until a host reports a new boot. */
export const waitForReboot = (input: PlannerInput, member: Member, limit: Ms): Wait => {
  const key = `reboot@${member.id}`
  return {
    kind: 'reboot',
    key,
    reason: createMessage('wait.reboot', { host: member.name }),
    on: [member.id],
    endsWhen: createMessage('wait.reboot.ends'),
    limit: limitFor(input, member, { key, limit }),
    assume: {},
  }
}

/**
 * Waits for a host that can't be reached when its turn comes. An offline agent isn't skipped as in other
 * runs, because nothing would reboot it later.
 */
export const waitUntilReachable = (input: PlannerInput, member: Member, limit: Ms): Wait | null => {
  const wait = waitIfUnreachable(input, member)
  return wait?.kind === 'offline' ? { ...wait, kind: 'reboot-offline', limit } : wait
}

const missingInCluster = (input: PlannerInput, member: Member): MessageCode | null => {
  if (member.own.k3s?.state !== 'active') return 'rebooted.k3s'
  if (member.role === 'server' && member.membership !== 'voter') return 'rebooted.etcd'
  if (!isApiUp(input)) return 'rebooted.api'
  return member.external.healthy === true ? null : 'rebooted.node'
}

/** Returns what a rebooted host still lacks, or null. A member on which k3s never ran only has to report. */
export const missingAfterReboot = (input: PlannerInput, member: Member): MessageCode | null => {
  if (!isReachable(input, member) || hasRebootOrder(input, member)) return 'rebooted.agent'
  return member.own.k3s?.wasActive === true ? missingInCluster(input, member) : null
}

const healthyFactsOf = (
  input: PlannerInput,
  { role, own: { k3s }, external }: Member,
): Partial<HostFacts> => ({
  k3s: k3s && { ...k3s, state: 'active' },
  ...(role === 'server' && isOnEtcd(input) ? { etcd: 'voter' } : {}),
  node: external.node === 'cordoned' ? 'cordoned' : 'ready',
  healthy: true,
})

/** Waits until a rebooted host is healthy. Null if it is. */
export const waitUntilHealthy = (input: PlannerInput, member: Member, limit: Ms): Wait | null => {
  const missing = missingAfterReboot(input, member)
  if (missing === null) return null
  const key = `rebooted@${member.id}`
  const what = formatMessage(createMessage(missing))
  return {
    kind: 'rebooted',
    key,
    reason: createMessage('wait.rebooted', { host: member.name, what }),
    on: [member.id],
    endsWhen: createMessage('wait.rebooted.ends'),
    limit: limitFor(input, member, { key, limit }),
    assume: { hosts: { [member.id]: healthyFactsOf(input, member) }, cluster: { api: 'up' } },
  }
}

export const waitForRebootWindow = (input: PlannerInput, members: readonly Member[]): Wait => {
  const { window = '', timeZone = 'UTC' } = input.spec.upgrade ?? {}
  return {
    ...waitForMaintenanceWindow(input, members),
    reason: createMessage('wait.window.reboot', { window, timeZone }),
  }
}

/** Explains a host that isn't reachable, back or healthy in time. Null for any other wait. */
export const rebootTimeoutMessage = (
  { kind, reason, limit }: Wait,
  of: { readonly cluster: string; readonly run: string },
): Message | null => {
  const args = { ...reason.args, ...of, seconds: Math.round(limit / 1000) }
  if (kind === 'reboot') return createMessage('finding.reboot.overdue', args)
  if (kind === 'reboot-offline') return createMessage('finding.reboot.unreachable', args)
  return kind === 'rebooted' ? createMessage('finding.reboot.unhealthy', args) : null
}
