import { createMessage, formatMessage } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  enrolThreeServersAndWorker,
  type ScriptedFleet,
  SMALL_SPEC,
  advanceOneSecond,
  advanceSecondsUntil,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  connectHost,
  disconnectHost,
  enrolHost,
  makeScriptedHost,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import type { TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readEvents } from '../../store/events.ts'
import { REPAIR_TASK } from './tasks.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { planView } from '../../clusters/plans/plan-view.ts'
import { discardPlan } from '../../clusters/plans/approve-plan.ts'
import { planHostReplacement } from '../../clusters/replace-host.ts'
import { planAndAutoApprove } from './auto-approve.ts'

const SPEC = `${SMALL_SPEC.replace('{ select: { role: server } }', '{ select: { role: server }, count: 3 }')}repair: { after: 15m }\n`
const MINUTE_MS = 60_000

/** Three servers, an agent, and a fourth host that may be a server. */
const withSpare = async (coordinator: TestCoordinator): Promise<ScriptedFleet> => {
  const { hosts, nodes } = await enrolThreeServersAndWorker(coordinator)
  const spare = makeScriptedHost({ name: 'node-5', ip: '10.0.0.15', labels: { role: 'server' } })
  await enrolHost(coordinator, spare)
  return { hosts: [...hosts, spare], nodes }
}

describe('automatic repair of a dead server', () => {
  const fixture = useSite(withSpare)
  const servers = (): readonly ScriptedHost[] => {
    const { roles } = fixture.coordinator.context.state.clusters.get('home')?.resolved ?? { roles: {} }
    return fixture.site.hosts.filter(({ id }) => (roles as Record<string, string>)[id] === 'server')
  }
  const lose = async (host: ScriptedHost | undefined): Promise<void> => {
    if (host === undefined) throw new Error('no host')
    await disconnectHost(fixture.coordinator, host)
    delete fixture.site.nodes[host.name]
  }
  /** Advances the clock while the connected hosts keep reporting. */
  const advanceMinutes = async (minutes: number): Promise<void> => {
    fixture.coordinator.clock.advance(minutes * MINUTE_MS)
    for (const host of fixture.site.hosts)
      if (fixture.coordinator.hub.session(host.id) !== undefined)
        await connectHost(fixture.coordinator, host, fixture.site.nodes)
    for (let second = 0; second < 2; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
  }
  /** Disconnects the host for a minute, the given number of times. */
  const flap = async (host: ScriptedHost, times: number): Promise<void> => {
    for (let time = 0; time < times; time += 1) {
      await disconnectHost(fixture.coordinator, host)
      fixture.coordinator.clock.advance(MINUTE_MS)
      await connectHost(fixture.coordinator, host, fixture.site.nodes)
    }
  }
  const lastApprover = (): string | undefined =>
    fixture.coordinator.context.state.runs.get('home')?.approvedBy
  const eventTexts = async (): Promise<readonly string[]> =>
    (await readEvents(fixture.coordinator.context.db, 0, 1000)).map(({ said: message }) =>
      formatMessage(message),
    )

  it('auto-repair replaces a dead server after `repair.after`, and at most one per day', async () => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const [, second, third] = servers()
    await lose(third)
    await advanceMinutes(14)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect(lastApprover()).toBe('admin-person')
    await advanceMinutes(1)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect(lastApprover()).toBe('repair in the spec')
    await fixture.until('done')
    expect(servers().map(({ name }) => name)).not.toContain(third?.name)
    expect(servers()).toHaveLength(3)
    // Another run doesn't reset the limit.
    await fixture.approve(await fixture.forecast(SPEC.replace('15m', '16m')))
    await fixture.until('done')
    await lose(second)
    await advanceMinutes(16)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect((await eventTexts()).at(-1)).toContain('already replaced one within the last day')
    const { text } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
    expect(text).toContain('finding.repair-blocked')
  })

  it('a repair whose harmless step has failed is shown as unfinished, and continues by itself', async () => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const spare = fixture.site.hosts.find((host) => host.facts.k3s === null)
    if (spare === undefined) throw new Error('no spare')
    spare.script = ({ kind }) => (kind === 'k3s.config' ? { code: 'step.journal' } : null)
    await lose(servers()[2])
    await advanceMinutes(16)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    await fixture.until('asking')
    await advanceMinutes(0)
    const { text } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
    expect(text).toContain('finding.repair-unfinished')
    spare.script = () => null
    await advanceMinutes(1)
    await fixture.until('done')
    expect([lastApprover(), spare.facts.k3s?.state]).toEqual(['repair in the spec', 'active'])
  })

  /**
   * Replaces the third server, which then returns with these volumes. Returns a function that lists its steps
   * since.
   */
  const replaceAndReturn = async (volumes: readonly string[]): Promise<() => readonly string[]> => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const [, , third] = servers()
    if (third === undefined) throw new Error('no third server')
    await lose(third)
    await advanceMinutes(16)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    await fixture.until('done')
    const before = third.ledger.length
    third.volumes = volumes
    fixture.coordinator.clock.advance(MINUTE_MS)
    await connectHost(fixture.coordinator, third, fixture.site.nodes)
    for (let second = 0; second < 20; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    return () => third.ledger.slice(before).map(({ kind }) => kind)
  }

  it('uninstalls k3s from a replaced server that returns without volumes', async () => {
    expect((await replaceAndReturn([]))()).toEqual(['k3s.uninstall'])
  })

  it('a replaced server that returns with volumes loses its k3s only with an approved plan, and keeps them', async () => {
    const stepsSince = await replaceAndReturn(['shop/db', 'shop/files'])
    const { json } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
    expect(JSON.stringify(json['findings'])).toMatch(/finding\.spared.*shop\/db, shop\/files/)
    expect(stepsSince()).toEqual([])
    const planned = await fixture.forecast(SPEC)
    expect(planned.text).not.toContain('finding.volumes-go')
    expect(await fixture.approve(planned)).toMatchObject({ status: 201 })
    await fixture.until('done')
    expect(stepsSince()).toEqual(['k3s.uninstall'])
    const uninstalls = fixture.site.hosts.flatMap(({ ledger }) =>
      ledger.filter(({ kind }) => kind === 'k3s.uninstall'),
    )
    expect(uninstalls).toMatchObject([{ params: { rejoins: true } }])
    expect(fixture.coordinator.context.state.clusters.get('home')?.resolved.lost).toBeUndefined()
  })

  it("measures the outage from the host's last message, not from when its session closed", async () => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const [, , third] = servers()
    Object.assign(fixture.coordinator.hub.session(third?.id ?? '') ?? {}, { idleMs: () => MINUTE_MS })
    await lose(third)
    await advanceMinutes(14)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect(lastApprover()).toBe('repair in the spec')
  })

  it('auto-repair retries soon after an unhealthy etcd member that blocked it recovers', async () => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const [, second, third] = servers()
    await lose(third)
    await advanceMinutes(16)
    const { facts } = second ?? {}
    if (second === undefined || facts === undefined) throw new Error('no second server')
    second.facts = { ...facts, etcd: 'unhealthy' }
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect((await eventTexts()).at(-1)).toContain('only 1 of the 3 servers')
    second.facts = facts
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect(lastApprover()).toBe('admin-person')
    fixture.coordinator.clock.advance(15_000)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect(lastApprover()).toBe('repair in the spec')
  })

  it('auto-repair replaces a server and leaves a pending upgrade waiting for its window', async () => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const { clock, context } = fixture.coordinator
    const day = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'][(new Date(clock.now()).getUTCDay() + 3) % 7]
    const later = `${SPEC.replace('v1.36.2', 'v1.36.3').replace('a'.repeat(64), 'b'.repeat(64))}upgrade: { window: '${String(day)} 02:00-03:00' }\n`
    await fixture.approve(await fixture.forecast(later))
    await fixture.until('waiting')
    const [, , third] = servers()
    await lose(third)
    await advanceMinutes(16)
    await runTask(context, REPAIR_TASK)
    expect(lastApprover()).toBe('repair in the spec')
    for (let second = 0; second < 100; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    const spare = fixture.site.hosts.find(({ name }) => name === 'node-5')
    expect(spare?.ledger.map(({ kind }) => kind)).toContain('k3s.start')
    expect(context.state.plans.get('home')?.waits.map(({ key }) => key)).toEqual(['window@upgrade'])
    // The wait may last days, so no server should be watching anything.
    expect(servers().filter(({ id }) => context.state.live.get(id)?.watch !== undefined)).toEqual([])
  })

  it('replaces a server without continuing a cancelled run, and with the settings that the others have', async () => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const { json } = await fixture.approve(
      await fixture.forecast(`${SPEC}options: { kubelet-arg: [max-pods=99] }\n`),
    )
    await callApi(fixture.coordinator, `POST /api/v1/runs/${String(json['id'])}/cancel`, {
      token: fixture.admin,
    })
    await lose(servers()[2])
    await advanceMinutes(16)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect(lastApprover()).toBe('repair in the spec')
    const spare = fixture.site.hosts.at(-1)
    const hasStarted = () => spare?.ledger.some(({ kind }) => kind === 'k3s.start') === true
    await advanceSecondsUntil(fixture.coordinator, fixture.site, { until: hasStarted })
    expect(fixture.site.hosts.filter(({ facts }) => facts.config?.text.includes('max-pods=99'))).toEqual([])
  })

  it("a replacement omits the dead server, and isn't announced unless approved", async () => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const { context } = fixture.coordinator
    const [, , third] = servers()
    await lose(third)
    await advanceMinutes(16)
    const cluster = context.state.clusters.get('home')
    const dead = third && context.state.hosts.get(third.id)
    if (!cluster || !dead) throw new Error('no cluster')

    const planned = await planHostReplacement(context, dead, { by: 'anna', unasked: true })
    if (typeof planned === 'string') throw new Error(planned)
    const { roles } = planView(context.state, planned.row, { content: planned.plan, run: null })
    expect(roles.map(({ host }) => host)).toEqual(['node-1', 'node-3', 'node-5', 'node-2'])

    await discardPlan(context, planned.row, 'anna')
    const startedMessage = createMessage('repair.begun', { host: dead.name, minutes: 16, cluster: 'home' })
    const change = { task: 'repair', by: 'repair', startedMessage, plan: async () => planned } as const
    await expect(planAndAutoApprove(context, cluster, change)).rejects.toThrow('discarded')
    expect(await eventTexts()).not.toContain(formatMessage(startedMessage))
  })

  it("doesn't replace a flapping server until it has been offline for an hour", async () => {
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    const [, , third] = servers()
    if (third === undefined) throw new Error('no third server')
    await flap(third, 2)
    await lose(third)
    await advanceMinutes(16)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect(lastApprover()).toBe('admin-person')
    const { json } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
    expect(json['findings']).toContainEqual({
      level: 'asks',
      said: {
        code: 'finding.flapping',
        args: {
          host: third.name,
          count: 3,
          times: expect.stringMatching(/^\d\d:\d\d UTC, \d\d:\d\d UTC, \d\d:\d\d UTC$/) as string,
        },
      },
      on: [third.name],
    })
    await advanceMinutes(45)
    await runTask(fixture.coordinator.context, REPAIR_TASK)
    expect(lastApprover()).toBe('repair in the spec')
  })
})
