import { join } from 'node:path'
import { unitInvocationOf } from '../test/lab/drover/upstream-install.ts'
import {
  UNMANAGED_AGENTS,
  installUnmanagedCluster,
  UNMANAGED_SERVERS,
  k3sUnitOf,
} from '../test/lab/drover/unmanaged-cluster.ts'
import type { Site } from '../test/lab/drover/site.ts'
import { measureOnLabHosts } from './on-site.ts'
import type { BenchRow } from './row.ts'

const NAMES = [...UNMANAGED_SERVERS, ...UNMANAGED_AGENTS]

/**
 * Measures the adoption of a manually installed cluster of three servers and two agents: how long it takes
 * and how many nodes restart.
 */
export const measureAdoption = (): Promise<readonly BenchRow[]> =>
  measureOnLabHosts(
    'three servers and two agents taken over',
    { name: 'bench-adopted', hosts: NAMES },
    measure,
  )

const measure = async (site: Site): Promise<readonly BenchRow[]> => {
  const starts = (): Promise<readonly string[]> =>
    Promise.all(NAMES.map((name) => unitInvocationOf(site.lab.host(name), k3sUnitOf(name))))
  await installUnmanagedCluster(site)
  await Promise.all(NAMES.map((name) => site.join(site.lab.host(name))))
  await Promise.all(NAMES.map((name) => site.inventory(name)))
  const before = await starts()
  const startedAt = performance.now()
  const spec = join(site.adminDir, 'taken-over.yaml')
  await site.must(['adopt', 'taken-over', '--from', NAMES.join(','), '-f', spec, '--yes', '--wait'], {
    timeoutMs: 600_000,
  })
  const seconds = (performance.now() - startedAt) / 1000
  const restarted = (await starts()).filter((start, place) => start !== before[place]).length
  const k3s = `${site.k3s.isReal ? 'real' : 'stand-in'} ${site.k3s.version}`
  return [
    { name: '3 servers and 2 agents taken over', value: `${seconds.toFixed(1)} s`, k3s },
    { name: 'of them restarted', value: String(restarted), limit: '0', k3s },
  ]
}
