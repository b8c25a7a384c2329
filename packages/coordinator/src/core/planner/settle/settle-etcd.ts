import {
  datastoreOf,
  type ExistingK3s,
  type EtcdTiming,
  type HostId,
  K3S_ETCD_TIMING,
  render,
  type Said,
  type SaidCode,
  say,
  type Settled,
} from '@drover/protocol'
import { timingOf } from './adopted.ts'
import { hasRun } from './has-run.ts'
import { pairsOf, slowestFsyncUs, slowestRttUs } from './server-links.ts'
import type { SettleInput } from './settle-input.ts'

/** The fastest timing that etcd recommends. */
const FASTEST: EtcdTiming = { heartbeatMs: 100, electionMs: 1_000 }

const upTo = (step: number, ms: number): number => Math.ceil(ms / step) * step

/** Derives the timing from measured latencies, using etcd's own tuning rule. */
const timingFor = (rttMs: number, fsyncMs: number): EtcdTiming => {
  const heartbeatMs = Math.max(FASTEST.heartbeatMs, upTo(10, rttMs))
  return { heartbeatMs, electionMs: Math.max(FASTEST.electionMs, 10 * heartbeatMs, upTo(100, 50 * fsyncMs)) }
}

const isSlower = (a: EtcdTiming, b: EtcdTiming): boolean =>
  a.heartbeatMs > b.heartbeatMs || a.electionMs > b.electionMs

/** An etcd timing, with the reason it was chosen. */
export type ChosenTiming = { readonly timing: EtcdTiming; readonly why: Said }

const args = ({
  heartbeatMs,
  electionMs,
}: EtcdTiming): { readonly heartbeat: number; readonly election: number } => ({
  heartbeat: heartbeatMs,
  election: electionMs,
})

const text = (us: number): string => (us / 1000).toFixed(1)

const chosen = (rttUs: number | null, fsyncUs: number): ChosenTiming => {
  const fsync = text(fsyncUs)
  const timing = timingFor((rttUs ?? 0) / 1000, fsyncUs / 1000)
  const wanted = args(timing)
  if (isSlower(timing, K3S_ETCD_TIMING))
    return {
      timing: K3S_ETCD_TIMING,
      why: say('etcd.timing.slow', { ...args(K3S_ETCD_TIMING), rtt: text(rttUs ?? 0), fsync }),
    }
  return {
    timing,
    why:
      rttUs === null
        ? say('etcd.timing.alone', { ...wanted, fsync })
        : say('etcd.timing.measured', { ...wanted, rtt: text(rttUs), fsync }),
  }
}

/**
 * Returns the timing that the servers' links and disks support now, or k3s's default if any wasn't measured.
 */
export const measuredTiming = ({ view }: SettleInput, servers: readonly HostId[]): ChosenTiming => {
  const unmeasured = (what: SaidCode): ChosenTiming => ({
    timing: K3S_ETCD_TIMING,
    why: say('etcd.timing.unmeasured', { ...args(K3S_ETCD_TIMING), what: render(say(what)) }),
  })
  const rttUs = slowestRttUs(view, servers)
  const fsyncUs = slowestFsyncUs(view, servers)
  if (pairsOf(servers).length > 0 && rttUs === null) return unmeasured('unmeasured.rtt')
  return fsyncUs === null ? unmeasured('unmeasured.fsync') : chosen(rttUs, fsyncUs)
}

const kept = (timing: EtcdTiming, { why }: Settled): ChosenTiming => ({
  timing,
  why: why.find(({ code }) => code.startsWith('etcd.timing')) ?? say('etcd.timing.kept', args(timing)),
})

const found = (existing: ExistingK3s): ChosenTiming => {
  const timing = { ...K3S_ETCD_TIMING, ...timingOf(existing) }
  return { timing, why: say('etcd.timing.kept', args(timing)) }
}

/**
 * Chooses etcd's timing once, from measurements, or returns null on SQLite. A cluster that has run keeps its
 * timing, and so does an adopted one (`existing` is its first server).
 */
export const settleEtcd = (
  input: SettleInput,
  roles: Settled['roles'],
  existing?: ExistingK3s,
): ChosenTiming | null => {
  const { spec, previous } = input
  if (datastoreOf(spec) !== 'etcd') return null
  if (existing !== undefined) return found(existing)
  if (previous?.etcd !== undefined && hasRun(input, previous)) return kept(previous.etcd, previous)
  return measuredTiming(
    input,
    (Object.keys(roles) as HostId[]).filter((id) => roles[id] === 'server'),
  )
}
