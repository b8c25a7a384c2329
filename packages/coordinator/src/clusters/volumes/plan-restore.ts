import { randomUUID } from 'node:crypto'
import { createMessage, DroverError, type Finding, formatNameList } from '@drover/protocol'
import { claimNameOf } from '@drover/protocol/volumes'
import { podCommandOf } from '../../backups/volumes/back-up-claim.ts'
import { claimRuleOf } from '../../core/volumes/policy.ts'
import { defaultBackupOf } from '../../core/volumes/shrinking.ts'
import { finding } from '../../core/planner/finding.ts'
import { isDeclaredOff } from '../../fleet/state/declared-off.ts'
import { isHostOnline, memberHostsOf } from '../../fleet/state/queries.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { type ClaimGroup, readClaimGroups, requireMember, volumeHostsOf } from './claim-groups.ts'
import { readClaimUses } from './claim-uses.ts'
import { planPartialRestore } from './plan-partial.ts'
import { checkRestore, type Restore, type VolumeToRestore } from './restore-findings.ts'
import { selectVolumes } from './select-volumes.ts'
import { approvedStorageOf, assertNotRecovering, type Item, planVolumeRequest } from './volume-request.ts'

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

const itemOf = (restore: Restore, chosen: VolumeToRestore, host: HostRow): Item => {
  const { cluster, as } = restore
  const { snapshot, load, manifest } = chosen.backup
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
    ...(as === undefined && manifest !== undefined && chosen.claim === undefined
      ? { manifest: manifest.json }
      : {}),
    ...(chosen.state === 'lost' ? { isLost: true } : {}),
    load: isLoaded ? (podCommandOf(claimRuleOf(cluster.spec, claim), 'restore') ?? load) : null,
  }
}

export const planVolumeRestore = async (restore: Restore, by: string): Promise<StoredPlan> => {
  const { context, cluster, partial } = restore
  assertNotRecovering(context, cluster)
  if (partial !== undefined) return planPartialRestore({ ...restore, partial }, by)
  const chosen = await chooseBackups(restore)
  const groups = await placeVolumes(restore, chosen)
  const placed = chosen.map((one) => {
    const target = chooseHost(restore, one, groups)
    return { ...one, target, item: itemOf(restore, one, target) }
  })
  const volumes = placed.map(({ item }) => item)
  const uses = await readClaimUses(
    context,
    cluster,
    volumes.filter(({ replaces }) => replaces),
  )
  const findings: Finding[] = []
  for (const one of placed) findings.push(...(await checkRestore(restore, one, uses.byClaim.get(one.name))))
  findings.push(...groups.flatMap(findStrandedPods), ...uses.findings)
  return planVolumeRequest(context, cluster, { volumes, findings, by })
}
