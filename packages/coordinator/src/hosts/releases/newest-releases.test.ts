import type { Context } from '../../fleet/context.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { expect, it } from 'vitest'
import { fetchNewestReleases } from './newest-releases.ts'

const HOUR_MS = 3_600_000

/**
 * Sets up clusters with these versions, and a channel server that always gives the same answer, or fails if
 * it is null.
 */
const siteOf = (clusters: readonly (readonly [version: string, origin: string])[], answer: string | null) => {
  const requested: string[] = []
  const state = emptyFleetState()
  const clock = { now: 0 }
  for (const [index, [version, origin]] of clusters.entries())
    state.clusters.set(String(index), {
      spec: { k3s: { version, origin } },
      resolved: { roles: {} },
    } as unknown as ClusterRow)
  const read = async (minor: string) => {
    requested.push(minor)
    return answer === null ? { url: '', version: null, failure: 'refused' } : { url: '', version: answer }
  }
  const context = { state, channels: { read }, now: () => clock.now } as unknown as Context
  return { asked: requested, clock, look: () => fetchNewestReleases(context) }
}

it("each minor version's newest k3s release is looked up once an hour, only for `origin: release`", async () => {
  const {
    asked: requested,
    clock,
    look: lookUp,
  } = siteOf(
    [
      ['v1.36.2+k3s1', 'release'],
      ['v1.36.1+k3s1', 'release'],
      ['v1.35.1+k3s1', 'cache'],
    ],
    'v1.36.4+k3s1',
  )
  expect([...(await lookUp())]).toEqual([['v1.36', 'v1.36.4+k3s1']])
  clock.now = HOUR_MS - 1
  await lookUp()
  expect(requested).toEqual(['v1.36'])
  clock.now = HOUR_MS
  await lookUp()
  expect(requested).toEqual(['v1.36', 'v1.36'])
})

it("a failed lookup of the newest k3s release returns null and isn't cached", async () => {
  const { asked: requested, look: lookUp } = siteOf([['v1.36.2+k3s1', 'release']], null)
  expect([...(await lookUp()), ...(await lookUp())]).toEqual([
    ['v1.36', null],
    ['v1.36', null],
  ])
  expect(requested).toHaveLength(2)
})
