import { formatMessage } from '@drover/protocol'
import { connectAllHosts, runStateOf, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import { disconnectHost, unstartedOrdersOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { failing, useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readEvents } from '../../store/events.ts'
import { OS_UPDATES_TASK } from './tasks.ts'
import { runTask } from '../../fleet/task-runner.ts'

const HOUR_S = 3_600
const fixture = useSite()
const { api, host, pass, alerts } = useHealth(fixture)

const clockOf = (time: number): string => new Date(time).toISOString().slice(11, 16)

/** Creates a cluster whose daily window is open from one hour after its creation, for an hour. */
const createCluster = async (osUpdates = '{ install: security, reboot: if-needed }'): Promise<void> => {
  const from = fixture.coordinator.clock.now() + HOUR_S * 1_000
  const window = `${clockOf(from)}-${clockOf(from + HOUR_S * 1_000)}`
  const spec = `${SMALL_SPEC}upgrade: { window: '${window}' }\nosUpdates: ${osUpdates}\n`
  await fixture.approve(await fixture.forecast(spec))
  await fixture.until('done')
}

/** Lets time pass and runs the policy. Returns who approved the cluster's latest run. */
const runPolicyAfter = async (seconds: number): Promise<string | undefined> => {
  // The admin's token lasts a day.
  fixture.admin = await fixture.coordinator.token('admin', { expiresAt: Date.UTC(2100, 0) })
  await pass(seconds)
  await runTask(fixture.coordinator.context, OS_UPDATES_TASK)
  return fixture.coordinator.context.state.runs.get('home')?.approvedBy
}
const updated = (): readonly string[] =>
  fixture.ledger().flatMap((line) => /^(.*) packages\.upgrade/.exec(line)?.[1] ?? [])
const events = async (): Promise<string> =>
  (await readEvents(fixture.coordinator.context.db, 0, 1000))
    .map(({ said }) => formatMessage(said))
    .join('\n')
const needReboot = (name: string): void => {
  host(name).facts = { ...host(name).facts, rebootPending: { reasons: ['libc6 was updated'] } }
}
const planNow = (body: object = {}) => api('POST /api/v1/clusters/home/os-updates', body)

describe("the spec's osUpdates", () => {
  it('updates run once in each window, then the hosts that need it reboot once', async () => {
    await createCluster()
    expect(await runPolicyAfter(HOUR_S / 2)).toBe('admin-person')
    expect(await runPolicyAfter(HOUR_S / 2)).toBe('osUpdates.install in the spec')
    await fixture.until('done')
    expect(await events()).toContain('2 packages updated on node-2: curl, libc6')
    // Another run in between doesn't make the policy forget its own.
    const { drover, untilRun } = maintenanceSiteOf(fixture)
    expect(await drover('upgrade os home --host node-2 --install all --yes')).toMatchObject({ code: 0 })
    await fixture.until('done')
    expect(await runPolicyAfter(5)).toBe('admin-person')
    needReboot('node-2')
    expect(await runPolicyAfter(5)).toBe('osUpdates.reboot in the spec')
    await untilRun('done')
    await runPolicyAfter(5)
    expect(runStateOf(fixture.coordinator)).toBe('done')
    expect(fixture.ledger().filter((line) => line.includes('reboot'))).toEqual(['node-2 host.reboot'])
    expect(updated()).toEqual(['node-1', 'node-2', 'node-2'])
    expect(await runPolicyAfter(24 * HOUR_S)).toBe('osUpdates.install in the spec')
  })

  it('no host starts after the window has closed, and an event names those that were missed', async () => {
    await createCluster()
    await runPolicyAfter(2 * HOUR_S - 90)
    await fixture.coordinator.plan()
    await pass(100)
    await fixture.until('done')
    expect(updated()).toEqual(['node-1'])
    expect(await events()).toContain('closed before the OS updates of node-2')
  })

  const status = async (): Promise<string> =>
    (await maintenanceSiteOf(fixture).drover('status home')).out.replaceAll(/\s+/g, ' ')

  it('a failure stops the other hosts and the reboots, ends with its window, and is reported until an update works', async () => {
    await createCluster()
    needReboot('node-2')
    host('node-1').script = () => ({
      code: 'packages.locked',
      message: 'process 7 (apt) still holds the lock',
    })
    await runPolicyAfter(HOUR_S)
    await fixture.until('asking')
    await runPolicyAfter(5)
    expect([updated(), runStateOf(fixture.coordinator)]).toEqual([['node-1'], 'asking'])
    await runPolicyAfter(HOUR_S)
    expect(runStateOf(fixture.coordinator)).toBe('failed')
    const finding = /OS updates of home failed .* still holds the lock.* drover upgrade os home/
    await maintenanceSiteOf(fixture).restartCoordinator()
    await connectAllHosts(fixture.coordinator, fixture.site)
    await runPolicyAfter(HOUR_S)
    expect(await status()).toMatch(finding)
    host('node-1').script = () => null
    await runPolicyAfter(22 * HOUR_S)
    await fixture.until('done')
    await runPolicyAfter(5)
    expect(updated()).toEqual(['node-1', 'node-1', 'node-2'])
    expect(await status()).not.toMatch(finding)
  })

  it("a host that hasn't returned from its reboot keeps the next window from taking out another", async () => {
    await createCluster('{ install: none, reboot: if-needed }')
    needReboot('node-2')
    await runPolicyAfter(HOUR_S)
    const { until, log } = maintenanceSiteOf(fixture)
    await until(() => log.includes('reboot node-2'))
    await disconnectHost(fixture.coordinator, host('node-2'))
    needReboot('node-1')
    await runPolicyAfter(HOUR_S)
    await runPolicyAfter(5)
    expect(runStateOf(fixture.coordinator)).toBe('failed')
    await runPolicyAfter(23 * HOUR_S)
    expect(runStateOf(fixture.coordinator)).toBe('failed')
    expect(await status()).toMatch(/can't start: the cluster isn't healthy.*reboots of home failed/)
  })

  it('a run that a person has paused outlasts its window, and the status says that it holds the next', async () => {
    await createCluster()
    await runPolicyAfter(HOUR_S)
    const id = String(fixture.coordinator.context.state.runs.get('home')?.id)
    await api(`POST /api/v1/runs/${id}/pause`)
    await runPolicyAfter(24 * HOUR_S)
    await runPolicyAfter(5)
    expect(runStateOf(fixture.coordinator)).toBe('paused')
    expect(await status()).toContain(
      `can't start: run ${id} has stopped: continue it with drover resume ${id}`,
    )
  })

  it.each([
    ['node.drain', 'go ahead', 'osUpdates.install in the spec'],
    ['host.reboot', 'wait', 'admin-person'],
  ])('after a reboot has stopped at %s, updates %s', async (step, _, approver) => {
    await createCluster()
    const { drover, untilRun, runId } = maintenanceSiteOf(fixture)
    for (const one of fixture.site.hosts)
      one.script = ({ kind }) => (kind === step ? { code: 'step.tool' } : null)
    await drover('reboot node-2 --yes')
    await untilRun('asking')
    const id = runId()
    await runPolicyAfter(5)
    expect(await runPolicyAfter(HOUR_S)).toBe(approver)
    expect((await api(`GET /api/v1/runs/${id}`)).json).toMatchObject({ state: 'asking' })
  })

  it("nothing starts while the cluster isn't healthy, and the status says why", async () => {
    await createCluster()
    await pass(HOUR_S)
    host('node-2').health = { k3s: failing('K3sExited') }
    await pass(60)
    expect(await runPolicyAfter(60)).toBe('admin-person')
    expect((await api('GET /api/v1/clusters/home')).text).toContain("the cluster isn't healthy")
    delete host('node-2').health
    await pass(120)
    expect(await runPolicyAfter(120)).toBe('osUpdates.install in the spec')
  })

  it('osUpdates without a window is refused', async () =>
    expect((await fixture.forecast(`${SMALL_SPEC}osUpdates: { install: all }\n`)).text).toContain(
      'add upgrade.window',
    ))
})

describe('OS updates on request', () => {
  it("they ignore the window, and the next host waits while an updated one isn't Ready", async () => {
    await createCluster()
    await fixture.approve(await planNow())
    await fixture.coordinator.plan()
    host('node-1').script = () => {
      queueMicrotask(() => Object.assign(fixture.site.nodes['node-1'] ?? {}, { ready: false }))
      return null
    }
    await pass()
    await pass()
    expect([updated(), unstartedOrdersOf(fixture.coordinator, host('node-2'))]).toEqual([['node-1'], []])
    Object.assign(fixture.site.nodes['node-1'] ?? {}, { ready: true })
    await fixture.until('done')
    expect((await api('GET /api/v1/hosts/node-2')).json['osUpdates']).toMatchObject({
      last: { install: 'security', count: 2 },
    })
  })

  it('the plan leaves out an offline agent, and refuses an offline server, an unsupported host and a stranger', async () => {
    await createCluster('{}')
    const findings = async (body?: object) =>
      ((await planNow(body)).json['findings'] as { level: string; said: { code: string } }[])
        .filter(({ said }) => said.code.includes('os-updates'))
        .map(({ level, said }) => `${level} ${said.code}`)
    expect((await planNow({ hosts: ['other'] })).status).toBe(404)
    await disconnectHost(fixture.coordinator, host('node-2'))
    expect(await findings()).toEqual(['asks finding.os-updates-offline'])
    await disconnectHost(fixture.coordinator, host('node-1'))
    expect(await findings()).toContain('fatal finding.os-updates-server')
    host('node-2').facts = { ...host('node-2').facts, osUpdates: { isUnsupported: true } }
    await connectAllHosts(fixture.coordinator, fixture.site)
    expect(await findings({ hosts: ['node-2'] })).toEqual(['fatal finding.os-updates-unsupported'])
  })
})

it('a pending reboot shows in the host, the cluster and the metrics, and sends no alert', async () => {
  await createCluster('{}')
  needReboot('node-2')
  await pass(5)
  expect((await api('GET /api/v1/hosts/node-2')).json['rebootPending']).toEqual({
    reasons: ['libc6 was updated'],
  })
  expect((await api('GET /api/v1/clusters/home')).text).toContain('drover reboot home --if-needed')
  const { text } = await api('GET /metrics')
  const { drover } = maintenanceSiteOf(fixture)
  const outputOf = async (line: string): Promise<string> => JSON.stringify(await drover(line))
  expect(await outputOf('get hosts')).toMatch(/REBOOT.*node-2.* pending/)
  expect(await outputOf('get os-updates home')).toMatch(/node-2 +home +never +- +- +pending/)
  expect(await outputOf('describe host node-2')).toContain('reboot pending: libc6 was updated')
  expect(await outputOf('status home')).toMatch(/home is healthy.*home has a pending reboot on node-2/)
  expect(text).toContain('drover_hosts_reboot_pending{cluster="home"} 1')
  expect(text).toContain('drover_cluster_healthy{cluster="home"} 1')
  expect(await alerts()).toEqual([])
})
