import { groupAlike, renderAlike } from './alike.ts'
import { asSentence, listed } from './amounts.ts'
import type { Concern, Sight } from './concern.ts'
import { shortNames } from './host-names.ts'
import { render } from './render.ts'
import { tellingWaits, waitText } from './waits.ts'

/** A snapshot may start up to an hour after its planned time. */
const PATIENCE_MS = 3_600_000

const planOf = ({ cluster }: Sight, forecast: string): string => `/c/${cluster.name}/plan/${forecast}`

const nextLines = (next: string | null): readonly string[] =>
  next === null ? [] : [`Next: ${asSentence(next)}`]

/** Reports a cluster that has no restore point although its first snapshot is overdue. */
export const noRestorePoint: Concern = ({ cluster: { name, restorePoint, snapshotDueAt, votes }, now }) =>
  restorePoint !== null || snapshotDueAt === null || now < snapshotDueAt + PATIENCE_MS || votes.of === 0
    ? []
    : [
        {
          kind: 'no-restore-point',
          mark: 'lost',
          about: [name],
          sentence: `${name} has no restore point.`,
          lines: ['If it lost its servers, all its data would be gone. Take a snapshot now.'],
          to: { path: `/c/${name}/snapshots`, text: 'See its snapshots' },
        },
      ]

/** Reports a run that is paused or needs the operator's attention. */
export const runAsks: Concern = (sight) => {
  const { name, run } = sight.cluster
  if (run === null || run.said === null) return []
  const what = run.state === 'paused' ? 'is waiting to be resumed' : 'asks you what to do'
  return [
    {
      kind: 'asks',
      mark: run.state === 'paused' ? 'wait' : 'ask',
      about: [run.id],
      sentence: asSentence(`The run on ${name} ${what}: ${render(run.said)}`),
      lines: nextLines(sight.remedy(run.said)),
      to: { path: planOf(sight, run.forecast), text: 'See the run' },
    },
  ]
}

/** Reports a plan that is waiting for approval. */
export const planWaits: Concern = (sight) => {
  const { name, pending } = sight.cluster
  if (pending === null) return []
  const does = listed(pending.does.map(render))
  return [
    {
      kind: 'plan',
      mark: 'ask',
      about: [pending.forecast],
      sentence: `A plan for ${name} has been waiting for approval since ${sight.clock(pending.since)}: it ${does}.`,
      lines: [],
      to: { path: planOf(sight, pending.forecast), text: 'Review plan' },
    },
  ]
}

/** Reports a run that is progressing normally. */
export const runGoes: Concern = (sight) => {
  const { name, run, waits } = sight.cluster
  if (run === null || run.said !== null) return []
  const steps = sight.hosts.flatMap(({ name: host, does }) =>
    does === null ? [] : [{ said: does, on: [host] }],
  )
  const doing = groupAlike(steps, (step) => step).map(({ said, on }) => `${shortNames(on)}: ${render(said)}.`)
  const waiting = tellingWaits(waits).map((wait) => `${shortNames(wait.on)}: ${waitText(wait, sight.now)}.`)
  return [
    {
      kind: 'run',
      mark: 'work',
      about: [run.id],
      sentence: `Drover is changing ${name}; ${String(run.done)} of ${String(Math.max(run.planned, run.done))} steps are done.`,
      lines: [...doing.slice(0, 2), ...waiting.slice(0, 1)],
      to: { path: planOf(sight, run.forecast), text: 'See the run' },
    },
  ]
}

/** Reports the findings above note level, grouping similar ones. */
export const findings: Concern = ({ cluster, remedy }) =>
  groupAlike(
    cluster.findings.filter(({ level }) => level !== 'note'),
    (finding) => finding,
  ).map((alike) => ({
    kind: 'finding',
    mark: 'ask',
    about: alike.on.length === 0 ? [alike.said.code] : alike.on.map((host) => `${alike.said.code} ${host}`),
    sentence: asSentence(`${cluster.name} needs a look: ${renderAlike(alike)}`),
    lines: nextLines(remedy(alike.said)),
    to: { path: `/c/${cluster.name}`, text: `See ${cluster.name}` },
  }))
