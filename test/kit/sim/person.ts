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
 * Somebody who approves each spec of a story in turn, then may put the cluster back to a snapshot or replace
 * a dead server, and has a run go on whenever it asks. `asked`: what it asked, in its words.
 */
export type Person = {
  readonly asked: string[]
  approved: number
  askedAt: number | null
  /** How far somebody is with what the story wants after its specs. */
  last: 'not yet' | 'begun' | 'approved'
  /** Does nothing any more. */
  isHome: boolean
}

/** So often somebody looks after the site, in ms. */
export const LOOKS = 5_000
/** So long somebody takes to read what a run asks. */
const READS = 30_000

/** Where the newest run stands; null before the first. */
export const runOf = (coordinator: SimCoordinator | null): RunState | null =>
  coordinator?.context.world.runs.get('home')?.state ?? null

/** What somebody wants in the end, and how one sees that an approval of it is stored. */
const LAST = {
  restore: { does: goBack, isDecided: isBack },
  replace: { does: replaceDead, isDecided: isReplaced },
  upgrade: { does: upgradeAll, isDecided: isUpgraded },
  rotate: { does: rotateAll, isDecided: isRotated },
  adopt: { does: takeOver, isDecided: isTakenOver },
} as const satisfies Record<LastWish, object>

/** A plan says so where it leaves out a host that has yet to tell what it is; somebody waits for that one. */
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

/** True once all that somebody wants of a story is approved. */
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

/** What an approval decided has been lost with the coordinator. */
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

/** Has somebody look after the site from now on. */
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
