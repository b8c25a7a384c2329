import { type ClusterResponse, DroverError, type HostId } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { describeControlPlaneImpact, type HostWhatIf, type WhatIf } from '@drover/protocol/summary'
import { findLocalHosts } from '../../backups/host-copies/update-placement.ts'
import { LOSS_CLAIMS_MAX_AGE_MS, readClaims } from '../../backups/volumes/read-claims.ts'
import { describeWhatIf } from '../../core/health/describe-what-if.ts'
import { workloadsOn } from '../../core/health/outage.ts'
import { costOfLoss, type Loss, type LossInput, OTHER_STORAGE } from '../../core/loss/cost-of-loss.ts'
import type { Context } from '../../fleet/context.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import { indexBackups } from '../../backups/catalog/backup-index.ts'
import { createLossInputReader, type LossSource, machineOf } from '../../backups/loss/loss-input.ts'
import { readRecipients } from '../../store/backups/recovery-keys.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readMachineIdHash } from '../../system/machine-id.ts'
import { cachedClusterView } from '../status/cached-clusters.ts'
import { pendingPlansOf } from '../../fleet/state/pending-plans.ts'
import { knownCoordinatorsOf } from '../../fleet/leadership/coordinators.ts'
import { inspectTwoServers } from '../../hosts/queries/inspect-cluster.ts'

type Member = ClusterResponse['members'][number]

/** The maximum number of names per line when all hosts are shown. */
const MAX_NAMES = 10

const countOmitted = (report: InspectionReport<'host-loss'> | null): number =>
  report === null ? 0 : report.omitted.workloads + report.omitted.volumes

const nodeOf = ({ host, nodeName = host }: Member): string => nodeName

type ReportedVolume = InspectionReport<'host-loss'>['volumes'][number]

/** A server also knows data that no claim places on a host: Longhorn's last replicas, and retained volumes. */
const withReportedVolumes = (
  input: LossInput,
  reported: readonly ReportedVolume[],
  machine: string,
): LossInput => {
  const placed = new Set(input.volumes.filter((one) => one.machine !== OTHER_STORAGE).map(({ name }) => name))
  const added = reported
    .filter(({ name }) => !placed.has(name))
    .map(({ name }) => ({ name, machine, history: [], claimUid: null }))
  return { ...input, volumes: [...input.volumes, ...added] }
}

const volumeViewsOf = (reported: readonly ReportedVolume[], { volumes }: Loss): HostWhatIf['volumes'] =>
  reported
    .map(({ name, kind }) => {
      const { backupAt = null, restoresTo = null } = volumes.find((one) => one.name === name) ?? {}
      return { name, kind, backupAt, backupOnlyHere: backupAt !== restoresTo }
    })
    .toSorted((a, b) => (a.backupAt ?? 0) - (b.backupAt ?? 0))

const readLossSource = async (context: Context): Promise<LossSource> => {
  const { state, db } = context
  const localHosts = findLocalHosts(context, await readMachineIdHash())
  const recipients = await readRecipients(db)
  const now = context.now()
  return { state, now, localHosts, recipients, index: indexBackups(state, now) }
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
  const [{ report, error }] = await Promise.all([
    inspectTwoServers(context, cluster, { topic: 'host-loss', params: { nodes, together: false } }),
    readClaims(context, cluster, context.now() - LOSS_CLAIMS_MAX_AGE_MS),
  ])
  const { workloads = [], volumes = [] } = report ?? {}
  const source = await readLossSource(context)
  const input = createLossInputReader(source)(cluster)
  const hasStandby = [...knownCoordinatorsOf(state).values()].some((one) => one.state === 'standby')
  const coordinator = hasStandby ? 'fails-over' : 'stops'
  const effectsOf = (member: Member): Parameters<typeof describeWhatIf>[0] => {
    const id = hostByName(state, member.host)?.id ?? ('' as HostId)
    const machine = machineOf(source, id)
    const reported = volumes.filter(({ node }) => node === nodeOf(member))
    const loss = costOfLoss(withReportedVolumes(input, reported, machine), (one) => one === machine)
    return {
      host: member.host,
      role: member.role,
      controlPlane: describeControlPlaneImpact(view, member),
      coordinator: source.localHosts.has(id) ? coordinator : null,
      workloads: workloadsOn(workloads, nodeOf(member)),
      volumes: volumeViewsOf(reported, loss),
      loss,
    }
  }
  const omitted = countOmitted(report)
  const options = { error, omitted, now: context.now(), maxNames: only === undefined ? MAX_NAMES : Infinity }
  const hosts = members
    .map(effectsOf)
    .map((effects) => ({ ...effects, lines: describeWhatIf(effects, options) }))
  return { cluster: view.name, error, hosts, omitted }
}
