import { formatMessage } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC, advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import {
  connectHost,
  disconnectHost,
  scriptedInventoryOf,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readEvents } from '../../store/events.ts'
import { RENEW_CERTIFICATES_TASK } from './tasks.ts'
import { runTask } from '../../fleet/task-runner.ts'

const DAY_MS = 86_400_000
const HOUR_MS = 3_600_000
const fixture = useSite()

const clockOf = (time: number): string => new Date(time).toISOString().slice(11, 16)

/** Creates a cluster whose one-hour upgrade window opens after the given number of hours. */
const beginWith = async (hours: number | null): Promise<void> => {
  const from = fixture.coordinator.clock.now() + (hours ?? 0) * HOUR_MS
  const window = `upgrade: { window: '${clockOf(from)}-${clockOf(from + HOUR_MS)}' }\n`
  await fixture.approve(await fixture.forecast(hours === null ? SMALL_SPEC : `${SMALL_SPEC}${window}`))
  await fixture.until('done')
}

/** Has a host report that its certificates expire after the given number of days. */
const reportExpiry = async (days: number, host = fixture.site.hosts[0]): Promise<void> => {
  const { state } = scriptedInventoryOf(host)
  if (state === undefined) throw new Error('the host has no state')
  const at = fixture.coordinator.clock.now() + days * DAY_MS
  const certificates = { leaves: { 'agent/client-kubelet.crt': at }, authorities: {}, served: at }
  await fixture.coordinator.handlers.inventory(
    fixture.coordinator.hub.connect(host.id),
    { ageMs: { state: 0 }, sections: { state: { ...state, certificates } } },
    { id: 'i', waitedMs: 0 },
  )
}

/** Runs the task and its steps until it has nothing more to send, and returns the hosts that it restarted. */
const renew = async (): Promise<readonly string[]> => {
  const before = new Set(fixture.site.hosts.flatMap(({ ledger }) => ledger))
  for (let second = 0; second < 12; second += 1) {
    await runTask(fixture.coordinator.context, RENEW_CERTIFICATES_TASK)
    await advanceOneSecond(fixture.coordinator, fixture.site)
  }
  return fixture.site.hosts
    .flatMap(({ name, ledger }) =>
      ledger.filter((order) => !before.has(order)).map((order) => ({ name, order })),
    )
    .toSorted((a, b) => a.order.createdAt - b.order.createdAt)
    .map(
      ({ name, order }) =>
        `${order.kind} ${name}${'keepsBinary' in (order.params as object) ? ' keepsBinary' : ''}`,
    )
}
const eventTexts = async (): Promise<readonly string[]> =>
  (await readEvents(fixture.coordinator.context.db, 0, 1000)).map(({ said: message }) =>
    formatMessage(message),
  )
const reportAll = async (days: number): Promise<void> => {
  for (const host of fixture.site.hosts) await reportExpiry(days, host)
}
const BOTH = ['k3s.start node-1', 'k3s.start node-2']

describe('automatic renewal of k3s certificates', () => {
  it('in the upgrade window, hosts with less than 90 days left restart once, with an event', async () => {
    await beginWith(0)
    await reportAll(91)
    expect(await renew()).toEqual([])
    await reportAll(89)
    expect(await renew()).toEqual(BOTH)
    expect(await eventTexts()).toContainEqual(
      expect.stringMatching(/^certificates of k3s on node-2 expire on /),
    )
    // The hosts' last reports still show the old certificates.
    expect(await renew()).toEqual([])
  })

  it.each([
    ['the window is closed', 2],
    ['there is no window', null],
  ])('certificates are renewed once 30 days are left, although %s', async (_when, hours) => {
    await beginWith(hours)
    await reportAll(31)
    expect(await renew()).toEqual([])
    await reportAll(29)
    expect(await renew()).toEqual(BOTH)
  })

  it('renewCertificates: false turns it off', async () => {
    await fixture.approve(await fixture.forecast(`${SMALL_SPEC}upgrade: { renewCertificates: false }\n`))
    await fixture.until('done')
    await reportAll(5)
    expect(await renew()).toEqual([])
  })

  it.each(['cancel', 'pause'])(
    'after a %s, it leaves the run as it is, and brings none of its change',
    async (verb) => {
      await beginWith(null)
      const { state } = fixture.coordinator.context
      await fixture.approve(await fixture.forecast(`${SMALL_SPEC}options: { kubelet-arg: [max-pods=99] }\n`))
      const id = state.runs.get('home')?.id ?? ''
      await callApi(fixture.coordinator, `POST /api/v1/runs/${id}/${verb}`, { token: fixture.admin })
      await reportAll(29)
      expect(await renew()).toEqual(BOTH)
      expect(state.runs.get('home')).toMatchObject({
        id,
        state: { kind: verb === 'pause' ? 'paused' : 'cancelled' },
      })
    },
  )

  it("a renewal doesn't switch to the staged binary of an upgrade", async () => {
    await beginWith(null)
    const [server] = fixture.site.hosts
    const { k3s } = server.facts
    const binary = { version: 'v1.36.3+k3s1', sha256: 'b'.repeat(64) }
    server.facts = { ...server.facts, binary, k3s: k3s && { ...k3s, current: false } }
    await reportExpiry(29)
    await advanceOneSecond(fixture.coordinator, fixture.site)
    expect(await renew()).toEqual(['k3s.start node-1 keepsBinary'])
  })

  it("a host with settings that k3s hasn't started with is reported, and the others are renewed", async () => {
    await beginWith(null)
    const [server] = fixture.site.hosts
    server.facts = { ...server.facts, k3s: server.facts.k3s && { ...server.facts.k3s, current: false } }
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await reportAll(29)
    expect(await renew()).toEqual(['k3s.start node-2'])
    const blocked = (await eventTexts()).filter((text) => text.includes("can't renew them automatically"))
    expect(blocked).toEqual([expect.stringContaining('node-1 would also apply another change')])
    const { text } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
    expect(text).toContain('finding.renewal-blocked')
  })

  it('an offline host is renewed when it is back', async () => {
    await beginWith(null)
    const [, agent] = fixture.site.hosts
    await reportAll(29)
    await disconnectHost(fixture.coordinator, agent)
    expect(await renew()).toEqual(['k3s.start node-1'])
    await connectHost(fixture.coordinator, agent, fixture.site.nodes)
    await reportExpiry(29, agent)
    expect(await renew()).toEqual(['k3s.start node-2'])
  })
})
