import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import {
  DEFAULT_REPORTED_FACTS,
  ClusterClaimSchema,
  DROVER_LAYOUT,
  HostFactsMessageSchema,
  K3S_LAYOUT,
  NO_FIREWALL,
  renderK3sConfig,
} from '@drover/protocol'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { createFakeHost } from '../../../../test/kit/fake-host/fake-host.ts'
import { withHostOverrides } from '../../../../test/kit/fake-host/override-host.ts'
import { renderStateFile } from '../core/k3s/install/markers.ts'
import type { HostWriter } from '../host/host.ts'
import type { UnitState } from '../host/units.ts'
import { k3sSettingsDigest } from '../host/read/k3s-markers.ts'
import { absolutePath } from '../host/path.ts'
import { createHostFactsReader, type HostPollResult, readFacts } from './read-facts.ts'

const SHA = 'a'.repeat(64)
const claim = ClusterClaimSchema.parse({ cluster: 'home', incarnation: 2, seed: 'h-aaaaaaaaaaaaaaaa' })
const stopped: UnitState = {
  load: 'loaded',
  active: 'inactive',
  sub: 'dead',
  enabled: true,
  restarts: 0,
  invocation: '',
  stale: false,
}
const up = { ready: true, nodes: [] }

describe('readFacts', () => {
  let root: string
  let host: HostWriter
  let unit: UnitState
  let log: readonly string[]
  let apiCalls: number
  const put = (path: string, text: string): void => {
    mkdirSync(dirname(`${root}${path}`), { recursive: true })
    writeFileSync(`${root}${path}`, text)
  }
  const read = (): Promise<HostPollResult> =>
    readFacts({
      host,
      cluster: async () => {
        apiCalls += 1
        return up
      },
      readers: { firewall: async () => NO_FIREWALL },
    })
  const install = (): void => {
    put(K3S_LAYOUT.binary, 'binary')
    utimesSync(`${root}${K3S_LAYOUT.binary}`, 1_700_000_000, 1_700_000_000)
    const { size, mtimeMs } = statSync(`${root}${K3S_LAYOUT.binary}`)
    put(
      DROVER_LAYOUT.installed,
      renderStateFile({
        version: 'v1.36.2+k3s1',
        sha256: SHA,
        bytes: size,
        modifiedMs: Math.floor(mtimeMs),
        links: [],
        images: { 'images.tar.zst': SHA },
      }),
    )
  }
  const configure = (role: 'server' | 'agent'): void => {
    put(K3S_LAYOUT.dropIn, renderK3sConfig({ 'node-ip': '10.0.0.11', disable: ['traefik'] }))
    put(`/etc/systemd/system/${role === 'server' ? 'k3s' : 'k3s-agent'}.service`, '[Unit]\n')
    put(DROVER_LAYOUT.claim, renderStateFile(claim))
  }

  beforeEach(() => {
    root = join(mkdtempSync(join(tmpdir(), 'drover-facts-')), 'host')
    unit = stopped
    log = []
    apiCalls = 0
    host = withHostOverrides(createFakeHost({ root }), {
      units: { state: async () => unit, log: async () => ({ lines: log, cursor: '' }) },
    })
  })
  afterEach(() => rmSync(dirname(root), { recursive: true }))

  it('a minute of reports every second stays within its budget of processes and file calls', async () => {
    install()
    put(DROVER_LAYOUT.claim, renderStateFile(claim))
    put('/etc/systemd/system/k3s-agent.service', '')
    put('/proc/7/stat', '')
    unit = { ...stopped, active: 'active', sub: 'running', pid: 7 }
    const spies = {
      processes: [vi.spyOn(host.units, 'state'), vi.spyOn(host.units, 'log'), vi.spyOn(host.tools, 'read')],
      files: (['stat', 'has', 'text', 'read', 'list', 'sha256'] as const).map((name) =>
        vi.spyOn(host.files, name),
      ),
    }
    let now = 0
    const reader = createHostFactsReader({ host, cluster: async () => up, monotonic: () => now })
    for (; now < 60_000; now += 1000) expect((await reader(false)).facts.k3s?.state).toBe('active')
    const [processes, files] = Object.values(spies).map((all) =>
      all.reduce((sum, { mock }) => sum + mock.calls.length, 0),
    )
    expect(processes).toBeLessThanOrEqual(70)
    expect(files).toBeLessThanOrEqual(2_300)
  })

  it('reports no k3s on a bare host or one with an unmanaged k3s', async () => {
    const vip = { ...DEFAULT_REPORTED_FACTS.vip, lacks: 'keepalived curl' }
    const nothing = {
      facts: {
        ...DEFAULT_REPORTED_FACTS,
        route: 'none',
        relabels: true,
        vip,
        osUpdates: { isUnsupported: true },
      },
      cluster: null,
    }
    expect(await read()).toEqual(nothing)
    put(K3S_LAYOUT.binary, 'foreign')
    put('/etc/systemd/system/k3s.service', '[Unit]\n')
    unit = { ...stopped, active: 'active' }
    expect(await read()).toEqual(nothing)
    expect(apiCalls).toBe(0)
  })

  it('the recorded k3s version is reported only while the k3s binary is unchanged on disk', async () => {
    install()
    expect((await read()).facts).toMatchObject({
      binary: { version: 'v1.36.2+k3s1', sha256: SHA },
      images: { 'images.tar.zst': SHA },
    })
    put(K3S_LAYOUT.binary, 'replaced by hand')
    expect((await read()).facts.binary).toBeNull()
    rmSync(`${root}${K3S_LAYOUT.binary}`)
    expect((await read()).facts.binary).toBeNull()
    put(DROVER_LAYOUT.installed, '{"version":')
    expect((await read()).facts).toMatchObject({ binary: null, images: {} })
  })

  it("reports Drover's config drop-in and the files that override it", async () => {
    configure('server')
    put(`${K3S_LAYOUT.dropIns}/60-mine.yaml`, 'node-ip: 10.9.9.9\n')
    put(`${K3S_LAYOUT.dropIns}/70-notes.txt`, 'disable: []\n')
    put(`${K3S_LAYOUT.dropIns}/10-early.yml`, 'disable: []\n')
    expect((await read()).facts.config).toEqual({
      text: renderK3sConfig({ 'node-ip': '10.0.0.11', disable: ['traefik'] }),
      overridden: { 'node-ip': '60-mine.yaml' },
      held: {},
    })
  })

  it.each([
    ['inactive', 'stopped'],
    ['deactivating', 'stopped'],
    ['activating', 'starting'],
    ['active', 'active'],
    ['reloading', 'active'],
    ['failed', 'failed'],
  ] as const)('the systemd unit state %s is reported as the k3s state %s', async (active, state) => {
    configure('agent')
    unit = { ...stopped, active, restarts: 3 }
    expect((await read()).facts.k3s).toEqual({
      role: 'agent',
      state,
      wasActive: false,
      current: false,
      incarnation: 2,
      shared: 0,
      certificates: 0,
      restarts: 3,
      lastFatal: null,
    })
    expect(apiCalls).toBe(0)
  })

  it('k3s is reported as up to date while its binary and settings match those of its last start', async () => {
    install()
    configure('server')
    put(DROVER_LAYOUT.wasActive, '')
    unit = { ...stopped, active: 'active', invocation: 'second' }
    put(
      DROVER_LAYOUT.started,
      renderStateFile({
        binary: SHA,
        settings: await k3sSettingsDigest(host, 'server'),
        before: 'first',
        cursor: '',
        order: 'ord-aaaaaaaaaaaaaaaa',
        version: 'v1.36.1+k3s1',
      }),
    )
    const now = await read()
    expect(now.facts.k3s).toMatchObject({
      role: 'server',
      state: 'active',
      wasActive: true,
      current: true,
      runs: 'v1.36.1+k3s1',
    })
    expect(now.cluster).toEqual(up)
    expect(
      HostFactsMessageSchema.safeParse({ ageMs: 0, facts: now.facts, cluster: { ready: true, nodes: 1 } })
        .success,
    ).toBe(true)
    put(K3S_LAYOUT.dropIn, renderK3sConfig({ 'node-ip': '10.0.0.12' }))
    expect((await read()).facts.k3s?.current).toBe(false)
  })

  it('caches facts for one second and the firewall for five, unless a refresh is forced', async () => {
    let now = 0
    let firewalls = 0
    configure('server')
    unit = { ...stopped, active: 'active' }
    const poll = createHostFactsReader({
      host,
      cluster: async () => {
        apiCalls += 1
        return up
      },
      readers: {
        firewall: async () => {
          firewalls += 1
          return NO_FIREWALL
        },
      },
      monotonic: () => now,
    })
    const states = async (refresh = false): Promise<unknown> => [
      (await poll(refresh)).facts.k3s?.restarts,
      apiCalls,
      firewalls,
    ]
    expect(await states()).toEqual([0, 1, 1])
    unit = { ...unit, restarts: 1 }
    now = 999
    expect(await states()).toEqual([0, 1, 1])
    now = 1_000
    expect(await states()).toEqual([1, 2, 1])
    unit = { ...unit, restarts: 2 }
    expect(await states(true)).toEqual([2, 3, 2])
    now = 6_000
    expect(await states()).toEqual([2, 4, 3])
    unit = { ...unit, restarts: 3 }
    now = 60_000
    for (const _ of [1, 2]) expect((await poll(false, ['cluster'])).facts.k3s?.restarts).toBe(2)
    expect([apiCalls, firewalls]).toEqual([6, 3])
  })

  it('queries the API of a starting server but not of a stopped one', async () => {
    configure('server')
    unit = { ...stopped, active: 'activating' }
    expect((await read()).cluster).toEqual(up)
    unit = stopped
    expect((await read()).cluster).toBeNull()
    expect(apiCalls).toBe(1)
  })

  it('reports the last fatal log line, redacted, while k3s fails to start', async () => {
    configure('server')
    log = [`time="x" level=fatal msg="token K10${'a'.repeat(64)}::server:verysecret refused"`]
    unit = { ...stopped, active: 'failed' }
    expect((await read()).facts.k3s?.lastFatal).toBe('token [secret] refused')
    unit = { ...stopped, active: 'active' }
    expect((await read()).facts.k3s?.lastFatal).toBeNull()
  })

  it('a k3s server is reported as failed when it exits with a "newer than datastore" error', async () => {
    configure('server')
    unit = { ...stopped, active: 'activating', restarts: 2 }
    log = [
      'time="x" level=fatal msg="server/cred/passwd newer than datastore and could cause a cluster outage."',
    ]
    expect((await read()).facts.k3s?.state).toBe('failed')
    log = ['time="x" level=fatal msg="something else"']
    expect((await read()).facts.k3s?.state).toBe('starting')
  })

  it('reports current, persisted, original and overridden sysctl values', async () => {
    put('/proc/sys/kernel/panic', '10\n')
    put('/proc/sys/kernel/panic_on_oops', '-1\n')
    put('/proc/sys/vm/panic_on_oom', 'what?\n')
    put(DROVER_LAYOUT.sysctlFile, '# ours\nkernel.panic = 10\nnet.ipv4.ip_forward = 1\n')
    put(DROVER_LAYOUT.sysctlBefore, '{"kernel.panic":1}\n')
    put('/usr/lib/sysctl.d/91-vendor.conf', 'kernel.panic = 20\n')
    put('/etc/sysctl.d/95-mine.conf', 'kernel.panic = 60\n')
    mkdirSync(`${root}/run/sysctl.d/99-folder.conf`, { recursive: true })
    symlinkSync('/dev/null', `${root}/etc/sysctl.d/96-hidden.conf`)
    put('/usr/lib/sysctl.d/96-hidden.conf', 'kernel.panic = 0\n')
    const { sysctls } = (await read()).facts
    const later = { 'kernel.panic': { file: '/etc/sysctl.d/95-mine.conf', value: '60' } }
    expect(sysctls).toEqual({
      now: { 'kernel.panic': 10, 'kernel.panic_on_oops': -1 },
      kept: { 'kernel.panic': 10 },
      before: { 'kernel.panic': 1 },
      later,
    })
    put(DROVER_LAYOUT.sysctlBefore, '{"kernel.panic":')
    expect((await read()).facts.sysctls.before).toEqual({})
  })

  it('k3s is still reported as up to date when only the cluster membership file changes', async () => {
    install()
    configure('server')
    unit = { ...stopped, active: 'active', invocation: 'second' }
    put(
      DROVER_LAYOUT.started,
      renderStateFile({
        binary: SHA,
        settings: await k3sSettingsDigest(host, 'server'),
        before: 'first',
        cursor: '',
        order: 'ord-aaaaaaaaaaaaaaaa',
      }),
    )
    put(DROVER_LAYOUT.claim, renderStateFile({ ...claim, incarnation: 3 }))
    expect((await read()).facts.k3s).toMatchObject({ current: true, incarnation: 3 })
  })

  it('a host reports its 64 newest complete snapshots, and which of them its token decrypts', async () => {
    const meta = (name: string, more: object): void => {
      put(`${DROVER_LAYOUT.snapshots}/${name}/state.db`, 'x'.repeat(4096))
      put(
        `${DROVER_LAYOUT.snapshots}/${name}/meta.json`,
        JSON.stringify({
          name,
          cluster: 'home',
          incarnation: 1,
          datastore: 'sqlite',
          at: 1,
          bytes: 4096,
          sha256: SHA,
          grade: 'consistent',
          objects: 7,
          version: 'v1.36.2+k3s1',
          token: '0123456789ab',
          ...more,
        }),
      )
    }
    put(K3S_LAYOUT.serverToken, 'token\n')
    const token = ((await host.files.sha256(absolutePath(K3S_LAYOUT.serverToken))) ?? '').slice(0, 12)
    meta('first', { at: 10, token })
    meta('second', { at: 20 })
    meta('copied', { name: 'first' })
    put(`${DROVER_LAYOUT.snapshots}/torn/state.db`, 'half')
    put(`${DROVER_LAYOUT.snapshots}/damaged/meta.json`, '{"name":')
    put(`${DROVER_LAYOUT.snapshots}/Not a name/meta.json`, '{}')
    const { facts } = await read()
    expect(facts.snapshots.map(({ name, opens }) => [name, opens])).toEqual([
      ['second', false],
      ['first', true],
    ])
    for (let index = 0; index < 70; index += 1) meta(`old-${String(index)}`, { at: 0 })
    const many = (await read()).facts.snapshots
    expect([many.length, many[0]?.name, many[1]?.name]).toEqual([64, 'second', 'first'])
  })

  it("a failure to read the firewall is reported, and the rest of the host's state is still read", async () => {
    install()
    const busy = async (): Promise<never> => Promise.reject(new Error('nft: Device or resource busy'))
    const { facts } = await readFacts({
      host: withHostOverrides(host, { tools: { read: busy } }),
      cluster: async () => null,
    })
    expect(facts).toMatchObject({
      firewall: { ...NO_FIREWALL, unread: { why: 'nft: Device or resource busy', traces: false } },
      binary: { sha256: SHA },
    })
  })

  it('a corrupt cluster membership file (claim.json) is treated as missing', async () => {
    configure('server')
    put(DROVER_LAYOUT.claim, '{"cluster":"home"')
    expect((await read()).facts).toMatchObject({ claim: null, k3s: null })
  })
})
