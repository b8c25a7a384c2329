import { backupTimeOf, type RetentionEntry, type RetentionPolicy } from '@drover/protocol/backups'
import { judgeCoordinatorBackups } from '../archives/coordinator-backups.ts'
import { judgeBackups } from '../snapshots/prune-backups.ts'
import type { Context } from '../../fleet/context.ts'
import type { CopyVerdict } from '../../core/backups/copy-retention.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { judgeTarget } from '../targets/select-copies.ts'
import { listTargets, type TargetLocation } from '../catalog/backup-index.ts'
import { unknownTarget } from '../targets/manage-targets.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now' | 'epoch'>

/** Without `target`, the scope covers all targets and the coordinator's disk. */
export type RetentionScope = { readonly cluster?: string | undefined; readonly target?: string | undefined }

export const targetsIn = (context: Deps, { target }: RetentionScope): readonly TargetLocation[] => {
  const targets = listTargets(context.state).filter(({ name }) => (target ?? name) === name)
  if (target !== undefined && targets.length === 0) throw unknownTarget(target)
  return targets
}

export const clustersIn = ({ state }: Deps, { cluster, target }: RetentionScope): readonly ClusterRow[] =>
  [...state.clusters.values()].filter(({ name }) => target === undefined && (cluster ?? name) === name)

const entryOf = (
  { state }: Deps,
  { manifest, isKept, reasons }: CopyVerdict,
  target?: TargetLocation,
): RetentionEntry => {
  const { id, bytes, cluster } = manifest
  const removal = target?.isLocked?.(manifest) === true ? 'locked' : 'remove'
  const place = { target: target?.name ?? null, cluster: null, snapshot: null }
  const entry = {
    ...place,
    id,
    at: backupTimeOf(manifest),
    bytes,
    action: isKept ? 'keep' : removal,
    reasons,
  } as const
  if (cluster === null) return entry
  const { uid, snapshot } = cluster
  const isEarlier = (state.backupOwners.get(snapshot.cluster) ?? uid) !== uid
  return {
    ...entry,
    cluster: snapshot.cluster,
    snapshot: snapshot.name,
    ...(isEarlier ? { earlierCluster: true } : {}),
  }
}

const localEntries = (
  context: Deps,
  cluster: ClusterRow,
  preview: RetentionPolicy,
): readonly RetentionEntry[] =>
  judgeBackups(context, cluster, preview)
    .map(({ backup: { snapshot, archive }, reasons }): RetentionEntry => ({
      target: null,
      cluster: snapshot.cluster,
      snapshot: snapshot.name,
      id: archive?.manifest.id ?? null,
      at: snapshot.at,
      bytes: archive?.manifest.bytes ?? snapshot.bytes,
      action: reasons.length > 0 ? 'keep' : 'remove',
      reasons,
    }))
    .toSorted((a, b) => b.at - a.at)

/** Lists what retention keeps and removes. Each rule in `preview` replaces the configured one. */
export const retentionView = async (
  context: Deps,
  scope: RetentionScope,
  preview: RetentionPolicy = {},
): Promise<RetentionEntry[]> => {
  const entries = [
    ...clustersIn(context, scope).flatMap((cluster) => localEntries(context, cluster, preview)),
    ...(scope.target === undefined ? judgeCoordinatorBackups(context) : []).map((one) =>
      entryOf(context, one),
    ),
  ]
  for (const target of targetsIn(context, scope))
    entries.push(...(await judgeTarget(context, target, preview)).map((one) => entryOf(context, one, target)))
  return entries.filter(({ cluster }) => scope.cluster === undefined || cluster === scope.cluster)
}
