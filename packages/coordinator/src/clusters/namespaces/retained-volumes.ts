// A deleted claim's retained volume has everything that was written after its last backup, unless it is damaged.
import { formatSize } from '@drover/protocol/summary'
import { claimNameOf, type NamespaceReport, type RetainedVolume } from '@drover/protocol/volumes'
import { chooseDefaultBackups } from '../../backups/volumes/choose-backups.ts'
import { folderAt } from '../../backups/volumes/claim-source.ts'
import type { VolumeBackup } from '../../backups/volumes/volume-state.ts'
import { hasLostMostOf } from '../../core/volumes/shrinking.ts'
import { hostOfNode } from '../../fleet/state/host-name.ts'
import { inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { NamespaceJob } from './read-namespace.ts'

/** Without an obstacle, the claim gets the volume back. */
export type RetainedVerdict = {
  readonly name: string
  /** As NAMESPACE/NAME. */
  readonly claim: string
  readonly volume: string
  readonly obstacle: string | null
}

export const judgeRetainedVolumes = async (
  job: NamespaceJob,
  { claims }: NamespaceReport,
): Promise<readonly RetainedVerdict[]> => {
  const backups = chooseDefaultBackups(job.context, job.cluster)
  const verdicts: RetainedVerdict[] = []
  for (const { name, live, retainedVolume } of claims) {
    if (retainedVolume === null) continue
    const claim = claimNameOf({ namespace: job.namespace, name })
    const obstacle =
      live === 'missing'
        ? await findObstacle(job, retainedVolume, backups.get(claim))
        : 'a new claim of that name exists. To use the volume, delete that claim with its workload, and restore again'
    verdicts.push({ name, claim, volume: retainedVolume.name, obstacle })
  }
  return verdicts
}

const findObstacle = async (
  { context, cluster }: NamespaceJob,
  { name, createdAt, folder }: RetainedVolume,
  backup: VolumeBackup | undefined,
): Promise<string | null> => {
  if (backup !== undefined && backup.volume !== name && backup.at > createdAt)
    return `the backup is of its later volume ${backup.volume}`
  // A CSI or NFS volume can't be seen until a pod mounts it, and its storage promises to retain it.
  if (folder === null) return null
  const host =
    folder.node === null
      ? backup && context.state.hosts.get(backup.host)
      : hostOfNode(context.state, cluster, folder.node)
  if (host === undefined) return folder.node === null ? null : 'its host has left the cluster'
  if (backup === undefined) {
    // Whatever the folder may have is better than nothing.
    const { report } = await inspectServer(context, host, {
      topic: 'volume-folders',
      params: { paths: [folder.path] },
    })
    return report?.missing.length === 1 ? 'its folder is gone' : null
  }
  const params = { ...folderAt(cluster.spec, folder.path), ...(backup.omit && { omit: backup.omit }) }
  const { report, error } = await inspectServer(context, host, { topic: 'volume-size', params })
  if (report === null) return `it can't be examined: ${error}`
  const isDamaged = backup.mode === 'dump' ? report.bytes === 0 : hasLostMostOf(report.bytes, backup.bytes)
  return isDamaged
    ? `it has only ${formatSize(report.bytes)}, and the backup ${formatSize(backup.bytes)}`
    : null
}
