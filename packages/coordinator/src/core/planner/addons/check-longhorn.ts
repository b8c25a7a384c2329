import {
  type Finding,
  type HostTraits,
  type Message,
  type PlannerInput,
  createMessage,
} from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'
import { clonedInitiatorOf } from './iscsi-initiator.ts'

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

/**
 * Reports host problems that would break Longhorn and that no step fixes. A host that hasn't reported its
 * tools is assumed to be fine.
 */
export const checkLonghorn = (input: PlannerInput, member: Member): readonly Finding[] => {
  const { id, name: host, measured, own } = member
  const { traits, modules } = measured?.value ?? {}
  const tools = traits?.volumeTools
  if (tools === undefined) return []
  return [
    ...(own.installable.includes('longhorn')
      ? []
      : [...missingToolMessages(host, tools), ...initiatorMessages(input, member, tools)]),
    ...(modules?.['iscsi_tcp'] === 'missing' ? [createMessage('finding.longhorn-module', { host })] : []),
    ...diskMessages(host, tools),
  ].map((message) => finding('asks', message, [id]))
}
