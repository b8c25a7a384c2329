import {
  type ClusterSpec,
  DroverError,
  type Finding,
  K3sVersionSchema,
  createMessage,
  type ResolvedConfig,
  type Snapshot,
} from '@drover/protocol'
import type { PlanningDeps } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { resolveSpec } from '../plans/resolve-spec.ts'

/** A cluster's spec and resolved config for another k3s version. */
type K3sVersionChange = {
  readonly spec: ClusterSpec
  readonly resolved: ResolvedConfig
  readonly findings: readonly Finding[]
}

/**
 * Returns the cluster's spec and config with the k3s version that took a snapshot. Pinned hashes, images and
 * an alias such as `stable` are dropped, because they describe the current version.
 */
export const withSnapshotK3sVersion = async (
  context: PlanningDeps,
  cluster: ClusterRow,
  { snapshot, by }: { readonly snapshot: Pick<Snapshot, 'name' | 'version'>; readonly by: string },
): Promise<K3sVersionChange> => {
  const { name, version } = snapshot
  if (!K3sVersionSchema.safeParse(version).success)
    throw new DroverError('snapshot.version', `snapshot ${name} doesn't record which k3s version took it`)
  if (version === cluster.spec.k3s.version) return { ...cluster, findings: [] }
  const { origin } = cluster.spec.k3s
  const spec: ClusterSpec = { ...cluster.spec, k3s: { version, origin } }
  const { resolved, findings } = await resolveSpec(context, { spec, by, among: 'members' })
  return {
    spec,
    resolved,
    findings: [
      ...findings,
      finding(
        'note',
        createMessage('finding.restore-k3s', { have: cluster.spec.k3s.version, want: version }),
      ),
    ],
  }
}
