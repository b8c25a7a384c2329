import type { ProbeEndpoint } from '../packages/coordinator/src/core/paths/choose-paths.ts'
import { findNetworkPathProblems } from '../packages/coordinator/src/core/paths/evaluate-paths.ts'
import { probeNetworkPaths } from '../packages/coordinator/src/hosts/queries/probe-paths.ts'
import { buildSpec } from '../test/kit/builders/spec.ts'
import { startTestCoordinator } from '../test/kit/coordinator/coordinator.ts'
import { enablePathProbes } from '../test/kit/coordinator/probing-host.ts'
import { enrolHost, makeScriptedHost } from '../test/kit/coordinator/scripted-host.ts'
import type { BenchRow } from './row.ts'

const SERVERS = 3

const matrixOf = async (count: number, limitS: number): Promise<BenchRow> => {
  const coordinator = await startTestCoordinator()
  const spec = buildSpec()
  const endpoints: ProbeEndpoint[] = []
  for (let at = 0; at < count; at += 1) {
    const name = `node-${String(at + 1)}`
    const ip = `127.0.73.${String(at + 1)}`
    const host = makeScriptedHost({ name, ip, labels: {} })
    await enrolHost(coordinator, host)
    endpoints.push({ id: host.id, name, ip, iface: 'eth0', role: at < SERVERS ? 'server' : 'agent' })
  }
  const probers = endpoints.map((endpoint) => enablePathProbes(coordinator, endpoint))
  const startedAt = performance.now()
  const { probed } = await probeNetworkPaths(coordinator.context, {
    spec,
    ends: endpoints,
    isWanted: () => true,
    withinMs: limitS * 1000,
  })
  const seconds = (performance.now() - startedAt) / 1000
  for (const prober of probers) prober.close()
  await coordinator.remove()
  const found = `${String(probed.length)} of ${String(count * (count - 1))} paths, ${String(findNetworkPathProblems(spec, probed).length)} findings`
  return {
    name: `paths: the matrix of ${String(count)} hosts`,
    value: `${seconds.toFixed(1)} s (${found})`,
    limit: `<= ${String(limitS)} s`,
  }
}

/**
 * Measures probing every network path among 10 and among 100 hosts, using the agent's real prober and real
 * loopback sockets.
 */
export const measurePathProbes = async (): Promise<readonly BenchRow[]> => [
  await matrixOf(10, 5),
  await matrixOf(100, 30),
]
