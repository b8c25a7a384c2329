// Simulated hosts for the sessions benchmark, all in one process. Each has its own keys and uses the agent's
// real connection code. Everything else is faked.
import { makeScriptedHost, type ScriptedHost } from '../../test/kit/coordinator/scripted-host.ts'
import { type ConnectedHost, connectHosts, reportFacts } from './connect-hosts.ts'
import type { SimulatedHostsStatus, CoordinatorEndpoint, SimulatedHostsCommand } from './messages.ts'

const sendToParent = (message: SimulatedHostsStatus): void => void process.send?.(message)

const makeHosts = (count: number): ScriptedHost[] =>
  Array.from({ length: count }, (_, index) =>
    makeScriptedHost({
      name: `host-${String(index)}`,
      ip: `10.0.${String(index >> 8)}.${String(index & 255)}`,
    }),
  )

const serve = (count: number): void => {
  const hosts = makeHosts(count)
  let connected: readonly ConnectedHost[] = []
  const fail = (error: unknown): void => {
    throw error
  }
  const enrol = async (endpoint: CoordinatorEndpoint): Promise<void> => {
    const startedAt = performance.now()
    const all = await connectHosts(
      hosts.map((host) => ({ host })),
      endpoint,
    )
    connected = all.connected
    sendToParent({ is: 'open', ms: performance.now() - startedAt, lost: all.lost })
  }
  process.on('message', (message: SimulatedHostsCommand) => {
    if (message.do === 'enrol') enrol(message.place).catch(fail)
    else reportFacts(connected, { everyMs: message.everyMs }).catch(fail)
  })
  sendToParent({ is: 'ready' })
}

serve(Number(process.argv[2]))
