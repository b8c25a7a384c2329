import { FALLBACK_ROUTE } from '@drover/protocol'
import type { ProcRoute } from '../core/linux/proc.ts'
import {
  defaultRouteState,
  type DesiredServiceRoute,
  type DummyRouteFault,
  findDummyRouteFault,
  serviceRouteArgs,
} from '../core/linux/default-route.ts'
import type { HostWriter } from '../host/host.ts'
import { readDesiredServiceRoute, readRoutes } from '../host/read/network.ts'
import { isUnitStopped } from '../host/units.ts'
import { checkStepPolicy } from '../host/read/policy.ts'
import { poll } from '../host/poll.ts'
import type { DriftRepair } from './drift-repair.ts'

type RouteObservation = {
  readonly routes: readonly ProcRoute[]
  readonly desired: DesiredServiceRoute | null
}

/**
 * The max number of polls for the route after starting its unit. Waiting lets the next report to the
 * coordinator include the route.
 */
const MAX_POLLS = 20

const createRoute = async (host: HostWriter): Promise<void> => {
  const { active } = await host.units.state(FALLBACK_ROUTE.unit)
  if (active !== 'activating')
    await host.units[active === 'active' ? 'restart' : 'start'](FALLBACK_ROUTE.unit)
  await poll(
    host,
    { intervalMs: 100, retries: MAX_POLLS },
    async () => defaultRouteState(await readRoutes(host)) !== 'none',
  )
}

const removeRoute = async (host: HostWriter, desired: DesiredServiceRoute): Promise<void> => {
  if (!isUnitStopped(await host.units.state(FALLBACK_ROUTE.unit))) return host.units.stop(FALLBACK_ROUTE.unit)
  await host.tools.change('ip', serviceRouteArgs('delete', desired))
  await host.tools.change('ip', ['link', 'delete', 'dev', FALLBACK_ROUTE.link])
}

/**
 * Adds Drover's fallback default route (set up by the route.keep step) when the host has no default route,
 * and removes it when the host has one.
 */
export const routeDriftRepair: DriftRepair<'route', RouteObservation, DummyRouteFault> = {
  name: "Drover's default route",
  fact: 'route',
  createFactReader:
    (_host, { observe }) =>
    async () =>
      defaultRouteState((await observe()).routes),
  observe: async (host) => ({ routes: await readRoutes(host), desired: await readDesiredServiceRoute(host) }),
  detect: ({ routes, desired }) => findDummyRouteFault(routes, desired),
  repair: async (host, fault, { desired }) => {
    if (fault === 'gone') return createRoute(host)
    if (desired === null) return
    if (fault === 'not-needed') return removeRoute(host, desired)
    await host.tools.change('ip', serviceRouteArgs('replace', desired))
  },
  logMessages: {
    gone: "restored Drover's default route: the host had none",
    'not-needed': "removed Drover's default route: the host now has one of its own",
    'service-route-gone': 'restored the route to the service addresses: it was gone',
  },
  isForbidden: async (host) =>
    (await checkStepPolicy(host, { kind: 'route.keep', class: 'prepare' })) !== null,
  repairsDuringOrders: false,
}
