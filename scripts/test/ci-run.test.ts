import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'

const UNIT = `echo '[unit] 3 passed, 0 failed, 1 skipped'; echo 'unit: ok (2 s)'; echo 3 passed, 0 failed, 1 skipped`
const INTEGRATION = `echo 'lab: ok (5 s)'; echo 4 passed, 0 failed, 2 skipped`
const FAILURE = `echo 'some: FAILED (1 s)'; echo '  FAILED a.test.ts: no'; echo 10 passed, 1 failed, 0 skipped; exit 1`

/** Runs `.ci/run` with an npm that runs these scripts, and returns the lines after the last empty one. */
const runCi = (unit: string, integration: string) => {
  const bin = mkdtempSync(join(tmpdir(), 'drover-ci-'))
  onTestFinished(() => rmSync(bin, { recursive: true }))
  const npm = `#!/bin/sh\ncase "$*" in\ntest) ${unit} ;;\n'run test:integration') ${integration} ;;\nesac\n`
  writeFileSync(join(bin, 'npm'), npm, { mode: 0o755 })
  const { status, stdout } = spawnSync(join(import.meta.dirname, '../../.ci/run'), {
    env: { PATH: `${bin}:/usr/bin:/bin` },
    encoding: 'utf8',
  })
  return { status, summary: stdout.trimEnd().split('\n\n').at(-1)?.split('\n') }
}

it('.ci/run runs both commands, and ends with the sum of their totals', () => {
  expect(runCi(UNIT, INTEGRATION)).toEqual({
    status: 0,
    summary: ['unit: ok (2 s)', 'lab: ok (5 s)', '7 passed, 0 failed, 3 skipped'],
  })
})

it('.ci/run fails if npm test does, and still runs the integration tests', () => {
  expect(runCi(FAILURE, INTEGRATION)).toEqual({
    status: 1,
    summary: [
      'some: FAILED (1 s)',
      '  FAILED a.test.ts: no',
      'lab: ok (5 s)',
      '14 passed, 1 failed, 2 skipped',
    ],
  })
})

it('.ci/run fails if the integration tests end before they print their totals', () => {
  expect(runCi(UNIT, 'exit 2')).toEqual({
    status: 1,
    summary: ['unit: ok (2 s)', '3 passed, 0 failed, 1 skipped'],
  })
})
