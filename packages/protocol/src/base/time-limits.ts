import type { Ms } from './ids.ts'

/**
 * The time limits that many parts share. They fit a host 30 times slower than a server, such as a Raspberry
 * Pi on an SD card. Only what hangs waits for them: a refused connection or an exit counts at once.
 */
export const TIME_LIMITS_MS = {
  /** One request to the Kubernetes API, etcd, the kubelet or containerd. */
  response: 10_000,
  /** One attempt at a lookup on the internet. glibc waits 5 s for each DNS packet that is lost. */
  lookup: 20_000,
  /** One run of a program that usually ends within a second, such as systemctl or kubectl. */
  program: 120_000,
  /** A step without progress, unless it has its own limit. It outlasts a program that hangs. */
  step: 180_000,
} as const

/** The limit on all of a piece of work that keeps making progress, given its limit without progress. */
export const maxDurationMs = (stallMs: Ms): Ms => 3 * stallMs

const MAX_PACED_MS = 10_000

/**
 * The pause of a polling loop whose last poll took `pollMs`: its interval, or longer on a slow host. Fixed
 * intervals would leave a starting k3s little of such a host's CPU.
 */
export const pacedMs = (intervalMs: number, pollMs: number): number =>
  Math.max(intervalMs, Math.min(4 * pollMs, MAX_PACED_MS))

/**
 * The age at which a server's etcd status is stale during a membership change. Facts are as old as the start
 * of their read, so on a slow host they age by two reads and a pause before the next ones arrive.
 */
export const etcdStaleAfterMs = (readMs = 0): number => STALE_AFTER_MS.etcd + 2 * readMs + pacedMs(0, readMs)

/**
 * The ages in ms at which reported state counts as stale. `etcd` applies to a server's etcd status during a
 * membership change.
 */
export const STALE_AFTER_MS = { host: 45_000, inventory: 900_000, etcd: 5_000 } as const
