// What the shop's users and its admin see while one of its hosts is sick.
import { setTimeout as delay } from 'node:timers/promises'
import type { Host } from '../host.ts'
import { CAN_SICKEN_HOSTS, leakingPodOn, limitMemory, setFrozen, throttleDisk } from '../sickness.ts'
import { until } from '../until.ts'
import { kubectl } from './pods.ts'
import type { QuickStart } from './quick-start.ts'
import { deployShop, missingForShop, othersOf, startShopProbes } from './shop.ts'

export const HOST_MEMORY_MB = 2048
const WAIT = { limitMs: 600_000, everyMs: 4000 }

export const missingForSickShop = (): string | null =>
  CAN_SICKEN_HOSTS ? missingForShop() : 'needs cgroup v1'

/** Polls `drover status` until it matches. */
export const awaitStatus = async (tour: QuickStart, pattern: RegExp) => {
  const startedAt = Date.now()
  const saw = (): Promise<string> => tour.type('drover status 2>&1 || true')
  const text = await until(String(pattern), () => saw().then((out) => (pattern.test(out) ? out : null)), {
    ...WAIT,
    saw,
  })
  return { text, seconds: Math.round((Date.now() - startedAt) / 1000) }
}

/**
 * Asks a server's API for its readiness from outside, and returns for how many seconds that failed during the
 * work.
 */
const apiDowntimeDuring = async (
  tour: QuickStart,
  { address }: Host,
  work: Promise<unknown>,
): Promise<number> => {
  const ended = work.then(() => true)
  const request = `kubectl --server https://${address}:6443 --request-timeout 3s get --raw /readyz`
  let failedMs = 0
  for (let since = Date.now(); !(await Promise.race([ended, delay(2000, false)])); since = Date.now())
    if ((await tour.laptop.sh(request)).code !== 0) failedMs += Date.now() - since
  return Math.round(failedMs / 1000)
}

/** Lets a pod leak on a server until the status names it, and for half a minute more. */
export const leakOn = async (tour: QuickStart, victim: Host) => {
  const [other] = othersOf(tour, victim)
  const k3sStart = (): Promise<string> => victim.must('systemctl show k3s -p InvocationID')
  const before = await k3sStart()
  await kubectl(other, ['apply', '-f', '-'], leakingPodOn(victim))
  const named = awaitStatus(
    tour,
    new RegExp(
      `^(?=.*(?:\\b${victim.name} (?:is|has)|Also affected: .*${victim.name})\\b).*(?:\\n .*)+default/leak`,
      'm',
    ),
  )
  const apiDownSeconds = await apiDowntimeDuring(
    tour,
    victim,
    named.then(() => delay(30_000)),
  )
  await limitMemory(tour.lab, victim, 2 * HOST_MEMORY_MB)
  await kubectl(other, ['delete', 'pod', 'leak'])
  await limitMemory(tour.lab, victim, HOST_MEMORY_MB)
  return { ...(await named), apiDownSeconds, hasK3sRestarted: (await k3sStart()) !== before }
}

export const slowDiskOn = async (tour: QuickStart, victim: Host) => {
  throttleDisk(tour.lab, victim, 5)
  return awaitStatus(tour, /disk of .* is too slow/).finally(() => throttleDisk(tour.lab, victim, 0))
}

/** Freezes a host that has a pod of every workload, until the shop answers steadily again. */
export const hangUnderShop = async (tour: QuickStart, victim: Host) => {
  await deployShop(victim)
  const probes = await startShopProbes(tour, othersOf(tour, victim))
  try {
    await probes.waitUntilSteady(Date.now())
    const frozenAt = Date.now()
    setFrozen(tour.lab, victim, true)
    await probes.waitUntilSteady(frozenAt)
    const { text } = await awaitStatus(tour, new RegExp(`${victim.name} is not responding`))
    return { text, errors: probes.errorsAfter(frozenAt) }
  } finally {
    setFrozen(tour.lab, victim, false)
    probes.stop()
  }
}

/** Waits until the cluster is healthy again, which takes six minutes after a leak. */
export const awaitRecovery = async (tour: QuickStart): Promise<void> => {
  await awaitStatus(tour, /^home is healthy/)
}
