import { expect, it } from 'vitest'
import { OutageError, CliError } from '../cli-error.ts'
import { awaitClaimPods } from './await-claim-pods.ts'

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
const unreachable = () => Promise.reject(new OutageError(1, "the coordinator doesn't answer"))

it("fails if the pods' state can't be read until the time limit", async () => {
  await expect(awaitClaimPods(ioAnswering(unreachable), 'home', { claims: null })).rejects.toThrow(
    "after 10 min: the coordinator doesn't answer",
  )
})

it('keeps waiting while no server can report the pods', async () => {
  const noServer = () =>
    Promise.reject(new CliError(3, 'no server is connected', { code: 'resource.conflict' }))
  await expect(awaitClaimPods(ioAnswering(noServer), 'home', { claims: null })).rejects.toThrow(
    'after 10 min no server is connected',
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

it("doesn't call the pods ready if there are none", async () => {
  const printed = []
  const unused = async () => ({ groups: [{ claims: ['db/data'], unready: null, isUnused: true }] })
  await awaitClaimPods({ ...ioAnswering(unused), out: (text) => printed.push(text) }, 'home', {
    claims: null,
  })
  expect(printed).toEqual([expect.stringMatching(/^No pod uses db\/data yet\. .*install them again/)])
})
