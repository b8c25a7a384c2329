import { type EtcdShown, type Finding, say, serversOf } from '@drover/protocol'
import { isActive } from '../core/run/run.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { awaitsWindow } from '../world/awaits-window.ts'
import type { World } from '../world/world.ts'

/**
 * Reports fewer healthy voters than the spec requires, unless a run is in progress. An unreachable host isn't
 * necessarily down, so at least one member must report which peers it reaches.
 */
export const findMissingServers = (
  { runs, plans }: Pick<World, 'runs' | 'plans'>,
  { name, spec }: ClusterRow,
  etcd: EtcdShown | null,
): Finding[] => {
  const run = runs.get(name)
  const want = serversOf(spec)
  if (etcd === null || etcd.healthy === 0 || etcd.healthy >= want) return []
  const isAtWork = run !== undefined && isActive(run) && !awaitsWindow({ runs, plans }, name)
  if (isAtWork || etcd.members.every(({ apart }) => apart === null)) return []
  const said = say('finding.fewer-servers', {
    cluster: name,
    have: etcd.healthy,
    want,
    tolerates: etcd.tolerates,
  })
  return [{ level: 'asks', said, on: [] }]
}
