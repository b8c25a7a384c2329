// One plan restores a namespace's objects from a snapshot, and its claims' data from their backups.
import { createMessage, DroverError, type Finding, formatNameList } from '@drover/protocol'
import { claimNameOf, isCreatedOutcome, type NamespaceReport } from '@drover/protocol/volumes'
import { backupBeforeRecreation } from '../../backups/volumes/choose-backups.ts'
import { isRecoveringVolumes } from '../../backups/volumes/volume-copies.ts'
import type { VolumeStatus } from '../../backups/volumes/volume-status.ts'
import { namesOf } from '../../core/planner/cluster-state/names.ts'
import { finding } from '../../core/planner/finding.ts'
import type { StoredPlan } from '../plans/create-plan.ts'
import { chooseVolumeItems } from '../volumes/plan-restore.ts'
import { findLostWithoutBackup } from '../volumes/restore-findings.ts'
import { selectVolumes } from '../volumes/select-volumes.ts'
import { planVolumeRequest, stillFetchingError } from '../volumes/volume-request.ts'
import { describeObjects } from './describe-objects.ts'
import { type NamespaceJob, type NamespaceReading, readNamespace } from './read-namespace.ts'
import { judgeRetainedVolumes, type RetainedVerdict } from './retained-volumes.ts'

export const planNamespaceRestore = async (job: NamespaceJob): Promise<StoredPlan> => {
  const { context, cluster, namespace, id, by, start = [] } = job
  const reading = await readNamespace(job)
  const { snapshot, host, report } = reading
  requireStarted(job, report)
  if (isRecoveringVolumes(context.state, cluster, context.now())) throw stillFetchingError()

  const all = await selectVolumes(context, cluster, { namespace })
  const verdicts = await judgeRetainedVolumes(job, report)
  const retained = verdicts.flatMap(({ claim, volume, obstacle }) =>
    obstacle === null ? { claim, volume } : [],
  )
  const others = all.filter(({ name }) => !retained.some(({ claim }) => claim === name))
  const restored = others.filter((status) => needsData(job, reading, status))
  const claimsGettingWorkloads = report.claims
    .filter(({ getsWorkload }) => getsWorkload)
    .map(({ name }) => claimNameOf({ namespace, name }))
  const { volumes, findings } =
    restored.length === 0
      ? { volumes: [], findings: [] }
      : await chooseVolumeItems({ context, cluster, claims: [...namesOf(restored)], claimsGettingWorkloads })

  const emptied = verdicts
    .filter(({ claim, obstacle }) => obstacle !== null && !namesOf(restored).includes(claim))
    .map(({ name }) => name)
  const hasWork = volumes.length > 0 || report.groups.some(({ outcome }) => isCreatedOutcome(outcome))
  const outside = report.groups
    .filter(({ outcome }) => outcome === 'outside')
    .flatMap(({ kind, names }) => names.map((name) => `${kind} ${name}`))
  // The plan of a job that was ended would take the place of its successor's.
  job.signal.throwIfAborted()
  return planVolumeRequest(context, cluster, {
    volumes,
    ...(hasWork && {
      objects: { namespace, id, host: host.id, snapshot: snapshot.name, outside, start, retained, emptied },
    }),
    findings: [
      ...describeObjects(job, reading),
      ...describeClaims(job, report, { others, restored, verdicts }),
      ...findings,
      ...findLostWithoutBackup(cluster, all),
    ],
    by,
  })
}

/** A plan must not say that it runs a task which was mistyped, exists already or can't be created. */
const requireStarted = ({ namespace, start = [] }: NamespaceJob, { started = [] }: NamespaceReport): void => {
  const unknown = start.filter((task) => !started.includes(task))
  if (unknown.length > 0)
    throw new DroverError(
      'request.invalid',
      `${formatNameList(unknown)} isn't among the one-time tasks that ${namespace} lacks. Without --start, the plan names them`,
    )
}

/**
 * A claim that exists keeps its data, unless that is lost or the claim was created again since the snapshot.
 * A deleted claim that the snapshot lacks comes back only if it was still in use afterwards.
 */
const needsData = (
  job: NamespaceJob,
  { snapshot, report }: NamespaceReading,
  status: VolumeStatus,
): boolean => {
  const {
    name,
    claim,
    loss,
    backups: [newest],
  } = status
  if (newest === undefined) return false
  const saved = report.claims.find((one) => claimNameOf({ ...job, ...one }) === name)
  if (claim === undefined) return saved !== undefined || newest.at > snapshot.at
  const hasEarlierData = backupBeforeRecreation(status, job.context.now()) !== undefined
  return loss !== null || (saved?.live === 'other' && hasEarlierData)
}

const describeClaims = (
  { cluster, namespace }: NamespaceJob,
  { claims }: NamespaceReport,
  sources: Readonly<Record<'others' | 'restored', readonly VolumeStatus[]>> & {
    readonly verdicts: readonly RetainedVerdict[]
  },
): readonly Finding[] => {
  const { others, restored, verdicts } = sources
  const findings: Finding[] = []
  for (const { name, live } of claims) {
    const claim = claimNameOf({ namespace, name })
    const isRestored = namesOf(restored).includes(claim)
    const { volume, obstacle: reason } = verdicts.find((one) => one.claim === claim) ?? {}
    if (volume !== undefined && reason === null)
      findings.push(finding('note', createMessage('finding.namespace-volume-reused', { claim, volume })))
    else if (volume !== undefined && reason && isRestored)
      findings.push(
        finding('asks', createMessage('finding.namespace-volume-passed-over', { claim, volume, reason })),
      )
    else if (live === 'missing' && !isRestored)
      findings.push(finding('asks', createMessage('finding.namespace-claim-empty', { claim })))
  }
  for (const { name, claim, loss } of restored)
    if (claim !== undefined && loss === null)
      findings.push(finding('asks', createMessage('finding.namespace-claim-replaced', { claim: name })))
  const left = namesOf(others.filter((one) => one.backups.length > 0 && !restored.includes(one)))
  const args = { cluster: cluster.name, claims: formatNameList(left), names: left.join(' ') }
  if (left.length > 0) findings.push(finding('note', createMessage('finding.namespace-claim-left', args)))
  return findings
}
