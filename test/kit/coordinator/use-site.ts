import { afterEach, beforeEach, expect } from 'vitest'
import { callApi, type TestResponse } from './call-api.ts'
import { startTestCoordinator, type TestCoordinator } from './coordinator.ts'
import {
  advanceSecondsUntil,
  enrolServerAndWorker,
  runStateOf,
  type ScriptedFleet,
  SMALL_SPEC,
} from './drive.ts'

/** A test coordinator with scripted hosts, and shortcuts for common operator actions. */
export type SiteFixture = {
  coordinator: TestCoordinator
  site: ScriptedFleet
  admin: string
  readonly forecast: (spec?: string, cluster?: string) => Promise<TestResponse>
  readonly approve: (plan: TestResponse) => Promise<TestResponse>
  /** Plans and approves `SMALL_SPEC`, and returns the run's ID. */
  readonly startRun: () => Promise<string>
  /** Advances time until the cluster's latest plan execution (run) is in this state. */
  readonly until: (state: string) => Promise<void>
  /** Lists the steps that the hosts have started, grouped by host. */
  readonly ledger: () => string[]
}

/** A program that is no test passes its own, and runs them. */
export type Hooks = Readonly<Record<'beforeEach' | 'afterEach', (hook: () => unknown) => void>>

/**
 * Starts a test coordinator with fake hosts before each test of the calling file, and removes it afterwards.
 * `enrol` adds the hosts.
 */
export const useSite = (
  enrol: (coordinator: TestCoordinator) => Promise<ScriptedFleet> = enrolServerAndWorker,
  hooks: Hooks = { beforeEach, afterEach },
): SiteFixture => {
  const fixture = {
    forecast: (spec = SMALL_SPEC, cluster = 'home') =>
      callApi(fixture.coordinator, `POST /api/v1/clusters/${cluster}/forecast`, {
        token: fixture.admin,
        body: { spec },
      }),
    approve: ({ json }) =>
      callApi(fixture.coordinator, `POST /api/v1/forecasts/${String(json['id'])}/approve`, {
        token: fixture.admin,
        body: { hash: json['hash'] },
      }),
    startRun: async () => {
      const run = await fixture.approve(await fixture.forecast())
      expect(run).toMatchObject({ status: 201 })
      return String(run.json['id'])
    },
    until: (state) =>
      advanceSecondsUntil(fixture.coordinator, fixture.site, {
        until: () => runStateOf(fixture.coordinator) === state,
      }),
    ledger: () =>
      fixture.site.hosts.flatMap((host) => host.ledger.map((order) => `${host.name} ${order.kind}`)),
  } as SiteFixture
  hooks.beforeEach(async () => {
    fixture.coordinator = await startTestCoordinator()
    fixture.site = await enrol(fixture.coordinator)
    fixture.admin = await fixture.coordinator.token('admin')
  })
  hooks.afterEach(() => fixture.coordinator.remove())
  return fixture
}
