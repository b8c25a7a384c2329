import type { ClusterSpec, ForecastShown, HostView } from '@drover/protocol'
import { forecast } from '../../../packages/coordinator/src/core/loop/forecast.ts'
import { showForecast } from '../../../packages/coordinator/src/show/forecast.ts'
import { emptyWorld } from '../../../packages/coordinator/src/world/world.ts'
import { buildHost, type HostPatch } from '../builders/host.ts'
import { hostIdOf } from '../builders/host-id.ts'
import { buildInput } from '../builders/plan-input.ts'
import { IDS } from './fixtures.ts'

/**
 * Builds hosts named `node-1` onwards. The first `servers` are labelled role=server, and the rest
 * role=worker.
 */
export const buildSite = (
  servers: number,
  agents: number,
  patch: Partial<HostPatch> = {},
): readonly HostView[] =>
  Array.from({ length: servers + agents }, (_, at) =>
    buildHost({
      name: `node-${String(at + 1)}`,
      ip: `10.0.0.${String(at + 11)}`,
      labels: { role: at < servers ? 'server' : 'worker' },
      ...patch,
    }),
  )

/** Runs the real planner on the hosts and spec, and returns the plan as the API would. */
export const planned = (hosts: readonly HostView[], spec: ClusterSpec): ForecastShown => {
  const { input, runnersUp, findings } = buildInput({ hosts, spec })
  const world = emptyWorld()
  for (const { name } of hosts) world.hosts.set(hostIdOf(name), { id: hostIdOf(name), name } as never)
  const row = {
    id: IDS.forecast,
    hash: 'a'.repeat(64),
    cluster: spec.cluster,
    created_at: 0,
    created_by: 'anna',
    approved_at: null,
  }
  return showForecast(world, row as never, {
    content: forecast(input, { runnersUp, findings }),
    run: null,
  })
}
