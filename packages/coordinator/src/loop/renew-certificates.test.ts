import { render } from '@drover/protocol'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { SMALL, step } from '@drover/test/kit/coordinator/drive.ts'
import { cutHost, inventoryOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readEvents } from '../store/events.ts'
import { RENEW_CERTIFICATES } from '../tasks/policies.ts'
import { runTask } from '../tasks/runner.ts'

const DAY = 86_400_000
const HOUR = 3_600_000
const world = useSite()

const clockOf = (time: number): string => new Date(time).toISOString().slice(11, 16)

/** Creates a cluster whose one-hour upgrade window opens after the given number of hours. */
const beginWith = async (hours: number | null): Promise<void> => {
  const from = world.coordinator.clock.now() + (hours ?? 0) * HOUR
  const window = `upgrade: { window: '${clockOf(from)}-${clockOf(from + HOUR)}' }\n`
  await world.approve(await world.forecast(hours === null ? SMALL : `${SMALL}${window}`))
  await world.until('done')
}

/** Has a host report that its certificates expire after the given number of days. */
const tellEnd = async (days: number, host = world.site.hosts[0]): Promise<void> => {
  const { state } = inventoryOf(host)
  if (state === undefined) throw new Error('the host has no state')
  const at = world.coordinator.clock.now() + days * DAY
  const certificates = { leaves: { 'agent/client-kubelet.crt': at }, authorities: {}, served: at }
  await world.coordinator.handlers.inventory(
    world.coordinator.hub.connect(host.id),
    { ageMs: { state: 0 }, sections: { state: { ...state, certificates } } },
    { id: 'i', waitedMs: 0 },
  )
}

const look = async (): Promise<string | undefined> => {
  await runTask(world.coordinator.context, RENEW_CERTIFICATES)
  return world.coordinator.context.world.runs.get('home')?.approvedBy
}
const saidNow = async (): Promise<readonly string[]> =>
  (await readEvents(world.coordinator.context.db, 0, 1000)).map(({ said }) => render(said))
const renewed = (): readonly (number | undefined)[] =>
  world.site.hosts.map(({ facts }) => facts.k3s?.certificates)

describe('automatic renewal of k3s certificates', () => {
  it('renews once on all hosts during the upgrade window, and records why', async () => {
    await beginWith(0)
    await tellEnd(91)
    expect(await look()).toBe('admin-person')
    await tellEnd(89)
    expect(await look()).toBe('upgrade.window in the spec')
    await world.until('done')
    expect(renewed()).toEqual([1, 1])
    expect(await saidNow()).toContainEqual(
      expect.stringMatching(/^certificates of k3s in cluster home end on /),
    )
    // The host's last report still shows the old certificates, which must not trigger another renewal.
    await look()
    await step(world.coordinator, world.site)
    expect(renewed()).toEqual([1, 1])
  })

  it.each([
    ['the window is closed', 2],
    ['there is none', null],
  ])("doesn't renew outside an upgrade window: %s", async (_when, hours) => {
    await beginWith(hours)
    await tellEnd(89)
    expect(await look()).toBe('admin-person')
  })

  it('waits for an offline server and reports that once', async () => {
    await beginWith(0)
    const [server, agent] = world.site.hosts
    await tellEnd(89, agent)
    await cutHost(world.coordinator, server)
    expect(await look()).toBe('admin-person')
    world.coordinator.clock.advance(600_000)
    expect(await look()).toBe('admin-person')
    const blocked = (await saidNow()).filter((said) => said.includes("can't renew them by itself"))
    expect(blocked).toEqual([expect.stringContaining("isn't up and connected: node-1")])
    const { text } = await call(world.coordinator, 'GET /api/v1/clusters/home', { token: world.admin })
    expect(text).toContain('finding.renewal-blocked')
  })
})
