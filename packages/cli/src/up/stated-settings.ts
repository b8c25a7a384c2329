import { type ClusterSpec, desiredServerCount, firewallOf } from '@drover/protocol'

/** What an existing spec or cluster has settled. Undefined leaves a setting to the planner. */
export type StatedSettings = {
  readonly servers: number
  readonly hasFirewall: boolean | undefined
  readonly backend: string | undefined
  readonly nodeNetwork: string | undefined
  /** The components of k3s that are disabled. */
  readonly disabled: readonly string[]
}

/** A cluster keeps its firewall and flannel's backend unless its next spec names others. */
export const statedSettingsOf = async (
  written: ClusterSpec | undefined,
  approved: ClusterSpec | undefined,
): Promise<StatedSettings | null> => {
  const spec = written ?? approved
  if (spec === undefined) return null
  const { disabledComponentsOf, namedBackendOf } = await import('@drover/protocol/spec')
  const firewall = spec.firewall ?? firewallOf(approved)
  return {
    servers: desiredServerCount(spec),
    hasFirewall: firewall === undefined ? undefined : firewall !== false,
    backend: namedBackendOf(spec) ?? (approved && namedBackendOf(approved)),
    nodeNetwork: spec.network.node?.split(',')[0],
    disabled: disabledComponentsOf(spec),
  }
}
