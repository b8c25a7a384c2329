import { afterEach, beforeEach, expect } from 'vitest'
import { call, type TestAnswer } from './call.ts'
import { startTestCoordinator, type TestCoordinator } from './coordinator.ts'
import { driveUntil, enrolSite, runState, type Site, SMALL } from './drive.ts'

/** A test coordinator with scripted hosts, and shortcuts for common operator actions. */
export type SiteWorld = {
  coordinator: TestCoordinator
  site: Site
  admin: string
  readonly forecast: (spec?: string, cluster?: string) => Promise<TestAnswer>
  readonly approve: (forecast: TestAnswer) => Promise<TestAnswer>
  /** Plans and approves `SMALL_SPEC`, and returns the run's ID. */
  readonly begin: () => Promise<string>
  /** Advances the site until the latest run is in this state. */
  readonly until: (state: string) => Promise<void>
  /** Lists the orders that the hosts have started, grouped by host. */
  readonly ledger: () => string[]
}

/** Creates a site before each test of the calling file and removes it afterwards. `enrol` adds its hosts. */
export const useSite = (enrol: (coordinator: TestCoordinator) => Promise<Site> = enrolSite): SiteWorld => {
  const world = {
    forecast: (spec = SMALL, cluster = 'home') =>
      call(world.coordinator, `POST /api/v1/clusters/${cluster}/forecast`, {
        token: world.admin,
        body: { spec },
      }),
    approve: ({ json }) =>
      call(world.coordinator, `POST /api/v1/forecasts/${String(json['id'])}/approve`, {
        token: world.admin,
        body: { hash: json['hash'] },
      }),
    begin: async () => {
      const run = await world.approve(await world.forecast())
      expect(run).toMatchObject({ status: 201 })
      return String(run.json['id'])
    },
    until: (state) =>
      driveUntil(world.coordinator, world.site, { until: () => runState(world.coordinator) === state }),
    ledger: () =>
      world.site.hosts.flatMap((host) => host.ledger.map((order) => `${host.name} ${order.kind}`)),
  } as SiteWorld
  beforeEach(async () => {
    world.coordinator = await startTestCoordinator()
    world.site = await enrol(world.coordinator)
    world.admin = await world.coordinator.token('admin')
  })
  afterEach(() => world.coordinator.remove())
  return world
}
