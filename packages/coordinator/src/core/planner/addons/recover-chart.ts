import {
  type Action,
  createMessage,
  type HostFacts,
  type Message,
  type PlannerInput,
  type RuleResult,
  type Wait,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { ruleResult } from '../actions/rule-results.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import type { Member } from '../cluster-state/members.ts'
import type { AddonManifest } from './index.ts'
import { waitForManifest } from './wait-manifest.ts'

type ManifestStatus = HostFacts['manifests'][string]
type Report = { readonly server: Member; readonly status: ManifestStatus }

/** A manifest, the reachable servers' reports on files of its name, and the run's wait for it. */
type FailingChart = {
  readonly input: PlannerInput
  readonly manifest: AddonManifest
  readonly reports: readonly Report[]
  readonly wait: Wait
  /** Undefined until the run has waited for the manifest. A retry or a new run starts over. */
  readonly since: number | undefined
}

/** How long a rollback may take, beyond the add-on's own time limit. */
const ROLLBACK_MS = 10 * 60_000
/** A change counts as the run's own if its manifest was written at most this long before the wait began. */
const RECENT_CHANGE_MS = 10 * 60_000

const subjectOf = (
  input: PlannerInput,
  servers: readonly Member[],
  manifest: AddonManifest,
): FailingChart => {
  const { name, addon } = manifest
  const wait = waitForManifest(input, servers, { name, addon, said: null, isLeaving: false })
  const reports = servers.flatMap((server) => {
    const status = server.own.manifests[name]
    return status === undefined || !isReachable(input, server) ? [] : [{ server, status }]
  })
  return { input, manifest, reports, wait, since: input.isIdle ? undefined : input.waiting[wait.key] }
}

/** Removes the full stop that ends some of Helm's errors, because Drover's messages continue after the cause. */
const causeOf = ({ said }: ManifestStatus): string => said?.replace(/\.$/, '') ?? "k3s hasn't applied it"

/** Stops the run at once with the given reason, by returning a wait whose time limit is 0. */
const stopRun = (wait: Wait, reason: Message): RuleResult => ruleResult([], [{ ...wait, reason, limit: 0 }])

const restart = (
  { input, manifest: { name } }: FailingChart,
  { server, status }: Report,
  job: string,
): Action => ({
  ...makeAction(
    ['chart.restart', server.id],
    { cluster: input.spec.cluster, name, job },
    createMessage('why.chart.restart', { why: status.said ?? '' }),
  ),
  authority: { kind: 'spec' },
})

const isRolledBack = ({ manifest }: FailingChart, { chart }: ManifestStatus): boolean =>
  chart?.rolledBack?.sha256 === manifest.sha256

const hasRollbackInFlight = ({ input, manifest }: FailingChart, { server }: Report): boolean =>
  input.open.some(
    (order) =>
      order.kind === 'chart.rollback' && order.host === server.id && order.params.name === manifest.name,
  )

const rollBack = (subject: FailingChart, why: string): RuleResult => {
  const { input, manifest, reports, wait } = subject
  const { name, sha256 } = manifest
  const actions = reports
    .filter(
      (report) =>
        report.status.sha256 === sha256 &&
        !isRolledBack(subject, report.status) &&
        !hasRollbackInFlight(subject, report),
    )
    .map(({ server }): Action => ({
      ...makeAction(
        ['chart.rollback', server.id],
        { cluster: input.spec.cluster, name, sha256, why },
        createMessage('why.chart.rollback', { why }),
      ),
      authority: { kind: 'follow-up', after: [{ kind: 'manifests.set' }] },
    }))
  const reason = createMessage('wait.chart.rolling-back', { name, why })
  return ruleResult(actions, [{ ...wait, reason, limit: wait.limit + ROLLBACK_MS }])
}

const rollbackSettingOf = ({ input, manifest }: FailingChart): boolean | undefined =>
  input.spec.addons?.find(({ name }) => name === manifest.addon)?.rollback

/** Longhorn can't be downgraded. */
const allowsRollback = (subject: FailingChart): boolean =>
  rollbackSettingOf(subject) ?? subject.manifest.addon !== 'longhorn'

/** An older version may damage data that the newer one has migrated, so only `rollback: true` risks that. */
const wouldRiskData = (subject: FailingChart): boolean =>
  rollbackSettingOf(subject) === undefined &&
  subject.reports.some(({ status }) => status.chart?.mayHaveMigrated === true)

/** Every server needs the working copy, because each applies its own file when k3s starts. */
const canRollBack = (subject: FailingChart, since: number): boolean =>
  allowsRollback(subject) &&
  subject.reports.every(({ status }) => (status.chart?.changedAt ?? -Infinity) >= since - RECENT_CHANGE_MS)

/**
 * Handles a chart that isn't ready, or returns null to keep waiting. If the chart failed before this run or
 * retry, its Helm job is restarted. If the chart fails during the run or exceeds its time limit, the change
 * is rolled back where possible.
 */
export const recoverChart = (
  input: PlannerInput,
  servers: readonly Member[],
  manifest: AddonManifest,
): RuleResult | null => {
  const subject = subjectOf(input, servers, manifest)
  const { wait, since } = subject
  const report = subject.reports.find(({ status }) => status.sha256 === manifest.sha256)
  if (report === undefined) return null
  const failed = report.status.chart?.failed
  if (failed !== undefined && (since === undefined || failed.isStale))
    return ruleResult([restart(subject, report, failed.job)], [])
  return since === undefined || (failed === undefined && input.now - since < wait.limit)
    ? null
    : giveUp(subject, report.status, since)
}

const giveUp = (subject: FailingChart, status: ManifestStatus, since: number): RuleResult | null => {
  const why = causeOf(status)
  const { input, manifest, wait } = subject
  if (allowsRollback(subject) && wouldRiskData(subject))
    return stopRun(
      wait,
      createMessage('wait.chart.has-data', { name: manifest.name, why, cluster: input.spec.cluster }),
    )
  if (canRollBack(subject, since)) return rollBack(subject, why)
  return status.chart?.failed === undefined
    ? null
    : stopRun(wait, createMessage('wait.chart.failed', { name: manifest.name, why }))
}

const followRollback = (subject: FailingChart): RuleResult | null => {
  const {
    manifest: { name },
    reports,
    wait,
    since,
  } = subject
  const done = reports.filter(({ status }) => isRolledBack(subject, status))
  if (
    since === undefined ||
    (done.length === 0 && !reports.some((report) => hasRollbackInFlight(subject, report)))
  )
    return null
  const [why = ''] = [
    ...done.map(({ status }) => status.chart?.rolledBack?.said),
    ...reports.map(({ status }) => status.said),
  ].filter((text) => typeof text === 'string')
  if (done.length < reports.length) return rollBack(subject, why)
  if (done.some(({ status }) => status.ready))
    return stopRun(wait, createMessage('wait.chart.rolled-back', { name, why }))
  const failed = done.find(({ status }) => status.chart?.failed !== undefined)
  return failed === undefined
    ? rollBack(subject, why)
    : stopRun(wait, createMessage('wait.chart.rollback-failed', { name, why, now: causeOf(failed.status) }))
}

/**
 * Follows a rollback that this run has begun, and stops the run when it has ended. Until then, no manifest
 * may be written, or the change would be applied again. Returns null if there is no rollback.
 */
export const followRollbacks = (
  input: PlannerInput,
  servers: readonly Member[],
  wanted: readonly AddonManifest[],
): RuleResult | null =>
  wanted
    .map((manifest) => followRollback(subjectOf(input, servers, manifest)))
    .find((result) => result !== null) ?? null
