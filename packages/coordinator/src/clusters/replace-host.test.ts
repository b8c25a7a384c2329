import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import {
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  type ScriptedFleet,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  connectHost,
  disconnectHost,
  enrolHost,
  makeScriptedHost,
  processOrders,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import type { TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readPlan } from '../store/plans.ts'

/** Three servers, an agent node and a spare host. */
const withSpare = async (coordinator: TestCoordinator): Promise<ScriptedFleet> => {
  const { hosts, nodes } = await enrolThreeServersAndWorker(coordinator)
  const spare = makeScriptedHost({ name: 'node-9', ip: '10.0.0.19', labels: { role: 'spare' } })
  await enrolHost(coordinator, spare)
  return { hosts: [...hosts, spare], nodes }
}

/** A spec with a firewall, so that the replacement also changes which addresses the other hosts allow. */
const WITH_FIREWALL = `${LARGE_SPEC}firewall: { admins: [10.0.0.0/24] }\n`

describe('replacing a permanently lost server', () => {
  const fixture = useSite(withSpare)
  const hostNamed = (name: string): ScriptedHost => {
    const found = fixture.site.hosts.find((host) => host.name === name)
    if (found === undefined) throw new Error(`no host ${name}`)
    return found
  }
  const replace = (name: string, body: object = {}): Promise<TestResponse> =>
    callApi(fixture.coordinator, `POST /api/v1/hosts/${name}/replacement`, { token: fixture.admin, body })
  const advanceSeconds = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second += 1)
      await advanceOneSecond(fixture.coordinator, fixture.site)
  }

  it('a server can be replaced only while it is offline, and its k3s is uninstalled when it returns', async () => {
    await fixture.approve(await fixture.forecast(WITH_FIREWALL))
    await fixture.until('done')
    expect(await replace('node-4')).toMatchObject({ status: 409 })
    expect(await replace('node-9')).toMatchObject({ status: 409 })
    await disconnectHost(fixture.coordinator, hostNamed('node-4'))
    expect((await replace('node-4')).text).toContain('Wait until Kubernetes notices')
    fixture.coordinator.clock.advance(90_000)
    await advanceSeconds(1)
    expect((await replace('node-4')).text).toContain('k3s still runs there')
    delete fixture.site.nodes['node-4']
    await advanceSeconds(60)
    expect((await replace('node-4')).text).toContain('finding.lost-named')
    const planned = await replace('node-4', { with: 'node-9' })
    expect(planned).toMatchObject({ status: 201 })
    expect(await fixture.approve(planned)).toMatchObject({ status: 201 })
    await fixture.until('done')
    const cluster = () => fixture.coordinator.context.state.clusters.get('home')
    expect(cluster()?.spec.servers.names).toEqual(['node-1', 'node-3', 'node-9'])
    expect(Object.keys(cluster()?.resolved.roles ?? {})).not.toContain(hostNamed('node-4').id)
    const before = hostNamed('node-4').ledger.length
    await connectHost(fixture.coordinator, hostNamed('node-4'), fixture.site.nodes)
    // Other plans can be approved while the returned host hasn't been cleaned up yet.
    const changed = WITH_FIREWALL.replace('node-4', 'node-9').replace('10.0.0.0/24', '10.0.0.0/16')
    expect(await fixture.approve(await fixture.forecast(changed))).toMatchObject({ status: 201 })
    await advanceSeconds(20)
    expect(
      hostNamed('node-4')
        .ledger.slice(before)
        .map(({ kind }) => kind),
    ).toEqual(['k3s.uninstall', 'firewall.remove'])
    expect(cluster()?.resolved.lost).toBeUndefined()
  })

  it("a member whose labels no longer match stays in a replacement's or an edit's plan, and leaves by an apply", async () => {
    const { coordinator, admin: token } = fixture
    await fixture.approve(await fixture.forecast(LARGE_SPEC))
    await fixture.until('done')
    const { resolved } = coordinator.context.state.clusters.get('home') ?? {}
    const labelled = await callApi(coordinator, 'POST /api/v1/hosts/node-2/labels', {
      token,
      body: { set: { role: 'other' }, overwrite: true },
    })
    expect([labelled.status, resolved?.roles[hostNamed('node-2').id]]).toEqual([200, 'agent'])
    const leavingOf = async ({ json }: TestResponse) =>
      (await readPlan(coordinator.context.db, String(json['id']))).resolved.leaving ?? []
    const { revision } = (await callApi(coordinator, 'GET /api/v1/clusters/home/spec', { token })).json
    const edit = (spec: string) =>
      callApi(coordinator, `POST /api/v1/clusters/home/forecast?base=${String(revision)}`, {
        token,
        body: { spec },
      })
    const { id } = hostNamed('node-2')
    expect(await leavingOf(await fixture.forecast(LARGE_SPEC))).toEqual([id])
    expect(await leavingOf(await edit(LARGE_SPEC.replace('role: worker', 'role: none')))).toEqual([id])
    expect.soft(await leavingOf(await edit(WITH_FIREWALL))).toEqual([])
    await disconnectHost(coordinator, hostNamed('node-4'))
    delete fixture.site.nodes['node-4']
    await advanceSeconds(60)
    expect(await leavingOf(await replace('node-4', { with: 'node-9' }))).toEqual([hostNamed('node-4').id])
  })

  it('planning a replacement requests fresh etcd status from the other servers if theirs is stale', async () => {
    await fixture.approve(await fixture.forecast(LARGE_SPEC))
    await fixture.until('done')
    await disconnectHost(fixture.coordinator, hostNamed('node-4'))
    delete fixture.site.nodes['node-4']
    await advanceSeconds(60)
    fixture.coordinator.clock.advance(60_000)
    expect((await replace('node-4', { with: 'node-9' })).text).toContain('finding.lost-quorum')
    for (const name of ['node-1', 'node-3']) {
      const host = hostNamed(name)
      const session = fixture.coordinator.hub.session(host.id)
      if (session === undefined) throw new Error(`${name} isn't connected`)
      const send = async (t: string): Promise<void> =>
        t === 'observe' ? processOrders(fixture.coordinator, host, fixture.site.nodes) : undefined
      Object.assign(session, { send })
    }
    expect((await replace('node-4', { with: 'node-9' })).text).not.toContain('"fatal"')
  })
})
