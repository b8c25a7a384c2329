import { type HostId, TO_AGENT, TO_COORDINATOR } from '@drover/protocol'
import {
  createPathProber,
  type PathProber,
  type ProbedHost,
} from '../../../packages/agent/src/resident/paths/path-prober.ts'
import { loopbackHost } from '../resident/loopback-host.ts'
import type { TestCoordinator } from './coordinator.ts'

const ARRIVAL = { id: 'paths', waitedMs: 0 } as const

/**
 * Makes a connected host take part in network path probes like a Drover agent, using real sockets on the
 * loopback address `ip`.
 */
export const letProbe = (
  { hub, handlers }: TestCoordinator,
  { id, ip }: { readonly id: HostId; readonly ip: string },
  change: Partial<ProbedHost> = {},
): PathProber => {
  const [session, prober] = [hub.session(id), createPathProber(loopbackHost(ip, change))]
  if (session === undefined) throw new Error(`${id} isn't connected`)
  const { send: note, hello } = session
  const send: typeof note = async (t, body) => {
    if (t === 'paths.listen') {
      const told = await prober.listen(TO_AGENT[t].parse(body), true)
      await handlers['paths.listening'](session, TO_COORDINATOR['paths.listening'].parse(told), ARRIVAL)
    } else if (t === 'paths.probe') {
      const told = await prober.probe(TO_AGENT[t].parse(body))
      await handlers['paths.probed'](session, TO_COORDINATOR['paths.probed'].parse(told), ARRIVAL)
    } else await note(t, body)
  }
  Object.assign(session, { send, hello: { ...hello, takes: Object.keys(TO_AGENT) } })
  return prober
}
