import {
  createMessage,
  type Finding,
  type HostId,
  type HostTraits,
  MAX_LONGHORN_GROUPS,
  type Message,
  type PlannerInput,
  type ResolvedConfig,
} from '@drover/protocol'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { nodeNameOf } from '../cluster-state/names.ts'
import { formatVolumes } from '../cluster-state/local-volumes.ts'
import { isDeclaredLost } from '../cluster-state/role-candidate.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

const initiatorOf = ({ measured }: Member): string | undefined =>
  measured?.value.traits?.volumeTools?.initiator ?? undefined

/** Returns a member's iSCSI initiator name if another member has it too, as hosts from one image do. */
export const clonedInitiatorOf = (input: PlannerInput, member: Member): string | undefined => {
  const name = initiatorOf(member)
  return name !== undefined &&
    remainingMembersOf(input).some((other) => other.id !== member.id && initiatorOf(other) === name)
    ? name
    : undefined
}

type Tools = NonNullable<HostTraits['volumeTools']>

/** The free disk space needed for Longhorn, of which its container images take 3 GiB. */
const MIN_FREE_MB = 10_240

const missingToolMessages = (host: string, { iscsid, nfs, encryption }: Tools): readonly Message[] => {
  const missing = [...(iscsid ? [] : ['iscsid']), ...(nfs ? [] : ['an NFS client'])].join(' and ')
  return [
    ...(missing === '' ? [] : [createMessage('finding.longhorn-lacks', { host, missing })]),
    ...(encryption === false ? [createMessage('finding.longhorn-encryption', { host })] : []),
  ]
}

const initiatorMessages = (input: PlannerInput, member: Member, tools: Tools): readonly Message[] => {
  const host = member.name
  if (tools.iscsid && tools.initiator === null) return [createMessage('finding.iscsi-unnamed', { host })]
  const name = clonedInitiatorOf(input, member)
  return name === undefined ? [] : [createMessage('finding.iscsi-cloned', { host, name })]
}

/** Longhorn places no replica on a disk unless more than this share of it is free. */
const MIN_FREE_SHARE = 0.25

const diskMessages = (
  host: string,
  { multipathd, freeMb = MIN_FREE_MB, sizeMb = 0 }: Tools,
): readonly Message[] => [
  ...(multipathd ? [createMessage('finding.longhorn-multipath', { host })] : []),
  ...(freeMb < MIN_FREE_MB || freeMb <= sizeMb * MIN_FREE_SHARE
    ? [createMessage('finding.longhorn-room', { host, gb: Math.floor(freeMb / 1024) })]
    : []),
]

/** Longhorn recommends 4 GiB, of which a host reports somewhat less. */
const RECOMMENDED = { memoryMb: 3500, cpus: 4 }

const checkSize = ({ id, name: host, measured }: Member): readonly Finding[] => {
  const { memoryMb = Infinity, cpus = Infinity } = measured?.value ?? {}
  if (memoryMb >= RECOMMENDED.memoryMb && cpus >= RECOMMENDED.cpus) return []
  return [finding('note', createMessage('finding.longhorn-small', { host, memoryMb, cpus }), [id])]
}

/**
 * Reports host problems that would break Longhorn and that no step fixes. A host that hasn't reported its
 * tools is assumed to be fine.
 */
export const checkLonghorn = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name: host, measured, own } = member
  const { traits, modules } = measured?.value ?? {}
  const tools = traits?.volumeTools
  if (tools === undefined) return []
  const warnings = [
    ...(own.installable.includes('longhorn')
      ? []
      : [...missingToolMessages(host, tools), ...initiatorMessages(input, member, tools)]),
    ...(modules?.['iscsi_tcp'] === 'missing' ? [createMessage('finding.longhorn-module', { host })] : []),
    ...diskMessages(host, tools),
  ].map((message) => finding('asks', message, [id]))
  return [...warnings, ...checkSize(member)]
}

type LonghornVolumeGroups = NonNullable<HostTraits['longhornVolumes']>

/**
 * Returns the Longhorn volumes from the newest host report. One report is enough, because all servers see the
 * same volumes.
 */
const reportedVolumes = ({ view, previous }: ResolveInput): LonghornVolumeGroups =>
  (Object.keys(previous?.roles ?? {}) as HostId[])
    .flatMap((id) => view.hosts[id]?.measured ?? [])
    .filter(({ value }) => value.traits?.longhornVolumes !== undefined)
    .toSorted((a, b) => b.seenAt - a.seenAt)[0]?.value.traits?.longhornVolumes ?? []

export const usesLonghorn = (input: ResolveInput): boolean =>
  input.spec.addons?.some(({ name }) => name === 'longhorn') === true || reportedVolumes(input).length > 0

/**
 * True if the host is sure to be drained before removal, which moves its Longhorn replicas away. A cordon
 * hides whether the Node is Ready.
 */
const isDrained = (input: ResolveInput, id: HostId): boolean =>
  !isDeclaredLost(input, id) && input.view.hosts[id]?.external.node === 'ready'

/**
 * True if the host's replicas are still there, and only the state of its Node keeps Drover from moving them.
 * A host whose removal has begun may be not Ready because its k3s is gone.
 */
const canBeDrainedLater = ({ view, previous }: ResolveInput, id: HostId): boolean => {
  const host = view.hosts[id]
  if (host?.online.value !== true || previous?.lost?.[id] !== undefined) return false
  const { node } = host.external
  return node === 'cordoned' || (node === 'notReady' && previous?.leaving?.includes(id) !== true)
}

/**
 * Reports the Longhorn volumes whose healthy replicas are all on leaving hosts, and refuses an avoidable
 * loss.
 */
export const checkLastLonghornReplicas = (
  input: ResolveInput,
  { leaving = [], node: resolvedNodes }: ResolvedConfig,
): readonly Finding[] => {
  if (leaving.length === 0) return []
  const ids = new Map(
    leaving.map((id) => [nodeNameOf({ ...input, resolved: { node: resolvedNodes } }, id), id]),
  )
  const groups = reportedVolumes(input)
  const found = groups.flatMap(({ nodes, ...volumes }) => {
    const on = nodes.flatMap((node) => ids.get(node) ?? [])
    if (on.length < nodes.length) return []
    const args = { hosts: nodes.join(', '), volumes: formatVolumes(volumes) }
    if (on.some((id) => isDrained(input, id)))
      return [finding('asks', createMessage('finding.longhorn-evicts', args), on)]
    const isAvoidable = on.some((id) => canBeDrainedLater(input, id))
    return [finding(isAvoidable ? 'fatal' : 'asks', createMessage('finding.longhorn-loses', args), on)]
  })
  // A full report leaves out the volumes with the most replicas.
  if ((groups[MAX_LONGHORN_GROUPS - 1]?.nodes.length ?? Infinity) > leaving.length) return found
  const what = "the replicas of all Longhorn's volumes"
  const why = 'they are spread over more sets of hosts than a server reports'
  return [
    ...found,
    finding('asks', createMessage('finding.not-inspected', { what, cluster: input.spec.cluster, why })),
  ]
}
