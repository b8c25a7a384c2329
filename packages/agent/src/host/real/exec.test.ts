import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { runProgram, toolPath } from './exec.ts'

const sh = (script: string, timeoutMs = 20_000) =>
  runProgram({ file: '/bin/sh', args: ['-c', script], timeoutMs })

describe('runProgram', () => {
  it("runProgram returns the program's exit code, stdout and stderr", async () => {
    expect(await sh('echo out; echo err >&2; exit 3')).toEqual({
      code: 3,
      stdout: 'out\n',
      stderr: 'err\n',
      timedOut: false,
    })
  })

  it('runs the program in / with a clean environment and no input', async () => {
    expect((await sh('pwd; env | cut -d= -f1 | sort | tr "\\n" " "; cat')).stdout).toMatch(
      /^\/\nHOME LANG (?:OLDPWD )?PATH PWD (?:SHLVL )?(?:_ )?$/,
    )
  })

  it("runProgram writes the given text to the program's stdin and closes it", async () => {
    expect((await runProgram({ file: '/bin/cat', args: [], stdin: 'text', timeoutMs: 20_000 })).stdout).toBe(
      'text',
    )
  })

  it('passes arguments as they are, without a shell', async () => {
    expect(
      (await runProgram({ file: '/bin/echo', args: ['$HOME; `id`', '*'], timeoutMs: 20_000 })).stdout,
    ).toBe('$HOME; `id` *\n')
  })

  it('kills a program and its children on timeout', async () => {
    expect(await sh('sleep 1000 & sleep 1000', 200)).toMatchObject({ code: null, timedOut: true })
  })

  it('does not wait for a grandchild that keeps the output open', async () => {
    const { code, stdout } = await sh('sleep 30 & echo started')
    expect({ code, stdout }).toEqual({ code: 0, stdout: 'started\n' })
  })

  it('runProgram keeps only the start and the end of a huge output', async () => {
    const { stdout } = await sh('head -c 3000000 /dev/zero | tr "\\0" a; echo end')
    expect(stdout.length).toBeLessThan(600_000)
    expect(stdout).toMatch(/bytes left out …\na+end\n$/)
  })

  it("reports why a program couldn't be started", async () => {
    expect(await runProgram({ file: '/no/such', args: [], timeoutMs: 1000 })).toMatchObject({
      code: null,
      stderr: expect.stringContaining('ENOENT') as string,
    })
  })
})

describe('toolPath', () => {
  it('toolPath finds programs only in /usr/sbin, /usr/bin, /sbin and /bin', () => {
    expect(toolPath('sh')).toMatch(/^\/(?:usr\/)?bin\/sh$/)
    expect(toolPath('no-such-tool')).toBeNull()
    expect(toolPath('node')).not.toBe(process.execPath)
  })
})

it('runProgram returns all output even if the event loop stalls after the program exits', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-exec-'))
  onTestFinished(() => (vi.useRealTimers(), rmSync(folder, { recursive: true })))
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  const script = `cd ${folder}; (until [ -e go ]; do sleep 0.01; done; echo all; touch said) &`
  const ran = runProgram({ file: '/bin/sh', args: ['-c', script], timeoutMs: 60_000 })
  while (vi.getTimerCount() < 2) await setImmediate()
  execFileSync('/bin/sh', ['-c', 'touch go; until [ -e said ]; do sleep 0.01; done'], { cwd: folder })
  vi.advanceTimersByTime(1_000)
  expect(await ran).toMatchObject({ code: 0, stdout: 'all\n' })
})
