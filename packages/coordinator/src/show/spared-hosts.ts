import { type Finding, type HostId, say } from '@drover/protocol'
import { isSpared, VOLUMES_FOLDER, volumesSince, volumesText } from '../core/planner/servers/volumes.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { viewOf } from '../world/view.ts'
import type { World } from '../world/world.ts'

/**
 * Reports each host that came back after it was automatically replaced, and has volumes that the operator
 * must decide about.
 */
export const findSparedHosts = (
  world: World,
  { name, settled: { lost } }: ClusterRow,
  now: number,
): readonly Finding[] => {
  if (lost === undefined) return []
  const { hosts } = viewOf(world, { cluster: name, hosts: 'members', now })
  return (Object.keys(lost) as HostId[]).flatMap((id) => {
    const [host, one] = [hosts[id], lost[id]]
    if (host === undefined || one === undefined || !isSpared(host, one)) return []
    const said = say('finding.spared', {
      host: host.name,
      cluster: name,
      volumes: volumesText(volumesSince(host, one)),
      folder: VOLUMES_FOLDER,
    })
    return [{ level: 'asks', said, on: [id] }]
  })
}
