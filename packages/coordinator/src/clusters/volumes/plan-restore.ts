import { createMessage, DroverError, type Finding, formatNameList } from '@drover/protocol'
import { formatSize } from '@drover/protocol/summary'
import { claimNameOf } from '@drover/protocol/volumes'
import { type Placement, placementOf, placeVolumes } from '../../backups/recovery/place-volumes.ts'
import { asLostVolume, type Item, itemInPlace, templateOf } from '../../backups/volumes/volume-items.ts'
import { requireMember, volumeHostsOf } from '../../backups/volumes/claim-groups.ts'
import { totalBytesOf } from '../../core/volumes/placement.ts'
import { chooseDefaultBackups } from '../../backups/volumes/choose-backups.ts'
import { finding } from '../../core/planner/finding.ts'
import { isDeclaredOff } from '../../fleet/state/declared-off.ts'
import { isHostOnline } from '../../fleet/state/queries.ts'
import { hostWithFilesOf, type VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { type VolumeBackup, volumesOf } from '../../backups/volumes/volume-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { readClaimUses } from '../../backups/volumes/claim-uses.ts'
import { isRestoredAlready } from './earlier-restore.ts'
import { isProvisioned, itemInto } from './mounted-claims.ts'
import { planPartialRestore } from './plan-partial.ts'
import {
  checkRestore,
  findLostWithoutBackup,
  findSplitSets,
  type Restore,
  type VolumeToRestore,
} from './restore-findings.ts'
import { selectVolumes } from './select-volumes.ts'
import { planVolumeRequest, stillFetchingError } from './volume-request.ts'
import { isRecoveringVolumes } from '../../backups/volumes/volume-copies.ts'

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

/** A claim that still has its data is never emptied. */
const chooseEmptyStarts = (
  restore: Restore,
  selected: readonly VolumeStatus[],
): readonly VolumeToRestore[] => {
  const { cluster, claims, backup, as, into, lost } = restore
  if (claims === undefined || (backup ?? as ?? into ?? lost) !== undefined)
    throw new DroverError(
      'request.invalid',
      'an empty start needs the names of the claims, and takes no backup',
    )
  const intact = selected.find(({ loss }) => loss === null)
  if (intact === undefined) return selected.map((status) => ({ ...status, backup: undefined }))
  throw new DroverError(
    'resource.conflict',
    `the data of ${intact.name} isn't lost, so it doesn't get an empty volume: see drover get volumes ${cluster.name}`,
  )
}

/** Returns the backup with this ID, and for the other claims the backups that were made with it. */
const backupsOfSet = (
  selected: readonly VolumeStatus[],
  id: string,
): ReadonlyMap<string, VolumeBackup | undefined> => {
  const named = selected.flatMap(({ backups }) => backups).find(({ snapshot }) => snapshot.startsWith(id))
  const isOfSet = (one: VolumeBackup): boolean => one === named || (one.set?.id ?? '') === named?.set?.id
  return new Map(selected.map(({ name, backups }) => [name, backups.find(isOfSet)]))
}

const chooseBackups = async (
  restore: Restore,
  selected: readonly VolumeStatus[],
): Promise<readonly VolumeToRestore[]> => {
  const { context, cluster, claims, lost, backup: id = '' } = restore
  if ((restore.as ?? restore.into) !== undefined && claims?.length !== 1)
    throw new DroverError('request.invalid', 'a new name can be given for one claim only')
  const { unfetched } = volumesOf(context.state, cluster)
  const backups = id === '' ? chooseDefaultBackups(context, cluster) : backupsOfSet(selected, id)
  const chosen = selected
    .filter(({ state }) => lost === undefined || state === 'lost')
    .flatMap((status) => {
      const backup = backups.get(status.name)
      if (backup === undefined && claims !== undefined)
        throw notFoundError(`${status.name} has no backup ${id}`.trim(), cluster)
      if (unfetched.has(backup?.snapshot ?? '')) throw stillFetchingError()
      return backup === undefined ? [] : [{ ...status, backup }]
    })
  if (chosen.length === 0 && !(await isRestoredAlready(restore, selected)))
    throw nothingChosenError(restore, selected)
  return chosen
}

/** Returns the member that has a volume, or a connected one that had it, unless that is declared off. */
const homeOf = (
  { context: { state }, cluster }: Restore,
  { claim, host, backup }: VolumeToRestore,
): HostRow | undefined => {
  const connected = volumeHostsOf(state, cluster)
  const mounting = connected.find(({ id }) => id === hostWithFilesOf(state, cluster, claim)?.id)
  const home = host ?? mounting ?? connected.find(({ id }) => id === backup?.host)
  return isDeclaredOff(state, cluster, home) ? undefined : home
}

const placeHomeless = (
  restore: Restore,
  chosen: readonly VolumeToRestore[],
): Promise<readonly Placement[]> => {
  const { context, cluster, onto } = restore
  const homeless = chosen.filter(
    (one) => onto === undefined && !isProvisioned(restore, one) && homeOf(restore, one) === undefined,
  )
  const hosts = volumeHostsOf(context.state, cluster)
  const volumes = homeless.map((one) => asLostVolume(cluster.spec, one))
  return placeVolumes(context, cluster, { volumes, hosts, nodes: hosts })
}

const checkPlacement = ({ volumes, host, doPodsFit }: Placement): readonly Finding[] => {
  const claims = formatNameList(volumes.map(({ name }) => name))
  if (host === undefined)
    return [
      finding(
        'fatal',
        createMessage('finding.volume-no-room', { claims, size: formatSize(totalBytesOf(volumes)) }),
      ),
    ]
  return doPodsFit ? [] : [finding('asks', createMessage('finding.volume-pods-fit-nowhere', { claims }))]
}

const chooseHost = (restore: Restore, chosen: VolumeToRestore, placements: readonly Placement[]): HostRow => {
  const { cluster, onto } = restore
  const { state } = restore.context
  const found =
    onto === undefined
      ? (homeOf(restore, chosen) ??
        placementOf(placements, chosen.name)?.host ??
        volumeHostsOf(state, cluster)[0])
      : requireMember(state, cluster, onto)
  if (found !== undefined && isHostOnline(state, found)) return found
  throw new DroverError(
    'resource.conflict',
    `${found?.name ?? 'every host'} is unreachable: bring it back, or name another host with --onto`,
  )
}

const itemOf = (restore: Restore, chosen: VolumeToRestore, host: HostRow): Item => {
  const { context, cluster, as, into } = restore
  const isMounted = isProvisioned(restore, chosen)
  const template = isMounted && chosen.claim ? chosen.claim.template : templateOf(chosen)
  if (template === undefined) throw notFoundError(`${chosen.name} has no backup`, cluster)
  const item: Item = {
    ...itemInPlace(cluster, { ...chosen, template }, host),
    ...(isMounted && { mount: 'new' }),
  }
  if (into !== undefined) return itemInto({ ...restore, into }, item)
  if (as === undefined) return { ...item, ...(chosen.loss !== null && { isLost: true }) }
  const claim = { ...template, name: as, labels: {}, annotations: {} }
  if (volumesOf(context.state, cluster).claims?.has(claimNameOf(claim)) === true)
    throw new DroverError('resource.conflict', `the claim ${claimNameOf(claim)} exists: choose another name`)
  const { manifest: _manifest, ...rest } = item
  // Under a new name there is no pod that could load a dump, so the volume gets it as a file.
  return { ...rest, claim, replaces: false, load: null }
}

/** The claims of one pod are bound together, also if their backups weren't made together. */
const setNameOf = ({ set = [], backup }: VolumeToRestore): string | undefined =>
  backup?.set?.claims.toSorted()[0] ?? set[0]

/** A set that still has some of its data waits for the other claims, like any claim that isn't lost. */
const withSet = (item: Item, own: VolumeToRestore, chosen: readonly VolumeToRestore[]): Item => {
  const set = setNameOf(own)
  const members = chosen.filter((one) => setNameOf(one) === set)
  if (set === undefined || members.length < 2) return item
  const { isLost, ...rest } = item
  return { ...rest, set, ...(isLost && members.every(({ loss }) => loss !== null) && { isLost }) }
}

/** Chooses each claim's backup and host, and says what follows from them. */
export const chooseVolumeItems = async (restore: Restore) => {
  const { context, cluster } = restore
  const selected = await selectVolumes(context, cluster, restore)
  const chosen =
    restore.empty === true ? chooseEmptyStarts(restore, selected) : await chooseBackups(restore, selected)
  const placements = await placeHomeless(restore, chosen)
  const placed = chosen.map((one) => {
    const target = chooseHost(restore, one, placements)
    return { ...one, target, item: withSet(itemOf(restore, one, target), one, chosen) }
  })
  const volumes = placed.map(({ item }) => item)
  const uses = await readClaimUses(
    context,
    cluster,
    volumes.filter(({ replaces }) => replaces),
  )
  const findings = restore.empty === true ? [] : [...findLostWithoutBackup(cluster, selected)]
  for (const one of placed) findings.push(...(await checkRestore(restore, one, uses.byClaim.get(one.name))))
  findings.push(...findSplitSets(restore, placed), ...placements.flatMap(checkPlacement), ...uses.findings)
  return { volumes, findings }
}

export const planVolumeRestore = async (restore: Restore, by: string): Promise<StoredPlan> => {
  const { context, cluster, partial } = restore
  if (isRecoveringVolumes(context.state, cluster, context.now())) throw stillFetchingError()
  if (partial !== undefined) return planPartialRestore({ ...restore, partial }, by)
  return planVolumeRequest(context, cluster, { ...(await chooseVolumeItems(restore)), by })
}
