import { type Finding, say } from '@drover/protocol'
import { leftBy } from '../core/run/run.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { policyFailure } from '../world/tasks.ts'
import { ownOf } from '../world/view.ts'
import type { World } from '../world/world.ts'

/** Returns the hosts that a cluster's last run skipped. */
export const missedBy = ({ runs, hosts }: World, cluster: string): readonly HostRow[] => {
  const run = runs.get(cluster)
  return run === undefined ? [] : leftBy(run).flatMap((id) => hosts.get(id) ?? [])
}

/**
 * Reports each host that the last run skipped because it was unreachable. The finding needs attention if the
 * host is back but can't catch up automatically.
 */
export const findMissedTurns = (world: World, { name, spec }: ClusterRow): readonly Finding[] => {
  const blocked = policyFailure(world, 'catch-up', name)
  return missedBy(world, name).map((host): Finding => {
    if (blocked !== undefined && world.live.get(host.id)?.online === true)
      return {
        level: 'asks',
        said: say('finding.catch-up-blocked', { host: host.name, cluster: name, why: blocked }),
        on: [host.id],
      }
    const { k3s, binary } = ownOf(host).own
    const about = {
      host: host.name,
      cluster: name,
      have: k3s?.runs ?? binary?.version ?? '?',
      want: spec.k3s.version,
    }
    return { level: 'note', said: say('finding.missed-turn', about), on: [host.id] }
  })
}
