import { createMessage } from '@drover/protocol'
import { FAKE_CLOCK_START } from '@drover/test/kit/cli/fake-io.ts'
import { FINISHED_RUN, SAMPLE_PLAN, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import { expect, it } from 'vitest'
import { runResultLines } from './follow-run.ts'
import { createProgressLines } from './progress-lines.ts'

it('a wait that comes and goes is printed once', () => {
  const linesOf = createProgressLines(true)
  const again = { ...SAMPLE_RUN, waits: SAMPLE_RUN.waits.map((wait) => ({ ...wait, key: 'other' })) }
  const runs = [SAMPLE_RUN, { ...SAMPLE_RUN, waits: [] }, { ...SAMPLE_RUN, state: 'waiting' as const }, again]
  expect(runs.map((run) => linesOf(run, FAKE_CLOCK_START).length)).toEqual([3, 0, 0, 0])
})

it('without --verbose, a wait is printed only if no step will end it and it has lasted 5 s', () => {
  const linesOf = createProgressLines()
  const reason = createMessage('wait.offline', { host: 'node-2' })
  const offline = SAMPLE_RUN.waits.map((wait) => ({ ...wait, reason }))
  const run = { ...SAMPLE_RUN, orders: [], waits: [...SAMPLE_RUN.waits, ...offline] }
  expect([0, 1000, 2000].map((ms) => linesOf(run, FAKE_CLOCK_START + ms).length)).toEqual([0, 1, 0])
})

it('a run without changes prints what it is doing every 15 s', () => {
  const linesOf = createProgressLines()
  linesOf(SAMPLE_RUN, FAKE_CLOCK_START)
  expect(linesOf(SAMPLE_RUN, FAKE_CLOCK_START + 14_000)).toEqual([])
  expect(linesOf(SAMPLE_RUN, FAKE_CLOCK_START + 15_000)).toEqual([
    expect.stringMatching(
      /^still running after .*, 1 of 6 steps done; node-2: install k3s .*: fetched 12 MB$/,
    ),
  ])
  expect(linesOf({ ...SAMPLE_RUN, orders: [] }, FAKE_CLOCK_START + 60_000)).toEqual([
    expect.stringContaining("node-2: its Node isn't Ready yet"),
  ])
})

it('the next command after a run fits what the plan did', () => {
  const why = createMessage('why.delete', { who: 'anna' })
  const deletion = SAMPLE_PLAN.phases.map(({ lines }) => ({
    lines: lines.map((line) => ({ ...line, why })),
    waits: [],
  }))
  const patches = [{}, { diffs: { spec: null, files: [] } }, { phases: deletion }, { phases: [] }]
  expect(patches.map((patch) => runResultLines(FINISHED_RUN, { ...SAMPLE_PLAN, ...patch }).at(-1))).toEqual([
    'Next: drover status home',
    'Next: drover kubeconfig home --merge',
    'Next: drover get hosts',
    'Next: drover status',
  ])
  const firstLines = patches.map(
    (patch) => runResultLines(FINISHED_RUN, { ...SAMPLE_PLAN, ...patch }, true)[0],
  )
  expect(firstLines.map((line) => line?.endsWith('. home is ready.'))).toEqual([false, true, false, false])
})
