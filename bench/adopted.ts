import { join } from 'node:path'
import { startOf } from '../test/lab/drover/installers-k3s.ts'
import { AGENTS, madeByHand, SERVERS, unitOn } from '../test/lab/drover/made-by-hand.ts'
import type { Site } from '../test/lab/drover/site.ts'
import { onSite } from './on-site.ts'
import type { Row } from './row.ts'

const NAMES = [...SERVERS, ...AGENTS]

/**
 * Measures the adoption of a manually installed cluster of three servers and two agents: how long it takes
 * and how many nodes restart.
 */
export const measureAdopted = (): Promise<readonly Row[]> =>
  onSite('three servers and two agents taken over', { name: 'bench-adopted', hosts: NAMES }, measure)

const measure = async (site: Site): Promise<readonly Row[]> => {
  const starts = (): Promise<readonly string[]> =>
    Promise.all(NAMES.map((name) => startOf(site.lab.host(name), unitOn(name))))
  await madeByHand(site)
  await Promise.all(NAMES.map((name) => site.join(site.lab.host(name))))
  await Promise.all(NAMES.map((name) => site.inventory(name)))
  const before = await starts()
  const began = performance.now()
  const spec = join(site.place, 'taken-over.yaml')
  await site.must(['adopt', 'taken-over', '--from', NAMES.join(','), '-f', spec, '--yes', '--wait'], {
    timeoutMs: 600_000,
  })
  const seconds = (performance.now() - began) / 1000
  const restarted = (await starts()).filter((start, place) => start !== before[place]).length
  const k3s = `${site.k3s.isReal ? 'real' : 'stand-in'} ${site.k3s.version}`
  return [
    { name: '3 servers and 2 agents taken over', value: `${seconds.toFixed(1)} s`, k3s },
    { name: 'of them restarted', value: String(restarted), limit: '0', k3s },
  ]
}
