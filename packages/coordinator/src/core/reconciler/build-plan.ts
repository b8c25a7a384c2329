import {
  type Action,
  type Finding,
  type Plan,
  type PlannedAction,
  type PlanPhase,
  type Round,
  type PlannerInput,
  createMessage,
  type View,
  type Wait,
} from '@drover/protocol'
import { inBinFolder } from '@drover/protocol/systems'
import { applyPredictedEffects, applyPatches } from '../planner/actions/apply-patch.ts'
import { finding } from '../planner/finding.ts'
import { checkOverwrittenManifests } from '../planner/preflight/cluster-changes.ts'
import { MAX_STEP_RETRIES } from './check-approval.ts'
import { decideRound } from './decide-round.ts'
import { stepDefinitionOf } from '../planner/step-of.ts'
import { advanceConfig } from './advance-config.ts'
import { withLostHosts } from '../planner/membership/replace-host-lost-hosts.ts'
import { faultToleranceOf } from '../planner/cluster-state/servers.ts'
import { isMovedMemberWait } from '../planner/waits/wait-skipped-agent.ts'
import { volumeRestoreRequestOf } from '../planner/restore/restore-volumes.ts'
import { deriveEffects, type Surroundings } from '../effects/derive-effects.ts'

type Prediction = {
  readonly phases: readonly PlanPhase[]
  readonly plans: readonly Round[]
  readonly converges: boolean
}

const touchesOf = ({ view }: PlannerInput, { kind, host, params }: Action): PlannedAction['touches'] => {
  const folder = view.hosts[host]?.measured?.value.traits?.binFolder
  const touches = stepDefinitionOf(kind).touches(params)
  return folder === undefined
    ? touches
    : touches.map((one) => ({ ...one, name: inBinFolder(one.name, folder) }))
}

/**
 * Converts actions to plan lines, dropping each action's `authority`. A plan is hashed and stored, so it
 * omits fields that matter only during execution.
 */
const linesOf = (input: PlannerInput, round: Round, after: View): PlannedAction[] => {
  const tolerance = faultToleranceOf({ ...input, view: after })
  return round.actions.map(({ authority: _authority, ...action }) => ({
    action,
    touches: touchesOf(input, action),
    waits: [],
    ...tolerance,
  }))
}

type DraftPhase = { readonly lines: PlannedAction[]; readonly waits: Omit<Wait, 'kind'>[] }

/**
 * Attaches each wait to the last planned action of each host that it waits for, or to the last phase if those
 * hosts have no action.
 */
const addWaits = (phases: DraftPhase[], waits: readonly Wait[]): void => {
  const lastLineByHost = new Map(
    phases.flatMap(({ lines }) => lines.map((line, index) => [line.action.host, { lines, index }] as const)),
  )
  for (const { kind: _kind, ...wait } of waits) {
    const places = wait.on.flatMap((host) => lastLineByHost.get(host) ?? [])
    for (const { lines, index } of places) {
      const line = lines[index]
      if (line !== undefined) lines[index] = { ...line, waits: [...line.waits, wait] }
    }
    if (places.length > 0) continue
    if (phases.length === 0) phases.push({ lines: [], waits: [] })
    phases.at(-1)?.waits.push(wait)
  }
}

/**
 * Simulates the plan: runs the planner, applies the predicted effects, and repeats until no actions or waits
 * are left.
 */
const predict = (input: PlannerInput, rounds: number): Prediction => {
  const phases: DraftPhase[] = []
  const plans: Round[] = []
  let { view, resolved } = input
  for (let index = 0; index < rounds; index += 1) {
    resolved = advanceConfig({ ...input, view, resolved }, resolved.upkeep?.isAlone !== true)
    const now: PlannerInput =
      index === 0 ? { ...input, resolved } : { ...input, view, resolved, isPredicted: true }
    const { round } = decideRound(now, null, null)
    plans.push(round)
    const ending = round.waits.filter((wait) => !isMovedMemberWait(wait))
    if (round.actions.length > 0) {
      view = applyPredictedEffects(view, round.actions, input.now)
      phases.push({ lines: linesOf(now, round, view), waits: [] })
    } else if (ending.length > 0) {
      view = applyPatches(
        view,
        ending.map((wait) => wait.assume),
        input.now,
      )
      addWaits(phases, ending)
    } else {
      addWaits(phases, round.waits)
      return { phases, plans, converges: true }
    }
  }
  return { phases, plans, converges: false }
}

const textOf = ({ level, said: message }: Finding): string =>
  `${level} ${message.code} ${JSON.stringify(message.args)}`

/** Removes duplicate findings. */
const distinct = (findings: readonly Finding[]): readonly Finding[] => [
  ...new Map(findings.map((found) => [textOf(found), found])).values(),
]

/**
 * The number of simulated planner passes after which building a plan gives up: several per host and per
 * restored volume, plus a fixed number for the cluster.
 */
export const maxRoundsOf = ({
  resolved: { roles, roleChanges = {}, evacuation, upkeep },
  requests,
}: PlannerInput): number =>
  5 * Object.keys(roles).length +
  10 * (upkeep?.hosts.length ?? 0) +
  20 * Object.keys(roleChanges).length +
  7 * ((volumeRestoreRequestOf({ requests })?.params ?? evacuation?.moves)?.volumes.length ?? 0) +
  50

/** An approval tests every firewall again. */
const withoutFailedTrials = (view: View): View => {
  const failed = Object.entries(view.hosts).filter(([, { doubt }]) => doubt !== undefined)
  const cleared = failed.map(([id, { doubt: _doubt, ...host }]) => [id, host] as const)
  return failed.length === 0 ? view : { ...view, hosts: { ...view.hosts, ...Object.fromEntries(cleared) } }
}

/** The results of resolving the config that a plan displays besides its steps. */
export type ResolveOutcome = { readonly runnersUp: Plan['runnersUp']; readonly findings: readonly Finding[] }

/**
 * Builds the plan for approval by simulating every action in order, with the waits between them. Steps
 * already sent to hosts are ignored, because a new approval supersedes the one that sent them. The plan can
 * be approved unless it has a fatal finding.
 */
export const buildPlan = (
  rawInput: PlannerInput,
  outcome: ResolveOutcome = { runnersUp: [], findings: [] },
  surroundings?: Surroundings,
): Plan => {
  const input = withLostHosts(rawInput)
  const hasFatalFinding = outcome.findings.some((found) => found.level === 'fatal')
  const { phases, plans, converges } = predict(
    { ...input, view: withoutFailedTrials(input.view), open: [] },
    hasFatalFinding ? 1 : maxRoundsOf(input),
  )
  const planned = plans.flatMap((plan) => plan.findings)
  const isExplained = hasFatalFinding || planned.some(({ level }) => level === 'fatal')
  const notConverging =
    converges || isExplained
      ? []
      : [finding('fatal', createMessage('finding.unsettled', { rounds: maxRoundsOf(input) }))]
  const joins = phases.some(({ lines }) => lines.some(({ action: { kind } }) => kind === 'etcd.promote'))
  const plan: Plan = {
    cluster: input.spec.cluster,
    spec: input.spec,
    resolved: rawInput.resolved,
    requests: input.requests.filter((request) => request.state === 'open').map((request) => request.id),
    phases,
    ifItFails: { retries: MAX_STEP_RETRIES, ...(joins ? { removesLearner: true } : {}) },
    findings: distinct([
      ...outcome.findings,
      ...planned,
      ...checkOverwrittenManifests(input, phases),
      ...notConverging,
    ]),
    runnersUp: outcome.runnersUp,
  }
  return { ...plan, effects: deriveEffects(plan, input, surroundings) }
}
