import type { PlanResponse } from '../resources/plan.ts'
import type { OrderResponse, RunResponse } from '../resources/run.ts'
import type { Message, MessageCode } from '../message.ts'
import { createMessage } from '../messages/format-message.ts'
import type { HostChange } from '../steps/define-step.ts'
import { groupSimilar, mergeMessages, type MessageGroup, similarityKey } from '../messages/group-similar.ts'
import { compareNames, formatNameList } from '../messages/host-names.ts'
import { type GroupableStep, groupSteps } from './group-steps.ts'
import { MESSAGES } from '../messages/catalog/all-messages.ts'
import { matchStepsToOrders, type StepState } from './step-states.ts'

type PlanLine = PlanResponse['phases'][number]['lines'][number]

/** The cluster's etcd membership after a step, and how many server failures it tolerated before. */
type QuorumAfterStep = Pick<PlanLine, 'members' | 'voters' | 'tolerates'> & {
  readonly toleratedBefore: number
}

/** One displayed line of a plan: a step, merged across all hosts that run it. */
export type PlanStepGroup = {
  readonly kind: string
  /** How disruptive the step is. Null for a step that is being executed although it was not in the plan. */
  readonly class: PlanLine['class'] | null
  readonly does: Message
  /** The hosts that execute the step, in natural order. */
  readonly hosts: readonly string[]
  readonly why: readonly MessageGroup<PlanLine>[]
  readonly touches: readonly HostChange[]
  /**
   * The number of consecutive plan phases over which the hosts run the step. 1 means that all can run it in
   * parallel.
   */
  readonly rounds: number
  /**
   * The etcd membership after this step. Null if it doesn't change, or if the next line of the plan is part
   * of the same membership change.
   */
  readonly after: QuorumAfterStep | null
  /**
   * The number of steps that the line represents. `done` counts those that finished or turned out to be
   * unnecessary.
   */
  readonly steps: number
  readonly done: number
  /** The latest attempt at each step that the run has started. */
  readonly orders: readonly OrderResponse[]
}

type Step = GroupableStep & { readonly planned: PlanLine; readonly does: Message; readonly state: StepState }

/** Returns the host that a step targets, which may differ from the host that executes it. */
const targetHostOf = ({ does, host }: PlanLine): string => String(does.args['host'] ?? host)

/** Shorter messages for step lists, without the details that differ between hosts. */
const LIST_MESSAGE_CODES: Readonly<Partial<Record<MessageCode, MessageCode>>> = {
  'step.schedule.set': 'step.schedule.set.each',
  'step.schedule.set.later': 'step.schedule.set.each',
  'step.firewall.stage': 'step.firewall.stage.each',
  'step.firewall.commit': 'step.firewall.commit.each',
}
/** Messages to use when the `k3s.start` step restarts a k3s that is already running. */
const RESTART_MESSAGE_CODES: typeof LIST_MESSAGE_CODES = {
  'step.k3s.start.agent': 'step.k3s.restart.agent',
  'step.k3s.start.server': 'step.k3s.restart.server',
}

const listMessageOf = ({ does, why }: PlanLine): Message => {
  if (why.code === 'why.config.peer') return createMessage('step.k3s.config.peer')
  const code =
    LIST_MESSAGE_CODES[does.code] ??
    (/^why\.re(?:start|new)\b/.test(why.code) ? RESTART_MESSAGE_CODES[does.code] : undefined)
  if (code === undefined) return does
  const args = Object.entries(does.args).filter(([name]) => MESSAGES[code].includes(`{${name}}`))
  return createMessage(code, Object.fromEntries(args))
}

const flattenSteps = (
  { phases, roles }: Pick<PlanResponse, 'phases' | 'roles'>,
  run: RunResponse | null,
): { readonly steps: readonly Step[]; readonly others: readonly OrderResponse[] } => {
  const agents = new Set(roles.flatMap(({ host, role }) => (role === 'agent' ? [host] : [])))
  const all = phases.flatMap(({ lines }, round) => lines.map((planned) => ({ planned, round })))
  const uncordoned = new Set(
    all.flatMap(({ planned }) => (planned.kind === 'node.uncordon' ? [targetHostOf(planned)] : [])),
  )
  const states = matchStepsToOrders(
    all.map(({ planned }) => planned),
    run,
  )
  const steps = all.map(({ planned, round }, at): Step => {
    const host = targetHostOf(planned)
    const does = listMessageOf(planned)
    const isPrepared = planned.class === 'prepare' || planned.class === 'observe'
    // Preparation steps and steps on k3s agents can be merged into one line, even from different phases of
    // the plan. Steps that change servers can't, because their order matters. Nor can the steps from a
    // drain to its uncordon, or all Nodes would seem to be cordoned together.
    const isCordoned =
      uncordoned.has(host) && /^(?:node\.(?:drain|uncordon)|k3s\.start|host\.reboot)$/.test(planned.kind)
    const isMovable = (isPrepared || agents.has(host)) && !isCordoned
    const isMain = !isPrepared || planned.kind === 'k3s.start'
    const [family = ''] = planned.kind.split('.')
    const key = `${planned.kind} ${planned.why.code} ${similarityKey(does)}${isMovable ? '' : ` ${String(round)}`}`
    return {
      planned,
      does,
      round,
      host,
      isMovable,
      isMain,
      family,
      key,
      state: states.of[at] ?? null,
    }
  })
  return { steps, others: states.others }
}

const touchesOf = (steps: readonly Step[]): readonly HostChange[] => [
  ...new Map(
    steps.flatMap(({ planned }) =>
      planned.touches.map((touch) => [`${touch.how} ${touch.what} ${touch.name}`, touch] as const),
    ),
  ).values(),
]

/** Merges the steps' messages, listing the target hosts by name. */
const mergeStepMessages = (steps: readonly [Step, ...Step[]]): Message => {
  const [first, ...rest] = steps
  const does = mergeMessages([first.does, ...rest.map((step) => step.does)])
  return first.does.args['host'] === undefined
    ? does
    : { ...does, args: { ...does.args, host: formatNameList(steps.map(({ host }) => host)) } }
}

const isDone = ({ state }: Step): boolean => state === 'skipped' || state?.state === 'done'

const lineOf = (steps: readonly [Step, ...Step[]], after: QuorumAfterStep | null): PlanStepGroup => {
  const [{ planned }] = steps
  return {
    kind: planned.kind,
    class: planned.class,
    does: mergeStepMessages(steps),
    hosts: [...new Set(steps.map((step) => step.planned.host))].toSorted(compareNames),
    why: groupSimilar(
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
const quorumAfterEachLine = (
  lines: readonly (readonly [Step, ...Step[]])[],
  first: PlanLine | undefined,
): readonly (QuorumAfterStep | null)[] => {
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

const unplannedLines = (orders: readonly OrderResponse[]): readonly PlanStepGroup[] =>
  groupSimilar(orders, ({ does, host }) => ({ said: does, on: [host] })).map(
    ({ said: message, on, all }) => ({
      kind: all[0].kind,
      class: null,
      does: message,
      hosts: on,
      why: [],
      touches: [],
      rounds: 1,
      after: null,
      steps: all.length,
      done: 0,
      orders: all,
    }),
  )

/**
 * Turns a plan into a readable list, merging steps that differ only by host into one line. If a run is given,
 * each line includes its progress.
 */
export const buildPlanStepGroups = (
  plan: Pick<PlanResponse, 'phases' | 'roles'>,
  run: RunResponse | null,
): readonly PlanStepGroup[] => {
  const { steps, others } = flattenSteps(plan, run)
  const lines = groupSteps(steps)
  const afters = quorumAfterEachLine(lines, steps[0]?.planned)
  return [...lines.map((line, at) => lineOf(line, afters[at] ?? null)), ...unplannedLines(others)]
}

/** Maps a step's reason to a warning, for steps that interrupt the API or can't be undone. */
const RISK_BY_REASON: Readonly<Partial<Record<MessageCode, MessageCode>>> = {
  'why.restart.server': 'risk.restart',
  'why.restart.fault.server': 'risk.restart',
  'why.renew.server': 'risk.restart',
  'why.restore': 'risk.restore',
  'why.delete': 'risk.delete',
}

/** Returns warnings about a plan's steps that interrupt the API or can't be undone, to show before approval. */
export const planRiskWarnings = (lines: readonly PlanStepGroup[]): readonly Message[] =>
  [...new Set(Object.values(RISK_BY_REASON))].flatMap((risk) => {
    const hosts = lines
      .filter(({ why }) => why.some(({ said: message }) => RISK_BY_REASON[message.code] === risk))
      .flatMap((line) => line.hosts)
    return hosts.length === 0 ? [] : [createMessage(risk, { hosts: formatNameList(hosts) })]
  })
