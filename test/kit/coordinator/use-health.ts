import { type Condition, type HealthResult, ROUTES } from '@drover/protocol'
import type { ApplicationProblem } from '@drover/protocol/health'
import { buildSummaries, type Summary, utcTimeFormatter } from '@drover/protocol/summary'
import { needsAlert } from '../../../packages/coordinator/src/core/notify/alerts.ts'
import { callApi } from './call-api.ts'
import { advanceOneSecond } from './drive.ts'
import type { ScriptedHost } from './scripted-host-types.ts'
import type { SiteFixture } from './use-site.ts'

/** Builds the result of a health check that fails. */
export const failing = (reason: string, subject?: string): HealthResult => ({
  status: 'failed',
  reason,
  ...(subject === undefined ? {} : { subject }),
})

/** Builds a server's report of a Deployment, such as `shop/web`, that keeps crashing. */
export const crashing = (path: string, more: Partial<ApplicationProblem> = {}): ApplicationProblem => {
  const [namespace = '', name = ''] = path.split('/')
  const cause = { reason: 'CrashLoopBackOff', evidence: 'it exits with code 1' } as const
  return { kind: 'Deployment', namespace, name, since: 1, isLasting: true, ...cause, ...more }
}

/** Shortcuts for reading the health of cluster `home` through the API. */
export const useHealth = (fixture: SiteFixture) => {
  const api = (line: Parameters<typeof callApi>[1], body?: object) =>
    callApi(fixture.coordinator, line, { token: fixture.admin, body })
  const overview = async () => ROUTES['live.read'].response.parse((await api('GET /api/v1/live')).json)
  const summaries = async (): Promise<readonly [Summary, ...Summary[]]> => {
    const now = fixture.coordinator.clock.now()
    return buildSummaries(await overview(), { clock: utcTimeFormatter(now) }, now)
  }
  return {
    api,
    summaries,
    host: (name: string): ScriptedHost => {
      const found = fixture.site.hosts.find((host) => host.name === name)
      if (found === undefined) throw new Error(`no host ${name}`)
      return found
    },
    /** Lets time pass and the hosts report, and evaluates the conditions as the background task does. */
    pass: async (seconds = 1): Promise<void> => {
      fixture.coordinator.clock.advance((seconds - 1) * 1_000)
      await advanceOneSecond(fixture.coordinator, fixture.site)
      await fixture.coordinator.plan()
      await overview()
    },
    list: async () =>
      ROUTES['condition.list'].response.parse((await api('GET /api/v1/clusters/home/conditions')).json),
    /** The conditions that aren't True and that nothing else explains. */
    roots: async (): Promise<readonly Condition[]> =>
      ((await overview()).clusters[0]?.conditions ?? []).filter(({ causedBy }) => causedBy === undefined),
    /** The kinds of the summaries that would be sent as alerts. */
    alerts: async (): Promise<readonly string[]> =>
      (await summaries()).filter((one) => needsAlert(one) && one.isMuted !== true).map(({ kind }) => kind),
  }
}
