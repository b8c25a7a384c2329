import { createFakeIo, FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it, vi } from 'vitest'
import { CliError, OutageError } from '../cli-error.ts'
import { waitForSnapshotBackup } from './wait-for-snapshot-backup.ts'

const SNAPSHOT = { cluster: 'home', name: 'nightly' }
const outage = new OutageError(1, "can't reach the coordinator")

it('the wait for a backup outlasts a restart of the coordinator', async () => {
  const call = vi
    .fn<() => Promise<unknown>>()
    .mockRejectedValueOnce(outage)
    .mockResolvedValueOnce([{ ...SNAPSHOT, copied: 1 }])
  const io = { ...createFakeIo(), client: () => ({ call }) }
  expect(await waitForSnapshotBackup(io as never, SNAPSHOT, 60_000)).toBe(true)
})

it('the wait for a backup shows an outage that lasts, and ends at its limit', async () => {
  const io = createFakeIo({ answers: { 'GET /api/v1/snapshots': outage } })
  expect(await waitForSnapshotBackup(io, SNAPSHOT, 60_000)).toBe(false)
  expect(io.said.err).toMatch(/can't reach the coordinator.*\n.*still waiting .* after 30 s/)
  expect(io.now() - FAKE_CLOCK_START).toBe(60_000)
})

it('the wait for a backup ends when the coordinator refuses the request', async () => {
  const refusal = new CliError(3, 'the token lacks this right')
  const io = createFakeIo({ answers: { 'GET /api/v1/snapshots': refusal } })
  await expect(waitForSnapshotBackup(io, SNAPSHOT, 60_000)).rejects.toBe(refusal)
})
