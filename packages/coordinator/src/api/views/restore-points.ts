import type { RestorePoint } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { restorePointOf } from '../../backups/snapshots/choose-snapshot.ts'
import { listRestoreCandidates } from '../../backups/snapshots/restore-candidates.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readRequest } from '../../store/requests.ts'
import { snapshotsView } from './snapshots.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now'>

const requesterOf = async ({ db }: Deps, name: string): Promise<string | null> =>
  name.startsWith('manual-')
    ? ((await readRequest(db, name.replace('manual', 'req')))?.askedBy ?? null)
    : null

/** Lists a cluster's restore points, newest first, with one entry per snapshot wherever it is stored. */
export const restorePointsView = async (context: Deps, cluster: ClusterRow): Promise<RestorePoint[]> => {
  const locations = Map.groupBy(snapshotsView(context.state, cluster.name), ({ name }) => name)
  const { passedOver = [] } = (await restorePointOf(context, cluster)) ?? {}
  return Promise.all(
    listRestoreCandidates(context, cluster).map(
      async ({ snapshot: { name, at, objects, bytes, version, grade }, flaw }) => {
        const all = locations.get(name) ?? []
        const obstacle = flaw ?? passedOver.find(({ snapshot }) => snapshot.name === name)?.flaw
        return {
          name,
          at,
          askedBy: await requesterOf(context, name),
          hosts: all.flatMap(({ host }) => host ?? []),
          copied: all.some(({ copied }) => copied !== null),
          objects,
          bytes,
          version,
          degraded: grade === 'degraded',
          refused: flaw?.kind === 'refused' || flaw?.kind === 'unavailable' ? flaw.reason : null,
          ...(obstacle && { passedOver: obstacle.reason }),
        }
      },
    ),
  )
}
