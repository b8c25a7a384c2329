import {
  createMessage,
  datastoreOf,
  type EtcdTiming,
  type ExistingK3s,
  formatMessage,
  type HostId,
  K3S_ETCD_TIMING,
  type Message,
  type MessageCode,
  type ResolvedConfig,
} from '@drover/protocol'
import { adoptedEtcdTimingOf } from '../adoption/resolve-adoption.ts'
import { hasClusterEverStarted } from '../cluster-state/servers.ts'
import { serverPairsOf, slowestFsyncUs, slowestRttUs } from './server-latency.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { serverIdsOf } from '../cluster-state/members.ts'

/** The fastest timing that etcd recommends. */
const FASTEST_TIMING: EtcdTiming = { heartbeatMs: 100, electionMs: 1_000 }

const roundUp = (step: number, ms: number): number => Math.ceil(ms / step) * step

/** Derives the timing from measured latencies, using etcd's own tuning rule. */
const timingFor = (rttMs: number, fsyncMs: number): EtcdTiming => {
  const heartbeatMs = Math.max(FASTEST_TIMING.heartbeatMs, roundUp(10, rttMs))
  return {
    heartbeatMs,
    electionMs: Math.max(FASTEST_TIMING.electionMs, 10 * heartbeatMs, roundUp(100, 50 * fsyncMs)),
  }
}

const isSlower = (a: EtcdTiming, b: EtcdTiming): boolean =>
  a.heartbeatMs > b.heartbeatMs || a.electionMs > b.electionMs

/** An etcd timing, with the reason it was chosen. */
type ChosenEtcdTiming = { readonly timing: EtcdTiming; readonly why: Message }

const args = ({ heartbeatMs, electionMs }: EtcdTiming): Message['args'] => ({
  heartbeat: heartbeatMs,
  election: electionMs,
})

const formatMs = (us: number): string => (us / 1000).toFixed(1)

const timingFromMeasurements = (rttUs: number | null, fsyncUs: number): ChosenEtcdTiming => {
  const fsync = formatMs(fsyncUs)
  const timing = timingFor((rttUs ?? 0) / 1000, fsyncUs / 1000)
  const wanted = args(timing)
  if (isSlower(timing, K3S_ETCD_TIMING))
    return {
      timing: K3S_ETCD_TIMING,
      why: createMessage('etcd.timing.slow', { ...args(K3S_ETCD_TIMING), rtt: formatMs(rttUs ?? 0), fsync }),
    }
  return {
    timing,
    why:
      rttUs === null
        ? createMessage('etcd.timing.alone', { ...wanted, fsync })
        : createMessage('etcd.timing.measured', { ...wanted, rtt: formatMs(rttUs), fsync }),
  }
}

/** Returns the timing that the servers' links and disks support now, or k3s's default if any wasn't measured. */
export const measuredEtcdTiming = ({ view }: ResolveInput, servers: readonly HostId[]): ChosenEtcdTiming => {
  const unmeasured = (what: MessageCode): ChosenEtcdTiming => ({
    timing: K3S_ETCD_TIMING,
    why: createMessage('etcd.timing.unmeasured', {
      ...args(K3S_ETCD_TIMING),
      what: formatMessage(createMessage(what)),
    }),
  })
  const rttUs = slowestRttUs(view, servers)
  const fsyncUs = slowestFsyncUs(view, servers)
  if (serverPairsOf(servers).length > 0 && rttUs === null) return unmeasured('unmeasured.rtt')
  return fsyncUs === null ? unmeasured('unmeasured.fsync') : timingFromMeasurements(rttUs, fsyncUs)
}

const keptTiming = (timing: EtcdTiming, { why }: ResolvedConfig): ChosenEtcdTiming => ({
  timing,
  why:
    why.find(({ code }) => code.startsWith('etcd.timing')) ?? createMessage('etcd.timing.kept', args(timing)),
})

const adoptedTiming = (existing: ExistingK3s): ChosenEtcdTiming => {
  const timing = { ...K3S_ETCD_TIMING, ...adoptedEtcdTimingOf(existing) }
  return { timing, why: createMessage('etcd.timing.kept', args(timing)) }
}

/**
 * Chooses etcd's timing once, from measurements, or returns null on SQLite. A cluster that has run keeps its
 * timing, and so does an adopted one (`existing` is its first server).
 */
export const resolveEtcdTiming = (
  input: ResolveInput,
  roles: ResolvedConfig['roles'],
  existing?: ExistingK3s,
): ChosenEtcdTiming | null => {
  const { spec, previous } = input
  if (datastoreOf(spec) !== 'etcd') return null
  if (existing !== undefined) return adoptedTiming(existing)
  if (previous?.etcd !== undefined && hasClusterEverStarted(input, previous))
    return keptTiming(previous.etcd, previous)
  return measuredEtcdTiming(input, serverIdsOf(roles))
}
