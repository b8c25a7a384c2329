import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it, vi } from 'vitest'
import { UnsupportedRequestError } from '../cli-error.ts'
import { fetchSnapshots } from './backups.ts'

it("asks for one cluster's snapshots, and filters the complete list of an older coordinator", async () => {
  const call = vi
    .fn<() => Promise<unknown>>()
    .mockRejectedValueOnce(new UnsupportedRequestError(1, 'unknown parameter'))
    .mockResolvedValueOnce([{ cluster: 'home' }, { cluster: 'away' }])
  const io = { ...createFakeIo(), client: () => ({ call }) }
  expect(await fetchSnapshots(io as never, 'home')).toEqual([{ cluster: 'home' }])
  expect(call.mock.calls).toEqual([['snapshot.list', { query: { cluster: 'home' } }], ['snapshot.list']])
})
