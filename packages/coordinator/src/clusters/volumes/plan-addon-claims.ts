// Refuses a plan that would delete a claim with an add-on's objects, unless the claim is named.
import { createMessage } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import type { VolumeJob } from '../../backups/volumes/run-step.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import { deletesObject, shrinkingManifestsOf } from '../../core/planner/addons/deleted-objects.ts'
import { finding } from '../../core/planner/finding.ts'
import { ownFactsIn } from '../../fleet/state/own-facts.ts'
import {
  inspectAnyServer,
  inspectingServersOf,
  lacksInspections,
  serversOf,
} from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { DataReview } from './plan-evacuation.ts'

const NO_LOSS: DataReview = { findings: [], lost: [] }

const hasEverRun = ({ context }: VolumeJob, before: ClusterRow): boolean =>
  serversOf(context, before).some(({ facts }) => facts?.value.facts.k3s?.wasActive === true)

const mayHaveClaims = async ({ context }: VolumeJob, before: ClusterRow): Promise<boolean> => {
  await readClaims(context, before)
  const { read, claims } = volumesOf(context.state, before)
  return read?.error !== null || claims?.size !== 0
}

const reviewClaims = (
  { cluster }: VolumeJob,
  before: ClusterRow,
  { claims }: InspectionReport<'claim-holders'>,
): DataReview => {
  const change = { approved: before.spec, spec: cluster.spec }
  const lost = claims.flatMap(({ claim, holders }) => {
    const holder = holders.find((one) => deletesObject(change, one))
    return holder === undefined ? [] : [{ claim, holder }]
  })
  const unnamed = lost.filter(({ claim }) => cluster.resolved.discardedClaims?.includes(claim) !== true)
  const names = unnamed.map(({ claim }) => claim).join(',')
  const findings = [...Map.groupBy(unnamed, ({ holder }) => holder.file)].map(([name, own]) => {
    const objects = [...new Set(own.map(({ holder }) => `${holder.kind} ${holder.name}`))].join(', ')
    const args = { name, objects, claims: own.map(({ claim }) => claim).join(', '), names }
    return finding('fatal', createMessage('finding.addon-claims', args))
  })
  return { findings, lost: lost.map(({ claim }) => claim) }
}

/** `job` has the cluster as the plan would leave it, and `before` as it is. */
export const planAddonClaims = async (job: VolumeJob, before: ClusterRow): Promise<DataReview> => {
  const { context, cluster } = job
  const files = [...shrinkingManifestsOf(before, cluster, ownFactsIn(context.state))]
  if (files.length === 0 || !hasEverRun(job, before) || lacksInspections(context, before)) return NO_LOSS
  const query = { topic: 'claim-holders', params: { files } } as const
  const { report, error } = await inspectAnyServer(context, inspectingServersOf(context, before), query)
  if (report !== null) return reviewClaims(job, before, report)
  if (!(await mayHaveClaims(job, before))) return NO_LOSS
  const message = createMessage('finding.addon-claims.unread', { names: files.join(', '), why: error })
  return { findings: [finding('fatal', message)], lost: [] }
}
