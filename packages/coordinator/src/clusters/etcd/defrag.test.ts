import { type Order, CAPABILITY_FLOOR } from '@drover/protocol'
import type { EtcdDefrag, EtcdStatusResponse } from '@drover/protocol/etcd'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  advanceOneSecond,
  enrolThreeServersAndWorker,
  LARGE_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { findLowEtcdSpace } from '../../health/findings/etcd-space.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RunRow } from '../../store/runs.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { AUTOMATIC_DEFRAG_TASK, DEFRAG_TASK } from './tasks.ts'
import { loadFleetState } from '../../app/startup/load-state.ts'
import { etcdDefragsOf } from './defrag-state.ts'

const PATH = '/api/v1/clusters/home/etcd'
const fixture = useSite(enrolThreeServersAndWorker)
const context = () => fixture.coordinator.context
const api = (route: `${'GET' | 'POST'} ${string}`) =>
  callApi(fixture.coordinator, route, { token: fixture.admin })
const servers = (): ScriptedHost[] => fixture.site.hosts.filter(({ name }) => name !== 'node-2')
const server = (at: number) => servers()[at] as ScriptedHost
const second = () => advanceOneSecond(fixture.coordinator, fixture.site)
const steps: string[] = []

/** Gives every member 2,048 MB, which a defragmentation shrinks to `liveMb`. */
const fill = (liveMb: number, full: boolean): Promise<void> => {
  for (const host of servers()) {
    host.etcdSpace = { diskMb: 2048, usedMb: liveMb, quotaMb: 2048, full }
    host.facts = { ...host.facts, etcd: full ? 'full' : 'voter' }
    host.result = ({ kind }: Order) => {
      steps.push(`${kind} ${host.name}`)
      if (kind === 'etcd.compact') return { revision: 7, usedMb: liveMb }
      return kind === 'etcd.defrag' ? { sizeBeforeMb: 2048, sizeMb: liveMb, quotaMb: 2048, alarm: full } : {}
    }
  }
  return second()
}

/** Lets the hosts work until the defragmentation has ended. */
const finish = async (afterEachTick: () => unknown = () => undefined): Promise<EtcdDefrag> => {
  for (let tick = 0; tick < 7 && etcdDefragsOf(context().state).get('home')?.state === 'running'; tick += 1) {
    await runTask(context(), DEFRAG_TASK)
    await afterEachTick()
    await second()
  }
  return (await api(`GET ${PATH}/defrag`)).json as EtcdDefrag
}

const defragment = async (afterEachTick?: () => unknown): Promise<EtcdDefrag> => {
  expect(await api(`POST ${PATH}/defrag`)).toMatchObject({ status: 202 })
  return finish(afterEachTick)
}

const FOLLOWERS_THEN_LEADER = ['etcd.defrag node-3', 'etcd.defrag node-4', 'etcd.defrag node-1']

beforeEach(async () => {
  steps.length = 0
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
})

it('compacts once and defragments the leader last, sending each step once across coordinator restarts', async () => {
  await fill(50, false)
  const { state, db } = context()
  const defrag = await defragment(async () => {
    const stored = etcdDefragsOf(await loadFleetState(db, 0, context().backups))
    etcdDefragsOf(state).clear()
    for (const [name, one] of stored) etcdDefragsOf(state).set(name, one)
  })
  expect(steps).toEqual(['etcd.compact node-3', ...FOLLOWERS_THEN_LEADER])
  expect(defrag).toMatchObject({ state: 'done', wasFull: false })
  expect(defrag.members[0]).toMatchObject({ host: 'node-3', sizeBeforeMb: 2048, sizeAfterMb: 50 })
})

it('clears the alarm after the last member, also while k3s keeps exiting and a run is open', async () => {
  await fill(50, true)
  const working = servers().map(({ facts }) => facts)
  for (const host of servers()) {
    const k3s = host.facts.k3s && { ...host.facts.k3s, state: 'starting' as const }
    host.facts = { ...host.facts, k3s, etcd: 'none', etcdFull: { sizeMb: 2060, quotaMb: 2048 } }
  }
  const run = context().state.runs.get('home') as RunRow
  applyChanges(context().state, { runs: [{ ...run, state: { kind: 'running' }, endedAt: null }] })
  await second()
  const status = (await api(`GET ${PATH}`)).json as EtcdStatusResponse
  expect([status.alarms, status.members[0]?.state, status.refusal]).toEqual([['NOSPACE'], 'restarting', null])
  expect((await defragment()).progress).toContain("k3s on node-1 isn't running steadily yet")
  for (const [at, facts] of working.entries()) server(at).facts = { ...facts, etcd: 'voter' }
  expect(await finish()).toMatchObject({ state: 'done', wasFull: true })
  expect(steps.map((step) => step.slice(5, 11))).toEqual(['compac', 'defrag', 'defrag', 'defrag', 'disarm'])
})

it('leaves the alarm on if a member stays at 90 % of its quota, and the status then asks for a larger one', async () => {
  await fill(1844, true)
  const { failure } = await defragment()
  expect(steps.join()).not.toContain('disarm')
  expect(failure?.remedy).toContain('set etcd.quotaGb to 4 or more')
  const { state, now } = context()
  const [finding] = findLowEtcdSpace(state, state.clusters.get('home') as ClusterRow, now())
  expect(finding?.said).toMatchObject({ code: 'finding.etcd-data', args: { used: 1844 } })
})

it("stops at a member's refusal, and names the host and the next step", async () => {
  await fill(50, true)
  server(2).script = () => ({ code: 'etcd.disk-space', message: 'it has 3 MB free' })
  expect((await defragment()).failure).toEqual({
    message: 'node-4: it has 3 MB free',
    remedy: expect.stringContaining('drover etcd defrag home') as string,
  })
  expect(steps).toEqual(['etcd.compact node-3', 'etcd.defrag node-3'])
})

it('refuses while a member is unhealthy, stopped, too old or unreachable, and gives up if one stays so', async () => {
  const refusal = async () => JSON.stringify((await second(), await api(`POST ${PATH}/defrag`)).json)
  const host = server(2)
  const { facts } = server(2)
  host.facts = { ...facts, etcd: 'unhealthy' }
  expect(await refusal()).toMatch(/etcd.refused.*node-4 isn't a healthy voter/)
  host.facts = { ...facts, etcd: 'none', k3s: facts.k3s && { ...facts.k3s, state: 'stopped' } }
  expect(await refusal()).toContain('systemctl start --no-block k3s on node-4')
  host.facts = facts
  await fill(50, false)
  await api(`POST ${PATH}/defrag`)
  const row = context().state.hosts.get(host.id) as HostRow
  applyChanges(context().state, { hosts: [{ ...row, capability: CAPABILITY_FLOOR - 1 }] })
  expect((await api(`GET ${PATH}/defrag`)).json['progress']).toContain('node-4 is older than 0.41.0')
  await disconnectHost(fixture.coordinator, host)
  await runTask(context(), DEFRAG_TASK)
  fixture.coordinator.clock.advance(180_000)
  await second()
  expect([(await finish()).failure?.message, steps]).toEqual([
    expect.stringContaining('node-4 is unreachable'),
    [],
  ])
})

it('starts by itself after two minutes without compacting, and not again within the hour', async () => {
  const checkAfter = async (ms: number) => {
    fixture.coordinator.clock.advance(ms)
    await second()
    await runTask(context(), AUTOMATIC_DEFRAG_TASK)
    return etcdDefragsOf(context().state).get('home')?.state
  }
  await fill(50, false)
  expect([await checkAfter(0), await checkAfter(60_000), await checkAfter(60_000)]).toEqual([
    undefined,
    undefined,
    'running',
  ])
  expect([(await finish()).trigger, steps]).toEqual(['near-quota', FOLLOWERS_THEN_LEADER])
  expect([await checkAfter(0), await checkAfter(600_000), await checkAfter(3_000_000)]).toEqual([
    'done',
    'done',
    'running',
  ])
})
