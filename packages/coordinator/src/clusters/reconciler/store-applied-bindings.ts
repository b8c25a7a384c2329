import { hasProgress } from '@drover/protocol'
import { restoreProgressKeyOf } from '@drover/protocol/volumes'
import { volumeProgressOf } from '../../backups/volumes/run-progress.ts'
import { withoutAppliedBindings } from '../../core/backups/restore-history.ts'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps } from '../../fleet/context.ts'

/** Only a run knows which claims it has bound, and the next run mustn't bind them again. */
export const storeAppliedBindings = async (context: CommitDeps, name: string): Promise<void> => {
  const cluster = context.state.clusters.get(name)
  if (cluster?.resolved.restores?.at(-1)?.bindings === undefined) return
  const done = volumeProgressOf(context.state.runs.get(name))
  const resolved = withoutAppliedBindings(cluster.resolved, (binding) =>
    hasProgress(done, restoreProgressKeyOf('volume.rebind', binding)),
  )
  if (resolved !== cluster.resolved) await commit(context, { clusters: [{ ...cluster, resolved }] })
}
