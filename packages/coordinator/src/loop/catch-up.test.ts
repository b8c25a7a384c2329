import { render } from '@drover/protocol'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { enrolSite, type Site, SMALL, step } from '@drover/test/kit/coordinator/drive.ts'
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
import { CATCH_UP } from '../tasks/policies.ts'
import { runTask } from '../tasks/runner.ts'

const LATER = SMALL.replace('v1.36.2', 'v1.36.3').replace('a'.repeat(64), 'b'.repeat(64))

/** A server and two agents. */
const withAgents = async (coordinator: TestCoordinator): Promise<Site> => {
  const { hosts, nodes } = await enrolSite(coordinator)
  const more = makeScriptedHost({ name: 'node-3', ip: '10.0.0.13', labels: { role: 'worker' } })
  await enrolHost(coordinator, more)
  return { hosts: [...hosts, more], nodes }
}

describe('an agent node that is offline during a k3s upgrade', () => {
  const world = useSite(withAgents)
  const third = (): ScriptedHost => {
    const host = world.site.hosts[2]
    if (host === undefined) throw new Error('no third host')
    return host
  }
  const runs = (host: ScriptedHost): string | undefined => host.facts.k3s?.runs
  const upgradeWithout = async (): Promise<void> => {
    await world.begin()
    await world.until('done')
    await cutHost(world.coordinator, third())
    world.coordinator.clock.advance(61_000)
    for (const host of world.site.hosts.slice(0, 2))
      await connectHost(world.coordinator, host, world.site.nodes)
    await world.approve(await world.forecast(LATER))
    await world.until('done')
  }
  const comeBack = async (): Promise<void> => {
    await connectHost(world.coordinator, third(), world.site.nodes)
    await step(world.coordinator, world.site)
    await runTask(world.coordinator.context, CATCH_UP)
  }
  const read = async (path: string): Promise<string> =>
    (await call(world.coordinator, `GET /api/v1/${path}`, { token: world.admin })).text

  it('is skipped and reported, then upgraded in a separate run when it returns', async () => {
    await upgradeWithout()
    expect(world.site.hosts.map(runs)).toEqual(['v1.36.3+k3s1', 'v1.36.3+k3s1', 'v1.36.2+k3s1'])
    const run = world.coordinator.context.world.runs.get('home')
    expect(run?.state).toEqual({ kind: 'done', left: [third().id] })
    expect(JSON.parse(await read(`runs/${run?.id ?? ''}`))).toMatchObject({ state: 'done', left: ['node-3'] })
    expect(await read('clusters/home')).toContain('finding.missed-turn')
    expect(await read('versions')).toContain('"later":["node-3"]')

    await runTask(world.coordinator.context, CATCH_UP)
    expect(world.coordinator.context.world.runs.get('home')).toBe(run)
    await comeBack()
    await world.until('done')
    expect(runs(third())).toBe('v1.36.3+k3s1')
    expect(world.coordinator.context.world.runs.get('home')).toMatchObject({
      approvedBy: 'catch-up',
      state: { kind: 'done' },
    })
    expect(await read('clusters/home')).not.toContain('finding.missed-turn')
    const said = (await readEvents(world.coordinator.context.db, 0, 1000)).map((event) => render(event.said))
    expect(said).toContainEqual(
      expect.stringMatching(/^back, and given what was missed in run run-[a-z2-7]{16}: node-3$/),
    )
  })

  it("isn't upgraded automatically when another host needs changes too", async () => {
    await upgradeWithout()
    const [, second] = world.site.hosts
    second.facts = { ...second.facts, config: { text: 'debug: true\n', overridden: {} } }
    await step(world.coordinator, world.site)
    await comeBack()
    expect(world.coordinator.context.world.runs.get('home')?.approvedBy).toBe('admin-person')
    expect(await read('clusters/home')).toContain('finding.catch-up-blocked')
  })

  it('is dropped from the skipped hosts when it returns already up to date', async () => {
    await upgradeWithout()
    const [, second] = world.site.hosts
    const { binary, k3s } = second.facts
    third().facts = { ...third().facts, binary, k3s }
    await comeBack()
    expect(world.coordinator.context.world.runs.get('home')?.state).toEqual({ kind: 'done' })
  })
})
