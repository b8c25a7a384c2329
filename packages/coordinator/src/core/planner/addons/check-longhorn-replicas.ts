import {
  type Finding,
  type HostId,
  type HostTraits,
  createMessage,
  type ResolvedConfig,
} from '@drover/protocol'
import { finding } from '../finding.ts'
import { nodeNameOf } from '../cluster-state/name-of.ts'
import { formatVolumes } from '../cluster-state/local-volumes.ts'
import { isDeclaredLost } from '../cluster-state/role-candidate.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

type Groups = NonNullable<HostTraits['longhornVolumes']>

/**
 * Returns the Longhorn volumes from the newest host report. One report is enough, because all servers see the
 * same volumes.
 */
const reportedVolumes = ({ view, previous }: ResolveInput): Groups =>
  (Object.keys(previous?.roles ?? {}) as HostId[])
    .flatMap((id) => view.hosts[id]?.measured ?? [])
    .filter(({ value }) => value.traits?.longhornVolumes !== undefined)
    .toSorted((a, b) => b.seenAt - a.seenAt)[0]?.value.traits?.longhornVolumes ?? []

/**
 * True if the host will be drained before removal, which moves its Longhorn replicas away. Only a Ready,
 * uncordoned Node is drained.
 */
const isDrained = (input: ResolveInput, id: HostId): boolean =>
  !isDeclaredLost(input, id) && input.view.hosts[id]?.external.node === 'ready'

/** Reports the Longhorn volumes whose healthy replicas are all on leaving hosts. */
export const checkLastLonghornReplicas = (
  input: ResolveInput,
  { leaving = [], node: resolvedNodes }: ResolvedConfig,
): readonly Finding[] => {
  if (leaving.length === 0) return []
  const ids = new Map(
    leaving.map((id) => [nodeNameOf({ ...input, resolved: { node: resolvedNodes } }, id), id]),
  )
  return reportedVolumes(input).flatMap(({ nodes, ...volumes }) => {
    const on = nodes.flatMap((node) => ids.get(node) ?? [])
    if (on.length < nodes.length) return []
    const code = on.some((id) => isDrained(input, id)) ? 'finding.longhorn-evicts' : 'finding.longhorn-loses'
    return [
      finding('asks', createMessage(code, { hosts: nodes.join(', '), volumes: formatVolumes(volumes) }), on),
    ]
  })
}
