import type { InFlightOrder, PlannerInput, Time, Wait } from '@drover/protocol'

/** The shortest time between two renewals of a wait, each of which is a write to the database. */
export const WAIT_RENEWAL_MS = 60_000

const WAITS_FOR_STEPS: ReadonlySet<Wait['kind']> = new Set([
  'claim',
  'prerequisites',
  'api',
  'node-ready',
  'node-registered',
  'etcd-vote',
])

/**
 * The waits that a k3s download on any host can delay. The first server starts only when all servers have
 * k3s, and an agent restarts only after the servers.
 */
const WAITS_FOR_ANY_DOWNLOAD: ReadonlySet<Wait['kind']> = new Set(['prerequisites', 'api', 'server-restart'])

const isHeldUpBy = (wait: Wait, { host, kind }: InFlightOrder): boolean =>
  (kind === 'binary.install' && WAITS_FOR_ANY_DOWNLOAD.has(wait.kind)) ||
  ((kind === 'binary.install' || kind === 'k3s.start') &&
    WAITS_FOR_STEPS.has(wait.kind) &&
    wait.on.includes(host))

/**
 * True if a wait's timer should start again, because a host that it depends on is still installing or
 * starting k3s. That step has its own limit.
 */
export const isWaitRenewed = ({ open, view, waiting, now }: PlannerInput, wait: Wait): boolean =>
  now - (waiting[wait.key] ?? now) >= WAIT_RENEWAL_MS &&
  open.some((order) => isHeldUpBy(wait, order) && view.hosts[order.host]?.online.value === true)

/** Returns the waits that have exceeded their time limit. */
export const expiredWaits = (
  waits: readonly Wait[],
  since: PlannerInput['waiting'],
  now: Time,
): readonly Wait[] => waits.filter((wait) => now - (since[wait.key] ?? now) > wait.limit)
