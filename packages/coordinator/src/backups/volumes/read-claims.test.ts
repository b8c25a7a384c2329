import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { readClaims } from './read-claims.ts'
import { volumesOf } from './volume-state.ts'

const fixture = useSite()

it("a list of claims that doesn't reach its end counts as unread", async () => {
  await fixture.startRun()
  await fixture.until('done')
  const { coordinator, site } = fixture
  for (const { id } of site.hosts)
    enableInspections(coordinator, id, () => ({ claims: [], hasMore: true, hasStopped: false }))
  const { state } = coordinator.context
  const cluster = state.clusters.get('home') as never
  await readClaims(coordinator.context, cluster)
  expect(volumesOf(state, cluster).read?.error).toBe('only the first 0 claims can be listed')
})
