import {
  type Finding,
  type Forecast,
  type Line,
  type Phase,
  type Plan,
  type PlanInput,
  say,
  type View,
  type Wait,
} from '@drover/protocol'
import { applyEffects, applyPatches } from '../planner/actions/apply-patch.ts'
import { finding } from '../planner/findings/finding.ts'
import { findUndone } from '../planner/findings/undone-edits.ts'
import { RETRIES } from './allowed.ts'
import { decideRound } from './decide-round.ts'
import { stepOf } from '../planner/actions/step-of.ts'
import { withLostHosts } from '../planner/servers/lost-hosts.ts'
import { toleranceOf } from '../planner/servers/tolerance.ts'

type Prediction = {
  readonly phases: readonly Phase[]
  readonly plans: readonly Plan[]
  readonly settles: boolean
}

const linesOf = (input: PlanInput, plan: Plan, after: View): Line[] => {
  const tolerance = toleranceOf({ ...input, view: after })
  return plan.actions.map((action) => ({
    action,
    touches: stepOf(action.kind).touches(action.params),
    waits: [],
    ...tolerance,
  }))
}

type Draft = { readonly lines: Line[]; readonly waits: Wait[] }

/**
 * Attaches each wait to the last line of each host that it waits for, or to the last phase if those hosts
 * have no line.
 */
const addWaits = (phases: Draft[], waits: readonly Wait[]): void => {
  const place = new Map(
    phases.flatMap(({ lines }) => lines.map((line, index) => [line.action.host, { lines, index }] as const)),
  )
  for (const wait of waits) {
    const places = wait.on.flatMap((host) => place.get(host) ?? [])
    for (const { lines, index } of places) {
      const line = lines[index]
      if (line !== undefined) lines[index] = { ...line, waits: [...line.waits, wait] }
    }
    if (places.length > 0) continue
    if (phases.length === 0) phases.push({ lines: [], waits: [] })
    phases.at(-1)?.waits.push(wait)
  }
}

/** Plans a round, applies its predicted effects and repeats, until there are no actions or waits left. */
const predict = (input: PlanInput, rounds: number): Prediction => {
  const phases: Draft[] = []
  const plans: Plan[] = []
  let { view } = input
  for (let round = 0; round < rounds; round += 1) {
    const now: PlanInput = round === 0 ? input : { ...input, view, isPredicted: true }
    const { plan } = decideRound(now, null, null)
    plans.push(plan)
    if (plan.actions.length > 0) {
      view = applyEffects(view, plan.actions, input.now)
      phases.push({ lines: linesOf(input, plan, view), waits: [] })
    } else if (plan.waits.length > 0) {
      view = applyPatches(
        view,
        plan.waits.map((wait) => wait.assume),
        input.now,
      )
      addWaits(phases, plan.waits)
    } else return { phases, plans, settles: true }
  }
  return { phases, plans, settles: false }
}

const textOf = ({ level, said }: Finding): string => `${level} ${said.code} ${JSON.stringify(said.args)}`

/** Removes duplicate findings. */
const distinct = (findings: readonly Finding[]): readonly Finding[] => [
  ...new Map(findings.map((found) => [textOf(found), found])).values(),
]

/**
 * The number of rounds after which prediction gives up: several per host, plus a fixed number for the
 * cluster.
 */
export const roundsOf = (input: PlanInput): number => 4 * Object.keys(input.settled.roles).length + 50

/** The results of resolving the config that a plan displays besides its steps. */
export type Chosen = { readonly runnersUp: Forecast['runnersUp']; readonly findings: readonly Finding[] }

/**
 * Predicts the whole run: every action in order, with the waits between them. Orders in flight are ignored,
 * because a new approval supersedes the run that sent them. The plan can be approved unless it has a fatal
 * finding.
 */
export const forecast = (given: PlanInput, chosen: Chosen = { runnersUp: [], findings: [] }): Forecast => {
  const input = withLostHosts(given)
  const isDoomed = chosen.findings.some((found) => found.level === 'fatal')
  const { phases, plans, settles } = predict({ ...input, open: [] }, isDoomed ? 1 : roundsOf(input))
  const planned = plans.flatMap((plan) => plan.findings)
  const isExplained = isDoomed || planned.some(({ level }) => level === 'fatal')
  const unsettled =
    settles || isExplained ? [] : [finding('fatal', say('finding.unsettled', { rounds: roundsOf(input) }))]
  const joins = phases.some(({ lines }) => lines.some(({ action: { kind } }) => kind === 'etcd.promote'))
  return {
    cluster: input.spec.cluster,
    spec: input.spec,
    settled: given.settled,
    requests: input.requests.filter((request) => request.state === 'open').map((request) => request.id),
    phases,
    ifItFails: { retries: RETRIES, ...(joins ? { removesLearner: true } : {}) },
    findings: distinct([...chosen.findings, ...planned, ...findUndone(input, phases), ...unsettled]),
    runnersUp: chosen.runnersUp,
  }
}
