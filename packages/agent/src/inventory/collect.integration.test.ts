import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import process from 'node:process'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { createRealHost } from '../host/real/real-host.ts'
import { collectInventory, isSectionName } from './collect.ts'
import { type CollectorContext, withTimeoutOrNull } from './collector.ts'
import { probeFsync, readFsyncResult, saveFsyncResult } from './read-data-disk.ts'
import { readText } from './read-files.ts'
import { findSocketOwners } from './socket-owners.ts'

// These tests read the real machine and only write to their own temporary folder.
describe('collectInventory on this machine', () => {
  let folder: string
  let tools: CollectorContext
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'drover-inventory-'))
    const host = createRealHost()
    const state = async () => ({
      load: 'not-found',
      active: 'inactive',
      sub: 'dead',
      enabled: false,
      restarts: 0,
      invocation: '',
      stale: false,
    })
    tools = {
      host: { ...host, units: { ...host.units, state } },
      data: join(folder, 'k3s/not/there'),
      state: folder,
      now: () => 1_000_000_000_000,
      fresh: false,
    }
  })
  afterEach(() => rmSync(folder, { recursive: true }))

  it('collectInventory collects every inventory section of this machine without errors', async () => {
    const { sections, failed } = await collectInventory([], tools)
    expect(failed).toEqual({})
    expect(sections.hardware).toMatchObject({
      memoryMb: expect.any(Number) as number,
      os: { arch: process.arch === 'arm64' ? 'arm64' : 'amd64' },
    })
    expect(sections.hardware?.memoryMb).toBeGreaterThan(100)
    expect(sections.hardware?.cpu.cores).toBeGreaterThan(0)
    expect(sections.network?.nics.map((nic) => nic.name)).not.toContain('lo')
    expect(Object.keys(sections.state?.kernel ?? {})).toEqual(
      expect.arrayContaining(['vm.overcommit_memory', 'kernel.panic']),
    )
    expect(sections.state?.data).toMatchObject({ path: tools.data, freeMb: expect.any(Number) as number })
    expect(sections.state?.data.filesystem).not.toBe('')
  })

  it('collects only the requested sections and reports those that failed', async () => {
    const broken: CollectorContext = {
      ...tools,
      host: {
        ...tools.host,
        tools: {
          ...tools.host.tools,
          read: async () => ({ code: 1, stdout: '', stderr: 'Object "addr" is unknown', timedOut: false }),
        },
      },
    }
    expect(await collectInventory(['network'], broken)).toEqual({
      sections: {},
      failed: { network: 'ip -j -d addr: Object "addr" is unknown' },
    })
    expect([isSectionName('network'), isSectionName('firewall'), isSectionName('toString')]).toEqual([
      true,
      false,
      false,
    ])
  })

  it('caches the fsync measurement for a day, unless a fresh one is requested', async () => {
    const first = (await collectInventory(['state'], tools)).sections.state?.data.fsyncP99Us
    expect(first).toBeGreaterThan(0)
    expect(readdirSync(folder)).toEqual(['fsync-probe.json'])
    const device = (await readFsyncResult(join(folder, 'fsync-probe.json'), { device: -1, now: tools.now() }))
      ?.device
    expect(device).toBeUndefined()
    writeFileSync(
      join(folder, 'fsync-probe.json'),
      JSON.stringify({
        ...(JSON.parse((await readText(join(folder, 'fsync-probe.json'))) ?? '') as object),
        p99Us: 7,
      }),
    )
    expect((await collectInventory(['state'], tools)).sections.state?.data.fsyncP99Us).toBe(7)
    const tomorrow = { ...tools, now: () => tools.now() + 86_400_001 }
    expect((await collectInventory(['state'], tomorrow)).sections.state?.data.fsyncP99Us).not.toBe(7)
    await saveFsyncResult(join(folder, 'fsync-probe.json'), { p99Us: 7, device: 0, at: tools.now() })
    expect(
      (await collectInventory(['state'], { ...tools, fresh: true })).sections.state?.data.fsyncP99Us,
    ).not.toBe(7)
  })
})

describe('fsync probe', () => {
  it('the fsync probe throws on a missing folder, and a corrupt cached result is ignored', async () => {
    await expect(probeFsync('/nonexistent')).rejects.toThrow(/ENOENT/)
    expect(await readFsyncResult('/etc/hostname', { device: 1, now: 1 })).toBeNull()
  })
})

describe('findSocketOwners', () => {
  it("finds the process that owns a socket and whether it belongs to Drover's k3s", async () => {
    const server = createServer()
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    const { port } = server.address() as AddressInfo
    const hex = port.toString(16).toUpperCase().padStart(4, '0')
    const inode =
      ((await readText('/proc/net/tcp', 16_777_216)) ?? '')
        .split('\n')
        .find((line) => line.includes(`0100007F:${hex} 00000000:0000 0A`))
        ?.trim()
        .split(/\s+/)[9] ?? ''
    const owners = await findSocketOwners(new Set([inode, '0']), true)
    server.close()
    expect([...owners]).toEqual([[inode, { name: basename(process.execPath), ours: false }]])
  })

  it('findSocketOwners returns no owners for an empty set of sockets', async () => {
    expect((await findSocketOwners(new Set(), true)).size).toBe(0)
  })
})

describe('readText', () => {
  it('readText reads a /proc file up to the size limit, and returns null for a missing file', async () => {
    expect(await readText('/proc/self/mountinfo')).toContain(' / ')
    expect(await readText('/proc/self/mountinfo', 10)).toHaveLength(10)
    expect(await readText('/proc/nothing')).toBeNull()
    expect(await readText('/proc')).toBeNull()
  })
})

describe('withTimeoutOrNull', () => {
  it('withTimeoutOrNull returns null when the call times out or throws', async () => {
    expect(await withTimeoutOrNull(() => new Promise(() => undefined), 5)).toBeNull()
    expect(await withTimeoutOrNull(() => Promise.reject(new Error('x')))).toBeNull()
    expect(await withTimeoutOrNull(async () => 1)).toBe(1)
  })
})

describe('inventory child process', () => {
  const run = (...args: readonly string[]): Promise<{ code: number; stdout: string; stderr: string }> =>
    new Promise((resolve) => {
      const main = new URL('../children.ts', import.meta.url).pathname
      execFile(process.execPath, [main, ...args], (error, stdout, stderr) =>
        resolve({ code: typeof error?.code === 'number' ? error.code : 0, stdout, stderr }),
      )
    })

  it("the agent's `inventory` command prints the inventory as one line of JSON", async () => {
    const { code, stdout } = await run('inventory', 'network')
    expect([code, stdout.split('\n').length]).toEqual([0, 2])
    expect(JSON.parse(stdout)).toMatchObject({ sections: { network: {} }, failed: {} })
  })

  it("the agent's command line answers --help and --version, and exits non-zero on bad arguments", async () => {
    expect(await run('inventory', 'weather')).toMatchObject({
      code: 2,
      stderr: 'drover-agent: there is no section called "weather"\n',
    })
    expect(await run('fly')).toMatchObject({
      code: 2,
      stderr: 'drover-agent: unknown command "fly"; see --help\n',
    })
    expect((await run('--help')).stdout).toContain('run-step ORDER-ID ATTEMPT')
    expect((await run('--version')).stdout).toBe('0.0.0-source\n')
    expect(await run('run-step', 'x')).toMatchObject({
      code: 1,
      stderr: 'drover-agent: usage: run-step ORDER-ID ATTEMPT\n',
    })
  })
})
