import { DROVER_LAYOUT, HEALTH_CHECKS, type HealthResult, k3sUnitFileOf, type Role } from '@drover/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { createHealthHost } from '../../../../test/kit/resident/health-host.ts'
import { startHealthMonitor } from './health-monitor.ts'

const CLAIM = JSON.stringify({ cluster: 'home', incarnation: 1, seed: `h-${'a'.repeat(16)}` })

const start = (role: Role | null, diagnoseK3s: () => Promise<HealthResult>) => {
  const fixture = createHealthHost()
  if (role !== null) {
    fixture.write(DROVER_LAYOUT.claim, CLAIM)
    fixture.write(k3sUnitFileOf(role), '[Service]')
  }
  const monitor = startHealthMonitor({
    ...fixture,
    diagnoseK3s,
    monotonic: () => 0,
    onChange: () => undefined,
    onError: () => undefined,
  })
  onTestFinished(monitor.stop)
  return { ...fixture, monitor }
}

it.each([
  [null, []],
  ['server', HEALTH_CHECKS],
  ['agent', HEALTH_CHECKS.filter((name) => !['api', 'writes', 'admission', 'components'].includes(name))],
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
