import { createFakeIo, FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it } from 'vitest'
import { CliError, OutageError } from '../cli-error.ts'
import { MAX_OUTAGE_MS, Pending, waitFor } from './wait-for.ts'

const what = 'the drill'
const outage = new OutageError(1, "can't reach the coordinator", { remedy: 'Start it.' })

/** Returns or throws each state in turn, and repeats the last. */
const polling =
  (...states: (string | Pending | Error)[]) =>
  async () => {
    const state = states.length > 1 ? states.shift() : states[0]
    if (state instanceof Error) throw state
    return state
  }

it('a wait prints each change of progress and each outage once, without control characters', async () => {
  const io = createFakeIo()
  const poll = polling(
    new Pending('one'),
    new Pending('one'),
    outage,
    outage,
    new Pending('tw\u001bo'),
    'done',
  )
  expect(await waitFor(io, { what, poll })).toBe('done')
  expect(io.said.err).toBe("one\ncan't reach the coordinator; retrying\ntwo\n")
})

it('a wait without news names its subject every 30 s, unless its caller has a display', async () => {
  const wait = { what, poll: polling(new Pending()), limitMs: 70_000, onTimeout: () => 'late' }
  const io = createFakeIo()
  expect(await waitFor(io, wait)).toBe('late')
  expect(io.said.err.match(/waiting for the drill/g)).toHaveLength(2)
  const shown = createFakeIo()
  await waitFor(shown, { ...wait, hasDisplay: true })
  expect(shown.said.err).toBe('')
})

it('a wait gives up ten minutes after the last answer, with the cause and its remedy', async () => {
  const io = createFakeIo()
  await expect(waitFor(io, { what, poll: polling(outage, new Pending(), outage) })).rejects.toMatchObject({
    message: expect.stringMatching(/^gave up waiting for the drill .*: can't reach/) as string,
    remedy: 'Start it.',
  })
  expect(io.now() - FAKE_CLOCK_START).toBe(1000 + MAX_OUTAGE_MS)
})

it("a time limit throws the caller's error, but during an outage names that instead", async () => {
  const late = new CliError(1, "the host hasn't returned")
  const wait = { what, limitMs: 5000, onTimeout: () => late }
  await expect(waitFor(createFakeIo(), { ...wait, poll: polling(new Pending()) })).rejects.toBe(late)
  await expect(waitFor(createFakeIo(), { ...wait, poll: polling(outage) })).rejects.toThrow(
    "after 5 s: can't reach",
  )
})
