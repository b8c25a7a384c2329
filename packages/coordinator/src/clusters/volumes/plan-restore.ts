import { randomUUID } from 'node:crypto'
import {
  createMessage,
  DroverError,
  type Finding,
  formatNameList,
  type RequestParams,
} from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { claimNameOf, type VolumeRestore } from '@drover/protocol/volumes'
import { podCommandOf } from '../../backups/volumes/back-up-claim.ts'
import { approvedFoldersOf, claimRuleOf, parentFolderOf, storageFolderOf } from '../../core/volumes/policy.ts'
import { liveDatabaseOf } from '../../core/volumes/databases.ts'
import { defaultBackupOf } from '../../core/volumes/shrinking.ts'
import { finding } from '../../core/planner/finding.ts'
import type { Context } from '../../fleet/context.ts'
import { isDeclaredOff } from '../../fleet/state/declared-off.ts'
import { archOf, isHostOnline, memberHostsOf, serverIdsIn } from '../../fleet/state/queries.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { isRecoveringVolumes } from '../../backups/volumes/volume-copies.ts'
import { earlierBackupOf, type VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { type VolumeBackup, volumesOf } from '../../backups/volumes/volume-state.ts'
import { findRestic } from '../../hosts/releases/restic-artifact.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { checkUnfinishedRun } from '../maintenance/plan-maintenance.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { planWhenIdle, storeAndPlanRequest } from '../requests/plan-request.ts'
import { type ClaimGroup, readClaimGroups, requireMember, volumeHostsOf } from './claim-groups.ts'
import { selectVolumes } from './select-volumes.ts'

type Restore = VolumeRestore & { readonly context: Context; readonly cluster: ClusterRow }
type VolumeToRestore = VolumeStatus & { readonly backup: VolumeBackup }
export type Item = RequestParams<'restore-volumes'>['volumes'][number]

const notFoundError = (message: string, { name }: ClusterRow): DroverError =>
  new DroverError('resource.unknown', `${message}: see drover get volumes ${name} -o wide`)

const nothingChosenError = (
  { context, cluster, lost }: Restore,
  selected: readonly VolumeStatus[],
): DroverError => {
  if (lost === undefined) return notFoundError('no such claim has a backup', cluster)
  const { name, host } =
    selected.find((one) => one.backups.length > 0 && one.host && !isHostOnline(context.state, one.host)) ?? {}
  if (host === undefined) return notFoundError('no lost claim has a backup', cluster)
  return new DroverError(
    'resource.unknown',
    `${String(name)} doesn't count as lost, because ${host.name} may still be running. If it is off, first run drover declare-off ${host.name}. If it is permanently lost, run drover replace host ${host.name}`,
  )
}

const chooseBackups = async (restore: Restore): Promise<readonly VolumeToRestore[]> => {
  const { context, cluster, claims, lost, backup: id = '' } = restore
  if ((restore.as ?? restore.backup) !== undefined && claims?.length !== 1)
    throw new DroverError('request.invalid', 'a new name or a backup can be given for one claim only')
  const selected = await selectVolumes(context, cluster, restore)
  const { incomplete } = volumesOf(context.state, cluster)
  const chosen = selected
    .filter(({ state }) => lost === undefined || state === 'lost')
    .flatMap((status) => {
      const backup =
        id === ''
          ? defaultBackupOf(status.history, incomplete)
          : status.backups.find(({ snapshot }) => snapshot.startsWith(id))
      if (backup === undefined && claims !== undefined)
        throw notFoundError(`${status.name} has no backup ${id}`.trim(), cluster)
      return backup === undefined ? [] : [{ ...status, backup }]
    })
  if (chosen.length === 0) throw nothingChosenError(restore, selected)
  return chosen
}

/** Returns the member that has or had a volume, unless that is declared off. */
const homeOf = (
  { context: { state }, cluster }: Restore,
  { host, backup }: VolumeToRestore,
): HostRow | undefined => {
  const home = host ?? memberHostsOf(state, cluster.resolved.roles).find(({ id }) => id === backup.host)
  return isDeclaredOff(state, cluster, home) ? undefined : home
}

/** Finds hosts for the volumes that have lost theirs. The estimate is no reason to refuse a restore. */
const placeVolumes = async (
  restore: Restore,
  chosen: readonly VolumeToRestore[],
): Promise<readonly ClaimGroup[]> => {
  const { context, cluster, onto } = restore
  const claims = chosen.filter((one) => homeOf(restore, one) === undefined).map(({ name }) => name)
  if (onto !== undefined || claims.length === 0) return []
  const hosts = volumeHostsOf(context.state, cluster)
  return (await readClaimGroups(context, cluster, { claims, hosts }).catch(() => null)) ?? []
}

const findStrandedPods = ({ claims, host }: ClaimGroup): readonly Finding[] =>
  host === undefined
    ? [finding('asks', createMessage('finding.volume-pods-fit-nowhere', { claims: formatNameList(claims) }))]
    : []

const chooseHost = (restore: Restore, chosen: VolumeToRestore, groups: readonly ClaimGroup[]): HostRow => {
  const { cluster, onto } = restore
  const { state } = restore.context
  const found =
    onto === undefined
      ? (homeOf(restore, chosen) ??
        groups.find(({ claims }) => claims.includes(chosen.name))?.host ??
        volumeHostsOf(state, cluster)[0])
      : requireMember(state, cluster, onto)
  if (found !== undefined && isHostOnline(state, found)) return found
  throw new DroverError(
    'resource.conflict',
    `${found?.name ?? 'every host'} is unreachable: bring it back, or name another host with --onto`,
  )
}

/**
 * Returns the claim to restore into. The current claim is preferred to the backed-up claim, because its
 * labels or size may have changed since the backup.
 */
const templateOf = ({ context, cluster, as }: Restore, { claim, backup }: VolumeToRestore): Item['claim'] => {
  const current = claim === undefined || claim.volume?.local === null ? backup.claim : claim.template
  if (as === undefined) return current
  const renamed = { ...current, name: as, labels: {}, annotations: {} }
  if (volumesOf(context.state, cluster).claims?.has(claimNameOf(renamed)) !== true) return renamed
  throw new DroverError('resource.conflict', `the claim ${claimNameOf(renamed)} exists: choose another name`)
}

/**
 * Returns the entry of `volumeBackups.folders` that held the volume, if any. The volume is restored to that
 * folder, which may be on a different disk than k3s's data.
 */
export const approvedStorageOf = (
  { spec }: ClusterRow,
  { path = '' }: Pick<VolumeBackup, 'path'>,
): string | undefined => approvedFoldersOf(spec).find((folder) => folder === parentFolderOf(spec, path))

const itemOf = (restore: Restore, chosen: VolumeToRestore, host: HostRow): Item => {
  const { cluster, as } = restore
  const { snapshot, load } = chosen.backup
  const claim = templateOf(restore, chosen)
  // Under a new name there is no pod that could load a dump, so the volume gets it as a file.
  const isLoaded = as === undefined && load !== null
  const storage = approvedStorageOf(cluster, chosen.backup)
  return {
    ...(storage === undefined ? {} : { storage }),
    claim,
    snapshot,
    volume: `pvc-${randomUUID()}`,
    host: host.id,
    node: nodeNameOfHost(cluster.resolved, host),
    replaces: as === undefined,
    load: isLoaded ? (podCommandOf(claimRuleOf(cluster.spec, claim), 'restore') ?? load) : null,
  }
}

const obstacleOf = ({ claim }: VolumeStatus): string | null => {
  if (claim?.volume?.local === null) return "it isn't a folder on one host now"
  const pod = claim?.barePod ?? null
  return pod === null
    ? null
    : `its pod ${pod} has no controller that would create it again, so delete that first`
}

const DELETE_PATCH = '{"spec":{"persistentVolumeReclaimPolicy":"Delete"}}'

export const findInPlaceEffects = (cluster: string, chosen: VolumeStatus): readonly Finding[] => {
  const { name: claim, host, state } = chosen
  const reason = obstacleOf(chosen)
  const volume = chosen.claim?.volume?.name
  if (reason !== null)
    return [finding('fatal', createMessage('finding.volume-not-restorable', { cluster, claim, reason }))]
  return volume === undefined || host === undefined || state === 'lost'
    ? []
    : [
        finding(
          'note',
          createMessage('finding.volume-retained', { claim, volume, host: host.name, patch: DELETE_PATCH }),
        ),
      ]
}

const findingsOf = (
  { context, cluster: { name: cluster }, as, backup: id }: Restore,
  chosen: VolumeToRestore,
): readonly Finding[] => {
  const { name: claim, backup } = chosen
  const earlier = earlierBackupOf(chosen) ?? backup
  const age = formatDuration(context.now() - backup.at)
  const database = liveDatabaseOf(backup)
  return [
    finding(
      'note',
      createMessage('finding.volume-restore', { claim, age, backup: backup.snapshot.slice(0, 8) }),
    ),
    ...(database === null
      ? []
      : [finding('note', createMessage('finding.volume-restore-database', { claim, database }))]),
    ...(id === undefined && backup === chosen.lastFull
      ? [finding('note', createMessage('finding.volume-restore-last-full', { claim }))]
      : []),
    ...(id === undefined && earlier !== backup
      ? [
          finding(
            'asks',
            createMessage('finding.volume-recreated', {
              cluster,
              claim,
              backup: earlier.snapshot.slice(0, 8),
            }),
          ),
        ]
      : []),
    ...(as === undefined ? findInPlaceEffects(cluster, chosen) : []),
  ]
}

export const assertNotRecovering = ({ state, now }: Context, cluster: ClusterRow): void => {
  if (isRecoveringVolumes(state, cluster, now()))
    throw new DroverError(
      'volume.busy',
      'the coordinator is still fetching the volume backups from their copies',
    )
}

/** Stores a request to restore or move volumes, and creates its plan. */
export const planVolumeRequest = async (
  context: Context,
  cluster: ClusterRow,
  {
    volumes,
    findings,
    by,
  }: { readonly volumes: Item[]; readonly findings: readonly Finding[]; readonly by: string },
): Promise<StoredPlan> => {
  const runners = [
    ...volumes.flatMap(({ host, from }) => [host, from?.host]),
    ...(volumes.some(({ load }) => load !== null) ? serverIdsIn(cluster.resolved.roles) : []),
  ]
  const restic: Record<string, string> = {}
  for (const host of memberHostsOf(context.state, cluster.resolved.roles).filter(({ id }) =>
    runners.includes(id),
  ))
    restic[archOf(host)] ??= await findRestic(context, archOf(host))
  return planWhenIdle(context, cluster, () =>
    storeAndPlanRequest(context, cluster, {
      kind: 'restore-volumes',
      params: { storage: storageFolderOf(cluster.spec), restic, volumes },
      by,
      findings: [...findings, ...checkUnfinishedRun(context, cluster)],
    }),
  )
}

export const planVolumeRestore = async (restore: Restore, by: string): Promise<StoredPlan> => {
  const { context, cluster } = restore
  assertNotRecovering(context, cluster)
  const chosen = await chooseBackups(restore)
  const groups = await placeVolumes(restore, chosen)
  const volumes = chosen.map((one) => itemOf(restore, one, chooseHost(restore, one, groups)))
  const findings = [...chosen.flatMap((one) => findingsOf(restore, one)), ...groups.flatMap(findStrandedPods)]
  return planVolumeRequest(context, cluster, { volumes, findings, by })
}
