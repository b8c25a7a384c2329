import type { Ms } from './ids.ts'

/**
 * Time limits that are shared across Drover. They allow for a host 30 times slower than a server, such as a
 * Raspberry Pi on an SD card. Only an operation that hangs runs into a limit: a refused connection or a
 * process exit is noticed at once.
 */
export const TIME_LIMITS_MS = {
  /** One request to the Kubernetes API, etcd, the kubelet or containerd. */
  response: 10_000,
  /** One attempt at a lookup on the internet. glibc takes 10 s for each name whose AAAA questions are lost. */
  lookup: 30_000,
  /** One run of a program that usually ends within a second, such as systemctl or kubectl. */
  program: 120_000,
  /**
   * How long a step may go without progress, unless the step has its own limit. This is longer than
   * `program`, so that a hung program times out first.
   */
  step: 180_000,
} as const

/**
 * The limit on the total duration of work that keeps making progress. `stallMs` is how long the work may go
 * without progress.
 */
export const maxDurationMs = (stallMs: Ms): Ms => 3 * stallMs

const MAX_PACED_MS = 10_000

/**
 * Returns the pause of a polling loop whose last poll took `pollMs`. The pause is `intervalMs`, or longer on
 * a slow host, where polling at a fixed interval would leave little CPU for a starting k3s.
 */
export const pacedMs = (intervalMs: number, pollMs: number): number =>
  Math.max(intervalMs, Math.min(4 * pollMs, MAX_PACED_MS))

/**
 * The age at which a server's etcd status is stale during a membership change. A fact's age counts from the
 * start of the read that produced it. On a slow host, facts therefore age by two reads and a pause before
 * newer facts arrive.
 */
export const etcdStaleAfterMs = (readMs = 0): number => STALE_AFTER_MS.etcd + 2 * readMs + pacedMs(0, readMs)

/**
 * The ages in ms at which reported state counts as stale. `etcd` applies to a server's etcd status during a
 * membership change.
 */
export const STALE_AFTER_MS = { host: 45_000, inventory: 900_000, etcd: 5_000 } as const
