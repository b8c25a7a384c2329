import { defaultRouteState } from '../../core/route/state.ts'
import { readRoutes } from '../../host/read/routes.ts'
import type { FactReader } from './reader.ts'

/** Reads from /proc/net/route whether the IPv4 default route is real, Drover's or missing. */
export const readDefaultRouteState: FactReader<'route'> = async (host) =>
  defaultRouteState(await readRoutes(host))
