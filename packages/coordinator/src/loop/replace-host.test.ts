import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { enrolLarge, LARGE, type Site, step } from '@drover/test/kit/coordinator/drive.ts'
import {
  connectHost,
  cutHost,
  enrolHost,
  makeScriptedHost,
  type ScriptedHost,
  work,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'

/** Three servers, an agent node and a spare host. */
const withSpare = async (coordinator: TestCoordinator): Promise<Site> => {
  const { hosts, nodes } = await enrolLarge(coordinator)
  const spare = makeScriptedHost({ name: 'node-9', ip: '10.0.0.19', labels: { role: 'spare' } })
  await enrolHost(coordinator, spare)
  return { hosts: [...hosts, spare], nodes }
}

/** A spec with a firewall, so that the replacement also changes which addresses the other hosts allow. */
const GUARDED = `${LARGE}firewall: { admins: [10.0.0.0/24] }\n`

describe('replacing a permanently lost server', () => {
  const world = useSite(withSpare)
  const hostNamed = (name: string): ScriptedHost => {
    const found = world.site.hosts.find((host) => host.name === name)
    if (found === undefined) throw new Error(`no host ${name}`)
    return found
  }
  const replace = (name: string, body: object = {}): Promise<TestAnswer> =>
    call(world.coordinator, `POST /api/v1/hosts/${name}/replacement`, { token: world.admin, body })
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1) await step(world.coordinator, world.site)
  }

  it('replaces the server only while it is offline, and uninstalls k3s when it returns', async () => {
    await world.approve(await world.forecast(GUARDED))
    await world.until('done')
    expect(await replace('node-4')).toMatchObject({ status: 409 })
    expect(await replace('node-9')).toMatchObject({ status: 409 })
    await cutHost(world.coordinator, hostNamed('node-4'))
    expect((await replace('node-4')).text).toContain('k3s still runs there')
    delete world.site.nodes['node-4']
    await pass(60)
    expect((await replace('node-4')).text).toContain('finding.lost-named')
    const planned = await replace('node-4', { with: 'node-9' })
    expect(planned).toMatchObject({ status: 201 })
    expect(await world.approve(planned)).toMatchObject({ status: 201 })
    await world.until('done')
    const cluster = () => world.coordinator.context.world.clusters.get('home')
    expect(cluster()?.spec.servers.names).toEqual(['node-1', 'node-3', 'node-9'])
    expect(Object.keys(cluster()?.settled.roles ?? {})).not.toContain(hostNamed('node-4').id)
    const had = hostNamed('node-4').ledger.length
    await connectHost(world.coordinator, hostNamed('node-4'), world.site.nodes)
    // Other plans can be approved while the returned host hasn't been cleaned up yet.
    const changed = GUARDED.replace('node-4', 'node-9').replace('10.0.0.0/24', '10.0.0.0/16')
    expect(await world.approve(await world.forecast(changed))).toMatchObject({ status: 201 })
    await pass(20)
    expect(
      hostNamed('node-4')
        .ledger.slice(had)
        .map(({ kind }) => kind),
    ).toEqual(['k3s.uninstall', 'firewall.remove'])
    expect(cluster()?.settled.lost).toBeUndefined()
  })

  it('requests fresh etcd facts from the other servers when their last reports are too old', async () => {
    await world.approve(await world.forecast(LARGE))
    await world.until('done')
    await cutHost(world.coordinator, hostNamed('node-4'))
    delete world.site.nodes['node-4']
    await pass(60)
    world.coordinator.clock.advance(60_000)
    expect((await replace('node-4', { with: 'node-9' })).text).toContain('finding.lost-quorum')
    for (const name of ['node-1', 'node-3']) {
      const host = hostNamed(name)
      const session = world.coordinator.hub.session(host.id)
      if (session === undefined) throw new Error(`${name} isn't connected`)
      const send = async (t: string): Promise<void> =>
        t === 'observe' ? work(world.coordinator, host, world.site.nodes) : undefined
      Object.assign(session, { send })
    }
    expect((await replace('node-4', { with: 'node-9' })).text).not.toContain('"fatal"')
  })
})
