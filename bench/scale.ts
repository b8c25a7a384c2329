import { buildPageFiles } from '../scripts/package/page-files.ts'
import { openBrowser } from '../test/kit/page/browser.ts'
import type { BenchRow } from './row.ts'
import { openClaims } from './scale/claims.ts'
import { createFleet, openFleet } from './scale/hosts.ts'
import { listCalls, type Site, timeCall } from './scale/measure.ts'

const openHosts = (clusters: number, agents: number) => (): Promise<Site> =>
  createFleet(clusters, { servers: 3, agents }).then(openFleet)

/** Times each call in small sites and in large ones, and returns a row for each call. */
export const measureScale = async (): Promise<readonly BenchRow[]> => {
  await using browser = await openBrowser()
  const pageFiles = await buildPageFiles()
  const timeCalls = async (open: () => Promise<Site>): Promise<ReadonlyMap<string, number>> => {
    await using site = await open()
    const times = new Map<string, number>()
    for (const call of await listCalls(site, browser, pageFiles))
      times.set(call.name, await timeCall(site, call))
    return times
  }
  // The small sites come last, so that their code is as warm as that of the large ones.
  const manyClusters = await timeCalls(openHosts(333, 0))
  const largeCluster = await timeCalls(openHosts(1, 997))
  const manyClaims = await timeCalls(() => openClaims(300))
  const fewClaims = await timeCalls(() => openClaims(3))
  const fewHosts = await timeCalls(openHosts(1, 0))
  const pairs = [
    [manyClusters, fewHosts],
    [largeCluster, fewHosts],
    [manyClaims, fewClaims],
  ] as const
  const rows = [...fewClaims.keys()].map((name) => {
    const figures = pairs.map(([large, small]) => {
      const ms = large.get(name)
      return ms === undefined ? ['–', '–'] : [ms.toFixed(0), (ms / (small.get(name) ?? 0)).toFixed(1)]
    })
    return {
      name,
      value: `${figures.map(([ms]) => ms).join('; ')} ms`,
      ratio: figures.map(([, ratio]) => ratio).join('; '),
    }
  })
  return [{ name: 'CPU time of a call with', value: '333 clusters; 1,000 members; 300 claims' }, ...rows]
}
