import {
  startWireCoordinator,
  type WireCoordinator,
  type WireCoordinatorOptions,
} from './wire-coordinator.ts'
import { eventually } from './eventually.ts'
import { verifyKeyOf } from './identity.ts'
import { connectTestHost, type ConnectedTestHost, type TestHostConnectOptions } from './linked-host.ts'

/**
 * Starts the coordinators and hosts of a test file. Call `stopAll` after each test to stop them, newest
 * first.
 */
export type WireFixture = {
  coordinator: (options?: WireCoordinatorOptions) => Promise<WireCoordinator>
  /** Connects a host to a coordinator, by default with a new join token. */
  host: (coordinator: WireCoordinator, options?: Partial<TestHostConnectOptions>) => ConnectedTestHost
  /** Connects a host and waits until its session is open on both sides. */
  openHost: (
    coordinator: WireCoordinator,
    options?: Partial<TestHostConnectOptions>,
  ) => Promise<ConnectedTestHost>
  stopAll: () => Promise<void>
}

export const createWireFixture = (): WireFixture => {
  const stops: (() => Promise<void>)[] = []
  const host: WireFixture['host'] = (coordinator, options = {}) => {
    const { url, pin, key, registry } = coordinator
    const linked = connectTestHost({
      urls: [url],
      pin,
      coordinatorKey: verifyKeyOf(key),
      token: registry.token(),
      ...options,
    })
    stops.push(linked.link.close)
    return linked
  }
  return {
    coordinator: async (options) => {
      const coordinator = await startWireCoordinator(options)
      stops.push(coordinator.stop)
      return coordinator
    },
    host,
    openHost: async (coordinator, options) => {
      const linked = host(coordinator, options)
      await eventually('open', () => linked.states.find((state) => state.kind === 'open'))
      await eventually('session', () => coordinator.hub.session(linked.host.nodeId))
      return linked
    },
    stopAll: async () => {
      for (const stop of stops.splice(0).reverse()) await stop()
    },
  }
}
