import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { createHostEntryCache } from './read-entries.ts'

const at = useSite()

it("the overview's host cache keeps the same objects, replacing only the entry of a changed host", async () => {
  const { coordinator, site } = at
  const { state } = coordinator.context
  const hostsWith = createHostEntryCache(state)
  const [one, two] = site.hosts
  const before = hostsWith(new Map())
  coordinator.clock.advance(1_000)
  await reportFacts(coordinator, one, site.nodes)
  expect(hostsWith(new Map())).toBe(before)
  state.live.set(two.id, { online: true, onlineAt: 0, clockOffsetMs: 9_000 })
  expect(hostsWith(new Map(), [one.id])).toBe(before)
  const after = hostsWith(new Map(), [two.id])
  expect([after[0] === before[0], after[1]?.clockMs]).toEqual([true, 9_000])
  await callApi(coordinator, 'DELETE /api/v1/hosts/node-1', { token: at.admin })
  expect(hostsWith(new Map())).toEqual([after[1]])
})
