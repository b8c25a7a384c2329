import type { ResourceUsage } from '@drover/protocol'
import { type HubSession, takesMessage } from '../../fleet/hub/index.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { HostRow } from '../../store/hosts.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { QueryDeps } from '../../fleet/context.ts'
import { tryQueryHost } from './query-host.ts'

type Reading = { readonly at: number; readonly usage: Promise<ResourceUsage | null> }

const TIMEOUT_S = 3
/** All readers share a host's reading for 10 s. For a list of 1,000 hosts it lasts 2 min. */
const MAX_AGE_MS = { min: 10_000, perHost: 120 } as const

/** A reading is dropped with its session, so a host that has reconnected is queried again. */
const readingsOf = memoizeByIdentity((_state: FleetState) => new WeakMap<HubSession, Reading>())

/**
 * Returns each host's resource usage, or null where it is unknown. Usage changes all the time, so it is no
 * fact: hosts report it only on request, and it never reaches the planner or the database.
 */
export const readUsage = (
  context: QueryDeps,
  hosts: readonly HostRow[],
): Promise<(ResourceUsage | null)[]> => {
  const readings = readingsOf(context.state)
  const now = context.now()
  const maxAgeMs = Math.max(MAX_AGE_MS.min, hosts.length * MAX_AGE_MS.perHost)
  return Promise.all(
    hosts.map(async (host) => {
      const session = host.state === 'active' ? context.hub().session(host.id) : undefined
      if (session === undefined || !takesMessage(session, 'usage.read')) return null
      const last = readings.get(session)
      if (last !== undefined && now - last.at < maxAgeMs) return last.usage
      const usage = tryQueryHost(context, host, {
        t: 'usage.read',
        body: {},
        take: (part) => part,
        timeoutS: TIMEOUT_S,
      }).then((report) => report?.usage ?? null)
      readings.set(session, { at: now, usage })
      return usage
    }),
  )
}
