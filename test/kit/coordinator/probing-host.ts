import { type HostId, TO_AGENT_SCHEMAS, TO_COORDINATOR_SCHEMAS } from '@drover/protocol'
import {
  createPathProber,
  type PathProber,
  type HostNetworkInfo,
} from '../../../packages/agent/src/resident/probing/path-prober.ts'
import { loopbackHost } from '../resident/loopback-host.ts'
import type { TestCoordinator } from './coordinator.ts'

const ARRIVAL = { id: 'paths', waitedMs: 0 } as const

/**
 * Makes a connected host take part in network path probes like a Drover agent, using real sockets on the
 * loopback address `ip`.
 */
export const enablePathProbes = (
  { hub, handlers }: TestCoordinator,
  { id, ip }: { readonly id: HostId; readonly ip: string },
  change: Partial<HostNetworkInfo> = {},
): PathProber => {
  const session = hub.session(id)
  const prober = createPathProber(loopbackHost(ip, change))
  if (session === undefined) throw new Error(`${id} isn't connected`)
  const { send: originalSend, hello } = session
  const send: typeof originalSend = async (t, body) => {
    if (t === 'paths.listen') {
      const result = await prober.listen(TO_AGENT_SCHEMAS[t].parse(body), true)
      await handlers['paths.listening'](
        session,
        TO_COORDINATOR_SCHEMAS['paths.listening'].parse(result),
        ARRIVAL,
      )
    } else if (t === 'paths.probe') {
      const result = await prober.probe(TO_AGENT_SCHEMAS[t].parse(body))
      await handlers['paths.probed'](session, TO_COORDINATOR_SCHEMAS['paths.probed'].parse(result), ARRIVAL)
    } else await originalSend(t, body)
  }
  Object.assign(session, {
    send,
    hello: {
      ...hello,
      takes: [
        ...(hello.takes ?? []),
        ...Object.keys(TO_AGENT_SCHEMAS).filter((t) => t !== 'cluster.inspect'),
      ],
    },
  })
  return prober
}
