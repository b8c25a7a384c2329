import { DroverError } from '@drover/protocol'
import type { VolumeSelection } from '@drover/protocol/volumes'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import type { Context } from '../../fleet/context.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { type VolumeStatus, volumeStatusesOf } from '../../backups/volumes/volume-status.ts'
import { VOLUMES_TASK, volumesOf } from '../../backups/volumes/volume-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { describeHold } from '../../fleet/state/holds.ts'

/** Reads the cluster's claims now, and returns those that a user has named. Throws if one doesn't exist. */
export const selectVolumes = async (
  context: Context,
  cluster: ClusterRow,
  { claims, namespace }: VolumeSelection,
): Promise<readonly VolumeStatus[]> => {
  await readClaims(context, cluster)
  const error = volumesOf(context.state, cluster).read?.error ?? null
  if (error !== null)
    throw new DroverError('resource.conflict', `the claims of ${cluster.name} can't be read: ${error}`)
  const all = volumeStatusesOf(context.state, cluster, context.now()).filter(
    ({ name }) => namespace === undefined || name.startsWith(`${namespace}/`),
  )
  const unknown = claims?.find((name) => all.every((one) => one.name !== name))
  if (unknown !== undefined)
    throw new DroverError(
      'resource.unknown',
      `there is no claim called ${unknown}: see drover get volumes ${cluster.name}`,
    )
  return all.filter(({ name }) => claims?.includes(name) ?? true)
}

/** Queues backups. Naming a lost claim accepts the data that it has now. */
export const requestVolumeBackups = async (
  context: Context,
  cluster: ClusterRow,
  selection: VolumeSelection,
): Promise<readonly string[]> => {
  const conflict = (message: string): DroverError => new DroverError('resource.conflict', message)
  if (!mayGoAhead(context.state, cluster.name, 'volume-backup'))
    throw conflict(describeHold(context.state, cluster.name))
  const selected = await selectVolumes(context, cluster, selection)
  const isNamed = selection.claims !== undefined
  const volumes = volumesOf(context.state, cluster)
  const hasFolder = ({ host, claim }: VolumeStatus): boolean =>
    host !== undefined && !volumes.missingFolders.has(claim?.volume?.name ?? '')
  const possible = selected.filter(
    (one) => one.dueAt !== null || (isNamed && one.state === 'lost' && hasFolder(one)),
  )
  const refused = selected.find((one) => !possible.includes(one))
  if (refused !== undefined && (isNamed || possible.length === 0))
    throw conflict(`${refused.name} isn't backed up: ${refused.reason ?? ''}`)
  for (const { name } of possible) volumes.requested.add(name)
  wakeTask(context.state, VOLUMES_TASK)
  return possible.map(({ name }) => name)
}
