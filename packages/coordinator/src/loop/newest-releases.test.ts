import type { Context } from '../context.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { emptyWorld } from '../world/world.ts'
import { expect, it } from 'vitest'
import { newestReleases } from './newest-releases.ts'

const HOUR = 3_600_000

/**
 * Sets up clusters with these versions, and a channel server that always gives the same answer, or fails if
 * it is null.
 */
const siteOf = (clusters: readonly (readonly [version: string, origin: string])[], answer: string | null) => {
  const [asked, world, clock] = [[] as string[], emptyWorld(), { now: 0 }]
  for (const [index, [version, origin]] of clusters.entries())
    world.clusters.set(String(index), { spec: { k3s: { version, origin } } } as unknown as ClusterRow)
  const read = async (line: string) => {
    asked.push(line)
    return answer === null ? { url: '', version: null, failure: 'refused' } : { url: '', version: answer }
  }
  const context = { world, channels: { read }, now: () => clock.now } as unknown as Context
  return { asked, clock, look: () => newestReleases(context) }
}

it('looks up each minor version once an hour, only for clusters with origin release', async () => {
  const { asked, clock, look } = siteOf(
    [
      ['v1.36.2+k3s1', 'release'],
      ['v1.36.1+k3s1', 'release'],
      ['v1.35.1+k3s1', 'cache'],
    ],
    'v1.36.4+k3s1',
  )
  expect([...(await look())]).toEqual([['v1.36', 'v1.36.4+k3s1']])
  clock.now = HOUR - 1
  await look()
  expect(asked).toEqual(['v1.36'])
  clock.now = HOUR
  await look()
  expect(asked).toEqual(['v1.36', 'v1.36'])
})

it("returns null for a failed lookup and doesn't cache it", async () => {
  const { asked, look } = siteOf([['v1.36.2+k3s1', 'release']], null)
  expect([...(await look()), ...(await look())]).toEqual([
    ['v1.36', null],
    ['v1.36', null],
  ])
  expect(asked).toHaveLength(2)
})
