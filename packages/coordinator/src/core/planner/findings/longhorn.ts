import { type Finding, type HostTraits, type Said, say } from '@drover/protocol'
import type { Member } from '../servers/members.ts'
import { finding } from './finding.ts'

type Tools = NonNullable<HostTraits['volumeTools']>

/** Longhorn's own images use 3 GiB of this. */
const LEAST_MB = 10_240

const lacking = (host: string, { iscsid, nfs }: Tools): readonly Said[] => {
  const missing = [...(iscsid ? [] : ['iscsid']), ...(nfs ? [] : ['an NFS client'])].join(' and ')
  return missing === '' ? [] : [say('finding.longhorn-lacks', { host, missing })]
}

const ofDisks = (host: string, { multipathd, freeMb = LEAST_MB }: Tools): readonly Said[] => [
  ...(multipathd ? [say('finding.longhorn-multipath', { host })] : []),
  ...(freeMb < LEAST_MB ? [say('finding.longhorn-room', { host, gb: Math.floor(freeMb / 1024) })] : []),
]

/**
 * Reports host problems that would break Longhorn and that no step fixes. A host that hasn't reported its
 * tools is assumed to be fine.
 */
export const findLonghorn = ({ id, name: host, measured, own }: Member): readonly Finding[] => {
  const { traits, modules } = measured?.value ?? {}
  const tools = traits?.volumeTools
  if (tools === undefined) return []
  return [
    ...(own.installable.includes('longhorn') ? [] : lacking(host, tools)),
    ...(modules?.['iscsi_tcp'] === 'missing' ? [say('finding.longhorn-module', { host })] : []),
    ...ofDisks(host, tools),
  ].map((said) => finding('asks', said, [id]))
}
