// What a restore needs to know about a claim besides its data.
import type { InspectionParams, InspectionReport, OtherFiles } from '@drover/protocol/inspections'
import type { ClaimRef } from '@drover/protocol/volumes'
import { isHostOnline } from '../../fleet/state/queries.ts'
import { type InspectDeps, inspectingServersOf, inspectServer } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { VolumeBackup } from './volume-state.ts'

export const readClaimManifest = async (
  context: InspectDeps,
  cluster: ClusterRow,
  claim: ClaimRef,
): Promise<VolumeBackup['manifest']> => {
  const [server] = inspectingServersOf(context, cluster)
  if (server === undefined) return undefined
  const params = { claim }
  return (await inspectServer(context, server, { topic: 'claim-manifest', params })).report ?? undefined
}

export const readOtherFiles = async (
  context: InspectDeps,
  host: HostRow,
  params: InspectionParams<'other-files'>,
): Promise<OtherFiles | undefined> =>
  isHostOnline(context.state, host)
    ? ((await inspectServer(context, host, { topic: 'other-files', params })).report ?? undefined)
    : undefined

export const readUnreadyWorkloads = async (
  context: InspectDeps,
  cluster: ClusterRow,
): Promise<InspectionReport<'unready-workloads'> | undefined> => {
  const [server] = inspectingServersOf(context, cluster)
  if (server === undefined) return undefined
  const params = { explains: true } as const
  return (await inspectServer(context, server, { topic: 'unready-workloads', params })).report ?? undefined
}
