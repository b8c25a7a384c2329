import { type FromAgent, type NetworkPath, render } from '@drover/protocol'
import type { Needed } from './choose-paths.ts'

type Told = FromAgent<'paths.probed'>['paths'][number]
/** The ports and addresses that a host listens on during a probe. */
export type Listening = Omit<FromAgent<'paths.listening'>, 're'>

/** True if the host listens on the port. */
export const answersAt = ({ ports }: Listening, { proto, port }: Pick<Needed, 'proto' | 'port'>): boolean =>
  ports.some((one) => one.proto === proto && one.port === port)

/** Returns the listeners present both before and after a probe. Only those were certainly there during it. */
export const throughout = (before: Listening, after: Listening): Listening => ({
  ports: before.ports.filter((port) => answersAt(after, port)),
  hasTunnel: before.hasTunnel || after.hasTunnel,
  overlay: JSON.stringify(before.overlay) === JSON.stringify(after.overlay) ? before.overlay : null,
  pod: before.pod === after.pod ? before.pod : null,
})

const stateOf = (
  outcome: Told['ports'][number],
  isAnswered: boolean,
): NetworkPath['ports'][number]['state'] => {
  if (outcome === 'open') return 'open'
  if (outcome === 'timeout') return 'silent'
  return outcome === 'refused' && !isAnswered ? 'reached' : 'closed'
}

/**
 * Interprets a probe result using the target's listeners. A refusal points to a firewall only if something
 * was listening, and a UDP timeout means nothing without a listener.
 */
export const readPath = (
  told: Told,
  asked: readonly Needed[],
  far: Listening,
): Omit<NetworkPath, 'from' | 'to'> => ({
  ports: asked.flatMap((one, at) => {
    const [outcome, isAnswered] = [told.ports[at], answersAt(far, one)]
    if (outcome === undefined || (one.proto === 'udp' && !isAnswered)) return []
    return [{ proto: one.proto, port: one.port, for: render(one.why), state: stateOf(outcome, isAnswered) }]
  }),
  rttUs: told.rttUs,
  underlay: far.ports.some(({ proto }) => proto === 'udp') ? told.underlay : null,
  overlay: far.overlay === null ? null : told.overlay,
  pod: far.overlay === null || far.pod === null ? null : told.pod,
})
