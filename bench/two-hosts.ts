import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { K3S_LAYOUT } from '@drover/protocol'
import type { Site } from '../test/lab/drover/site.ts'
import { installClusterManually, type ManualNode, prepareManualInstall } from './manual-install.ts'
import { measureOnLabHosts } from './on-site.ts'
import type { BenchRow } from './row.ts'
import { toManualInstallConfig } from './manual-config.ts'

const example = fileURLToPath(new URL('../deploy/examples/small.yaml', import.meta.url))

const seconds = async (work: () => Promise<unknown>): Promise<number> => {
  const startedAt = performance.now()
  await work()
  return (performance.now() - startedAt) / 1000
}

/**
 * Measures turning two fresh hosts into two Ready Nodes. Drover goes first, with cold caches. A manual script
 * then does the same on two other hosts of the lab, with the same binary, URL and rendered config.
 */
export const measureTwoHostInstall = (): Promise<readonly BenchRow[]> =>
  measureOnLabHosts(
    'two hosts to Ready',
    { name: 'bench', hosts: ['drover-1', 'drover-2', 'hand-1', 'hand-2'] },
    measure,
  )

const measure = async (site: Site): Promise<readonly BenchRow[]> => {
  const one = site.lab.host('drover-1')
  const two = site.lab.host('drover-2')
  const enrolling = await seconds(async () => {
    await Promise.all([site.join(one, '--label', 'role=server'), site.join(two, '--label', 'role=worker')])
    await Promise.all([site.inventory(one.name), site.inventory(two.name)])
  })
  const spec = site.spec('small', readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION'))
  const drover = await seconds(() =>
    site.must(['apply', '-f', spec, '--yes', '--wait'], { timeoutMs: 900_000 }),
  )
  const settings = await Promise.all([one.readFile(K3S_LAYOUT.dropIn), two.readFile(K3S_LAYOUT.dropIn)])
  await Promise.all([one.powerCut(), two.powerCut()])
  const hand = await seconds(() => handScript(site, settings))
  const k3s = `${site.k3s.isReal ? 'real' : 'stand-in'} ${site.k3s.version}`
  return [
    {
      name: 'two hosts to Ready, Drover, apply to Ready',
      value: `${drover.toFixed(1)} s`,
      ratio: (drover / hand).toFixed(2),
      k3s,
    },
    { name: 'two hosts to Ready, hand script', value: `${hand.toFixed(1)} s`, ratio: '1', k3s },
    {
      name: 'before that: from two join commands to their inventory',
      value: `${enrolling.toFixed(1)} s`,
      k3s,
    },
  ]
}

const handScript = async (
  site: Site,
  [serverSettings, agentSettings]: readonly [string, string],
): Promise<void> => {
  const one = site.lab.host('hand-1')
  const two = site.lab.host('hand-2')
  const prepared = prepareManualInstall(site)
  const config = (text: string): string =>
    toManualInstallConfig(
      [
        [site.lab.host('drover-1'), one],
        [site.lab.host('drover-2'), two],
      ],
      text,
    )
  const server: ManualNode = { host: one, role: 'server', config: config(serverSettings) }
  const agent: ManualNode = { host: two, role: 'agent', config: config(agentSettings) }
  await installClusterManually([server, agent], prepared)
}
