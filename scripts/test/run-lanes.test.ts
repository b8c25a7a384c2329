import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { type ParallelCommands, runCommandStages } from './run-lanes.ts'

const run = async (...stages: ParallelCommands[]): Promise<{ isOk: boolean; lines: readonly string[] }> => {
  const lines: string[] = []
  const isOk = await runCommandStages(stages, (line) => lines.push(line.replace(/ \(\d+ s\)$/m, '')))
  return { isOk, lines }
}

it("the test runner runs a stage's commands in parallel, prefixes their output and sums their counts", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-lanes-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const { isOk, lines } = await run({
    unit: ['sh', '-c', `until [ -e ${folder}/lab ]; do sleep 0.01; done; echo 3 passed, 0 failed, 1 skipped`],
    lab: ['sh', '-c', `echo warning >&2; echo 4 passed, 0 failed, 2 skipped; touch ${folder}/lab`],
  })
  expect([isOk, lines.slice(-3)]).toEqual([true, ['unit: ok', 'lab: ok', '7 passed, 0 failed, 3 skipped']])
  expect(lines).toContain('[lab] warning')
})

it('the test runner starts a stage once the previous one has ended, even if that failed', async () => {
  const { isOk, lines } = await run(
    { unit: ['sh', '-c', 'seq 20000 >/dev/null; echo first; false'] },
    { lab: ['echo', 'second'] },
  )
  expect([isOk, lines.slice(0, 2)]).toEqual([false, ['[unit] first', '[lab] second']])
})

it.each<[string, ParallelCommands[string]]>([
  ['exits with an error', ['false']],
  ['is killed', ['sh', '-c', 'kill -KILL $$']],
  ["can't be started", ['/nonexistent']],
])('the test runner fails if one command %s, and still runs the others', async (_what, verify) => {
  const { isOk, lines } = await run({ verify, unit: ['echo', '1 passed, 0 failed, 0 skipped'] })
  expect([isOk, lines.slice(-3)]).toEqual([
    false,
    ['verify: FAILED', 'unit: ok', '1 passed, 0 failed, 0 skipped'],
  ])
})

it("the summary repeats a stage's failed tests, which the later stages' output has pushed out of sight", async () => {
  const { lines } = await run(
    { unit: ['sh', '-c', 'echo FAILED a.test.ts: no; false'] },
    { lab: ['echo', 'more'] },
  )
  expect(lines.slice(-3, -1)).toEqual(['unit: FAILED\n  FAILED a.test.ts: no', 'lab: ok'])
})
