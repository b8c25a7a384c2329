import type { Rotation, Settled } from '@drover/protocol'
import type { Context } from '../context.ts'
import { findRotation } from '../core/planner/findings/rotation.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { requireQuiet } from './await-orders.ts'
import { hostlessServers } from '../world/hostless-nodes.ts'
import { membersOf, type World } from '../world/world.ts'
import { nextRevision } from './cluster-tokens.ts'
import { planInput, type StoredForecast } from './make-forecast.ts'
import { predictRequest } from './predict-request.ts'
import { refuseActive } from './requests.ts'

/** What to rotate and who requests it. `inWindow` restricts the rotation to the upgrade window. */
export type RotationAsked = { readonly what: Rotation; readonly by: string; readonly inWindow?: boolean }

/**
 * Adds to the resolved config the certificate rotations that hosts report and a restored database lacks.
 * Hosts also count each new CA, as `wantedCertificates` does.
 */
const withHostCertificates = (world: World, settled: Settled): Settled => {
  const { certificates = 0, ca = 0 } = settled.rotated ?? {}
  const counts = membersOf(world, settled.roles).map(({ facts }) => facts?.value.facts.k3s?.certificates ?? 0)
  const had = Math.max(0, ...counts) - ca
  return had > certificates ? { ...settled, rotated: { ...settled.rotated, certificates: had } } : settled
}

/** Stores a rotation request and creates the plan that brings every host to the new revision. */
export const askRotation = async (
  context: Context,
  cluster: ClusterRow,
  { what, by, inWindow = false }: RotationAsked,
): Promise<StoredForecast> => {
  await requireQuiet(context, cluster.name)
  return context.turn(async () => {
    refuseActive(context, cluster)
    const { spec } = cluster
    const isRenewing = what === 'certificates' || what === 'ca'
    const settled = isRenewing ? withHostCertificates(context.world, cluster.settled) : cluster.settled
    const revision = await nextRevision(context, cluster.name, { what, settled })
    const now = planInput(context, cluster.name, { spec, settled, hosts: 'members', requests: [] })
    return predictRequest(
      context,
      { ...cluster, settled: { ...settled, rotated: { ...settled.rotated, [what]: revision } } },
      {
        kind: 'rotate',
        params: { what, revision, ...(inWindow ? { inWindow } : {}) },
        by,
        findings: findRotation(now, what, hostlessServers(context.world, cluster)),
      },
    )
  })
}
