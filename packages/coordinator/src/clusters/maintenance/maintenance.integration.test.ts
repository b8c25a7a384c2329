import { beforeEach, describe, expect, it } from 'vitest'
import { callApi } from '../../../../../test/kit/coordinator/call-api.ts'
import {
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  runStateOf,
  SMALL_SPEC,
} from '../../../../../test/kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '../../../../../test/kit/coordinator/maintenance-site.ts'
import { disconnectHost, reportFacts } from '../../../../../test/kit/coordinator/scripted-host.ts'
import { useHealth } from '../../../../../test/kit/coordinator/use-health.ts'
import { useSite } from '../../../../../test/kit/coordinator/use-site.ts'
import { advanceRollouts } from '../../automation/rollouts/advance-rollouts.ts'
import { isRepairDue } from '../../automation/policies/auto-repair.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import type { RunRow } from '../../store/runs.ts'
import { requireRollout } from '../../automation/rollouts/save-rollout.ts'

const SPEC_WITH_REPAIR = `${SMALL_SPEC.replace('server } }', 'server }, count: 3 }')}repair: { after: 15m }\n`

const cycleOf = (host: string): string[] => [`drain ${host}`, `reboot ${host}`, `uncordon ${host}`]
const flat = (text: string): string => text.replaceAll(/\s+/g, ' ')

describe('three servers and an agent', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const { host, alerts, summaries } = useHealth(fixture)
  let site: ReturnType<typeof maintenanceSiteOf>
  const nodeOf = (name: string) => fixture.site.nodes[name] ?? expect.unreachable()
  const setK3s = (name: string, state: 'active' | 'stopped'): void => {
    const { facts } = host(name)
    const isServer = facts.k3s?.role === 'server'
    const etcd = isServer && state === 'active' ? 'voter' : 'none'
    host(name).facts = { ...facts, etcd, k3s: facts.k3s && { ...facts.k3s, state } }
  }
  beforeEach(async () => {
    await fixture.approve(await fixture.forecast(SPEC_WITH_REPAIR))
    await fixture.until('done')
    site = maintenanceSiteOf(fixture)
    await site.pass()
  })

  it("each host reboots once, the leader as the last server, across coordinator restarts; a user's cordon stays", async () => {
    nodeOf('node-4').cordoned = true
    await site.pass()
    expect((await site.drover('reboot home --yes')).out).toContain('node-4 is cordoned, and stays cordoned')
    await site.until(() => site.log.includes('reboot node-3'))
    await site.restartCoordinator(1200)
    await site.until(() => site.log.includes('drain node-2'))
    await site.restartCoordinator()
    await site.untilRun('done')
    expect(site.log).toEqual([
      ...cycleOf('node-3'),
      'drain node-4',
      'reboot node-4',
      ...cycleOf('node-1'),
      ...cycleOf('node-2'),
    ])
    expect(site.cordoned()).toEqual(['node-4'])
  })

  it('a reboot drains its host if the other Nodes were uncordoned after the last report', async () => {
    const others = ['node-1', 'node-2', 'node-3'].map(nodeOf)
    for (const node of others) node.cordoned = true
    await site.pass()
    for (const node of others) node.cordoned = false
    const { coordinator } = fixture
    coordinator.clock.advance(5000)
    const server = host('node-1')
    const send = async (t: string) =>
      t === 'observe' ? reportFacts(coordinator, server, fixture.site.nodes) : undefined
    const session = coordinator.hub.session(server.id)
    const original = { ...session }
    Object.assign(session, { send })
    await site.drover('reboot node-4 --yes')
    Object.assign(session, original)
    await site.untilRun('done')
    expect(site.log).toEqual(cycleOf('node-4'))
  })

  it("a host that doesn't return causes no alert or repair until the time limit stops the run; retry continues", async () => {
    site.stuck.add('node-3')
    await site.drover('reboot node-3 node-4 --yes --timeout 20m')
    await site.until(() => site.log.includes('reboot node-3'))
    nodeOf('node-3').ready = false
    await site.pass(5)
    await site.pass(1140)
    expect(await alerts()).toEqual([])
    expect((await site.drover('get hosts')).out).toMatch(/node-3 +rebooting/)
    const { context } = fixture.coordinator
    expect([...context.state.clusters.values()].map((one) => isRepairDue(context, one))).toEqual([false])
    await site.pass(120)
    const status = flat((await site.drover('status home')).out)
    expect(status).toContain("node-3 hasn't returned from its reboot after 20 min")
    expect(status).toContain(`once it is back, run drover retry ${site.runId()}`)
    expect(await alerts()).toEqual(expect.arrayContaining(['no-spare', 'asks']))
    site.stuck.clear()
    nodeOf('node-3').ready = true
    await site.drover(`retry ${site.runId()}`)
    await site.untilRun('done')
    expect(site.log).toEqual([...cycleOf('node-3'), ...cycleOf('node-4')])
  })

  it("a server that never returned from a cancelled reboot doesn't keep a later run from ending", async () => {
    site.stuck.add('node-3')
    await site.drover('reboot node-3 --yes')
    await site.until(() => site.log.includes('reboot node-3'))
    await site.drover(`cancel ${site.runId()}`)
    await site.until(() => site.cordoned().length === 0)
    await site.pass()
    await site.drover('reboot node-2 --yes')
    await site.untilRun('done')
    expect(site.log).toEqual([...cycleOf('node-3'), ...cycleOf('node-2')])
  })

  it('a server whose k3s stays down after its reboot stops the run before the next server', async () => {
    await site.drover('reboot home --yes')
    await site.until(() => site.log.includes('reboot node-3'))
    setK3s('node-3', 'stopped')
    await site.pass(5)
    await site.pass(5)
    await site.pass(601)
    expect(flat((await site.drover('status home')).out)).toContain(
      "node-3 isn't healthy 10 min after its reboot (k3s isn't up yet)",
    )
    expect(site.log).toEqual(['drain node-3', 'reboot node-3'])
  })

  it('a reboot that would lose the quorum is refused, but the failing server can be rebooted', async () => {
    setK3s('node-4', 'stopped')
    await site.pass()
    const refused = await site.drover('reboot node-3 --yes')
    expect(refused.code).toBe(3)
    expect(refused.out).toContain(
      'rebooting node-3 would leave 1 of 3 etcd voters in home, and quorum needs 2',
    )
    await site.drover('reboot node-3 node-4 --yes')
    await site.until(() => site.log.length > 0)
    setK3s('node-4', 'active')
    await site.untilRun('done')
    expect(site.log).toEqual(['reboot node-4', ...cycleOf('node-3')])
  })

  it('a server that fails during the drain of another holds back that reboot, and a cancel uncordons', async () => {
    await site.drover('reboot node-3 --yes')
    await fixture.coordinator.plan()
    setK3s('node-4', 'stopped')
    for (let second = 0; second < 5; second += 1) await site.pass()
    expect([site.log, site.cordoned()]).toEqual([['drain node-3'], ['node-3']])
    await site.drover(`cancel ${site.runId()}`)
    await site.until(() => site.cordoned().length === 0)
    expect(site.log).toEqual(['drain node-3', 'uncordon node-3'])
  })

  it('a drained host stays cordoned through a reboot, in a healthy cluster, until it is uncordoned', async () => {
    await site.drover('drain node-2 --yes')
    await site.untilRun('done')
    await site.drover('reboot node-2 --yes --no-drain')
    await site.untilRun('done')
    await site.pass()
    const [summary] = await summaries()
    expect(summary.sentence).toContain('home is healthy')
    expect(summary.lines.at(-1)).toContain('node-2 is cordoned')
    expect((await site.drover('get clusters')).out).toContain('4/4 (1 cordoned)')
    await site.drover('uncordon home')
    await site.untilRun('done')
    expect(site.log).toEqual(['drain node-2', 'cordon node-2', 'reboot node-2', 'uncordon node-2'])
    expect((await site.drover('uncordon node-2')).out).toContain('Nothing to do')
  })

  it('a blocked drain leaves no Node cordoned, and --force-drain continues', async () => {
    host('node-1').script = ({ params }) =>
      JSON.stringify(params).includes('node-3') && !JSON.stringify(params).includes('force')
        ? { code: 'node.drain', message: 'PodDisruptionBudget shop/web holds shop/web-1' }
        : null
    await site.drover('drain node-2 node-3 --yes')
    await site.untilRun('asking')
    await site.until(() => site.cordoned().length === 0)
    expect(flat((await site.drover('status home')).out)).toContain('holds shop/web-1')
    host('node-1').script = () => null
    await site.drover(`retry ${site.runId()} --force-drain node-3`)
    await site.untilRun('done')
    expect(site.cordoned().toSorted()).toEqual(['node-2', 'node-3'])
    expect(host('node-1').ledger.some(({ params }) => JSON.stringify(params).includes('"force"'))).toBe(true)
  })

  it('--if-needed reboots only hosts with a pending reboot, and a dry run leaves no plan waiting', async () => {
    expect((await site.drover('reboot home --if-needed --yes')).out).toBe('No host needs a reboot.\n')
    host('node-2').facts = { ...host('node-2').facts, rebootPending: { reasons: ['linux-image'] } }
    site.stuck.add('node-4')
    await disconnectHost(fixture.coordinator, host('node-4'))
    await site.pass()
    const { out } = await site.drover('reboot home --if-needed --dry-run')
    expect(out).toContain("node-4 isn't rebooted, because its Drover agent is unreachable")
    expect((await site.drover('status home')).out).not.toContain('waiting for approval')
    await site.drover('reboot home --if-needed --yes')
    await site.untilRun('done')
    expect(site.log).toEqual(cycleOf('node-2'))
  })
})

describe('one server, an agent and two hosts in no cluster', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const { host, alerts } = useHealth(fixture)
  let site: ReturnType<typeof maintenanceSiteOf>
  const spec = LARGE_SPEC.replace(', node-3, node-4', '')
  const bringUp = async (text: string): Promise<void> => {
    await fixture.approve(await fixture.forecast(text))
    await fixture.until('done')
    site = maintenanceSiteOf(fixture)
    await site.pass()
  }

  it('the only server reboots with a warning, without a pointless drain, and without an alert', async () => {
    await bringUp(spec.replace(/^agents.*\n/m, ''))
    site.stuck.add('node-1')
    const out = flat((await site.drover('reboot home --yes')).out)
    expect(out).toContain('WARNING home has one server, so its API is unavailable while node-1 reboots')
    await site.until(() => site.log.length > 0)
    await site.pass(300)
    expect(await alerts()).toEqual([])
    site.stuck.clear()
    await site.untilRun('done')
    expect(site.log).toEqual(['reboot node-1'])
  })

  it('--in-window waits for the upgrade window', async () => {
    const hour = new Date(fixture.coordinator.clock.now() + 7_200_000).toISOString().slice(11, 13)
    await bringUp(`${spec}upgrade: { window: '${hour}:00-${hour}:59' }\n`)
    await site.drover('reboot node-2 --in-window --yes')
    await site.pass(1800)
    expect([runStateOf(fixture.coordinator), site.log]).toEqual(['waiting', []])
    await site.pass(7200 - 1800)
    await site.untilRun('done')
    expect(site.log).toEqual(cycleOf('node-2'))
  })

  it('the status names an upgrade whose run an earlier release has replaced', async () => {
    const hour = new Date(fixture.coordinator.clock.now() + 7_200_000).toISOString().slice(11, 13)
    const withWindow = `${spec}upgrade: { window: '${hour}:00-${hour}:59' }\n`
    await bringUp(withWindow)
    for (const one of [host('node-1'), host('node-2')])
      one.facts = { ...one.facts, k3s: one.facts.k3s && { ...one.facts.k3s, runs: 'v1.36.2+k3s1' } }
    await site.pass()
    const newer = withWindow.replace('v1.36.2', 'v1.36.3').replace('a'.repeat(64), 'b'.repeat(64))
    await fixture.approve(await fixture.forecast(newer))
    await site.untilRun('waiting')
    expect((await site.drover('status home')).out).not.toContain("isn't scheduled")
    const { state } = fixture.coordinator.context
    const upgrade = state.runs.get('home') as RunRow
    await site.drover('drain node-2 --yes')
    applyChanges(state, {
      runs: [{ ...upgrade, state: { kind: 'superseded', by: site.runId() }, endedAt: 1 }],
    })
    await site.untilRun('done')
    await site.pass()
    expect(flat((await site.drover('status home')).out)).toContain(
      "the upgrade of home to k3s v1.36.3+k3s1 isn't scheduled",
    )
  })

  it('an agent that goes offline before its turn lets the others reboot, and then stops the run', async () => {
    await bringUp(spec.replace('{ select: { role: worker } }', '{ names: [node-2, node-3] }'))
    await site.drover('reboot node-2 node-3 --yes')
    site.stuck.add('node-2')
    await disconnectHost(fixture.coordinator, host('node-2'))
    await site.pass(61)
    await site.until(() => site.log.includes('uncordon node-3'))
    await site.pass()
    await site.pass(601)
    expect(flat((await site.drover('status home')).out)).toContain(
      "can't reboot node-2, because its Drover agent has been unreachable for 10 min",
    )
    site.stuck.clear()
    await site.drover(`retry ${site.runId()}`)
    await site.untilRun('done')
    expect(site.log).toEqual([...cycleOf('node-3'), ...cycleOf('node-2')])
  })

  it('a reboot may leave an upgrade staged, is refused if it would start another k3s version, and staged settings are a warning', async () => {
    await bringUp(spec)
    const { facts } = host('node-2')
    host('node-2').facts = { ...facts, k3s: facts.k3s && { ...facts.k3s, runs: 'v1.35.5+k3s1' } }
    await site.pass()
    expect(flat((await site.drover('reboot node-2 --dry-run')).out)).not.toMatch(/ERROR|would switch/)
    host('node-2').facts = { ...host('node-2').facts, drift: { binary: { hasRun: false } } }
    await site.pass()
    const refused = await site.drover('reboot node-2 --yes')
    expect(flat(refused.out)).toContain('node-2 would switch it from k3s v1.35.5+k3s1 to v1.36.2+k3s1')
    expect(refused.code).toBe(3)
    host('node-2').facts = { ...facts, k3s: facts.k3s && { ...facts.k3s, current: false } }
    await site.pass()
    expect(flat((await site.drover('reboot node-2 --dry-run')).out)).toContain(
      "WARNING node-2 has settings of home that k3s hasn't started with yet",
    )
  })

  it("a host in no cluster reboots once without a plan, but not with a cluster's token; a member needs a plan", async () => {
    await bringUp(spec)
    const post = (name: string, token: string) =>
      callApi(fixture.coordinator, `POST /api/v1/hosts/${name}/reboot`, { token, body: {} })
    const scoped = await fixture.coordinator.token('operator', { cluster: 'home' })
    expect((await post('node-3', scoped)).status).toBe(404)
    expect((await post('node-2', scoped)).json).toMatchObject({ code: 'reboot.in-cluster' })
    expect((await site.drover('drain node-3')).err).toContain('node-3 is in no cluster')
    expect((await site.drover('reboot node-3')).code).toBe(3)
    await site.drover('reboot host node-3 --yes')
    const { json } = await post('node-3', fixture.admin)
    for (let second = 0; second < 3; second += 1) await site.pass()
    const read = `GET /api/v1/hosts/node-3/reboots/${String(json['id'])}` as const
    expect((await callApi(fixture.coordinator, read, { token: fixture.admin })).json['state']).toBe('done')
    expect(site.log).toEqual(['reboot node-3'])
  })

  it('a failed reboot of a host in no cluster advises another reboot, since it has no run to retry', async () => {
    await bringUp(spec)
    host('node-3').script = () => ({ code: 'order.veto' })
    const token = fixture.admin
    const { json } = await callApi(fixture.coordinator, 'POST /api/v1/hosts/node-3/reboot', {
      token,
      body: {},
    })
    await site.pass()
    const read = `GET /api/v1/hosts/node-3/reboots/${String(json['id'])}` as const
    expect((await callApi(fixture.coordinator, read, { token })).json['remedy']).toContain(
      '`drover reboot node-3`',
    )
  })

  it("--all is a rollout that stops at a host's VETO, and reboots each host once when it is resumed", async () => {
    await bringUp(spec)
    host('node-3').script = () => ({ code: 'order.veto', message: 'the file /etc/drover/VETO exists' })
    const { out } = await site.drover('reboot --all --yes --wave-size 1 --wave-wait 0')
    const id = /ro-\w+/.exec(out)?.[0] ?? ''
    const advanceUntil = async (state: string): Promise<Record<string, unknown>> => {
      for (let turn = 0; turn < 100; turn += 1) {
        await site.pass(5)
        await advanceRollouts(fixture.coordinator.context, new AbortController().signal)
        const { json } = await callApi(fixture.coordinator, `GET /api/v1/rollouts/${id}`, {
          token: fixture.admin,
        })
        if (json['state'] === state) return json
      }
      throw new Error(`the rollout isn't ${state} after ${site.log.join(', ')}`)
    }
    expect(JSON.stringify((await advanceUntil('stopped'))['message'])).toContain('VETO exists')
    host('node-3').script = () => null
    await site.restartCoordinator()
    await callApi(fixture.coordinator, `POST /api/v1/rollouts/${id}/resume`, {
      token: fixture.admin,
      body: {},
    })
    await advanceUntil('done')
    expect(site.log).toEqual([...cycleOf('node-1'), ...cycleOf('node-2'), 'reboot node-3', 'reboot node-4'])
  })

  it('a rollout names a host that is offline, and reboots only that one when it returns', async () => {
    await bringUp(spec)
    site.stuck.add('node-2')
    await disconnectHost(fixture.coordinator, host('node-2'))
    await site.pass(600)
    const id = /ro-\w+/.exec((await site.drover('reboot --all --yes --wave-wait 0')).out)?.[0] ?? ''
    const { context } = fixture.coordinator
    const advanceUntil = async (state: string): Promise<void> => {
      for (let turn = 0; turn < 100 && (await requireRollout(context, id)).state !== state; turn += 1) {
        await site.pass(5)
        await advanceRollouts(context, new AbortController().signal)
      }
      expect((await requireRollout(context, id)).state).toBe(state)
    }
    await advanceUntil('postponed')
    expect((await site.drover(`rollout status ${id}`)).out).toContain('not rebooted yet: node-2')
    site.log.length = 0
    site.stuck.clear()
    await advanceUntil('done')
    expect(site.log).toEqual(cycleOf('node-2'))
  })
})
