import { type Finding, type HostTraits, type Message, createMessage } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { finding } from '../finding.ts'

type Tools = NonNullable<HostTraits['volumeTools']>

/** The free disk space needed for Longhorn, of which its container images take 3 GiB. */
const MIN_FREE_MB = 10_240

const missingToolMessages = (host: string, { iscsid, nfs }: Tools): readonly Message[] => {
  const missing = [...(iscsid ? [] : ['iscsid']), ...(nfs ? [] : ['an NFS client'])].join(' and ')
  return missing === '' ? [] : [createMessage('finding.longhorn-lacks', { host, missing })]
}

const diskMessages = (host: string, { multipathd, freeMb = MIN_FREE_MB }: Tools): readonly Message[] => [
  ...(multipathd ? [createMessage('finding.longhorn-multipath', { host })] : []),
  ...(freeMb < MIN_FREE_MB
    ? [createMessage('finding.longhorn-room', { host, gb: Math.floor(freeMb / 1024) })]
    : []),
]

/**
 * Reports host problems that would break Longhorn and that no step fixes. A host that hasn't reported its
 * tools is assumed to be fine.
 */
export const checkLonghorn = ({ id, name: host, measured, own }: Member): readonly Finding[] => {
  const { traits, modules } = measured?.value ?? {}
  const tools = traits?.volumeTools
  if (tools === undefined) return []
  return [
    ...(own.installable.includes('longhorn') ? [] : missingToolMessages(host, tools)),
    ...(modules?.['iscsi_tcp'] === 'missing' ? [createMessage('finding.longhorn-module', { host })] : []),
    ...diskMessages(host, tools),
  ].map((message) => finding('asks', message, [id]))
}
