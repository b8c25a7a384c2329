// One plan restores a namespace's objects from a snapshot, and its claims' data from their backups.
import { createMessage, type Finding, formatNameList } from '@drover/protocol'
import {
  claimNameOf,
  isCreatedOutcome,
  type NamespaceReport,
  OBJECT_OUTCOMES,
  type ObjectOutcome,
} from '@drover/protocol/volumes'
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
import { type NamespaceJob, type NamespaceReading, readNamespace } from './read-namespace.ts'
import { ageWhenShown } from '../../core/planner/ages.ts'

const FINDINGS = {
  created: { level: 'note', code: 'finding.namespace-created' },
  'new-address': { level: 'asks', code: 'finding.namespace-new-address' },
  'new-token': { level: 'asks', code: 'finding.namespace-new-token' },
  exists: { level: 'note', code: 'finding.namespace-exists' },
  differs: { level: 'asks', code: 'finding.namespace-differs' },
  'other-release': { level: 'note', code: 'finding.namespace-other-release' },
  owned: { level: 'note', code: 'finding.namespace-owned' },
  finished: { level: 'note', code: 'finding.namespace-finished' },
  'no-api': { level: 'asks', code: 'finding.namespace-no-api' },
  unreadable: { level: 'asks', code: 'finding.namespace-unreadable' },
} as const
/** Nobody looks for these by name. */
const COUNTED: readonly ObjectOutcome[] = ['owned', 'finished', 'other-release']
const FREE_VOLUME_PATCH = '{"spec":{"claimRef":{"uid":null,"resourceVersion":null}}}'

const describeGroup = ({ outcome, kind, count, names }: NamespaceReport['groups'][number]): string => {
  if (count === 0) return kind
  if (COUNTED.includes(outcome) && kind !== 'Secret') return `${kind} (${String(count)})`
  const more = count > names.length ? ` and ${String(count - names.length)} more` : ''
  return `${kind} ${names.join(', ')}${more}`
}

const describeObjects = (job: NamespaceJob, reading: NamespaceReading): readonly Finding[] => {
  const { snapshot, report, recreatedAt } = reading
  const args = { cluster: job.cluster.name, namespace: job.namespace, snapshot: snapshot.name }
  return [
    finding('note', createMessage('finding.namespace-snapshot', { ...args, age: ageWhenShown(snapshot.at) })),
    ...(recreatedAt === undefined
      ? []
      : [
          finding(
            'asks',
            createMessage('finding.namespace-recreated', { ...args, since: ageWhenShown(recreatedAt) }),
          ),
        ]),
    ...OBJECT_OUTCOMES.flatMap((outcome) => {
      const objects = report.groups
        .filter((group) => group.outcome === outcome)
        .map(describeGroup)
        .join('; ')
      const { level, code } = FINDINGS[outcome]
      return objects === '' ? [] : finding(level, createMessage(code, { ...args, objects }))
    }),
  ]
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

const describeMissingClaim = (
  claim: string,
  volume: string | null,
  isRestored: boolean,
): readonly Finding[] => {
  if (volume === null)
    return isRestored ? [] : [finding('asks', createMessage('finding.namespace-claim-empty', { claim }))]
  const code = isRestored ? 'finding.namespace-volume-retained' : 'finding.namespace-claim-retained'
  return [finding('asks', createMessage(code, { claim, volume, patch: FREE_VOLUME_PATCH }))]
}

const describeClaims = (
  { cluster, namespace }: NamespaceJob,
  { claims }: NamespaceReport,
  { all, restored }: Readonly<Record<'all' | 'restored', readonly VolumeStatus[]>>,
): readonly Finding[] => {
  const missing = claims
    .filter(({ live }) => live === 'missing')
    .flatMap(({ name, retainedVolume }) => {
      const claim = claimNameOf({ namespace, name })
      return describeMissingClaim(claim, retainedVolume, namesOf(restored).includes(claim))
    })
  const replaced = restored
    .filter(({ claim, loss }) => claim !== undefined && loss === null)
    .map(({ name: claim }) => finding('asks', createMessage('finding.namespace-claim-replaced', { claim })))
  const left = namesOf(all.filter((one) => one.backups.length > 0 && !restored.includes(one)))
  const args = { cluster: cluster.name, claims: formatNameList(left), names: left.join(' ') }
  const notes =
    left.length === 0 ? [] : [finding('note', createMessage('finding.namespace-claim-left', args))]
  return [...missing, ...replaced, ...notes]
}

export const planNamespaceRestore = async (job: NamespaceJob): Promise<StoredPlan> => {
  const { context, cluster, namespace, id, by } = job
  const reading = await readNamespace(job)
  const { snapshot, host, report } = reading
  if (isRecoveringVolumes(context.state, cluster, context.now())) throw stillFetchingError()
  const all = await selectVolumes(context, cluster, { namespace })
  const restored = all.filter((status) => needsData(job, reading, status))
  const claimsGettingWorkloads = report.claims
    .filter(({ getsWorkload }) => getsWorkload)
    .map(({ name }) => claimNameOf({ namespace, name }))
  const { volumes, findings } =
    restored.length === 0
      ? { volumes: [], findings: [] }
      : await chooseVolumeItems({ context, cluster, claims: [...namesOf(restored)], claimsGettingWorkloads })
  const hasWork = volumes.length > 0 || report.groups.some(({ outcome }) => isCreatedOutcome(outcome))
  // The plan of a job that was ended would take the place of its successor's.
  job.signal.throwIfAborted()
  return planVolumeRequest(context, cluster, {
    volumes,
    ...(hasWork && { objects: { namespace, id, host: host.id, snapshot: snapshot.name } }),
    findings: [
      ...describeObjects(job, reading),
      ...describeClaims(job, report, { all, restored }),
      ...findings,
      ...findLostWithoutBackup(cluster, all),
    ],
    by,
  })
}
