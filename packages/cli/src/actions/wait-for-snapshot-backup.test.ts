import { expect, it, vi } from 'vitest'
import { CliError } from '../cli-error.ts'
import { waitForSnapshotBackup } from './wait-for-snapshot-backup.ts'

it('the wait for a backup outlasts a restart of the coordinator', async () => {
  const snapshot = { cluster: 'home', name: 'nightly' }
  const call = vi
    .fn<() => Promise<unknown>>()
    .mockRejectedValueOnce(new CliError(1, "can't reach the coordinator"))
    .mockResolvedValueOnce([{ ...snapshot, copied: 1 }])
  const io = { client: () => ({ call }), err: () => {}, now: () => 0, sleep: () => Promise.resolve() }
  expect(await waitForSnapshotBackup(io as never, snapshot, 60_000)).toBe(true)
})
