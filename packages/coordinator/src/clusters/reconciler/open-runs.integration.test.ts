import { DAY_MS } from '@drover/protocol'
import { enrolThreeServersAndWorker, LARGE_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import { useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { pauseAfterDatabaseRestore } from '../../fleet/database-restore-hold.ts'
import { deleteExpiredRows } from '../prune-history.ts'

const flat = (text: string): string => text.replaceAll(/\s+/g, ' ')

describe('an upgrade and a drain', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const { api, host, summaries } = useHealth(fixture)
  let site: ReturnType<typeof maintenanceSiteOf>
  let upgrade = ''
  const read = async (id: string) => (await api(`GET /api/v1/runs/${id}`)).json
  const stateOf = async (id: string) => (await read(id))['state']
  const startDrain = async (): Promise<string> => {
    expect(await site.drover('drain node-2 --yes')).toMatchObject({ code: 0 })
    return site.runId()
  }

  beforeEach(async () => {
    const hour = new Date(fixture.coordinator.clock.now() + 7_200_000).toISOString().slice(11, 13)
    const spec = `${LARGE_SPEC.replace(', node-3, node-4', '')}upgrade: { window: '${hour}:00-${hour}:59' }\n`
    await fixture.approve(await fixture.forecast(spec))
    await fixture.until('done')
    site = maintenanceSiteOf(fixture)
    for (const one of [host('node-1'), host('node-2')])
      one.facts = { ...one.facts, k3s: one.facts.k3s && { ...one.facts.k3s, runs: 'v1.36.2+k3s1' } }
    await site.pass()
    const newer = spec.replace('v1.36.2', 'v1.36.3').replace('a'.repeat(64), 'b'.repeat(64))
    await fixture.approve(await fixture.forecast(newer))
    await site.untilRun('waiting')
    upgrade = site.runId()
  })

  it('the upgrade says what it waits for, and returns with a new plan after a restart', async () => {
    const { forecast } = await read(upgrade)
    const drain = await startDrain()
    await site.restartCoordinator()
    expect(flat((await site.drover('status home')).out)).toContain(`${upgrade} (spec) waits for run ${drain}`)
    expect((await site.drover('get runs')).out).toContain(`waiting: run ${drain} goes first`)
    await site.until(() => site.runId() === upgrade)
    await site.pass()
    const after = await read(upgrade)
    expect([await stateOf(drain), after['state'], site.cordoned()]).toEqual(['done', 'waiting', ['node-2']])
    expect(after['forecast']).not.toBe(forecast)
    expect(JSON.stringify(after['waits'])).toContain('wait.window')
    await site.drover('reboot node-2 --dry-run')
    await deleteExpiredRows({
      ...fixture.coordinator.context,
      now: () => fixture.coordinator.clock.now() + 60 * DAY_MS,
    })
    for (const plan of [forecast, after['forecast']])
      expect((await api(`GET /api/v1/forecasts/${String(plan)}`)).json).toMatchObject({ run: upgrade })
  })

  it('the upgrade can be paused, resumed, cancelled and retried beneath the drain', async () => {
    const drain = await startDrain()
    const states: unknown[] = []
    for (const command of ['pause', 'resume', 'cancel', 'retry']) {
      await site.drover(`${command} ${upgrade}`)
      states.push(await stateOf(upgrade))
    }
    expect([states, site.runId()]).toEqual([['paused', 'waiting', 'cancelled', 'waiting'], drain])
  })

  it('a cancelled upgrade can be retried after the drain and a restart', async () => {
    await site.drover(`cancel ${upgrade}`)
    await startDrain()
    await site.untilRun('done')
    await site.restartCoordinator()
    await site.drover(`retry ${upgrade}`)
    await site.pass()
    expect([site.runId(), await stateOf(upgrade)]).toEqual([upgrade, 'waiting'])
  })

  it("the upgrade isn't planned again before the hosts have reconnected", async () => {
    const { forecast } = await read(upgrade)
    const drain = await startDrain()
    await site.restartCoordinator()
    await site.drover(`cancel ${drain}`)
    await fixture.coordinator.plan()
    expect(await read(upgrade)).toMatchObject({ state: 'waiting', forecast })
    await site.pass()
    expect((await read(upgrade))['forecast']).not.toBe(forecast)
  })

  it('another command is accepted as soon as the drain is done', async () => {
    await startDrain()
    await site.until(() => site.runId() === upgrade)
    expect(await site.drover('uncordon node-2 --yes')).toMatchObject({ code: 0 })
  })

  it('a cancelled drain gives way to the upgrade, and goes first again when it is retried', async () => {
    const drain = await startDrain()
    await site.drover(`cancel ${drain}`)
    await site.pass()
    expect(site.runId()).toBe(upgrade)
    await site.drover(`retry ${drain}`)
    await site.until(() => site.runId() === upgrade)
    expect([await stateOf(drain), site.cordoned()]).toEqual(['done', ['node-2']])
  })

  it('a new plan with an error stops the upgrade, which keeps its alert beneath a later run', async () => {
    await startDrain()
    const { facts } = host('node-1')
    host('node-1').facts = { ...facts, k3s: facts.k3s && { ...facts.k3s, runs: 'v1.38.0+k3s1' } }
    await site.untilRun('asking')
    expect(await read(upgrade)).toMatchObject({
      said: { code: 'run.asks.new-plan' },
    })
    const alerted = async () => (await summaries()).find(({ kind }) => kind === 'asks')?.about
    expect(await alerted()).toEqual([upgrade])
    await site.drover('uncordon node-2 --yes')
    expect([site.runId() === upgrade, await alerted()]).toEqual([false, [upgrade]])
  })

  it('a restore of the database pauses both', async () => {
    const drain = await startDrain()
    const { context } = fixture.coordinator
    await context.withLock(() => pauseAfterDatabaseRestore(context, { detectedBy: null, epochSeen: null }))
    expect([await stateOf(upgrade), await stateOf(drain)]).toEqual(['paused', 'paused'])
  })
})
