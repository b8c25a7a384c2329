import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it, vi } from 'vitest'
import { fetchSnapshots } from './backups.ts'

it("asks only for one cluster's snapshots", async () => {
  const call = vi.fn<() => Promise<unknown>>().mockResolvedValueOnce([{ cluster: 'home' }])
  const io = { ...createFakeIo(), client: () => ({ call }) }
  expect(await fetchSnapshots(io as never, 'home')).toEqual([{ cluster: 'home' }])
  expect(call.mock.calls).toEqual([['snapshot.list', { query: { cluster: 'home' } }]])
})
