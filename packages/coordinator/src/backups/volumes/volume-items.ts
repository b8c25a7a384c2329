// Builds the entries of a request that gives claims new volumes.
import { randomUUID } from 'node:crypto'
import type { ClusterSpec, RequestParams } from '@drover/protocol'
import type { ClaimTemplate } from '@drover/protocol/volumes'
import type { LostVolume } from '../../core/volumes/placement.ts'
import { approvedFoldersOf, claimRuleOf, parentFolderOf, storageFolderOf } from '../../core/volumes/policy.ts'
import type { Context } from '../../fleet/context.ts'
import { nodeNameOfHost } from '../../fleet/state/host-name.ts'
import { archOf, memberHostsOf, serverIdsIn } from '../../fleet/state/queries.ts'
import { findRestic } from '../../hosts/releases/restic-artifact.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { podCommandOf } from './claim-source.ts'
import type { VolumeBackup } from './volume-state.ts'
import type { VolumeStatus } from './volume-status.ts'

export type VolumeParams = RequestParams<'restore-volumes'>
export type Item = VolumeParams['volumes'][number]

/** A claim, and the backup that fills its new volume. Without one, the volume starts empty. */
export type VolumeSource = Pick<VolumeStatus, 'name' | 'claim'> & {
  readonly backup: VolumeBackup | undefined
}

/**
 * Returns the entry of `volumeBackups.folders` that held the volume, if any. The volume is restored to that
 * folder, which may be on a different disk than k3s's data.
 */
export const approvedStorageOf = (spec: ClusterSpec, path = ''): string | undefined =>
  approvedFoldersOf(spec).find((folder) => folder === parentFolderOf(spec, path))

const pathOf = ({ backup, claim }: VolumeSource): string | undefined =>
  backup === undefined ? claim?.volume?.local?.path : backup.path

export const asLostVolume = (spec: ClusterSpec, source: VolumeSource): LostVolume => ({
  name: source.name,
  bytes: source.backup?.bytes ?? 0,
  storage: approvedStorageOf(spec, pathOf(source)) ?? storageFolderOf(spec),
  origin: source.claim?.volume?.local?.node ?? source.backup?.host ?? '',
})

/** Whether a claim has a CSI or NFS volume. Without a volume, its backup says so. */
export const hasMountedVolume = ({ claim, backup }: VolumeSource): boolean =>
  claim?.volume ? claim.volume.mount !== undefined : backup?.isMounted === true

/** The current claim is preferred to the backed-up claim, because its labels or size may have changed since. */
export const templateOf = ({ claim, backup }: VolumeSource): ClaimTemplate | undefined =>
  claim === undefined || claim.volume?.local === null ? (backup?.claim ?? claim?.template) : claim.template

/** Returns the entry that replaces a claim's volume, or creates the claim again. */
export const itemInPlace = (
  { spec, resolved }: ClusterRow,
  source: VolumeSource & { readonly template: ClaimTemplate },
  host: HostRow,
): Item => {
  const { backup, template } = source
  const storage = approvedStorageOf(spec, pathOf(source))
  const load = backup?.load ?? null
  return {
    ...(storage === undefined ? {} : { storage }),
    claim: template,
    ...(backup && { snapshot: backup.snapshot }),
    volume: `pvc-${randomUUID()}`,
    host: host.id,
    node: nodeNameOfHost(resolved, host),
    replaces: true,
    ...(backup?.manifest && source.claim === undefined && { manifest: backup.manifest.json }),
    load: load && (podCommandOf(claimRuleOf(spec, template), 'restore') ?? load),
  }
}

/** Adds what the steps for these volumes need. It may download restic. */
export const volumeParamsFor = async (
  context: Context,
  cluster: ClusterRow,
  volumes: readonly Item[],
): Promise<VolumeParams> => {
  const { roles } = cluster.resolved
  const runners = [
    ...volumes.flatMap(({ host, from, snapshot }) =>
      (from ?? snapshot) === undefined ? [] : [host, from?.host],
    ),
    ...(volumes.some(({ load }) => load !== null) ? serverIdsIn(roles) : []),
  ]
  const restic: Record<string, string> = {}
  for (const host of memberHostsOf(context.state, roles).filter(({ id }) => runners.includes(id)))
    restic[archOf(host)] ??= await findRestic(context, archOf(host))
  return {
    storage: storageFolderOf(cluster.spec),
    restic,
    volumes: [...volumes],
    isolatesLoads: true,
    ...(volumes.length > 0 && { endsWithSnapshot: true }),
  }
}
