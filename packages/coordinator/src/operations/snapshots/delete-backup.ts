import { DroverError } from '@drover/protocol'
import type { CommitDeps, Context } from '../../context/context.ts'
import { removeBackup } from '../../backups/remove-backup.ts'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { hostNameOf } from '../../state/host-name.ts'
import { reportedSnapshotsOf } from '../../state/reported-snapshots.ts'
import { openRequests } from '../../state/fleet-state.ts'
import { listRestoreCandidates } from '../../backups/restore-candidates.ts'

type Deps = CommitDeps & Pick<Context, 'backups' | 'uploads' | 'withLock'>

/**
 * Throws if a server still has the backup's snapshot. The operator must delete it there through an approved
 * plan, which deletes the backup too.
 */
const assertNotOnServer = ({ state }: Deps, row: ClusterRow, { snapshot: copy }: CachedBackup): void => {
  const holder = reportedSnapshotsOf(state, row).find(
    ({ snapshot }) =>
      snapshot.cluster === row.name && snapshot.name === copy.name && snapshot.sha256 === copy.sha256,
  )
  if (holder !== undefined)
    throw new DroverError(
      'resource.conflict',
      `snapshot ${copy.name} is also on ${hostNameOf(state, holder.host)}: delete it there, which also deletes its backup`,
    )
}

const assertNotBeingRestored = (
  { state }: Deps,
  row: ClusterRow,
  { snapshot: { name } }: CachedBackup,
): void => {
  const isNamed = openRequests(state, row.name).some(
    (one) => one.kind === 'restore' && one.params.snapshot === name,
  )
  if (isNamed && state.runs.get(row.name)?.endedAt === null)
    throw new DroverError(
      'resource.conflict',
      `a restore of ${row.name} needs snapshot ${name}: delete it afterwards`,
    )
}

const assertNotLastGood = (context: Deps, row: ClusterRow, { snapshot: { name } }: CachedBackup): void => {
  const usable = listRestoreCandidates(context, row).filter(
    ({ flaw }) => flaw === null || flaw.kind === 'misdated',
  )
  if (usable.length === 1 && usable[0]?.snapshot.name === name)
    throw new DroverError('snapshot.last', `${name} is the last good snapshot of ${row.name}`)
}

/**
 * Deletes a backup at the operator's request. Throws for an intact backup that is still on a server, is being
 * restored or is its cluster's last good one.
 */
export const deleteBackup = (context: Deps, copy: CachedBackup, by: string): Promise<void> =>
  removeBackup(context, copy, {
    why: `${by} deleted it`,
    mayDrop: () => {
      const row = context.state.clusters.get(copy.snapshot.cluster)
      if (row !== undefined && copy.damage === undefined)
        for (const check of [assertNotOnServer, assertNotBeingRestored, assertNotLastGood])
          check(context, row, copy)
      return true
    },
  })
