import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import { findMountsOfFolder } from '@drover/protocol/systems'
import { type Freezer, guardScriptsOf, podFreezerOf } from '../../../core/linux/pod-freezer.ts'
import { podsOfMounts } from '../../../core/volumes/pod-mounts.ts'
import type { ShadowCopy } from '../../restic.ts'

/** A process or a pod may end at any moment. */
const readText = (path: string): string => {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

/**
 * Returns the freezers of the pods for which the kubelet has mounted these folders, and of the named pods,
 * because it doesn't mount a `hostPath` volume. A pod's own mounts say nothing: a storage driver inherits
 * all.
 */
export const findFreezers = (folders: readonly string[], named: readonly string[]): readonly Freezer[] => {
  const own = readText('/proc/self/mountinfo')
  const pods = [...named, ...podsOfMounts(folders.flatMap((folder) => findMountsOfFolder(own, own, folder)))]
  const freezers = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => podFreezerOf(readText(`/proc/${pid}/cgroup`)) ?? [])
    .filter(({ pod }) => pods.includes(pod))
  return [...new Map(freezers.map((freezer) => [freezer.control, freezer])).values()]
}

const thawNow = ({ control, thaw }: Freezer): void => {
  try {
    writeFileSync(control, thaw)
  } catch {
    // The guard tries again.
  }
}

const isFrozen = ({ status, frozen }: Freezer): boolean => readText(status).includes(frozen)
const isThawed = ({ control, thaw }: Freezer): boolean => [thaw, ''].includes(readText(control).trim())

const waitUntil = async (isDone: () => boolean): Promise<void> => {
  while (!isDone()) await wait(1)
}

/** How long systemd may take to start the guard. */
const GUARD_START_MS = 10_000

/**
 * Runs `work` while the pods are frozen, and returns how long they were. Returns null if the limit came
 * first. Only the guard freezes, so the pods are thawed at that limit even if this process dies or hangs.
 */
export const whilePaused = async (
  freezers: readonly Freezer[],
  { guard, limitMs }: Pick<ShadowCopy, 'guard' | 'limitMs'>,
  work: (deadline: number) => boolean,
): Promise<number | null> => {
  if (freezers.length === 0) return work(performance.now() + limitMs) ? 0 : null
  const starting = { deadline: performance.now() + GUARD_START_MS }
  const started = guard.start(guardScriptsOf(freezers, limitMs))
  started.catch(() => (starting.deadline = 0))
  try {
    await waitUntil(() => !freezers.every(isThawed) || performance.now() > starting.deadline)
    const since = performance.now()
    await waitUntil(() => freezers.every(isFrozen) || performance.now() > since + limitMs)
    const isDone = freezers.every(isFrozen) && work(since + limitMs) && freezers.every(isFrozen)
    return isDone ? Math.ceil(performance.now() - since) : null
  } finally {
    for (const freezer of freezers) thawNow(freezer)
    await started
    await guard.stop()
  }
}
