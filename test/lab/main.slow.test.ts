import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { afterEach, describe, expect, it } from 'vitest'
import { runCommand, stdoutOrThrow } from './command.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { findLabLeftovers, tearDownLab } from './teardown.ts'

const main = fileURLToPath(new URL('main.ts', import.meta.url))
const name = `test-crash-${process.pid}`
const command = (...args: string[]) =>
  runCommand([process.execPath, main, ...args, '--lab', name], { timeoutMs: 240_000 })
const spawnUp = (...args: string[]) =>
  spawn(process.execPath, [main, 'up', ...args, '--lab', name], { stdio: 'ignore' })

describe.skipIf(skipOrFail())('npm run lab', () => {
  afterEach(() => tearDownLab(name))

  it('`lab up` succeeds after an earlier one was killed, and `lab down` leaves nothing behind', async () => {
    const first = spawnUp('2')
    // Kill `lab up` while its hosts are booting: they already have processes, but the lab isn't marked as up
    // yet.
    while (findLabLeftovers(name).processes.length < 8) await delay(10)
    first.kill('SIGKILL')
    await once(first, 'close')
    expect(findLabLeftovers(name).processes.length).toBeGreaterThan(0)
    expect((await command('up', '2')).stdout).toMatch(/2 hosts up in/)
    expect((await command('up', '2')).stderr).toMatch(/up already/)
    const down = await command('down')
    expect(down.stdout).toMatch(/left behind: 0 processes, 0 mounts, 0 control groups, 0 folders\n$/)
    expect(down.code).toBe(0)
  })

  it("the lab CLI lists hosts, passes on a command's exit code, and powers a host off and on", async () => {
    stdoutOrThrow(['lab up'], await command('up', '1'))
    const listed: unknown = JSON.parse((await command('list', '-o', 'json')).stdout)
    expect(listed).toMatchObject([{ name: 'node-1', address: '10.0.0.11', state: 'on' }])
    const ran = await runCommand([
      process.execPath,
      main,
      '--lab',
      name,
      'exec',
      'node-1',
      'sh',
      '-c',
      'hostname; exit 3',
    ])
    expect(ran).toMatchObject({ code: 3, stdout: 'node-1\n' })
    expect((await command('power-cut', 'node-1')).code).toBe(0)
    expect((await command('list')).stdout).toMatch(/^node-1 .* off /)
    expect((await command('boot', 'node-1')).stdout).toMatch(/booted in \d+ ms/)
    expect((await command('down')).code).toBe(0)
    expect((await command('list')).stderr).toContain('there is no lab')
  })

  it('the lab CLI prints help for --help and exits with 2 on invalid arguments', async () => {
    expect(await command('--help')).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('power-cut HOST') as string,
    })
    expect((await command('fly')).code).toBe(2)
    expect((await command('up', 'many')).code).toBe(2)
    expect((await command('up', '--nonsense')).code).toBe(2)
  })
})
