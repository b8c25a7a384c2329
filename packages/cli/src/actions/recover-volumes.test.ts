import { expect, it } from 'vitest'
import { CliError } from '../cli-error.ts'
import { awaitClaimPods } from './await-claim-pods.ts'
import { describeVolumeLosses } from './recover-volumes.ts'

const HOUR = 3_600_000

const ioAnswering = (call: () => Promise<unknown>) => {
  let now = 10 * HOUR
  return {
    client: () => ({ call }),
    now: () => now,
    sleep: async (ms: number) => (now += ms),
    err: () => undefined,
  }
}
const unreachable = () => Promise.reject(new CliError(1, "the coordinator doesn't answer"))

it('dates the loss of a volume that has shrunk by the backup that will be restored', async () => {
  const backups = [
    { id: 'small', at: 9 * HOUR },
    { id: 'full', at: 3 * HOUR },
  ]
  const volumes = [{ name: 'db/data', host: 'two', state: 'shrunk', backups, defaultBackup: 'full' }]
  const io = ioAnswering(async () => ({ volumes }))
  expect(await describeVolumeLosses(io, 'home', ['two'])).toContain('03:00:00 UTC, 7 h ago. It has shrunk')
})

it("asks for no approval if the volumes' loss can't be read", async () => {
  await expect(describeVolumeLosses(ioAnswering(unreachable), 'home', ['two'])).rejects.toThrow(
    "doesn't answer",
  )
})

it("fails if the pods' state can't be read until the time limit", async () => {
  await expect(awaitClaimPods(ioAnswering(unreachable), 'home', { claims: null })).rejects.toThrow(
    "after 10 min the coordinator doesn't answer",
  )
})

it("doesn't take a pod that is ready only between its crashes for ready", async () => {
  let polls = 0
  const crashing = async () => {
    polls += 1
    return { groups: [{ claims: ['db/data'], unready: polls % 3 === 0 ? "pod db/db-0 isn't ready" : null }] }
  }
  await expect(awaitClaimPods(ioAnswering(crashing), 'home', { claims: ['db/data'] })).rejects.toThrow(
    'db/db-0',
  )
})
