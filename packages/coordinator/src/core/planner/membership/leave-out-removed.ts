import type { ClusterSpec, HostId, LostHost, ResolvedConfig, Time } from '@drover/protocol'
import { replaceHostInSpec } from '@drover/protocol/spec'

type Config = { readonly spec: ClusterSpec; readonly previous: ResolvedConfig }

/**
 * Treats removed hosts as permanently lost, so that a plan takes them out without waiting for them. An agent
 * is dropped from the spec. A server that the spec names stays there, because it needs a replacement.
 */
export const withRemovedAsLost = (
  { spec, previous }: Config,
  removed: readonly { readonly id: HostId; readonly name: string }[],
  now: Time,
): Config => {
  if (removed.length === 0) return { spec, previous }
  const lost = removed.map(({ id }): [HostId, LostHost] => [
    id,
    { role: previous.roles[id] ?? 'agent', at: now },
  ])
  return {
    spec: removed.reduce((rest, { name }) => replaceHostInSpec(rest, name, undefined), spec),
    previous: { ...previous, lost: { ...Object.fromEntries(lost), ...previous.lost } },
  }
}
