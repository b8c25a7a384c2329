// A move leaves the volume's old folder behind, and a wipe deletes it. Until the new copy is seen, the old one
// may be the only copy that is left.
import { createMessage, type Message } from '@drover/protocol'
import { formatNameList } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { retiringHostsOf } from '../../core/planner/cluster-state/retiring-hosts.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readMissing } from '../volumes/read-claims.ts'
import { type VolumeStatus, volumeStatusesOf } from '../volumes/volume-status.ts'
import type { VolumeJob } from '../volumes/run-step.ts'

/**
 * Asks the hosts that have taken over volumes from the leaving hosts whether their folders are there. Returns
 * why the leaving hosts can't be wiped yet, or null. Call it after a reading of the claims.
 */
export const findUnseenCopies = async (job: VolumeJob): Promise<Message | null> => {
  const { context, cluster } = job
  const leaving = retiringHostsOf(cluster.resolved).flatMap((id) => context.state.hosts.get(id) ?? [])
  const moved = volumeStatusesOf(context.state, cluster, context.now()).filter((volume) =>
    leaving.some((host) => mayHaveOldCopy(job, host, volume)),
  )
  for (const [host, volumes] of Map.groupBy(moved, (volume) => volume.host)) {
    const paths = volumes.map(({ claim }) => claim?.volume?.local?.path ?? '')
    const missing = await readMissing(context, host, paths)
    if (missing?.length === 0) continue
    const unseen = volumes.filter((_, at) => missing?.includes(at) ?? true)
    return createMessage('wait.evacuation.unseen', {
      hosts: formatNameList(leaving.map(({ name }) => name)),
      claims: formatNameList(unseen.map(({ name }) => name)),
      why: describeAbsence(host, missing !== null),
    })
  }
  return null
}

/** The volume may also have moved in an earlier run, of which only its backups and the host's folders know. */
const mayHaveOldCopy = ({ cluster }: VolumeJob, host: HostRow, volume: VolumeStatus): boolean => {
  const { name, claim, history } = volume
  const current = claim?.volume
  if (!current?.local || current.restore === null || volume.host?.id === host.id) return false
  const { count = 0, names = [] } = host.inventory.sections.state?.traits?.volumes ?? {}
  const moves = cluster.resolved.evacuation?.moves.volumes ?? []
  return (
    moves.some((move) => claimNameOf(move.claim) === name) ||
    history.some((backup) => backup.host === host.id) ||
    names.some((folder) => folder === name || folder.startsWith(`${name} (`)) ||
    count > names.length
  )
}

const describeAbsence = (host: HostRow | undefined, hasAnswered: boolean): string => {
  if (host === undefined) return 'its host has left the cluster'
  return hasAnswered ? `${host.name} doesn't have its folder` : `${host.name} is unreachable`
}
