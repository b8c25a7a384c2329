import { seededRandom } from '../builders/random.ts'
import { type ActionName, ACTIONS, emptyMemory } from './actions.ts'
import { createPromiseCheck, noDecisions } from './promises.ts'
import { type ClusterName, type ModelSite } from './site.ts'

export type Step = `${ActionName} ${ClusterName}`

/**
 * A sequence is made of rounds that take one action from each of these phases, or none. Uniformly drawn
 * actions would rarely interrupt a change and then let automation meet it.
 */
const PHASES: readonly (readonly ActionName[])[] = [
  ['set-secret', 'backup', 'lose-host', 'plan'],
  ['apply', 'apply', 'rollout', 'canary', 'canary', 'approve'],
  ['tick', 'backup', 'backup', 'wait', 'delete-secret', 'replace-key'],
  ['cancel', 'cancel', 'pause', 'pause', 'cancel-rollout', 'cancel-rollout', 'pause-rollout', 'set-secret'],
  ['drain', 'drain', 'uncordon', 'reboot', 'restore', 'restore', 'takeover'],
  ['renewal', 'repair', 'wait', 'wait', 'retry', 'resume-rollout', 'approve'],
]
const ANY = Object.keys(ACTIONS) as readonly ActionName[]

export const drawSequence = (seed: number): readonly Step[] => {
  const random = seededRandom(seed)
  const pick = <T>(items: readonly T[]): T => items[Math.floor(random() * items.length)] as T
  return Array.from({ length: pick([1, 1, 2, 3]) }).flatMap(() => {
    const cluster = pick(['edge', 'edge', 'home'] as const)
    return PHASES.filter(() => random() < 0.9).map(
      (phase): Step => `${pick(random() < 0.9 ? phase : ANY)} ${cluster}`,
    )
  })
}

/** Runs steps on a copy of the template, and returns the first broken promise, or null. */
export const runSequence = async (
  template: ModelSite,
  steps: readonly Step[],
  inspect?: (site: ModelSite) => Promise<void>,
): Promise<string | null> => {
  const site = await template.copy()
  const decisions = noDecisions()
  const memory = emptyMemory()
  const check = createPromiseCheck(site, decisions)
  const tick = site.tick.bind(site)
  let broken: string | null = null
  site.tick = async (ms) => {
    await tick(ms)
    broken ??= await check()
  }
  try {
    for (const step of [...steps, 'wait edge']) {
      const [action, cluster] = step.split(' ') as [ActionName, ClusterName]
      await ACTIONS[action]({ site, decisions, memory, cluster })
      broken ??= await check()
      if (broken !== null) break
    }
    await inspect?.(site)
    return broken
  } finally {
    await site.coordinator.remove()
  }
}

/** Drops steps for as long as the sequence still breaks a promise. */
const shrink = async (template: ModelSite, steps: readonly Step[]): Promise<readonly Step[]> => {
  for (const at of steps.keys()) {
    const shorter = steps.toSpliced(at, 1)
    if ((await runSequence(template, shorter)) !== null) return shrink(template, shorter)
  }
  return steps
}

/** Runs the sequences of these seeds. Returns the first that breaks a promise, shortened, or null. */
export const findBrokenPromise = async (
  template: ModelSite,
  first: number,
  count: number,
): Promise<string | null> => {
  for (let seed = first; seed < first + count; seed += 1) {
    if ((await runSequence(template, drawSequence(seed))) === null) continue
    const steps = await shrink(template, drawSequence(seed))
    return `seed ${String(seed)}: ${JSON.stringify(steps)}: ${String(await runSequence(template, steps))}`
  }
  return null
}
