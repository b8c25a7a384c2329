import { type FromAgent, type NetworkPath, render } from '@drover/protocol'
import type { Needed } from './choose-paths.ts'

type Told = FromAgent<'paths.probed'>['paths'][number]
/** What answers on a host. */
export type Listening = Omit<FromAgent<'paths.listening'>, 're'>

/** True where something answers at a port. */
export const answersAt = ({ ports }: Listening, { proto, port }: Pick<Needed, 'proto' | 'port'>): boolean =>
  ports.some((one) => one.proto === proto && one.port === port)

/** What answered before a probe and after it: nothing else was sure to be there during it. */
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
 * What a host found on a path means, given what answered at the far end: a refusal comes from a firewall only
 * where something listens, and silence of UDP says nothing where nothing would have answered.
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
