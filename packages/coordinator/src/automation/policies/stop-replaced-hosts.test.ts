import { type Snapshot, CAPABILITY_FLOOR } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { advanceOneSecond, enrolServerAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import {
  connectHost,
  disconnectHost,
  enrolHost,
  makeScriptedHost,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { BARE_HOST_FACTS } from '@drover/test/kit/builders/host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { STOP_REPLACED_HOSTS_TASK as TASK } from './stop-replaced-hosts.ts'

const STOPS = 'finding.replaced-hosts-stop'
const WARNING = 'node-1 was replaced in a restore, but still runs k3s with an old copy of home'

describe('the hosts that a restore has replaced', () => {
  const fixture = useSite(async (coordinator) => {
    const { hosts, nodes } = await enrolServerAndWorker(coordinator)
    const spare = makeScriptedHost({ name: 'node-9', ip: '10.0.0.19', labels: { role: 'spare' } })
    await enrolHost(coordinator, spare)
    return { hosts: [...hosts, spare], nodes }
  })
  const pass = async (seconds: number): Promise<void> => {
    for (let left = seconds; left > 0; left -= 1) await advanceOneSecond(fixture.coordinator, fixture.site)
  }
  const home = () => [...fixture.coordinator.context.state.clusters.values()][0]
  const status = async (): Promise<string> =>
    (await maintenanceSiteOf(fixture).drover('status home')).out.replaceAll(/\s+/g, ' ')

  /** Loses both members, and approves the restore onto the spare. Returns the plan's text. */
  const replace = async (serverCapability?: number): Promise<string> => {
    await fixture.approve(await fixture.forecast(SMALL_SPEC))
    await fixture.until('done')
    const { coordinator, site, admin: token } = fixture
    const { state, now } = coordinator.context
    const file = { datastore: 'sqlite', bytes: 4096, sha256: 'a'.repeat(64), token: '0123456789ab' }
    const taken = { name: 'first', cluster: 'home', incarnation: 1, at: now() + 1, objects: 7 }
    const snapshot = { ...taken, ...file, grade: 'consistent', version: 'v1.36.2+k3s1' } as Snapshot
    applyChanges(state, { backups: [{ snapshot, since: now(), from: null, word: 'asked' }] })
    for (const host of site.hosts.slice(0, 2)) await disconnectHost(coordinator, host)
    await pass(60)
    const hosts = state.hosts.where('name', 'node-1')
    applyChanges(state, {
      hosts: hosts.map((one) => ({ ...one, capability: serverCapability ?? one.capability })),
    })
    const body = { snapshot: null, onto: 'node-9', without: ['node-2'] }
    const planned = await callApi(coordinator, 'POST /api/v1/clusters/home/restoration', { token, body })
    await fixture.approve(planned)
    return planned.text
  }
  const isDue = (): boolean => 'isDue' in TASK && TASK.isDue(fixture.coordinator.context, home())
  const reconnect = async (): Promise<void> => {
    for (const host of fixture.site.hosts.slice(0, 2)) await connectHost(fixture.coordinator, host, {})
  }
  /** Returns the task's error, or null. */
  const runTask = async (): Promise<string | null> => {
    if (!('perCluster' in TASK)) return null
    const ended = TASK.perCluster(fixture.coordinator.context, home(), new AbortController().signal).then(
      () => null,
      String,
    )
    await pass(5)
    return ended
  }
  const replaceAndReturn = async (serverCapability?: number): Promise<string> => {
    const plan = await replace(serverCapability)
    await fixture.until('done')
    await reconnect()
    await pass(5)
    return plan
  }

  it('a server and an agent that return are stopped without a run, and keep their data', async () => {
    expect(await replaceAndReturn()).toContain(STOPS)
    const [server, agent] = fixture.site.hosts
    const before = [server.ledger.length, agent.ledger.length]
    expect(await runTask()).toBeNull()
    expect(server.ledger.slice(before[0])).toMatchObject([
      { kind: 'k3s.set-aside', params: { stopsPods: true } },
    ])
    expect(agent.ledger.slice(before[1])).toMatchObject([{ kind: 'k3s.stop-pods' }])
    expect(isDue()).toBe(false)
    const text = await status()
    expect(text).toContain('node-1 was replaced in a restore. Its k3s is stopped')
    expect(text).not.toContain(WARNING)
  })

  it('a host that returns before the restored cluster has started keeps running', async () => {
    await replace()
    await reconnect()
    expect(isDue()).toBe(false)
  })

  it('a stopped host joins again when the spec names it, and is forgotten once it is wiped', async () => {
    await replaceAndReturn()
    await runTask()
    const spec = SMALL_SPEC.replace(/servers: .*/, 'servers: { names: [node-9] }')
    await fixture.approve(await fixture.forecast(spec.replace(/agents: .*/, 'agents: { names: [node-2] }')))
    await fixture.until('done')
    const [server, agent] = fixture.site.hosts
    expect(agent.facts.k3s).toMatchObject({ state: 'active', incarnation: 2 })
    expect(Object.keys(home().resolved.lost ?? {})).toEqual([server.id])
    server.facts = BARE_HOST_FACTS
    await pass(5)
    expect(home().resolved.lost).toBeUndefined()
  })

  it('a server with an old Drover agent is never stopped, and the status warns until a person has done it', async () => {
    expect(await replaceAndReturn(CAPABILITY_FLOOR - 1)).toContain('finding.replaced-hosts-run')
    await runTask()
    const text = await status()
    expect(text).toContain(`home needs attention: ${WARNING}`)
    // A warning fails the check, although it has no condition.
    const token = fixture.admin
    const { json } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home/conditions', { token })
    const { code } = await maintenanceSiteOf(fixture).drover('status home --check')
    expect([json['healthy'], code]).toEqual([true, 3])
    expect(text).toContain('sudo systemctl disable --now k3s && sudo /usr/local/bin/k3s-killall.sh')
    const [server] = fixture.site.hosts
    server.facts = { ...server.facts, k3s: server.facts.k3s && { ...server.facts.k3s, state: 'stopped' } }
    await pass(5)
    expect(await status()).not.toContain(WARNING)
  })

  it('the status warns while the step fails on the host', async () => {
    await replaceAndReturn()
    fixture.site.hosts[0].script = () => ({ message: 'the unit is stuck' })
    expect(await runTask()).toContain('the unit is stuck')
    expect(await status()).toContain(WARNING)
  })
})
