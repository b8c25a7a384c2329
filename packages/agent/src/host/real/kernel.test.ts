import { spawn } from 'node:child_process'
import process from 'node:process'
import { describe, expect, it } from 'vitest'
import { absolutePath } from '../path.ts'
import { readMounts, readProcesses } from './kernel.ts'
import { createRealHost } from './real-host.ts'

describe('readProcesses', () => {
  it('readProcesses lists a spawned child with its parent, and kernel.kill ends it with SIGKILL', async () => {
    const child = spawn('/bin/sleep', ['1000'])
    const ended = new Promise((resolve) => child.on('exit', (_code, signal) => resolve(signal)))
    const seen = await readProcesses()
    expect(seen.find(({ pid }) => pid === child.pid)).toMatchObject({
      parent: process.pid,
      exe: expect.stringMatching(/(?:sleep|coreutils)$/) as string,
    })
    expect(seen.find(({ pid }) => pid === process.pid)?.exe).toBe(process.execPath)
    await createRealHost().kernel.kill(child.pid ?? 0)
    expect(await ended).toBe('SIGKILL')
    await createRealHost().kernel.kill(2 ** 22 + 1)
  })
})

describe('readMounts', () => {
  it("readMounts includes the root file system's mount point", async () => {
    expect(await readMounts()).toContain('/')
  })
})

describe('createRealHost', () => {
  it("host.pause resolves early when the host's abort signal fires", async () => {
    const end = new AbortController()
    const pause = createRealHost(end.signal).pause(3_600_000)
    end.abort()
    expect(await pause).toBeUndefined()
  })

  it('the real host can run a program with --version and tell that a tool is installed', async () => {
    const { tools } = createRealHost()
    expect((await tools.runVersion(absolutePath(process.execPath))).stdout).toMatch(/^v\d+/)
    expect(await tools.has('umount')).toBe(true)
  })
})
