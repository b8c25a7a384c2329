import { setTimeout as delay } from 'node:timers/promises'
import { afterAll, beforeAll } from 'vitest'
import { seededRandom } from '../../kit/builders/random.ts'
import { openQuickStart, type QuickStart } from '../drover/quick-start.ts'
import type { Host } from '../host.ts'
import { GUEST_TIMEOUT_MS, waitUntilHealthy } from './quick-start-tests.ts'

export const SEED = Number(process.env['DROVER_SEED'] ?? 1)
export const WAIT = { limitMs: 900_000, everyMs: 3000 }
const MAX_DELAY_MS = 3000

/**
 * Opens a lab with the hosts `coordinator` and `server`, of which the one named is a guest. With both roles,
 * a guest would need minutes to recover from each cut.
 */
export const withGuestAs = (role: 'coordinator' | 'server') => {
  const random = seededRandom(SEED)
  let tour: QuickStart
  let count = 0
  const guest = (): Host => tour.lab.host(role)

  beforeAll(async () => {
    const hosts = ['coordinator', 'server'].map((name) =>
      name === role ? { name, guest: { cpus: 1 } } : { name },
    )
    tour = await openQuickStart({ name: `guest-cuts-${role}`, hosts })
    await tour.type(`${tour.blocks.install}drover release-key create`)
    // These take a third of each boot.
    await guest().must('systemctl mask apparmor systemd-resolved; sync')
  }, GUEST_TIMEOUT_MS)
  afterAll(() => tour.close())

  const soon = async (moment: string): Promise<void> => {
    const delayMs = Math.round(random() * MAX_DELAY_MS)
    await delay(delayMs)
    count += 1
    await guest().powerCut()
    process.stdout.write(`power cut ${String(count)} of the ${role}: ${String(delayMs)} ms after ${moment}\n`)
    await guest().boot()
  }
  const waitFor = (condition: string): Promise<string> =>
    guest().must(`until ${condition}; do sleep 1; done`, { timeoutMs: WAIT.limitMs })

  /** Cuts the power once each of the paths appears, and types the same `drover up` after each cut. */
  const duringUp = async (paths: readonly string[]): Promise<void> => {
    const up = `drover up root@10.0.0.12 --coordinator root@10.0.0.11 ${tour.laptop.k3sOptions} --yes`
    let booted = Promise.resolve()
    const cutAtEachPath = async (): Promise<void> => {
      for (const path of paths) {
        await waitFor(`test -e ${path}`)
        booted = soon(path)
        await booted
      }
    }
    const repeatUp = async (): Promise<void> => {
      for (let isUp = false; !isUp; await booted) {
        const before = count
        isUp = await tour.type(up).then(
          () => true,
          (error: Error) => (count > before ? false : Promise.reject(error)),
        )
      }
    }
    await Promise.all([cutAtEachPath(), repeatUp()])
    await waitUntilHealthy(tour)
  }
  const after = (condition: string): Promise<void> => waitFor(condition).then(() => soon(condition))
  return {
    tour: () => tour,
    guest,
    cuts: { soon, after, duringUp, count: () => count },
    list: async <T>(what: string): Promise<T[]> =>
      JSON.parse(await tour.type(`drover get ${what} -o json`)) as T[],
  }
}
