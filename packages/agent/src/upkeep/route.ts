import { ROUTE } from '@drover/protocol'
import type { ProcRoute } from '../core/parse/proc-route.ts'
import { type RouteFault, routeFault } from '../core/route/fault.ts'
import { routeState } from '../core/route/state.ts'
import { type WantedRoute, serviceRouteArgs } from '../core/route/unit.ts'
import type { HostWriter } from '../host/host.ts'
import { readKeptRoute, readRoutes } from '../host/read/routes.ts'
import { isStopped } from '../host/units.ts'
import { readRefusal } from '../runner/gate.ts'
import type { Upkeep } from './upkeep.ts'

type Seen = { readonly routes: readonly ProcRoute[]; readonly kept: WantedRoute | null }

/** After starting the unit, poll this many times for the route, so that the fact shows the result. */
const LOOKS = 20

const make = async (host: HostWriter): Promise<void> => {
  const { active } = await host.units.state(ROUTE.unit)
  if (active !== 'activating') await host.units[active === 'active' ? 'restart' : 'start'](ROUTE.unit)
  for (let looks = 0; looks < LOOKS && routeState(await readRoutes(host)) === 'none'; looks += 1)
    await host.pause(100)
}

const remove = async (host: HostWriter, kept: WantedRoute): Promise<void> => {
  if (!isStopped(await host.units.state(ROUTE.unit))) return host.units.stop(ROUTE.unit)
  await host.tools.change('ip', serviceRouteArgs('delete', kept))
  await host.tools.change('ip', ['link', 'delete', 'dev', ROUTE.link])
}

/** Keeps the default route from route.keep present exactly while the host has none of its own. */
export const route: Upkeep<'route', Seen, RouteFault> = {
  name: "Drover's default route",
  fact: 'route',
  tell:
    (_host, { look }) =>
    async () =>
      routeState((await look()).routes),
  look: async (host) => ({ routes: await readRoutes(host), kept: await readKeptRoute(host) }),
  judge: ({ routes, kept }) => routeFault(routes, kept),
  mend: async (host, fault, { kept }) => {
    if (fault === 'gone') return make(host)
    if (kept === null) return
    if (fault === 'not-needed') return remove(host, kept)
    await host.tools.change('ip', serviceRouteArgs('replace', kept))
  },
  said: {
    gone: "restored Drover's default route: the host had none",
    'not-needed': "removed Drover's default route: the host now has one of its own",
    'service-route-gone': 'restored the route to the service addresses: it was gone',
  },
  isForbidden: async (host) => (await readRefusal(host, 'route.keep', 'prepare')) !== null,
  besideOrders: false,
}
