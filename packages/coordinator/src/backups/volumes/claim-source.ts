// Where a backup reads a claim's data.
import { type ClusterSpec, DroverError, type StepParams } from '@drover/protocol'
import type { InspectionParams } from '@drover/protocol/inspections'
import type { Claim, ClaimRef, PodCommand } from '@drover/protocol/volumes'
import { type ClaimRule, parentFolderOf, storageFolderOf } from '../../core/volumes/policy.ts'
import type { HostRow } from '../../store/hosts.ts'
import { inspectClaims } from './read-claims.ts'
import type { VolumeJob } from './run-step.ts'
import { hostWithFilesOf } from './volume-status.ts'

export type ClaimOnHost = { readonly claim: Claim; readonly host: HostRow }

export const podCommandOf = (rule: ClaimRule | undefined, field: 'dump' | 'restore'): PodCommand | null => {
  const command = rule?.[field]
  return command === undefined ? null : { command, container: rule?.container ?? null }
}

export const readClaim = async (
  { context, cluster }: VolumeJob,
  { namespace, name }: ClaimRef,
): Promise<Claim | undefined> =>
  (await inspectClaims(context, cluster, { after: '', only: { namespace, name } })).claims[0]

type Folder = Pick<InspectionParams<'other-files'>, 'storage' | 'path'>

export const folderOf = ({ cluster }: Pick<VolumeJob, 'cluster'>, { volume }: Claim): Folder =>
  folderAt(cluster.spec, volume?.local?.path ?? '')

export const folderAt = (spec: ClusterSpec, path: string): Folder => ({
  storage: parentFolderOf(spec, path) ?? storageFolderOf(spec),
  path,
})

export const filesOf = (job: VolumeJob, claim: Claim): StepParams<'volume.restore-file'>['volume'] => {
  const { name: volume = '', mount } = claim.volume ?? {}
  return mount?.pod
    ? { storage: storageFolderOf(job.cluster.spec), mount: { pod: mount.pod.uid, volume } }
    : folderOf(job, claim)
}

/** The pod that had a mounted claim at the last reading may have been replaced since. */
export const locate = async (job: VolumeJob, known: Claim): Promise<ClaimOnHost> => {
  const claim = known.volume?.mount === undefined ? known : await readClaim(job, known.template)
  const host = hostWithFilesOf(job.context.state, job.cluster, claim)
  if (claim === undefined || host === undefined)
    throw new DroverError('volume.workload', 'no running pod on a host of the cluster has it mounted')
  return { claim, host }
}
