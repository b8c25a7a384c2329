// A script may restore the lost volumes after a recovery, which has done that already.
import { DroverError, formatNameList } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import { readNewestRequest } from '../../store/requests.ts'
import type { Restore } from './restore-findings.ts'
import type { VolumeParams } from '../../backups/volumes/volume-items.ts'

const claimsIn = (work: VolumeParams | undefined): readonly string[] =>
  work?.volumes.map(({ claim }) => claimNameOf(claim)) ?? []

/** Returns the claims that the cluster's last run has restored, alone or in a recovery. */
const claimsOfLastRun = async ({
  context: { db, state },
  cluster: { name: cluster },
}: Restore): Promise<readonly string[]> => {
  const run = state.runs.get(cluster)
  if (run === undefined) return []
  if (run.kind === 'restore-volumes') {
    const request = await readNewestRequest(db, { cluster, kind: 'restore-volumes', state: 'done' })
    return run.state.kind === 'done' ? claimsIn(request?.params) : []
  }
  const recovery = await readNewestRequest(db, { cluster, kind: 'recover', state: 'done' })
  return recovery !== null && recovery.askedAt >= run.startedAt ? claimsIn(recovery.params.work) : []
}

/** True if `--lost` has nothing left to do. Throws if the volumes aren't where `--onto` wants them. */
export const isRestoredAlready = async (
  restore: Restore,
  selected: readonly VolumeStatus[],
): Promise<boolean> => {
  const { context, cluster, lost, onto } = restore
  const members = memberHostsOf(context.state, cluster.resolved.roles)
  if (lost !== true || members.some((host) => !isHostOnline(context.state, host))) return false
  const restored = await claimsOfLastRun(restore)
  const elsewhere = selected
    .filter(
      ({ name, host }) => restored.includes(name) && host !== undefined && host.name !== (onto ?? host.name),
    )
    .map(({ name }) => name)
  if (elsewhere.length === 0) return restored.length > 0
  throw new DroverError(
    'resource.conflict',
    `an earlier run has restored ${formatNameList(elsewhere)} onto another host than ${onto ?? ''}. To move the data there: drover volume move ${cluster.name} ${elsewhere.join(' ')} --onto ${onto ?? ''}`,
  )
}
