// Says in a plan what becomes of the claims of add-ons, and refuses one that would delete a claim unnamed.
import { createMessage } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import { readClaims } from '../../backups/volumes/read-claims.ts'
import type { VolumeJob } from '../../backups/volumes/run-step.ts'
import { volumesOf } from '../../backups/volumes/volume-state.ts'
import {
  changingChartsOf,
  deletesObject,
  shrinkingManifestsOf,
} from '../../core/planner/addons/deleted-objects.ts'
import { finding } from '../../core/planner/finding.ts'
import { ownFactsIn } from '../../fleet/state/own-facts.ts'
import { inspectAnyServer, inspectingServersOf, serversOf } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { DataReview } from './plan-evacuation.ts'

type HeldClaims = InspectionReport<'claim-holders'>['claims']

const NO_LOSS: DataReview = { findings: [], lost: [] }

/** `job` has the cluster as the plan would leave it, and `before` as it is. */
export const planAddonClaims = async (job: VolumeJob, before: ClusterRow): Promise<DataReview> => {
  const { context, cluster } = job
  const shrinking = shrinkingManifestsOf(before, cluster, ownFactsIn(context.state))
  // Longhorn's chart counts as a holder of all its volumes, but renders none of them.
  const changing = changingChartsOf(before, cluster, ownFactsIn(context.state)).filter(
    (name) => name !== 'longhorn',
  )
  const files = [...new Set([...shrinking, ...changing])]
  if (files.length === 0 || hasNeverRun(job, before)) return NO_LOSS
  const query = { topic: 'claim-holders', params: { files } } as const
  const { report, error } = await inspectAnyServer(context, inspectingServersOf(context, before), query)
  // The run itself finds and keeps the claims of a changing chart, so those needn't be known now.
  if (report === null) return shrinking.length === 0 ? NO_LOSS : reviewUnknown(job, before, shrinking, error)
  const deleted = reviewDeletions(job, before, report.claims)
  const others = report.claims.filter(({ claim }) => !deleted.lost.includes(claim))
  const changed = reviewChartChanges(job, changing, others)
  return { findings: [...deleted.findings, ...changed.findings], lost: [...deleted.lost, ...changed.lost] }
}

/** A server that hasn't reported may have run. */
const hasNeverRun = ({ context }: VolumeJob, before: ClusterRow): boolean =>
  serversOf(context, before).every(({ facts }) => facts !== null && facts.value.facts.k3s?.wasActive !== true)

const isDiscarded = ({ cluster }: VolumeJob, claim: string): boolean =>
  cluster.resolved.discardedClaims?.includes(claim) === true

const reviewDeletions = (job: VolumeJob, before: ClusterRow, claims: HeldClaims): DataReview => {
  const change = { approved: before.spec, spec: job.cluster.spec }
  const lost = claims.flatMap(({ claim, holders }) => {
    const holder = holders.find((one) => deletesObject(change, one))
    return holder === undefined ? [] : [{ claim, holder }]
  })
  const unnamed = lost.filter(({ claim }) => !isDiscarded(job, claim))
  const names = unnamed.map(({ claim }) => claim).join(',')
  const findings = [...Map.groupBy(unnamed, ({ holder }) => holder.file)].map(([name, own]) => {
    const objects = [...new Set(own.map(({ holder }) => `${holder.kind} ${holder.name}`))].join(', ')
    const args = { name, objects, claims: own.map(({ claim }) => claim).join(', '), names }
    return finding('fatal', createMessage('finding.addon-claims', args))
  })
  return { findings, lost: lost.map(({ claim }) => claim) }
}

const reviewChartChanges = (job: VolumeJob, changing: readonly string[], claims: HeldClaims): DataReview => {
  const rendered = claims.flatMap(({ claim, holders }) => {
    const chart = holders.find(({ kind, file }) => kind === 'HelmChart' && changing.includes(file))
    return chart === undefined ? [] : [{ claim, file: chart.file }]
  })
  const kept = rendered.filter(({ claim }) => !isDiscarded(job, claim))
  return {
    findings: [...Map.groupBy(kept, ({ file }) => file)].map(([name, own]) => {
      const args = { name, claims: own.map(({ claim }) => claim).join(',') }
      return finding('note', createMessage('finding.addon-claims.kept', args))
    }),
    lost: rendered.map(({ claim }) => claim).filter((claim) => isDiscarded(job, claim)),
  }
}

/** Without their holders, any claim may be lost. If the claims are unknown too, nobody can name the loss. */
const reviewUnknown = async (
  job: VolumeJob,
  before: ClusterRow,
  files: readonly string[],
  why: string,
): Promise<DataReview> => {
  await readClaims(job.context, before)
  const { read, claims } = volumesOf(job.context.state, before)
  const args = { names: files.join(', '), why }
  if (read?.error !== null)
    return { findings: [finding('fatal', createMessage('finding.addon-claims.unread', args))], lost: [] }
  const lost = [...(claims?.keys() ?? [])]
  const refusal = createMessage('finding.addon-claims.unknown', { ...args, claims: lost.join(',') })
  return { findings: lost.every((claim) => isDiscarded(job, claim)) ? [] : [finding('fatal', refusal)], lost }
}
