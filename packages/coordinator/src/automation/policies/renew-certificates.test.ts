import { formatMessage } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC, advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import { disconnectHost, scriptedInventoryOf } from '@drover/test/kit/coordinator/scripted-host.ts'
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

const runRenewalTask = async (): Promise<string | undefined> => {
  await runTask(fixture.coordinator.context, RENEW_CERTIFICATES_TASK)
  return fixture.coordinator.context.state.runs.get('home')?.approvedBy
}
const eventTexts = async (): Promise<readonly string[]> =>
  (await readEvents(fixture.coordinator.context.db, 0, 1000)).map(({ said: message }) =>
    formatMessage(message),
  )
const renewed = (): readonly (number | undefined)[] =>
  fixture.site.hosts.map(({ facts }) => facts.k3s?.certificates)

describe('automatic renewal of k3s certificates', () => {
  it('expiring certificates are renewed once on all hosts during the upgrade window, with an event', async () => {
    await beginWith(0)
    await reportExpiry(91)
    expect(await runRenewalTask()).toBe('admin-person')
    await reportExpiry(89)
    expect(await runRenewalTask()).toBe('upgrade.window in the spec')
    await fixture.until('done')
    expect(renewed()).toEqual([1, 1])
    expect(await eventTexts()).toContainEqual(
      expect.stringMatching(/^certificates of k3s in cluster home expire on /),
    )
    // The host's last report still shows the old certificates, which must not trigger another renewal.
    await runRenewalTask()
    await advanceOneSecond(fixture.coordinator, fixture.site)
    expect(renewed()).toEqual([1, 1])
  })

  it.each([
    ['the window is closed', 2],
    ['there is none', null],
  ])("doesn't renew outside an upgrade window: %s", async (_when, hours) => {
    await beginWith(hours)
    await reportExpiry(89)
    expect(await runRenewalTask()).toBe('admin-person')
  })

  it('certificate renewal waits while a server is offline, and reports the blocker only once', async () => {
    await beginWith(0)
    const [server, agent] = fixture.site.hosts
    await reportExpiry(89, agent)
    await disconnectHost(fixture.coordinator, server)
    expect(await runRenewalTask()).toBe('admin-person')
    fixture.coordinator.clock.advance(600_000)
    expect(await runRenewalTask()).toBe('admin-person')
    const blocked = (await eventTexts()).filter((message) =>
      message.includes("can't renew them automatically"),
    )
    expect(blocked).toEqual([expect.stringContaining("isn't up and connected: node-1")])
    const { text } = await callApi(fixture.coordinator, 'GET /api/v1/clusters/home', { token: fixture.admin })
    expect(text).toContain('finding.renewal-blocked')
  })
})
