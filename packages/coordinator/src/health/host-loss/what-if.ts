import { type ClusterResponse, DroverError } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { describeControlPlaneImpact, type HostWhatIf, type WhatIf } from '@drover/protocol/summary'
import { findLocalHosts } from '../../backups/host-copies/update-placement.ts'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import { describeWhatIf } from '../../core/health/describe-what-if.ts'
import { workloadsOn } from '../../core/health/outage.ts'
import { isCopyCurrent } from '../../core/volumes/copies.ts'
import type { Context } from '../../fleet/context.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import { copyLocationsOf } from '../../backups/volumes/volume-copies.ts'
import { isSaved, volumeStatusesOf } from '../../backups/volumes/volume-status.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readMachineIdHash } from '../../system/machine-id.ts'
import { cachedClusterView } from '../status/cached-clusters.ts'
import { pendingPlansOf } from '../../fleet/state/pending-plans.ts'
import { inspectHostLoss } from './inspect-host-loss.ts'
import { volumeStatesOf } from '../../backups/volumes/volume-state.ts'
import { knownCoordinatorsOf } from '../../fleet/leadership/coordinators.ts'

type Member = ClusterResponse['members'][number]

const CLAIMS_MAX_AGE_MS = 60_000
/** The maximum number of names per line when all hosts are shown. */
const MAX_NAMES = 10

const countOmitted = (report: InspectionReport<'host-loss'> | null): number =>
  report === null ? 0 : report.omitted.workloads + report.omitted.volumes

const nodeOf = ({ host, nodeName = host }: Member): string => nodeName

/** Returns when each claim was last backed up. The backup of an earlier claim with its name doesn't count. */
const readBackupTimes = async (
  context: Context,
  cluster: ClusterRow,
): Promise<ReadonlyMap<string, number>> => {
  if ((volumeStatesOf(context.state).get(cluster.uid)?.backups?.size ?? 0) === 0) return new Map()
  await readClaims(context, cluster, context.now() - CLAIMS_MAX_AGE_MS)
  return new Map(
    volumeStatusesOf(context.state, cluster, context.now()).flatMap(({ name, claim, backups }) =>
      backups[0] !== undefined && (claim === undefined || isSaved({ claim, backups }))
        ? [[name, backups[0].at]]
        : [],
    ),
  )
}

const hasCopyBeyond = ({ state }: Context, cluster: ClusterRow, local: ReadonlySet<string>): boolean => {
  const volumes = volumeStatesOf(state).get(cluster.uid)
  return (
    volumes !== undefined &&
    copyLocationsOf(state, cluster).some(
      ({ host, copy }) => !local.has(host ?? '') && isCopyCurrent(volumes, copy),
    )
  )
}

/**
 * For each member, or just the host `only`, reports what would stop if that host were lost, and which data
 * exists only there.
 */
export const simulateHostLoss = async (
  context: Context,
  cluster: ClusterRow,
  only: string | undefined,
): Promise<WhatIf> => {
  const { state } = context
  const pending = (await pendingPlansOf(context)).get(cluster.name) ?? null
  const view = cachedClusterView(state, cluster, { now: context.now(), pending })
  const members = view.members.filter(({ host }) => (only ?? host) === host)
  if (only !== undefined && members.length === 0)
    throw new DroverError('resource.unknown', `${cluster.name} has no host called ${only}`)
  const nodes = only === undefined ? null : members.map(nodeOf)
  const [{ report, error }, backupTimes] = await Promise.all([
    inspectHostLoss(context, cluster, { nodes, together: false }),
    readBackupTimes(context, cluster),
  ])
  const { workloads = [], volumes = [] } = report ?? {}
  const local: ReadonlySet<string> = findLocalHosts(context, await readMachineIdHash())
  const hasStandby = [...knownCoordinatorsOf(state).values()].some((one) => one.state === 'standby')
  const coordinator = hasStandby ? 'fails-over' : 'stops'
  const effectsOf = (member: Member): Omit<HostWhatIf, 'lines'> => {
    const isLocal = local.has(hostByName(state, member.host)?.id ?? '')
    const isOnlyCopy = isLocal && !hasCopyBeyond(context, cluster, local)
    return {
      host: member.host,
      role: member.role,
      controlPlane: describeControlPlaneImpact(view, member),
      coordinator: isLocal ? coordinator : null,
      workloads: workloadsOn(workloads, nodeOf(member)),
      volumes: volumes
        .filter(({ node }) => node === nodeOf(member))
        .map(({ name, kind }) => ({
          name,
          kind,
          backupAt: backupTimes.get(name) ?? null,
          backupOnlyHere: isOnlyCopy && backupTimes.has(name),
        }))
        .toSorted((a, b) => (a.backupAt ?? 0) - (b.backupAt ?? 0)),
    }
  }
  const omitted = countOmitted(report)
  const options = { error, omitted, now: context.now(), maxNames: only === undefined ? MAX_NAMES : Infinity }
  const hosts = members
    .map(effectsOf)
    .map((effects) => ({ ...effects, lines: describeWhatIf(effects, options) }))
  return { cluster: view.name, error, hosts, omitted }
}
