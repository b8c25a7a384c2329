import { VIP_SETTINGS } from '@drover/protocol'
import { type PlannerHarness, logEvent, type HarnessHost } from './harness.ts'

const mayHold = ({ online, facts: { k3s, vip, manifests } }: HarnessHost): boolean =>
  online &&
  (vip.text !== null || manifests[VIP_SETTINGS.manifest]?.ready === true) &&
  k3s?.role === 'server' &&
  k3s.state === 'active'

/**
 * Simulates keepalived and kube-vip. The current holder keeps a cluster's virtual IP while it can, and
 * otherwise the first eligible server takes it.
 */
export const assignVirtualIp = (harness: PlannerHarness): void => {
  for (const { resolved } of harness.clusters.values()) {
    const servers = [...harness.hosts.values()].filter(({ id }) => resolved?.roles[id] === 'server')
    const holder = servers.find((host) => host.facts.vip.holds && mayHold(host)) ?? servers.find(mayHold)
    for (const host of servers) {
      const { vip } = host.facts
      if (host === holder && !vip.holds) logEvent(harness, `${host.name}: has the shared address`)
      host.facts = { ...host.facts, vip: { ...vip, holds: host === holder } }
    }
  }
}
