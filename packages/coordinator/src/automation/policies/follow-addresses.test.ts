import { formatMessage } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  advanceOneSecond,
  advanceSecondsUntil,
  enrolThreeServersAndWorker,
  SMALL_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import { connectHost, disconnectHost, reportInventory } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it, vi } from 'vitest'
import { runTask } from '../../fleet/task-runner.ts'
import { readEvents } from '../../store/events.ts'
import { FOLLOW_ADDRESSES_TASK } from './tasks.ts'

const SPEC = SMALL_SPEC.replace('{ select: { role: server } }', '{ select: { role: server }, count: 3 }')
const FIRST = 0
const AGENT = 1
const SECOND = 2
const THIRD = 3
const POLICY = 'network.followAddresses in the spec'

describe('hosts with new addresses', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const state = () => fixture.coordinator.context.state
  const hostAt = (index: number) => fixture.site.hosts[index] ?? expect.unreachable()
  const create = async (spec = SPEC) => {
    await fixture.approve(await fixture.forecast(spec))
    await fixture.until('done')
  }
  /** Lets time pass while the connected hosts report, and runs the policy. */
  const pass = async (seconds: number) => {
    fixture.coordinator.clock.advance(seconds * 1000)
    for (const host of fixture.site.hosts)
      if (fixture.coordinator.hub.session(host.id) !== undefined)
        await connectHost(fixture.coordinator, host, fixture.site.nodes)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await runTask(fixture.coordinator.context, FOLLOW_ADDRESSES_TASK)
  }
  const move = async (index: number, ip: string) => {
    Object.assign(hostAt(index), { ip })
    await pass(1)
  }
  const approver = () => state().runs.get('home')?.approvedBy
  const addressOf = (index: number) => state().clusters.get('home')?.resolved.node[hostAt(index).id]?.ip
  const events = async () =>
    (await readEvents(fixture.coordinator.context.db, 0, 1000)).map(({ said }) => formatMessage(said))
  const lastEvent = async () => (await events()).at(-1)

  it('a server is moved once its address has been the same for two minutes', async () => {
    await create()
    hostAt(FIRST).etcdMembers = [FIRST, THIRD].map((index) => ({
      id: hostAt(index).ip.replaceAll('.', ''),
      name: `${hostAt(index).name}-00000001`,
      peer: `https://${hostAt(index).ip}:2380`,
      learner: false,
    }))
    await move(SECOND, '10.0.0.52')
    await pass(100)
    await move(SECOND, '10.0.0.62')
    await pass(100)
    expect(approver()).not.toBe(POLICY)
    await pass(20)
    expect([approver(), addressOf(SECOND)]).toEqual([POLICY, '10.0.0.62'])
    const hasRejoined = () =>
      hostAt(SECOND).ledger.at(-1)?.kind === 'k3s.start' &&
      hostAt(SECOND).ledger.some(({ kind }) => kind === 'etcd.leave')
    await advanceSecondsUntil(fixture.coordinator, fixture.site, { until: hasRejoined })
    expect(hostAt(SECOND).facts.config?.text).toContain('node-ip: "10.0.0.62"')
  })

  it("the run doesn't end while the Node has the old address", async () => {
    await create()
    const { name, ip } = hostAt(AGENT)
    await move(AGENT, '10.0.0.54')
    await pass(120)
    const node = { ...fixture.site.nodes[name], ip }
    Object.defineProperty(fixture.site.nodes, name, { get: () => node, set: vi.fn<() => void>() })
    for (let second = 0; second < 20; second += 1) await advanceOneSecond(fixture.coordinator, fixture.site)
    expect(state().runs.get('home')).toMatchObject({ approvedBy: POLICY, endedAt: null })
    node.ip = '10.0.0.54'
    await fixture.until('done')
  })

  /** Starts the agent's move, which stops because a step fails. Returns a count of that step's attempts. */
  const stopMoveAt = async (step: string): Promise<() => number> => {
    await create()
    const before = hostAt(AGENT).ledger.length
    hostAt(AGENT).script = ({ kind }) => (kind === step ? { code: 'step.tool' } : null)
    await move(AGENT, '10.0.0.54')
    await pass(120)
    await fixture.until('asking')
    await pass(1)
    return () =>
      hostAt(AGENT)
        .ledger.slice(before)
        .filter(({ kind }) => kind === step).length
  }
  const runState = () => state().runs.get('home')?.state.kind
  const status = async () =>
    (await maintenanceSiteOf(fixture).drover('status home')).out.replaceAll(/\s+/g, ' ')

  it('a move repeats a harmless step with a growing delay, and the status says that it is unfinished', async () => {
    const attempts = await stopMoveAt('k3s.config')
    const id = state().runs.get('home')?.id ?? ''
    expect(await status()).toContain(`the move to a new address is unfinished: run ${id} continues by itself`)
    await pass(50)
    expect([runState(), attempts()]).toEqual(['asking', 4])
    await pass(10)
    await fixture.until('asking')
    await pass(1)
    await pass(110)
    expect([runState(), attempts()]).toEqual(['asking', 8])
    hostAt(AGENT).script = () => null
    await pass(10)
    await fixture.until('done')
    expect(state().runs.get('home')?.id).toBe(id)
    expect(hostAt(AGENT).facts.config?.text).toContain('node-ip: "10.0.0.54"')
  })

  it('a move whose restart has failed waits for a person', async () => {
    const attempts = await stopMoveAt('k3s.start')
    await pass(7_200)
    expect([runState(), attempts()]).toEqual(['asking', 4])
    expect(await status()).not.toContain('continues by itself')
  })

  it('nothing is moved with followAddresses: false', async () => {
    await create(SPEC.replace('/24 }', '/24, followAddresses: false }'))
    await move(AGENT, '10.0.0.54')
    await pass(600)
    expect(approver()).not.toBe(POLICY)
  })

  it('a server stays while another is down, and the status claims no lost quorum that nobody has seen', async () => {
    await create()
    await disconnectHost(fixture.coordinator, hostAt(SECOND))
    await move(FIRST, '10.0.0.51')
    await pass(600)
    expect(approver()).not.toBe(POLICY)
    await disconnectHost(fixture.coordinator, hostAt(THIRD))
    const { facts } = hostAt(FIRST)
    hostAt(FIRST).facts = { ...facts, etcd: 'none', k3s: facts.k3s && { ...facts.k3s, state: 'starting' } }
    await pass(600)
    const read = (path: string) =>
      callApi(fixture.coordinator, `GET /api/v1/${path}`, { token: fixture.admin })
    const text = `${(await read('clusters/home/conditions')).text}${(await read('clusters/home')).text}`
    expect(text).toContain('NodeAddressMissing')
    expect(text).not.toMatch(/QuorumLost|APIDown|finding\.no-quorum/)
  })

  it('a move that replaces a rolling reboot leaves no cordon, and says that the reboot continues', async () => {
    await create()
    const site = maintenanceSiteOf(fixture)
    const { name } = hostAt(AGENT)
    await site.drover(`reboot ${name} ${hostAt(SECOND).name} --yes`)
    const reboot = site.runId()
    await site.until(() => site.log.includes(`reboot ${name}`))
    Object.assign(hostAt(AGENT), { ip: '10.0.0.54' })
    const { facts } = hostAt(AGENT)
    hostAt(AGENT).facts = { ...facts, k3s: { ...facts.k3s, state: 'starting' } }
    await site.pass()
    await reportInventory(fixture.coordinator, hostAt(AGENT))
    for (const seconds of [1, 120]) {
      await site.pass(seconds)
      await runTask(fixture.coordinator.context, FOLLOW_ADDRESSES_TASK)
    }
    expect(approver()).toBe(POLICY)
    await site.untilRun('done')
    expect(site.cordoned()).toEqual([])
    expect(await events()).toContain(`this interrupts run ${reboot} (reboot), which continues afterwards`)
  })

  it('a paused rotation of the CAs holds a move, and the status names the command that frees it', async () => {
    await create()
    const site = maintenanceSiteOf(fixture)
    await site.drover('rotate ca home --yes')
    await site.drover(`pause ${site.runId()}`)
    await move(AGENT, '10.0.0.54')
    await pass(120)
    expect(approver()).not.toBe(POLICY)
    expect((await site.drover('status home')).out.replaceAll(/\s+/g, ' ')).toContain(
      `can't follow it automatically: run ${site.runId()} has stopped: continue it with drover resume`,
    )
  })

  it('a cancelled move is not repeated, but the next address is followed', async () => {
    await create()
    await move(AGENT, '10.0.0.54')
    await pass(120)
    const id = state().runs.get('home')?.id ?? ''
    await callApi(fixture.coordinator, `POST /api/v1/runs/${id}/cancel`, { token: fixture.admin })
    await pass(600)
    expect(state().runs.get('home')?.id).toBe(id)
    await move(AGENT, '10.0.0.64')
    await pass(120)
    await fixture.until('done')
    expect(hostAt(AGENT).facts.config?.text).toContain('node-ip: "10.0.0.64"')
  })

  it('an address outside network.node, and a fourth move in a day, are left to the operator', async () => {
    await create()
    await move(AGENT, '192.168.7.4')
    await pass(120)
    expect(await lastEvent()).toContain("the spec doesn't allow the new address")
    for (const ip of ['10.0.0.54', '10.0.0.64', '10.0.0.74']) {
      await move(AGENT, ip)
      await pass(120)
      await fixture.until('done')
    }
    await move(AGENT, '10.0.0.84')
    await pass(120)
    expect(addressOf(AGENT)).toBe('10.0.0.74')
    expect(await lastEvent()).toContain('addresses have changed 3 times within a day')
  })
})
