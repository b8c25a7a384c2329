import { CAPABILITY_FLOOR, encodeCapabilityLevel } from '@drover/protocol'
import type { ApplicationProblem } from '@drover/protocol/health'
import { enrolThreeServersAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { crashing, failing, useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { conditionFaultsOf } from '../automation/rollouts/observe-health.ts'
import { baselineOf } from '../core/rollouts/health-gate.ts'
import { currentHealth } from './cluster-health.ts'
import { findUnhealthy } from '../automation/policies/auto-approve.ts'
import { applicationFindingsOf } from '../core/health/application-problems.ts'
import { needsAlert, updateAlerts } from '../core/notify/alerts.ts'
import { applicationCoverageOf } from '../fleet/state/application-problems.ts'
import { applyChanges } from '../fleet/state/apply-changes.ts'
import { createScopeSender } from '../hosts/sessions/application-scope.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const { api, list, pass, summaries } = useHealth(fixture)

const bringUp = async (line: string): Promise<void> => {
  await fixture.approve(await fixture.forecast(`${SMALL_SPEC}${line}\n`))
  await fixture.until('done')
  await pass()
}
const report = async (...problems: readonly ApplicationProblem[]): Promise<void> => {
  for (const host of fixture.site.hosts) host.applications = problems
  await pass()
}
const alerts = async () =>
  (await summaries()).filter(needsAlert).map(({ sentence }) => sentence.split(' in home')[0])
const findings = async () => JSON.stringify((await api('GET /api/v1/clusters/home')).json)
const workloads = async () => (await list()).conditions.find(({ type }) => type === 'WorkloadsAvailable')

it('by default, a broken workload makes the cluster unhealthy, and with `false` it is not even named', async () => {
  await bringUp('')
  await report(crashing('shop/web'))
  expect([(await list()).healthy, await alerts()]).toEqual([false, ['Deployment shop/web']])
  expect(await findings()).toContain('shop/web')
  await bringUp('applicationHealth: false')
  expect(await findings()).not.toContain('shop/web')
})

it('a cause and its effects share an alert, and a later fault gets its own', async () => {
  await bringUp('applicationHealth: { exclude: [lab, shop/old] }')
  await report(crashing('lab/toy'), crashing('shop/old'), crashing('shop/new', { isLasting: false }))
  expect([(await list()).healthy, await alerts()]).toEqual([true, []])
  expect(await findings()).toMatch(/"note"[^}]*"workloads":"Deployment shop\/new"/)
  await report(
    crashing('shop/web'),
    crashing('shop/db', { reason: 'ImagePullFailing' }),
    crashing('shop/mail', { since: 3_600_000 }),
  )
  expect(await alerts()).toEqual(['Deployment shop/db', 'Deployment shop/mail'])
  expect(await workloads()).toMatchObject({ status: 'False', reason: 'ImagePullFailing' })
  const { context } = fixture.coordinator
  expect(await findUnhealthy(context, context.state.clusters.get('home') as never)).toBeNull()
})

it('a plan that waits for approval is the headline only until an application breaks', async () => {
  await bringUp('applicationHealth: true')
  await fixture.forecast(`${SMALL_SPEC}applicationHealth: true\ntlsSans: [api.example.com]\n`)
  expect((await summaries()).map(({ kind }) => kind)[0]).toBe('plan')
  await report(crashing('shop/web'))
  expect((await summaries()).slice(0, 2).map(({ sentence }) => sentence.slice(0, 19))).toEqual([
    'Deployment shop/web',
    'A plan for home has',
  ])
})

it('a broken application has a kind of its own, and keeps an alert that was stored as a finding', async () => {
  await bringUp('')
  await report(crashing('shop/web'))
  const [cause] = await summaries()
  const options = { now: 0, newId: () => 'old' }
  const stored = updateAlerts([], [{ ...cause, kind: 'finding' }], options).map((one) => ({
    ...one,
    isTold: true,
  }))
  expect([cause.kind, updateAlerts(stored, [cause], options)]).toEqual(['application', stored])
})

it("a workload whose volume is faulted stays under that volume's alert", async () => {
  await bringUp('applicationHealth: true')
  await report(
    crashing('shop/db', { reason: 'VolumeMountFailing' }),
    crashing('shop/data', { kind: 'Volume', reason: 'VolumeFaulted' }),
  )
  expect(await alerts()).toEqual(['the Longhorn volume shop/data'])
  expect(await workloads()).toMatchObject({ status: 'False', causedBy: 'VolumeFaulted' })
})

it("a cluster isn't healthy again until its workloads are known to be ready", async () => {
  await bringUp('applicationHealth: true')
  for (const host of fixture.site.hosts)
    host.health = { applications: { ...failing('CheckError'), status: 'unknown' } }
  await report()
  expect((await workloads())?.status).toBe('Unknown')
  for (const host of fixture.site.hosts) host.health = null
  await report(crashing('shop/web', { isLasting: false }))
  expect([(await workloads())?.reason, await alerts()]).toEqual(['WorkloadsStarting', []])
  await report()
  expect((await list()).healthy).toBe(true)
})

it("a lost host's workloads and what depends on them stay under that host, but no others", () => {
  const stopped = [{ name: 'Deployment shop/db', readyElsewhere: 0, outcome: 'stays' }]
  const outage = { hosts: [{ host: 'two', confirmed: true, workloads: stopped }] } as never
  const problems = [
    crashing('shop/db', { reason: 'PodsNotReady' }),
    crashing('shop/web'),
    crashing('blog/web'),
  ]
  const found = applicationFindingsOf({ name: 'home', spec: { applicationHealth: {} } }, problems, {
    outage,
  })
  expect(found.map(({ said }) => said.args['incident'])).toEqual(['Deployment blog/web'])
})

it('the workloads of one owner share an alert that names it, and its name excludes them', async () => {
  await bringUp('applicationHealth: { exclude: [shop/old] }')
  const ownedBy = (kind: string, namespace: string, name: string) => ({ owner: { kind, namespace, name } })
  await report(
    crashing('shop/queue-a', ownedBy('Queue', 'shop', 'queue')),
    crashing('shop/queue-b', { ...ownedBy('Queue', 'shop', 'queue'), since: 3_600_000 }),
    crashing('shop/old-a', { ...ownedBy('Queue', 'shop', 'old'), since: 7_200_000 }),
    crashing('kube-system/svclb-front-1', {
      ...ownedBy('Service', 'bakery', 'front'),
      reason: 'HostPortTaken',
    }),
  )
  expect(await alerts()).toEqual(['Service bakery/front', 'Queue shop/queue (its Deployment queue-a)'])
})

it('a report that is cut is Unknown, and no baseline excuses that', async () => {
  await bringUp('')
  for (const host of fixture.site.hosts)
    host.health = { applications: { status: 'unknown', reason: 'ReportIncomplete' } }
  await report()
  expect(await workloads()).toMatchObject({ status: 'Unknown', reason: 'ReportIncomplete' })
  await report(crashing('shop/web'))
  const { context } = fixture.coordinator
  const faults = (await currentHealth(context, ['home'])).flatMap((one) => conditionFaultsOf(context, one))
  expect(faults.at(-1)).toMatchObject({ type: 'WorkloadsAvailable', reason: 'ReportIncomplete' })
  expect(baselineOf(faults)).toEqual(['Deployment shop/web: ApplicationDown'])
})

it("the list of a Drover agent below the floor doesn't count as complete", async () => {
  await bringUp('applicationHealth: { exclude: [preview] }')
  await report(...Array.from({ length: 40 }, (_, at) => crashing(`preview/branch-${String(at)}`)))
  const { state } = fixture.coordinator.context
  const cluster = state.clusters.get('home') as never
  expect(applicationCoverageOf(state, cluster)).toBe('complete')
  applyChanges(state, {
    hosts: [...state.hosts.values()].map((host) => ({ ...host, capability: CAPABILITY_FLOOR - 1 })),
  })
  expect(applicationCoverageOf(state, cluster)).toBe('unread')
})

it('a server is sent the exclusions once, and again when they change', async () => {
  await bringUp('')
  const { context } = fixture.coordinator
  const sent: unknown[] = []
  const sendScope = createScopeSender()
  const sessions = fixture.site.hosts.map(({ id }) => ({
    nodeId: id,
    state: 'active',
    hello: { takes: ['applications.watch', encodeCapabilityLevel(CAPABILITY_FLOOR)] },
    send: async (_: string, body: unknown) => sent.push(body),
  }))
  const sendAll = () => sessions.forEach((session) => sendScope(context.state, session as never))
  sendAll()
  sendAll()
  await bringUp('applicationHealth: { exclude: [preview] }')
  sendAll()
  expect(sent).toEqual([{ exclude: [] }, { exclude: ['preview'] }])
})
