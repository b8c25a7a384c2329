import { type Forecast, render, type RunState } from '@drover/protocol'
import { parseSpec } from '../../../packages/coordinator/src/core/spec/parse-spec.ts'
import { makeForecast } from '../../../packages/coordinator/src/loop/make-forecast.ts'
import { retryRun } from '../../../packages/coordinator/src/loop/steer.ts'
import type { SimCoordinator } from './coordinator.ts'
import { goBack, isBack } from './go-back.ts'
import { isApproved } from './is-approved.ts'
import { isReplaced, replaceDead } from './replace-dead.ts'
import { isRotated, isUpgraded, rotateAll, upgradeAll } from './change-all.ts'
import type { Site } from './site.ts'
import type { LastWish } from './stories.ts'
import { isTakenOver, takeOver } from './take-over.ts'

/**
 * A simulated operator who approves each of a story's specs in turn, performs its final operation, and
 * retries a run whenever it needs attention. `asked` collects the messages of those runs.
 */
export type Person = {
  readonly asked: string[]
  approved: number
  askedAt: number | null
  /** The progress of the story's final operation. */
  last: 'not yet' | 'begun' | 'approved'
  /** True once the operator has stopped acting. */
  isHome: boolean
}

/** How often the simulated operator checks the site. */
export const LOOKS = 5_000
/** How long the operator takes to react to a run that needs attention. */
const READS = 30_000

/** Returns the state of the latest run, or null before the first. */
export const runOf = (coordinator: SimCoordinator | null): RunState | null =>
  coordinator?.context.world.runs.get('home')?.state ?? null

/** For each final operation: how to start it, and how to check that its approval was stored. */
const LAST = {
  restore: { does: goBack, isDecided: isBack },
  replace: { does: replaceDead, isDecided: isReplaced },
  upgrade: { does: upgradeAll, isDecided: isUpgraded },
  rotate: { does: rotateAll, isDecided: isRotated },
  adopt: { does: takeOver, isDecided: isTakenOver },
} as const satisfies Record<LastWish, object>

/**
 * False if the plan skips a live host that hasn't reported its inventory yet. The operator waits for that
 * host.
 */
const leavesNobodyOut = ({ world: { machines } }: Site, { findings }: Forecast): boolean =>
  !findings.some(
    ({ said, on }) =>
      said.code === 'finding.no-inventory' && machines.some(({ id, isGone }) => !isGone && on.includes(id)),
  )

const approveNext = async (site: Site, person: Person, coordinator: SimCoordinator): Promise<void> => {
  const text = site.story.specs[person.approved]
  const spec = text === undefined ? null : parseSpec(text).spec
  if (spec === null) return
  const predict = () => makeForecast(coordinator.context, { spec, by: 'somebody' })
  if (!(await isApproved(coordinator, predict, (plan) => leavesNobodyOut(site, plan)))) return
  person.approved += 1
  site.world.note(`spec ${String(person.approved)} is approved`)
}

/** True once the operator has approved all of the story's specs and its final operation. */
export const wantsNothing = ({ story }: Pick<Site, 'story'>, person: Person): boolean =>
  person.approved === story.specs.length && (story.last === undefined || person.last === 'approved')

const answer = async (site: Site, person: Person, coordinator: SimCoordinator): Promise<void> => {
  const run = coordinator.context.world.runs.get('home')
  const now = site.world.timeline.now()
  if (run === undefined || (run.state.kind !== 'asking' && run.state.kind !== 'failed')) {
    person.askedAt = null
    return
  }
  if (person.askedAt === null) {
    person.askedAt = now
    person.asked.push(`${run.state.kind}: ${render(run.state.said)}`)
    site.world.note(`the run is ${run.state.kind}: ${render(run.state.said)}`)
  } else if (now - person.askedAt >= READS) {
    person.askedAt = null
    await coordinator.does(() => retryRun(coordinator.context, run))
  }
}

/** Rewinds the operator's progress if an approval was lost in a coordinator crash. */
const remember = (site: Site, person: Person, coordinator: SimCoordinator): void => {
  const cluster = coordinator.context.world.clusters.get('home')
  const { world } = coordinator.context
  const isLost = cluster === undefined || !LAST[site.story.last ?? 'restore'].isDecided(world, cluster)
  if (cluster === undefined && person.last === 'not yet') person.approved = 0
  else if (person.last === 'approved' && isLost) person.last = 'begun'
}

const look = async (site: Site, person: Person): Promise<void> => {
  const coordinator = site.coordinator()
  if (coordinator === null || coordinator.isDead()) return
  remember(site, person, coordinator)
  const state = runOf(coordinator)
  if (wantsNothing(site, person) && state?.kind === 'done') return
  if (state === null || state.kind === 'done')
    await (person.approved < site.story.specs.length ? approveNext : LAST[site.story.last ?? 'restore'].does)(
      site,
      person,
      coordinator,
    )
  else await answer(site, person, coordinator)
}

/** Starts a simulated operator who polls the site from now on. */
export const sendPerson = (site: Site): Person => {
  const person: Person = { asked: [], approved: 0, askedAt: null, last: 'not yet', isHome: false }
  const again = async (): Promise<void> => {
    if (person.isHome) return
    await look(site, person)
    site.world.timeline.after(LOOKS, again)
  }
  site.world.timeline.after(LOOKS, again)
  return person
}
