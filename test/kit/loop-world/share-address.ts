import { VIP } from '@drover/protocol'
import { type LoopWorld, note, type WorldHost } from './world.ts'

const mayHold = ({ online, facts: { k3s, vip, manifests } }: WorldHost): boolean =>
  online &&
  (vip.text !== null || manifests[VIP.manifest]?.ready === true) &&
  k3s?.role === 'server' &&
  k3s.state === 'active'

/**
 * Simulates keepalived and kube-vip. The current holder keeps a cluster's virtual IP while it can, and
 * otherwise the first eligible server takes it.
 */
export const shareAddress = (world: LoopWorld): void => {
  for (const { settled } of world.clusters.values()) {
    const servers = [...world.hosts.values()].filter(({ id }) => settled?.roles[id] === 'server')
    const holder = servers.find((host) => host.facts.vip.holds && mayHold(host)) ?? servers.find(mayHold)
    for (const host of servers) {
      const { vip } = host.facts
      if (host === holder && !vip.holds) note(world, `${host.name}: has the shared address`)
      host.facts = { ...host.facts, vip: { ...vip, holds: host === holder } }
    }
  }
}
