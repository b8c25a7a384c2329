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

const ioFailingWith = (error: CliError) => {
  const lines: string[] = []
  let now = 0
  const io = {
    client: () => ({ call: () => Promise.reject(error) }),
    err: (line: string) => lines.push(line),
    now: () => now,
    sleep: (ms: number) => Promise.resolve((now += ms)),
  }
  return { io: io as never, lines }
}

it('the wait for a backup shows an error that lasts', async () => {
  const { io, lines } = ioFailingWith(new CliError(1, "can't reach the coordinator"))
  expect(await waitForSnapshotBackup(io, { cluster: 'home', name: 'nightly' }, 60_000)).toBe(false)
  expect(lines.at(-1)).toMatch(/still waiting after 30 s.*: can't reach the coordinator/)
})

it('the wait for a backup ends when the coordinator refuses the request', async () => {
  const refusal = new CliError(3, 'the token lacks this right')
  const { io } = ioFailingWith(refusal)
  await expect(waitForSnapshotBackup(io, { cluster: 'home', name: 'nightly' }, 60_000)).rejects.toBe(refusal)
})
