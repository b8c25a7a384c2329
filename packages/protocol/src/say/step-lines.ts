import type { ForecastShown } from '../resources/forecast.ts'
import type { OrderShown, RunShown } from '../resources/run.ts'
import type { Said, SaidCode } from '../said.ts'
import { say } from './render.ts'
import type { Touch } from '../step.ts'
import { type Alike, alikeKey, groupAlike, mergeSaid } from './alike.ts'
import { byName, shortNames } from './host-names.ts'
import { type Placed, placeSteps } from './place-steps.ts'
import { SENTENCES } from './sentences.ts'
import { statesOfSteps, type StepState } from './step-states.ts'

type Planned = ForecastShown['phases'][number]['lines'][number]

/** The cluster's etcd membership after a step, and how many server failures it tolerated before. */
export type After = Pick<Planned, 'members' | 'voters' | 'tolerates'> & { readonly toleratedBefore: number }

/** One displayed line of a plan: a step, merged across all hosts that run it. */
export type StepLine = {
  readonly kind: string
  /** Null for a step that the run is executing although it was not in the plan. */
  readonly class: Planned['class'] | null
  readonly does: Said
  /** The hosts that execute the step, in natural order. */
  readonly hosts: readonly string[]
  readonly why: readonly Alike<Planned>[]
  readonly touches: readonly Touch[]
  /**
   * The number of consecutive rounds in which hosts run the step. 1 means that all can run it in parallel.
   */
  readonly rounds: number
  /** Null if the membership doesn't change, or if the next line is part of the same change. */
  readonly after: After | null
  /**
   * The number of steps that the line represents. `done` counts those that finished or turned out to be
   * unnecessary.
   */
  readonly steps: number
  readonly done: number
  /** The latest attempt at each step that the run has started. */
  readonly orders: readonly OrderShown[]
}

type Step = Placed & { readonly planned: Planned; readonly does: Said; readonly state: StepState }

/** Returns the host that a step targets, which may differ from the host that executes it. */
const subjectOf = ({ does, host }: Planned): string => String(does.args['host'] ?? host)

/** Shorter messages for step lists, without the details that differ between hosts. */
const SHORT: Readonly<Partial<Record<SaidCode, SaidCode>>> = {
  'step.schedule.set': 'step.schedule.set.each',
  'step.schedule.set.later': 'step.schedule.set.each',
  'step.firewall.stage': 'step.firewall.stage.each',
  'step.firewall.commit': 'step.firewall.commit.each',
}
/** The start step restarts a k3s that is already running, so it is then described as a restart. */
const RESTARTS: typeof SHORT = {
  'step.k3s.start.agent': 'step.k3s.restart.agent',
  'step.k3s.start.server': 'step.k3s.restart.server',
}

const doesOf = ({ does, why }: Planned): Said => {
  if (why.code === 'why.config.peer') return say('step.k3s.config.peer')
  const code =
    SHORT[does.code] ?? (/^why\.re(?:start|new)\b/.test(why.code) ? RESTARTS[does.code] : undefined)
  if (code === undefined) return does
  const args = Object.entries(does.args).filter(([name]) => SENTENCES[code].includes(`{${name}}`))
  return say(code, Object.fromEntries(args))
}

const stepsOf = (
  { phases, roles }: Pick<ForecastShown, 'phases' | 'roles'>,
  run: RunShown | null,
): { readonly steps: readonly Step[]; readonly others: readonly OrderShown[] } => {
  const agents = new Set(roles.flatMap(({ host, role }) => (role === 'agent' ? [host] : [])))
  const all = phases.flatMap(({ lines }, round) => lines.map((planned) => ({ planned, round })))
  const states = statesOfSteps(
    all.map(({ planned }) => planned),
    run,
  )
  const steps = all.map(({ planned, round }, at): Step => {
    const [host, does] = [subjectOf(planned), doesOf(planned)]
    const isPrepared = planned.class === 'prepare' || planned.class === 'observe'
    // Preparation steps and steps on k3s agents merge into one line across rounds. Steps that change servers
    // don't, because their order matters.
    const isFree = isPrepared || agents.has(host)
    const isMain = !isPrepared || planned.kind === 'k3s.start'
    const [family = ''] = planned.kind.split('.')
    const key = `${planned.kind} ${planned.why.code} ${alikeKey(does)}${isFree ? '' : ` ${String(round)}`}`
    return { planned, does, round, host, isFree, isMain, family, key, state: states.of[at] ?? null }
  })
  return { steps, others: states.others }
}

const touchesOf = (steps: readonly Step[]): readonly Touch[] => [
  ...new Map(
    steps.flatMap(({ planned }) =>
      planned.touches.map((touch) => [`${touch.how} ${touch.what} ${touch.name}`, touch] as const),
    ),
  ).values(),
]

/** Merges the steps' messages, listing the target hosts by name. */
const mergeDoes = (steps: readonly [Step, ...Step[]]): Said => {
  const [first, ...rest] = steps
  const does = mergeSaid([first.does, ...rest.map((step) => step.does)])
  return first.does.args['host'] === undefined
    ? does
    : { ...does, args: { ...does.args, host: shortNames(steps.map(({ host }) => host)) } }
}

const isDone = ({ state }: Step): boolean => state === 'skipped' || state?.state === 'done'

const lineOf = (steps: readonly [Step, ...Step[]], after: After | null): StepLine => {
  const [{ planned }] = steps
  return {
    kind: planned.kind,
    class: planned.class,
    does: mergeDoes(steps),
    hosts: [...new Set(steps.map((step) => step.planned.host))].toSorted(byName),
    why: groupAlike(
      steps.map((step) => step.planned),
      ({ why, host }) => ({ said: why, on: [host] }),
    ),
    touches: touchesOf(steps),
    rounds: new Set(steps.map(({ round }) => round)).size,
    after,
    steps: steps.length,
    done: steps.filter(isDone).length,
    orders: steps.flatMap(({ state }) => (state === null || state === 'skipped' ? [] : [state])),
  }
}

/**
 * Computes the etcd membership after each line. If several lines form one membership change, only the last
 * one reports it.
 */
const aftersOf = (
  lines: readonly (readonly [Step, ...Step[]])[],
  first: Planned | undefined,
): readonly (After | null)[] => {
  const changes = lines.map((steps) => {
    const last = (steps.at(-1) ?? steps[0]).planned
    return last.class === 'prepare' || last.class === 'observe' ? null : last
  })
  let before = { members: first?.members ?? 0, tolerates: first?.tolerates ?? 0 }
  return changes.map((own, at) => {
    const next = changes.slice(at + 1).find((other) => other !== null)
    if (own === null || own.members === before.members || own.members === next?.members) return null
    const after = {
      members: own.members,
      voters: own.voters,
      tolerates: own.tolerates,
      toleratedBefore: before.tolerates,
    }
    before = after
    return after
  })
}

const unplanned = (orders: readonly OrderShown[]): readonly StepLine[] =>
  groupAlike(orders, ({ does, host }) => ({ said: does, on: [host] })).map(({ said, on, all }) => ({
    kind: all[0].kind,
    class: null,
    does: said,
    hosts: on,
    why: [],
    touches: [],
    rounds: 1,
    after: null,
    steps: all.length,
    done: 0,
    orders: all,
  }))

/**
 * Turns a plan into a readable list, merging steps that differ only by host into one line. If a run is given,
 * each line includes its progress.
 */
export const stepLines = (
  forecast: Pick<ForecastShown, 'phases' | 'roles'>,
  run: RunShown | null,
): readonly StepLine[] => {
  const { steps, others } = stepsOf(forecast, run)
  const lines = placeSteps(steps)
  const afters = aftersOf(lines, steps[0]?.planned)
  return [...lines.map((line, at) => lineOf(line, afters[at] ?? null)), ...unplanned(others)]
}
