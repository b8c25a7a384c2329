// A running k3s gets changed settings only directly before its restart. If they stop k3s on the first host,
// the others then still have working settings for their next reboot.
import {
  type Action,
  type ActionOfKind,
  type HostId,
  nodeIpFromConfig,
  once,
  type PlannerInput,
  renderK3sConfig,
  restartRelevantConfig,
  type Round,
} from '@drover/protocol'
import { needsRestartForFiles, writtenFilesOf } from '@drover/protocol/files'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hasStartOrder } from '../cluster-state/orders-in-flight.ts'
import { hasCurrentClaim, isTokenPinnedToCa } from '../desired-state/host-status.ts'
import { hasCurrentCredentials } from '../desired-state/rotation.ts'
import { internalAddressOf } from '../cluster-state/addresses.ts'
import { isRestoring } from '../requests.ts'
import { labelNodes } from './label-nodes.ts'
import { writeConfig } from './write-config.ts'
import { actionsIn } from '../actions/rule-results.ts'

type ConfigWrite = ActionOfKind<'k3s.config'>
type DeferredWrites = ReadonlyMap<HostId, ConfigWrite>
type Draft = Omit<Round, 'findings'>

/** True if k3s is up as a member of the cluster, and no step is restarting it. */
const isRunningUndisturbed = (input: PlannerInput, { id, role, own: { k3s } }: Member): boolean =>
  k3s?.state === 'active' &&
  k3s.wasActive &&
  k3s.role === role &&
  k3s.incarnation === input.resolved.incarnation &&
  !input.open.some(({ host, kind }) => host === id && (kind === 'k3s.start' || kind === 'k3s.to-etcd'))

/** False if the host's files wouldn't work after a reboot anyway, or other rules wait for the write. */
const hasUsableFiles = (input: PlannerInput, member: Member): boolean =>
  member.own.drift.files === undefined &&
  hasCurrentClaim(input, member) &&
  hasCurrentCredentials(input, member) &&
  isTokenPinnedToCa(input, member) &&
  nodeIpFromConfig(member.own.config?.text ?? '') === internalAddressOf(input.resolved, member.id)

const causesRestart = (member: Member, { params }: ConfigWrite): boolean =>
  needsRestartForFiles(member, params.files) ||
  restartRelevantConfig(member.own.config?.text ?? '') !==
    restartRelevantConfig(renderK3sConfig(params.config))

const deferredWrites = (input: PlannerInput): DeferredWrites => {
  const result = writeConfig.decide(input)
  if (result.kind !== 'act' || isRestoring(input)) return new Map()
  const members = new Map(remainingMembersOf(input).map((member) => [member.id, member]))
  return new Map(
    result.actions.flatMap((write) => {
      const member = members.get(write.host)
      if (write.kind !== 'k3s.config' || member === undefined) return []
      return isRunningUndisturbed(input, member) &&
        hasUsableFiles(input, member) &&
        causesRestart(member, write)
        ? [[write.host, write] as const]
        : []
    }),
  )
}

const asIfWritten = (input: PlannerInput, writes: DeferredWrites): PlannerInput => {
  const hosts = { ...input.view.hosts }
  for (const [id, { params }] of writes) {
    const host = hosts[id]
    if (!host?.own.config || !host.own.k3s) continue
    const files = writtenFilesOf(params.files ?? [])
    const config = { ...host.own.config, text: renderK3sConfig(params.config), files }
    hosts[id] = { ...host, own: { ...host.own, config, k3s: { ...host.own.k3s, current: false } } }
  }
  return { ...input, view: { ...input.view, hosts } }
}

/**
 * The old config may be the only record of an obsolete label, so the label is removed at the same time as the
 * config is replaced.
 */
const labelRemovalsByHost = (input: PlannerInput): ReadonlyMap<string | undefined, readonly Action[]> =>
  Map.groupBy(actionsIn(labelNodes.decide(input)), ({ kind, params }) =>
    kind === 'node.label' && params.gone !== undefined ? params.member : undefined,
  )

/**
 * Plans a round as if the deferred settings were already written, so that the rules order the restarts as
 * usual. A restart that is due on such a host is replaced by the write, and follows in a later round.
 */
export const planWithDeferredConfig = (input: PlannerInput, plan: (input: PlannerInput) => Draft): Draft => {
  const writes = deferredWrites(input)
  if (writes.size === 0) return plan(input)
  const { actions, waits } = plan(asIfWritten(input, writes))
  const taken = new Set([...input.open, ...actions].map(({ key }) => key))
  // A server looks healthy for a moment before a bad option ends k3s, and again once it has rolled back.
  const isServerStarting = remainingMembersOf(input, 'server').some(({ id }) => hasStartOrder(input, id))
  const removals = once(() => labelRemovalsByHost(input))
  return {
    actions: actions.flatMap((action) => {
      const write = action.kind === 'k3s.start' ? writes.get(action.host) : undefined
      if (write === undefined) return [action]
      return isServerStarting || taken.has(write.key)
        ? []
        : [write, ...(removals().get(write.host) ?? []).filter(({ key }) => !taken.has(key))]
    }),
    waits,
  }
}
