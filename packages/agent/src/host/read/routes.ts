import { FALLBACK_ROUTE } from '@drover/protocol'
import { parseProcRoute, type ProcRoute } from '../../core/parse/linux/proc-route.ts'
import { parseRouteUnit, type DesiredServiceRoute } from '../../core/route/unit.ts'
import type { HostReader } from '../host.ts'
import { absolutePath } from '../path.ts'

/** The unit file that creates Drover's dummy default route. */
export const ROUTE_UNIT_FILE = absolutePath(FALLBACK_ROUTE.unitFile)

const TABLE = absolutePath('/proc/net/route')

/** Reads the IPv4 main routing table from /proc, without running a program. */
export const readRoutes = async (host: HostReader): Promise<readonly ProcRoute[]> =>
  parseProcRoute((await host.files.text(TABLE)) ?? '')

/** Reads the service route from Drover's route unit on this host. Returns null if there is no such unit. */
export const readDesiredServiceRoute = async (host: HostReader): Promise<DesiredServiceRoute | null> =>
  parseRouteUnit((await host.files.text(ROUTE_UNIT_FILE)) ?? '')
