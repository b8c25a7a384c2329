import { startCoordinator, type TestCoordinator, type TestCoordinatorOptions } from './coordinator.ts'
import { eventually } from './eventually.ts'
import { publicHalf } from './identity.ts'
import { linkHost, type LinkedHost, type LinkedHostOptions } from './linked-host.ts'

/**
 * Starts the coordinators and hosts of a test file. Call `stopAll` after each test to stop them, newest
 * first.
 */
export type Running = {
  coordinator: (options?: TestCoordinatorOptions) => Promise<TestCoordinator>
  /** Connects a host to a coordinator, by default with a new join token. */
  host: (coordinator: TestCoordinator, options?: Partial<LinkedHostOptions>) => LinkedHost
  /** Connects a host and waits until its session is open on both sides. */
  openHost: (coordinator: TestCoordinator, options?: Partial<LinkedHostOptions>) => Promise<LinkedHost>
  stopAll: () => Promise<void>
}

export const createRunning = (): Running => {
  const stops: (() => Promise<void>)[] = []
  const host: Running['host'] = (coordinator, options = {}) => {
    const { url, pin, key, registry } = coordinator
    const linked = linkHost({
      urls: [url],
      pin,
      coordinatorKey: publicHalf(key),
      token: registry.token(),
      ...options,
    })
    stops.push(linked.link.close)
    return linked
  }
  return {
    coordinator: async (options) => {
      const coordinator = await startCoordinator(options)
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
