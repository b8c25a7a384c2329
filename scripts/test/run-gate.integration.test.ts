import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readCleanCommit, recordPass, requireGatePass } from '../release/gate-record.ts'
import { runGate } from './run-gate.ts'
import { runLane } from './run-lanes.ts'
import { RELEASE_GATE } from './slow-parts.ts'

const ALL_FILES = RELEASE_GATE.flatMap(({ files }) => files)
/** Each file costs several git commands, so only five run, and the others count as passed. */
const FILES = ALL_FILES.slice(0, 5)
const [, , , LAB_FILE = ''] = FILES
const STAGES = [
  { parallel: 2, files: FILES.slice(0, 3) },
  { parallel: 1, files: FILES.slice(3) },
]
const PASS = 'echo 2 passed, 0 failed, 0 skipped'
const COMMIT = 'git -c user.name=Test -c user.email=test@example.com commit -q --allow-empty -m Change'
const REFUSAL = /hasn't passed the release gate[^]*\n {2}npm run test:release\n/

/** A repository with one commit, whose gate runs a shell script in place of each test file. */
const openClone = () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-gate-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const sh = (script: string): void => void execFileSync('sh', ['-ec', script], { cwd: root, stdio: 'pipe' })
  sh(`git init -q; echo node_modules >.gitignore; git add -A; ${COMMIT}`)
  const gate = async (scripts: Readonly<Record<string, string>> = {}, k3s = 'the stand-in') => {
    const ran: string[] = []
    const lines: string[] = []
    const runFile = (file: string) => {
      ran.push(file)
      return runLane(file, ['sh', '-c', `cd "$0"; ${scripts[file] ?? PASS}`, root], () => undefined)
    }
    const run = { root, commit: readCleanCommit(root), k3s }
    for (const file of ALL_FILES.slice(FILES.length)) recordPass(run, file)
    const isOk = await runGate(run, { stages: STAGES, runFile, print: (line) => lines.push(line) })
    return { isOk, ran, output: lines.join('\n') }
  }
  return { root, sh, gate }
}

it('a pass allows a release of that commit only, and names the k3s', async () => {
  const { root, sh, gate } = openClone()
  expect(() => requireGatePass(root)).toThrow(REFUSAL)
  expect(await gate()).toMatchObject({ isOk: true, ran: FILES })
  expect(requireGatePass(root)).toContain('passed the release gate on the stand-in.')
  sh('touch new.ts')
  expect(() => requireGatePass(root)).toThrow('uncommitted changes')
  sh(`git add -A; ${COMMIT}`)
  expect(() => requireGatePass(root)).toThrow(REFUSAL)
  expect((await gate()).ran).toEqual(FILES)
})

it.each([
  ['fails', `${PASS}; false`, 'FAILED ('],
  ['skips a test', 'echo 2 passed, 0 failed, 1 skipped', 'FAILED, because it skipped tests'],
  ['is missing', 'echo 0 passed, 0 failed, 0 skipped', 'FAILED, because it ran no test'],
])('a file that %s fails the gate, and the next run repeats only that file', async (_, script, outcome) => {
  const { root, gate } = openClone()
  const first = await gate({ [LAB_FILE]: script })
  expect(first).toMatchObject({ isOk: false, ran: FILES })
  expect(first.output).toContain(`${LAB_FILE}: ${outcome}`)
  expect(() => requireGatePass(root)).toThrow(REFUSAL)
  expect(await gate()).toMatchObject({ isOk: true, ran: [LAB_FILE] })
})

it("passes on different k3s binaries don't add up", async () => {
  const { root, gate } = openClone()
  await gate({ [LAB_FILE]: 'false' })
  expect((await gate({ [FILES[0] ?? '']: 'false' }, 'k3s v1.36')).ran).toEqual(FILES)
  expect(() => requireGatePass(root)).toThrow(REFUSAL)
})

it.each([
  ['an edit', 'touch new.ts', 'rm new.ts'],
  ['a commit', COMMIT, 'git reset -q --hard HEAD~'],
])("%s during a file stops the gate, and that file's pass doesn't count", async (_, change, undo) => {
  const { sh, gate } = openClone()
  const first = await gate({ [LAB_FILE]: `${change}; ${PASS}` })
  expect(first.isOk).toBe(false)
  expect(first.ran).not.toContain(FILES.at(-1))
  sh(undo)
  expect((await gate()).ran).toContain(LAB_FILE)
})
