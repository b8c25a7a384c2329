import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import type { RunResult } from '../tools.ts'
import type { UnitCommand, UnitState } from '../units.ts'
import { runProgram } from './exec.ts'
import { runInUnit } from './run-in-unit.ts'

type SystemdRun = (args: readonly string[]) => Promise<RunResult>

const REFUSED = { code: 1, stdout: '', stderr: 'Connection reset by peer\n', timedOut: false }

const runScript: SystemdRun = (args) => {
  const [file = '', ...rest] = args.slice(args.indexOf('--') + 1)
  return runProgram({ file, args: rest, timeoutMs: 60_000 })
}

/** The unit's script is real, and `systemdRun` stands in for systemd. The lab tests the real one. */
const setUp = (systemdRun = runScript, active = async (): Promise<string> => 'inactive') => {
  const parent = mkdtempSync(join(tmpdir(), 'drover-commands-'))
  onTestFinished(() => rmSync(parent, { recursive: true, force: true }))
  const systemd: Parameters<typeof runInUnit>[0] = {
    tools: { read: async () => REFUSED, change: (_, args) => systemdRun(args) },
    units: { state: async () => ({ active: await active() }) as UnitState },
    pause: async () => undefined,
  }
  const run = (command: readonly string[], more: Partial<UnitCommand> = {}): Promise<RunResult> =>
    runInUnit(systemd, { title: 'a test', limitSeconds: 600, command, ...more }, parent)
  return { parent, run }
}

it('a command gets its arguments, environment and input unchanged, and leaves no files', async () => {
  const { parent, run } = setUp()
  const odd = `it's "$HOME" \${X} %n \\ \`id\`\n*`
  const script = 'printf "%s|%s|" "$1" "$ODD"; cat; echo warning >&2; exit 7'
  expect(await run(['sh', '-c', script, 'sh', odd], { env: { ODD: odd }, stdin: odd })).toEqual({
    code: 7,
    stdout: `${odd}|${odd}|${odd}`,
    stderr: 'warning\n',
    timedOut: false,
  })
  expect(readdirSync(parent)).toEqual([])
})

it('the command has only pipes, and only its user can enter the folder with its output', async () => {
  const { parent, run } = setUp()
  const script = `test -p /dev/stdin -a -p /dev/stdout -a -p /dev/stderr && stat -c %a ${parent}/*`
  expect(await run(['sh', '-c', script])).toMatchObject({ code: 0, stdout: '700\n' })
})

it("a missing program fails with the shell's exit code and is named", async () => {
  const { code, stderr } = await setUp().run(['no-such-program'])
  expect([code, stderr]).toEqual([127, expect.stringContaining('no-such-program')])
})

it("a unit that systemd refuses has no exit code, and systemd's message", async () => {
  const { parent, run } = setUp(async () => REFUSED)
  expect(await run(['true'])).toEqual({ ...REFUSED, code: null })
  expect(readdirSync(parent)).toEqual([])
})

it("output that can't be stored isn't mistaken for a success", async () => {
  const { run } = setUp(async (args) => {
    symlinkSync('/dev/full', join(dirname(args.at(-1) ?? ''), 'stdout'))
    const result = await runScript(args)
    rmSync(join(dirname(args.at(-1) ?? ''), 'stdout'))
    return result
  })
  const { code, stderr } = await run(['echo', 'updates'])
  expect([code, stderr]).toEqual([null, expect.stringContaining('No space left')])
})

it('if systemd-run loses its connection, the result of the unit still counts', async () => {
  const unit = { args: [] as readonly string[], polls: 0 }
  const { run } = setUp(
    async (args) => ((unit.args = args), REFUSED),
    async () => {
      unit.polls += 1
      if (unit.polls === 1) throw new Error('systemd is restarting')
      if (unit.polls === 2) return 'activating'
      await runScript(unit.args)
      return 'inactive'
    },
  )
  expect(await run(['echo', 'late'])).toMatchObject({ code: 0, stdout: 'late\n' })
})

it("the files of a killed caller are deleted, and a running caller's stay", async () => {
  const { parent, run } = setUp()
  const folders = [spawnSync('true').pid, process.ppid].map((pid) => join(parent, `${String(pid)}-abcdef`))
  for (const folder of folders) mkdirSync(folder)
  await run(['true'])
  expect(folders.map((folder) => existsSync(folder))).toEqual([false, true])
})
