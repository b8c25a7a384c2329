import { DROVER_LAYOUT, HEALTH_CHECKS, type HealthResult, k3sUnitFileOf, type Role } from '@drover/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { createHealthHost } from '../../../../test/kit/resident/health-host.ts'
import { startHealthMonitor } from './health-monitor.ts'
import { truncateSync } from 'node:fs'
import { withHostOverrides } from '../../../../test/kit/fake-host/override-host.ts'

const CLAIM = JSON.stringify({ cluster: 'home', incarnation: 1, seed: `h-${'a'.repeat(16)}` })

const start = (role: Role | null, diagnoseK3s: () => Promise<HealthResult>) => {
  const fixture = createHealthHost()
  if (role !== null) {
    fixture.write(DROVER_LAYOUT.claim, CLAIM)
    fixture.write(k3sUnitFileOf(role), '[Service]')
  }
  const clock = { now: 0 }
  const log: string[] = []
  const journal: { failure?: string } = {}
  const monitor = startHealthMonitor({
    ...fixture,
    host: withHostOverrides(fixture.host, {
      units: { log: async () => ({ lines: log.splice(0), cursor: '', ...journal }) },
    }),
    diagnoseK3s,
    monotonic: () => clock.now,
    onChange: () => undefined,
    onError: () => undefined,
  })
  onTestFinished(monitor.stop)
  /** Lets k3s log the lines five minutes apart, and returns the health afterwards. */
  const afterLogging = async (...lines: readonly string[]) => {
    for (const line of lines) {
      clock.now += 300_000
      log.push(line)
      await monitor.checkNow()
    }
    return monitor.read()
  }
  return { ...fixture, monitor, afterLogging, journal }
}

it.each([
  [null, []],
  ['server', HEALTH_CHECKS],
  [
    'agent',
    HEALTH_CHECKS.filter(
      (name) => !['api', 'writes', 'admission', 'components', 'applications'].includes(name),
    ),
  ],
] as const)('a host with the role %s reports its checks', async (role, names) => {
  const { monitor } = start(role, async () => ({ status: 'passed' }))
  await monitor.checkNow()
  expect(Object.keys((await monitor.read()) ?? {})).toEqual(names)
})

it("while k3s is down, the checks that need it are unknown and the host's own still run", async () => {
  const { monitor } = start('server', async () => ({ status: 'failed', reason: 'K3sStopped' }))
  await monitor.checkNow()
  expect(await monitor.read()).toMatchObject({
    k3s: { status: 'failed', reason: 'K3sStopped' },
    api: { status: 'unknown', reason: 'K3sNotUp' },
    disk: { status: 'passed' },
  })
})

it('only a step that started k3s drops the earlier results', async () => {
  let diagnosis: Promise<HealthResult> = Promise.resolve({ status: 'failed', reason: 'K3sFrozen' })
  const { monitor, write } = start('server', () => diagnosis)
  await monitor.checkNow()
  diagnosis = new Promise(() => undefined)
  monitor.onStepEnd()
  expect((await monitor.read())?.k3s?.reason).toBe('K3sFrozen')
  write(DROVER_LAYOUT.started, '{}')
  monitor.onStepEnd()
  expect((await monitor.read())?.k3s).toBeUndefined()
})

it('an error that k3s keeps logging is reported until it stops, while k3s still counts as up', async () => {
  const { afterLogging } = start('agent', async () => ({ status: 'passed' }))
  const error = (port: number): string =>
    `E0504 10:00:00.1 7 sync.go:12] "Failed to pull" from="10.0.0.9:${String(port)}"`
  expect((await afterLogging(error(1), 'level=error msg="once"', error(2)))?.k3s).toEqual({
    status: 'passed',
  })
  expect((await afterLogging(error(3)))?.k3s).toMatchObject({
    status: 'passed',
    evidence: expect.stringContaining('Failed to pull') as string,
  })
  expect((await afterLogging('', '', ''))?.k3s).toEqual({ status: 'passed' })
})

it('a SQLite datastore fails the disk check if it is large, or if its compaction keeps failing', async () => {
  const { afterLogging, write, root } = start('server', async () => ({ status: 'passed' }))
  const database = '/var/lib/rancher/k3s/server/db/state.db'
  write(database, '')
  expect((await afterLogging(''))?.disk?.status).toBe('passed')
  truncateSync(root + database, 9 * 2 ** 30)
  expect((await afterLogging(''))?.disk).toMatchObject({ reason: 'DatastoreLarge', subject: '9 GB' })
  const line = 'time="2026-05-04T10:00:00Z" level=error msg="Compact failed: database is locked"'
  expect((await afterLogging(line, line, line))?.disk).toMatchObject({ reason: 'CompactionFailing' })
})

it("a journal that can't be read makes the disk check unknown until it can, while k3s still counts as up", async () => {
  const { afterLogging, journal } = start('agent', async () => ({ status: 'passed' }))
  journal.failure = 'Bad message'
  expect(await afterLogging('', '')).toMatchObject({
    k3s: { status: 'passed' },
    disk: { status: 'unknown', evidence: "k3s's journal can't be read: Bad message" },
  })
  delete journal.failure
  expect((await afterLogging(''))?.disk?.status).toBe('passed')
})
