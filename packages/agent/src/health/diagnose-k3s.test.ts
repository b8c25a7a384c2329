import { DROVER_LAYOUT, type HealthResult, K3S_LAYOUT, k3sUnitFileOf } from '@drover/protocol'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt } from '@drover/test/contracts/step/step-case.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { k3sLogLine } from '@drover/test/kit/host-model/k3s.ts'
import { expect, it } from 'vitest'
import { absolutePath } from '../host/path.ts'
import type { UnitState } from '../host/units.ts'
import { createK3sDiagnosis } from './diagnose-k3s.ts'

const fresh = createPreparedHostFactory()
const UP: UnitState = {
  load: 'loaded',
  active: 'active',
  sub: 'running',
  enabled: true,
  restarts: 0,
  invocation: 'a',
  stale: false,
  pid: 70,
}
const STARTING = { active: 'activating', sub: 'start' }
const EXITED = { active: 'activating', sub: 'auto-restart' }
const START = 'Starting k3s.service - Lightweight Kubernetes, server (k3s)...'
const RESTART = 'k3s.service: Scheduled restart job, restart counter is at 1.'

const setUp = async () => {
  const state = { unit: UP, log: [] as string[], logReads: 0, now: 0 }
  const host = withHostOverrides(fakeHostAt(await fresh('k3s.start')), {
    units: {
      state: async () => state.unit,
      log: async (_unit, after) => {
        state.logReads += 1
        return { lines: state.log.slice(Number(after)), cursor: String(state.log.length) }
      },
    },
  })
  const diagnose = createK3sDiagnosis(() => state.now)
  /** Runs the check ten seconds later, after the unit has changed and logged these lines. */
  const check = (unit: Partial<UnitState> = {}, ...lines: string[]): Promise<HealthResult> => {
    Object.assign(state, { unit: { ...UP, ...unit }, now: state.now + 10_000 })
    state.log.push(...lines)
    return diagnose(host, 'server')
  }
  const write = (path: string, text: string): Promise<void> =>
    host.files.write(absolutePath(path), text, 0o644)
  return { host, state, check, write }
}

it("a k3s that is up passes without a read of its log, whatever systemd's restart counter is", async () => {
  const { check, state } = await setUp()
  expect(await check({ restarts: 7 }, k3sLogLine('fatal', 'long ago'))).toEqual({ status: 'passed' })
  expect(state.logReads).toBe(0)
})

it.each([
  ['K3sFrozen', { '/proc/70/stat': '70 (k3s-server) T 1 70' }],
  [
    'K3sFrozen',
    {
      '/proc/70/cgroup': '0::/system.slice/k3s.service\n',
      '/sys/fs/cgroup/system.slice/k3s.service/cgroup.events': 'populated 1\nfrozen 1\n',
    },
  ],
  [
    'K3sFrozen',
    { '/proc/70/cgroup': '7:freezer:/ice\n0::/\n', '/sys/fs/cgroup/freezer/ice/freezer.state': 'FROZEN\n' },
  ],
  ['MemberRemoved', { [`${K3S_LAYOUT.data}/server/db/etcd/tombstone`]: '' }],
])('an active unit fails as %s with the files %j', async (reason, files) => {
  const { check, write } = await setUp()
  for (const [path, text] of Object.entries(files)) await write(path, text)
  expect(await check()).toEqual({ status: 'failed', reason })
})

it('a k3s that is not running is diagnosed from its unit and files', async () => {
  const { check, host } = await setUp()
  const reasonFor = async (unit: Partial<UnitState>, ...lines: string[]) =>
    (await check(unit, ...lines)).reason
  expect(await reasonFor({ active: 'inactive' })).toBe('K3sStopped')
  expect(await reasonFor({ active: 'failed' }, 'k3s.service: Start request repeated too quickly.')).toBe(
    'StartLimitHit',
  )
  expect(await reasonFor({ load: 'masked' })).toBe('K3sMasked')
  await host.files.setMode(absolutePath(K3S_LAYOUT.binary), 0o644)
  expect(await reasonFor(EXITED)).toBe('BinaryNotExecutable')
  await host.files.remove(absolutePath(K3S_LAYOUT.binary))
  expect(await reasonFor(EXITED)).toBe('BinaryMissing')
  await host.files.remove(absolutePath(k3sUnitFileOf('server')))
  expect(await reasonFor({ active: 'inactive' })).toBe('K3sUninstalled')
})

it('broken YAML is reported with its file, and a taken port with its program', async () => {
  const { check, write } = await setUp()
  const file = `${K3S_LAYOUT.dropIns}/90-mine.yaml`
  await write(file, 'node-label: [a=b\n')
  await write('/proc/81/cmdline', ['/usr/bin/python3', '-m', 'http.server', '6443'].join('\0'))
  const yaml = k3sLogLine('fatal', "yaml: line 1: did not find expected ',' or ']'")
  expect(await check(EXITED, START, yaml)).toMatchObject({ reason: 'InvalidConfig', subject: file })
  const port = k3sLogLine('fatal', 'Error: listen tcp :6443: bind: address already in use')
  expect(await check(EXITED, RESTART, START, port)).toMatchObject({
    reason: 'PortInUse',
    subject: 'port 6443 (probably python3)',
  })
})

it('a k3s that keeps exiting after it is ready fails with a stable report until it stays up', async () => {
  const { check } = await setUp()
  const exit = (port: number): string[] => [
    k3sLogLine('error', `Shutdown request received: lost :${String(port)}`),
    RESTART,
    START,
  ]
  await check({}, START)
  expect(await check({ restarts: 1, invocation: 'b' }, ...exit(1))).toEqual({ status: 'passed' })
  const result = await check({ restarts: 2, invocation: 'c' }, ...exit(2))
  expect(result).toMatchObject({
    status: 'failed',
    reason: 'CrashLoop',
    subject: 'Shutdown request received: lost :2',
  })
  const last = { restarts: 3, invocation: 'd' }
  expect(await check(last, ...exit(3))).toBe(result)
  expect([(await check(last)).status, (await check(last)).status]).toEqual(['failed', 'passed'])
})

it('a starting k3s is no fault for five minutes, and for as long as it waits for its etcd peers', async () => {
  const { check, state, write } = await setUp()
  expect(await check(STARTING, START)).toEqual({ status: 'unknown', reason: 'K3sStarting' })
  state.now += 300_000
  expect((await check(STARTING)).reason).toBe('StartStalled')
  await write(K3S_LAYOUT.dropIn, 'server: "https://10.0.0.12:6443"\n')
  const waiting = k3sLogLine('info', 'Failed to test etcd connection: context deadline exceeded')
  expect(await check(STARTING, waiting)).toEqual({ status: 'unknown', reason: 'WaitingForPeers' })
})

it('a crash loop is forgotten once a step has started k3s anew', async () => {
  const { check, write, state } = await setUp()
  const gone = k3sLogLine('fatal', 'listen tcp 10.0.0.13:2380: bind: cannot assign requested address')
  await check(EXITED, START, gone)
  expect(await check({ ...EXITED, restarts: 2 }, RESTART, START, gone)).toMatchObject({ status: 'failed' })
  const digest = 'a'.repeat(64)
  const record = {
    binary: digest,
    settings: digest,
    before: 'a',
    cursor: String(state.log.length),
    order: 'ord',
  }
  await write(DROVER_LAYOUT.started, JSON.stringify(record))
  expect(await check({ restarts: 2, invocation: 'b' }, START)).toEqual({ status: 'passed' })
})

it('a start that stalls shows what k3s keeps logging at the level info, without its token', async () => {
  const { check, state, write } = await setUp()
  await write(K3S_LAYOUT.serverToken, 'correct-horse\n')
  const waiting = 'Waiting to retrieve agent configuration; server is not ready: proxy rejected'
  const line = k3sLogLine('info', `${waiting} correct-horse`)
  expect(await check(STARTING, START, line)).toEqual({ status: 'unknown', reason: 'K3sStarting' })
  for (let count = 0; count < 4; count += 1) {
    state.now += 70_000
    await check(STARTING, line)
  }
  expect(await check(STARTING, line)).toEqual({
    status: 'failed',
    reason: 'StartStalled',
    evidence: `k3s keeps logging: ${waiting} [secret]`,
  })
})
