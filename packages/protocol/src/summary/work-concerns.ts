import { groupRemedy, groupSimilar, formatMessageGroup } from '../messages/group-similar.ts'
import { ensureFullStop, formatList } from '../messages/format-text.ts'
import type { ClusterStatusCheck, StatusCheckContext, Summary } from './concern.ts'
import { formatNameList } from '../messages/host-names.ts'
import { formatMessage } from '../messages/format-message.ts'
import { withoutRunningStepWaits, formatWait } from '../messages/format-wait.ts'

const planPath = ({ cluster }: StatusCheckContext, planId: string): string =>
  `/c/${cluster.name}/plan/${planId}`

const remedyLines = (remedy: string | null, ...more: readonly string[]): Pick<Summary, 'lines' | 'next'> => {
  if (remedy === null) return { lines: more }
  const next = `Next: ${ensureFullStop(remedy)}`
  return { lines: [next, ...more], next }
}

/** Reports a cluster whose hosts are expected to be off. That needs no alert. */
export const summarizeShutdown: ClusterStatusCheck = ({ cluster: { name, shutdown }, hosts, clock }) => {
  if (shutdown === undefined) return []
  const about = hosts.filter(({ poweredOff }) => poweredOff).map((host) => host.name)
  const { at, returnBy } = shutdown
  const sentence =
    returnBy === null
      ? `${name} is shut down, since ${clock(at)}.`
      : `${name} is starting after its shutdown.`
  const next =
    returnBy === null
      ? 'turn the hosts on in any order, and it returns by itself'
      : `turn ${formatNameList(about)} on. No alert is sent before ${clock(returnBy)}`
  return [
    {
      kind: 'run',
      mark: 'wait',
      about,
      sentence,
      ...remedyLines(next, "If one doesn't start, run `drover replace host HOST`."),
      to: { path: `/c/${name}`, text: `See ${name}` },
    },
  ]
}

/** Reports a run that is paused or needs the operator's attention. */
export const summarizeBlockedRun: ClusterStatusCheck = (context) => {
  const { name, run, shutdown, findings } = context.cluster
  if (run === null || run.said === null) return []
  // No run can continue while the hosts are off.
  if (shutdown !== undefined) return []
  const what = run.state === 'paused' ? 'is waiting to be resumed' : 'needs attention'
  const download = findings.find(({ said }) => said.code === 'finding.download-repeated')
  const next = download === undefined ? context.remedy(run.said) : formatMessage(download.said)
  return [
    {
      kind: 'asks',
      mark: run.state === 'paused' ? 'wait' : 'ask',
      about: [run.id],
      sentence: ensureFullStop(`The run on ${name} ${what}: ${formatMessage(run.said)}`),
      ...remedyLines(next ?? run.continueWith ?? null),
      to: { path: planPath(context, run.forecast), text: 'See the run' },
    },
  ]
}

/** Reports a plan that is waiting for approval. */
export const summarizePendingPlan: ClusterStatusCheck = (context) => {
  const { name, pending } = context.cluster
  if (pending === null) return []
  const does = formatList(pending.does.map(formatMessage))
  return [
    {
      kind: 'plan',
      mark: 'ask',
      about: [pending.forecast],
      sentence: `A plan for ${name} has been waiting for approval since ${context.clock(pending.since)}: it ${does}.`,
      lines: [],
      to: { path: planPath(context, pending.forecast), text: 'Review plan' },
    },
  ]
}

/** Reports a run that is progressing normally. */
export const summarizeRunInProgress: ClusterStatusCheck = (context) => {
  const { name, run, waits } = context.cluster
  if (run === null || run.said !== null) return []
  const steps = context.hosts.flatMap(({ name: host, does }) =>
    does === null ? [] : [{ said: does, on: [host] }],
  )
  const doing = groupSimilar(steps, (step) => step).map(
    ({ said: message, on }) => `${formatNameList(on)}: ${formatMessage(message)}.`,
  )
  const waiting = withoutRunningStepWaits(waits).map(
    (wait) => `${formatNameList(wait.on)}: ${formatWait(wait, context.now)}.`,
  )
  return [
    {
      kind: 'run',
      mark: 'work',
      about: [run.id],
      sentence: `Drover is changing ${name}; ${String(run.done)} of ${String(Math.max(run.planned, run.done))} steps are done.`,
      lines: [...doing.slice(0, 2), ...waiting.slice(0, 1)],
      to: { path: planPath(context, run.forecast), text: 'See the run' },
    },
  ]
}

/**
 * Reports the cluster's errors and warnings, grouping similar ones. Informational findings are left out, and
 * so are findings that a condition already reports.
 */
export const summarizeFindings: ClusterStatusCheck = ({ cluster, remedy }) =>
  groupSimilar(
    cluster.findings.filter(
      ({ level, said }) =>
        level !== 'note' &&
        cluster.conditions?.some(({ findings }) => findings?.includes(said.code)) !== true,
    ),
    (finding) => finding,
  ).map((group) => ({
    kind: 'finding',
    mark: 'ask',
    about: group.on.length === 0 ? [group.said.code] : group.on.map((host) => `${group.said.code} ${host}`),
    // The run keeps the alert that it had in front.
    ...(group.said.code === 'finding.run-stopped' && {
      kind: 'asks',
      about: group.all.map(({ said }) => String(said.args['run'])),
    }),
    sentence: ensureFullStop(`${cluster.name} needs attention: ${formatMessageGroup(group)}`),
    ...remedyLines(groupRemedy(group, remedy)),
    to: { path: `/c/${cluster.name}`, text: `See ${cluster.name}` },
  }))
