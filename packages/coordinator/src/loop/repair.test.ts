import { render } from '@drover/protocol'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { enrolLarge, type Site, SMALL, step } from '@drover/test/kit/coordinator/drive.ts'
import {
  connectHost,
  cutHost,
  enrolHost,
  makeScriptedHost,
  type ScriptedHost,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readEvents } from '../store/events.ts'
import { isPaced } from './pace-members.ts'
import { REPAIR } from '../tasks/policies.ts'
import { runTask } from '../tasks/runner.ts'

const SPEC = `${SMALL.replace('{ select: { role: server } }', '{ select: { role: server }, count: 3 }')}repair: { after: 15m }\n`
const MINUTE = 60_000

/** Three servers, an agent, and a fourth host that may be a server. */
const withSpare = async (coordinator: TestCoordinator): Promise<Site> => {
  const { hosts, nodes } = await enrolLarge(coordinator)
  const spare = makeScriptedHost({ name: 'node-5', ip: '10.0.0.15', labels: { role: 'server' } })
  await enrolHost(coordinator, spare)
  return { hosts: [...hosts, spare], nodes }
}

describe('automatic repair of a dead server', () => {
  const world = useSite(withSpare)
  const servers = (): readonly ScriptedHost[] => {
    const { roles } = world.coordinator.context.world.clusters.get('home')?.settled ?? { roles: {} }
    return world.site.hosts.filter(({ id }) => (roles as Record<string, string>)[id] === 'server')
  }
  const lose = async (host: ScriptedHost | undefined): Promise<void> => {
    if (host === undefined) throw new Error('no host')
    await cutHost(world.coordinator, host)
    delete world.site.nodes[host.name]
  }
  /** Advances the clock while the connected hosts keep reporting. */
  const pass = async (minutes: number): Promise<void> => {
    world.coordinator.clock.advance(minutes * MINUTE)
    for (const host of world.site.hosts)
      if (world.coordinator.hub.session(host.id) !== undefined)
        await connectHost(world.coordinator, host, world.site.nodes)
    for (let second = 0; second < 2; second += 1) await step(world.coordinator, world.site)
  }
  /** Disconnects the host for a minute, the given number of times. */
  const flap = async (host: ScriptedHost, times: number): Promise<void> => {
    for (let time = 0; time < times; time += 1) {
      await cutHost(world.coordinator, host)
      world.coordinator.clock.advance(MINUTE)
      await connectHost(world.coordinator, host, world.site.nodes)
    }
  }
  const begun = (): string | undefined => world.coordinator.context.world.runs.get('home')?.approvedBy
  const saidNow = async (): Promise<readonly string[]> =>
    (await readEvents(world.coordinator.context.db, 0, 1000)).map(({ said }) => render(said))

  it('replaces a server once the configured time has passed, and at most one per day', async () => {
    await world.approve(await world.forecast(SPEC))
    await world.until('done')
    const [, second, third] = servers()
    await lose(third)
    await pass(14)
    await runTask(world.coordinator.context, REPAIR)
    expect(begun()).toBe('admin-person')
    await pass(1)
    await runTask(world.coordinator.context, REPAIR)
    expect(begun()).toBe('repair in the spec')
    await world.until('done')
    expect(servers().map(({ name }) => name)).not.toContain(third?.name)
    expect(servers()).toHaveLength(3)
    await lose(second)
    await pass(16)
    await runTask(world.coordinator.context, REPAIR)
    expect((await saidNow()).at(-1)).toContain('already replaced one within the last day')
    const { text } = await call(world.coordinator, 'GET /api/v1/clusters/home', { token: world.admin })
    expect(text).toContain('finding.repair-blocked')
  })

  /**
   * Replaces the third server, which then returns with these volumes. Returns a function that lists its steps
   * since.
   */
  const backWith = async (volumes: readonly string[]): Promise<() => readonly string[]> => {
    await world.approve(await world.forecast(SPEC))
    await world.until('done')
    const [, , third] = servers()
    if (third === undefined) throw new Error('no third server')
    await lose(third)
    await pass(16)
    await runTask(world.coordinator.context, REPAIR)
    await world.until('done')
    const had = third.ledger.length
    third.volumes = volumes
    world.coordinator.clock.advance(MINUTE)
    await connectHost(world.coordinator, third, world.site.nodes)
    for (let second = 0; second < 20; second += 1) await step(world.coordinator, world.site)
    return () => third.ledger.slice(had).map(({ kind }) => kind)
  }

  it('uninstalls k3s from a replaced server that returns without volumes', async () => {
    expect((await backWith([]))()).toEqual(['k3s.uninstall'])
  })

  it('leaves a replaced server that returns with volumes alone until the operator approves a plan that lists them', async () => {
    const told = await backWith(['shop/db', 'shop/files'])
    const { json } = await call(world.coordinator, 'GET /api/v1/clusters/home', { token: world.admin })
    expect(JSON.stringify(json['findings'])).toMatch(/finding\.spared.*shop\/db, shop\/files/)
    expect(told()).toEqual([])
    const planned = await world.forecast(SPEC)
    expect(planned.text).toMatch(/finding\.volumes-go.*shop\/db, shop\/files/)
    expect(await world.approve(planned)).toMatchObject({ status: 201 })
    await world.until('done')
    expect(told()).toEqual(['k3s.uninstall'])
    expect(world.coordinator.context.world.clusters.get('home')?.settled.lost).toBeUndefined()
  })

  it("measures the outage from the host's last message, not from when its session closed", async () => {
    await world.approve(await world.forecast(SPEC))
    await world.until('done')
    const [, , third] = servers()
    Object.assign(world.coordinator.hub.session(third?.id ?? '') ?? {}, { silentMs: () => MINUTE })
    await lose(third)
    await pass(14)
    await runTask(world.coordinator.context, REPAIR)
    expect(begun()).toBe('repair in the spec')
  })

  it('retries soon after a temporary blocker has cleared', async () => {
    await world.approve(await world.forecast(SPEC))
    await world.until('done')
    const [, second, third] = servers()
    await lose(third)
    await pass(16)
    const { facts } = second ?? {}
    if (second === undefined || facts === undefined) throw new Error('no second server')
    second.facts = { ...facts, etcd: 'unhealthy' }
    await step(world.coordinator, world.site)
    await runTask(world.coordinator.context, REPAIR)
    expect((await saidNow()).at(-1)).toContain('only 1 of the 3 servers')
    second.facts = facts
    await step(world.coordinator, world.site)
    await runTask(world.coordinator.context, REPAIR)
    expect(begun()).toBe('admin-person')
    world.coordinator.clock.advance(15_000)
    await step(world.coordinator, world.site)
    await runTask(world.coordinator.context, REPAIR)
    expect(begun()).toBe('repair in the spec')
  })

  it('replaces a server while an upgrade waits for its window, then keeps waiting', async () => {
    await world.approve(await world.forecast(SPEC))
    await world.until('done')
    const { clock, context } = world.coordinator
    const day = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'][(new Date(clock.now()).getUTCDay() + 3) % 7]
    const later = `${SPEC.replace('v1.36.2', 'v1.36.3').replace('a'.repeat(64), 'b'.repeat(64))}upgrade: { window: '${String(day)} 02:00-03:00' }\n`
    await world.approve(await world.forecast(later))
    await world.until('waiting')
    const [, , third] = servers()
    await lose(third)
    await pass(16)
    await runTask(context, REPAIR)
    expect(begun()).toBe('repair in the spec')
    for (let second = 0; second < 100; second += 1) await step(world.coordinator, world.site)
    const spare = world.site.hosts.find(({ name }) => name === 'node-5')
    expect(spare?.ledger.map(({ kind }) => kind)).toContain('k3s.start')
    expect(context.world.plans.get('home')?.waits.map(({ key }) => key)).toEqual(['window@upgrade'])
    // The wait may last days, so no server should be reporting at the faster rate.
    expect(servers().filter(({ id }) => isPaced(context, id))).toEqual([])
  })

  it("doesn't replace a server when that would continue a cancelled run", async () => {
    await world.approve(await world.forecast(SPEC))
    await world.until('done')
    const { json } = await world.approve(
      await world.forecast(`${SPEC}options: { kubelet-arg: [max-pods=99] }\n`),
    )
    await call(world.coordinator, `POST /api/v1/runs/${String(json['id'])}/cancel`, { token: world.admin })
    await lose(servers()[2])
    await pass(16)
    await runTask(world.coordinator.context, REPAIR)
    expect(begun()).toBe('admin-person')
    expect((await saidNow()).at(-1)).toContain('which was cancelled')
  })

  it("doesn't replace a flapping server until it has been offline for an hour", async () => {
    await world.approve(await world.forecast(SPEC))
    await world.until('done')
    const [, , third] = servers()
    if (third === undefined) throw new Error('no third server')
    await flap(third, 2)
    await lose(third)
    await pass(16)
    await runTask(world.coordinator.context, REPAIR)
    expect(begun()).toBe('admin-person')
    const { json } = await call(world.coordinator, 'GET /api/v1/clusters/home', { token: world.admin })
    expect(json['findings']).toContainEqual({
      level: 'asks',
      said: {
        code: 'finding.flapping',
        args: {
          host: third.name,
          count: 3,
          times: expect.stringMatching(/^\d\d:\d\d, \d\d:\d\d, \d\d:\d\d$/) as string,
        },
      },
      on: [third.name],
    })
    await pass(45)
    await runTask(world.coordinator.context, REPAIR)
    expect(begun()).toBe('repair in the spec')
  })
})
