import { type Finding, type HostId, type HostTraits, say, type Settled } from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { nameOf } from '../servers/name-of.ts'
import { volumesText } from '../servers/volumes.ts'
import { isLost } from './roles/candidate.ts'
import type { SettleInput } from './settle-input.ts'

type Groups = NonNullable<HostTraits['longhornVolumes']>

/** All servers see the same volumes, so the newest report counts. */
const reportedVolumes = ({ view, previous }: SettleInput): Groups =>
  (Object.keys(previous?.roles ?? {}) as HostId[])
    .flatMap((id) => view.hosts[id]?.measured ?? [])
    .filter(({ value }) => value.traits?.longhornVolumes !== undefined)
    .toSorted((a, b) => b.seenAt - a.seenAt)[0]?.value.traits?.longhornVolumes ?? []

/** Only a Node that is Ready and not cordoned is drained, and the drain is what evicts replicas. */
const isDrained = (input: SettleInput, id: HostId): boolean =>
  !isLost(input, id) && input.view.hosts[id]?.heard.node === 'ready'

/** Reports the Longhorn volumes whose healthy replicas are all on leaving hosts. */
export const findLastReplicas = (input: SettleInput, { leaving = [] }: Settled): readonly Finding[] => {
  if (leaving.length === 0) return []
  const ids = new Map(leaving.map((id) => [nameOf(input, id), id]))
  return reportedVolumes(input).flatMap(({ nodes, ...volumes }) => {
    const on = nodes.flatMap((node) => ids.get(node) ?? [])
    if (on.length < nodes.length) return []
    const code = on.some((id) => isDrained(input, id)) ? 'finding.longhorn-evicts' : 'finding.longhorn-loses'
    return [finding('asks', say(code, { hosts: nodes.join(', '), volumes: volumesText(volumes) }), on)]
  })
}
