import { formatDuration } from '@drover/protocol/summary'
import { readRuns } from '../../../packages/coordinator/src/store/runs.ts'
import { ACTIONS } from './actions.ts'
import { drawSequence, type EventName, hostSeedOf, isFleetSeed, SHOPS, type Step } from './draw.ts'
import { harming } from './harm.ts'
import { isApiUp } from './k3s-cluster.ts'
import { createLifeCheck } from './life-promises.ts'
import { createPromiseCheck, noDecisions } from './promises.ts'
import { recover } from './recovery.ts'
import { ModelSite } from './site.ts'
import { CLUSTERS, type ClusterName } from './specs.ts'
import { emptyMemory, type Turn } from './turn.ts'
import { FLEET_EVENTS, fleetLayout } from './fleet-events.ts'
import { createFleetCheck, recoverFleet } from './fleet-promises.ts'

type Scope = Pick<Turn, 'site' | 'decisions' | 'memory'>

const ONLY_TIME_PASSES: readonly EventName[] = [
  'tick',
  'wait',
  'hour',
  'days',
  'backup-day',
  'window',
  'window-opens',
  'takeover',
]

const EVENTS = { ...ACTIONS, ...FLEET_EVENTS }

/** The last two shops have yet to be admitted. */
export const createFleetTemplate = (hostSeed = 0): Promise<ModelSite> =>
  ModelSite.createTemplate(hostSeed, fleetLayout(SHOPS.length, SHOPS.length - 2))

export const createTemplateFor = (seed: number): Promise<ModelSite> =>
  isFleetSeed(seed) ? createFleetTemplate(hostSeedOf(seed)) : ModelSite.createTemplate(hostSeedOf(seed))

const isFleet = ({ state }: ModelSite): boolean => state.templates.size > 0

/** Returns a text that changes when an event has changed the machines, or the coordinator has accepted one. */
const markOf = ({ changes, world: { machines, upstream, k3s }, coordinator: { clock } }: ModelSite): string =>
  JSON.stringify([
    [
      changes,
      upstream.newest,
      Object.values(k3s).map(({ volume, obstacles }) => [volume.generation, obstacles.size]),
      clock.wallTime() - clock.now(),
    ],
    machines.map((one) => [
      one.ip,
      one.power,
      one.isLinkDown,
      one.isPartitioned,
      one.failingSteps,
      one.slowUntil,
    ]),
    machines.map((one) => [
      one.ignoresPowerOff,
      one.failsPulls,
      one.failsOsUpdates,
      one.clockOffsetMs,
      one.hasNewKernel,
      one.certificatesEndAt,
    ]),
  ])

/** Returns whether the step has had an effect. */
const playStep = async (scope: Scope, step: Step): Promise<boolean> => {
  const [action, cluster, member = -1] = step.split(' ') as [EventName, ClusterName, string?]
  const isOnlyTime = ONLY_TIME_PASSES.includes(action)
  for (const shutdown of isOnlyTime ? [] : scope.memory.shutdowns.values()) shutdown.isUndisturbed = false
  const before = markOf(scope.site)
  await EVENTS[action]({ ...scope, cluster, member: Number(member) })
  return isOnlyTime || markOf(scope.site) !== before
}

/** Ends a sequence in the middle of an action. */
class BrokenPromise extends Error {}

const describeRuns = async ({ coordinator, now }: ModelSite): Promise<string> => {
  const runs = await readRuns(coordinator.context.db)
  const lines = runs.map(
    ({ id, cluster, kind, origin, state, startedAt }) =>
      `${formatDuration(now - startedAt)} ago: ${id} ${cluster} ${kind} by ${origin}: ${state.kind}`,
  )
  return lines.join('\n')
}

/** Adds the status of the cluster that a broken promise names, and all runs. */
const withStatus = async (site: ModelSite, broken: string): Promise<string> => {
  const { out } = isFleet(site)
    ? await site.cli('describe', 'template', 'shops')
    : await site.cli('status', CLUSTERS.find((name) => broken.includes(name)) ?? 'home')
  return `${broken}\n${out}\n${await describeRuns(site)}`
}

/**
 * Runs steps on a copy of the template, and then lets the clusters recover. Returns the first broken promise,
 * or null. `inspect` is called between the steps and the recovery, with the steps that had an effect.
 */
export const runSequence = async (
  template: ModelSite,
  steps: readonly Step[],
  inspect?: (site: ModelSite, effective: readonly Step[], scope: Scope) => Promise<unknown>,
): Promise<string | null> => {
  const site = await template.copy()
  const scope = { site, decisions: noDecisions(), memory: emptyMemory() }
  const { checkDecisions, end } = isFleet(site)
    ? { checkDecisions: createFleetCheck(scope), end: recoverFleet }
    : { checkDecisions: createPromiseCheck(site, scope.decisions, scope.memory.rollouts), end: recover }
  const checkLife = createLifeCheck(site, scope.memory)
  let broken: string | null = null
  let begun = 0
  const effective: Step[] = []
  // A command that waits may catch the error, so it is thrown again until the sequence has ended.
  site.afterTick = async () => {
    broken ??= (await checkDecisions()) ?? (await checkLife())
    if (broken !== null) throw new BrokenPromise(broken)
  }
  try {
    for (const step of steps) {
      begun += 1
      if (await playStep(scope, step)) effective.push(step)
      await site.afterTick()
    }
    await inspect?.(site, effective, scope)
    const unhealthy = await end(scope)
    if (unhealthy === null) return null
    const isDown = CLUSTERS.some((name) => unhealthy.startsWith(name) && !isApiUp(site.siteOf(name)))
    return await withStatus(site, isDown ? harming('down', unhealthy) : unhealthy)
  } catch (error) {
    if (error instanceof BrokenPromise)
      return await withStatus(site, `${error.message}\nin step ${String(begun)}`)
    throw error
  } finally {
    await site.remove()
  }
}

/** The first line of a broken promise, without what differs between two runs. */
export const kindOf = (broken: string): string =>
  (broken.split(/[\n:]/)[0] ?? '').replaceAll(/\S*\d\S*/g, 'N')

/** Drops ever smaller parts of a sequence, for as long as it breaks the same kind of promise. */
export const shrink = async (
  template: ModelSite,
  found: { readonly steps: readonly Step[]; readonly broken: string },
): Promise<typeof found> => {
  let best = found
  for (const size of [8, 4, 2, 1])
    for (let end = best.steps.length; end > 0; end -= size) {
      const steps = best.steps.filter((_, at) => at < end - size || at >= end)
      const broken = await runSequence(template, steps)
      if (broken !== null && kindOf(broken) === kindOf(found.broken)) best = { steps, broken }
    }
  return best
}

/** Runs a seed's sequence. If it breaks a promise, returns a report with the seed and the shortened steps. */
export const checkSeed = async (
  template: ModelSite,
  seed: number,
  {
    shrinks = true,
    inspect,
  }: { readonly shrinks?: boolean; readonly inspect?: Parameters<typeof runSequence>[2] } = {},
): Promise<string | null> => {
  const drawn = drawSequence(seed)
  const first = await runSequence(template, drawn, inspect)
  if (first === null) return null
  const found = { steps: drawn, broken: first }
  const { steps, broken } = shrinks ? await shrink(template, found) : found
  return `seed ${String(seed)}: ${JSON.stringify(steps)}: ${broken}`
}
