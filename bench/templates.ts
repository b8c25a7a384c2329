import { ManyClusters } from '../test/kit/coordinator/many-clusters.ts'
import { type BenchRow, median } from './row.ts'

const TEMPLATE = `template: shops
select: { role: shop }
cluster: shop-\${host:name}
k3s: { version: v1.36.2+k3s1, origin: file, sha256: { amd64: ${'a'.repeat(64)} } }
network: { node: 10.0.0.0/16 }
tlsSans: ["\${host:name}.example.org"]
`

/** Returns the median time of three plans, in ms. */
const timePlan = async (count: number): Promise<number> => {
  const fleet = await ManyClusters.enrol(count)
  const must = async (...argv: readonly string[]): Promise<void> => {
    const { code, out, err } = await fleet.cli(argv)
    if (code !== 0) throw new Error(`${out}${err}`)
  }
  try {
    await must('label', 'host', ...fleet.sites.map(({ host }) => host.name), 'role=shop')
    await must('approve', 'host', '-l', 'role=shop', '--yes')
    const file = fleet.write('shops.yaml', TEMPLATE)
    const times: number[] = []
    for (let run = 0; run < 3; run += 1) {
      const startedAt = performance.now()
      await must('plan', '-f', file)
      times.push(performance.now() - startedAt)
    }
    return median(times)
  } finally {
    await fleet.coordinator.remove()
  }
}

/** Plans a new template for 100 and for 1,000 scripted hosts, through the real CLI and routes. */
export const measureTemplatePlans = async (): Promise<readonly BenchRow[]> => {
  const small = await timePlan(100)
  const large = await timePlan(1000)
  return [
    {
      name: `a template's plan for 1,000 boxes; ${(small / 1000).toFixed(1)} s for 100`,
      value: `${(large / 1000).toFixed(1)} s`,
      ratio: (large / small).toFixed(1),
      limit: '12 times',
      k3s: 'none: scripted hosts',
    },
  ]
}
