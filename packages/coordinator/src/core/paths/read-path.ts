import { type ToCoordinatorBody, type NetworkPath, formatMessage } from '@drover/protocol'
import type { RequiredPort } from './choose-paths.ts'

type ReportedPath = ToCoordinatorBody<'paths.probed'>['paths'][number]
/** The ports and addresses that a host listens on during a probe. */
export type ProbeListeners = Omit<ToCoordinatorBody<'paths.listening'>, 're'>

export const isListeningOn = (
  { ports }: ProbeListeners,
  { proto, port }: Pick<RequiredPort, 'proto' | 'port'>,
): boolean => ports.some((one) => one.proto === proto && one.port === port)

/** Returns the listeners present both before and after a probe. Only those were certainly there during it. */
export const stableListeners = (before: ProbeListeners, after: ProbeListeners): ProbeListeners => ({
  ports: before.ports.filter((port) => isListeningOn(after, port)),
  hasTunnel: before.hasTunnel || after.hasTunnel,
  overlay: JSON.stringify(before.overlay) === JSON.stringify(after.overlay) ? before.overlay : null,
  pod: before.pod === after.pod ? before.pod : null,
})

const stateOf = (
  outcome: ReportedPath['ports'][number],
  hasListener: boolean,
): NetworkPath['ports'][number]['state'] => {
  if (outcome === 'open') return 'open'
  if (outcome === 'timeout') return 'silent'
  return outcome === 'refused' && !hasListener ? 'reached' : 'closed'
}

/**
 * Interprets a probe result using the target's listeners. A refusal points to a firewall only if something
 * was listening, and a UDP timeout means nothing without a listener.
 */
export const interpretProbe = (
  reported: ReportedPath,
  requested: readonly RequiredPort[],
  target: ProbeListeners,
): Omit<NetworkPath, 'from' | 'to'> => ({
  ports: requested.flatMap((one, at) => {
    const [outcome, hasListener] = [reported.ports[at], isListeningOn(target, one)]
    if (outcome === undefined || (one.proto === 'udp' && !hasListener)) return []
    return [
      { proto: one.proto, port: one.port, for: formatMessage(one.why), state: stateOf(outcome, hasListener) },
    ]
  }),
  rttUs: reported.rttUs,
  underlay: target.ports.some(({ proto }) => proto === 'udp') ? reported.underlay : null,
  overlay: target.overlay === null ? null : reported.overlay,
  pod: target.overlay === null || target.pod === null ? null : reported.pod,
})
