// The clusters of 0.37.0, whose specs omit, turn off or write out the protections.
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { requireCluster } from '../../../packages/coordinator/src/api/routes/helpers/lookups.ts'
import { advanceRollouts } from '../../../packages/coordinator/src/automation/rollouts/advance-rollouts.ts'
import { TEMPLATE_TASK } from '../../../packages/coordinator/src/automation/templates/reconcile-targets.ts'
import { planTarget } from '../../../packages/coordinator/src/automation/templates/plan-target.ts'
import type { StoredPlan } from '../../../packages/coordinator/src/clusters/plans/create-plan.ts'
import { plannerFactsOf } from '../../../packages/coordinator/src/fleet/state/planner-view.ts'
import { memberHostsOf } from '../../../packages/coordinator/src/fleet/state/queries.ts'
import { runTask } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import { parsePlanRow, readPlanRow } from '../../../packages/coordinator/src/store/plans.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { createTestClock } from '../../kit/coordinator/clock.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { enableInspections } from '../../kit/coordinator/inspecting-host.ts'
import { connectHost, makeScriptedHost, processOrders } from '../../kit/coordinator/scripted-host.ts'
import { unpackReleaseFixture } from './unpack.ts'

const open = async () => {
  const home = unpackReleaseFixture('.', 'coordinator-home-c1ff59b9.tar.gz')
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  const clock = createTestClock(Date.UTC(2027, 0, 15))
  const coordinator = await startTestCoordinator({ root: join(home, 'coordinator'), clock })
  onTestFinished(() => coordinator.stop())
  const { context } = coordinator

  /** Connects a cluster's hosts as they last reported, and lets everything automatic run for five minutes. */
  const connect = async (name: string) => {
    const { resolved } = requireCluster(context, name)
    const rows = memberHostsOf(context.state, resolved.roles)
    const nodes = structuredClone(context.state.hosts.get(resolved.seed).facts.value.cluster?.nodes ?? {})
    const hosts = rows.map((row) => ({
      ...makeScriptedHost({ name: row.name, ip: resolved.node[row.id].ip }),
      id: row.id,
      facts: structuredClone(plannerFactsOf(row).own),
    }))
    for (const host of hosts) {
      await connectHost(coordinator, host, nodes)
      enableInspections(coordinator, host.id, (topic) =>
        topic === 'displaced-pods' ? { items: [] } : new Error('not simulated'),
      )
    }
    for (let step = 0; step < 20; step += 1) {
      clock.advance(15_000)
      for (const host of hosts) await processOrders(coordinator, host, nodes)
      await coordinator.plan()
      await advanceRollouts(context, new AbortController().signal)
      await runTask(context, TEMPLATE_TASK)
    }
    return hosts.flatMap(({ ledger }) => ledger.map(({ kind }) => kind))
  }
  const apply = async (name: string) => {
    const headers = { host: new URL(context.settings.advertise[0]).host }
    const token = await coordinator.token('admin')
    const { json } = await callApi(coordinator, `POST /api/v1/clusters/${name}/forecast`, {
      token,
      headers,
      body: {},
    })
    return parsePlanRow(await readPlanRow(context.db, json.id))
  }
  return { context, connect, apply }
}

const DISRUPTIVE = /^(?:k3s\.(?:config|start|restart|stop)|firewall\.|manifest)/

it.each([
  ['bare', { network: { standalone: true } }],
  ['plain', { workloadFailover: true }],
])('%s gets backups and health at once, and the other defaults with its next apply', async (name, own) => {
  const { context, connect, apply } = await open()
  expect((await connect(name)).filter((kind) => DISRUPTIVE.test(kind))).toEqual([])
  const { spec } = requireCluster(context, name)
  expect(spec).toMatchObject({ volumeBackups: { databases: { mode: 'pause' } }, applicationHealth: {} })
  expect([spec.reserveMemory, spec.shutdownGraceSeconds, spec.workloadFailover]).toEqual([
    undefined,
    undefined,
    undefined,
  ])

  const plan = await apply(name)
  expect(plan.spec).toMatchObject({
    reserveMemory: true,
    shutdownGraceSeconds: 60,
    network: { followAddresses: true },
  })
  expect(plan.spec).toMatchObject(own)
  expect(plan.findings.map(({ said }) => said.code)).toContain('default.reserve')
})

it('an explicit false stays', async () => {
  const { connect, apply } = await open()
  await connect('opt-out')
  expect((await apply('opt-out')).spec).toMatchObject({
    volumeBackups: false,
    applicationHealth: false,
    workloadFailover: false,
    reserveMemory: false,
    network: { followAddresses: false },
  })
})

it('the cluster of drover up has nothing to change', async () => {
  const { connect, apply } = await open()
  expect((await connect('starter')).filter((kind) => DISRUPTIVE.test(kind))).toEqual([])
  expect((await apply('starter')).phases.flatMap(({ lines }) => lines)).toEqual([])
})

it("planning a box for its template's old revision brings no default", async () => {
  const { context, connect } = await open()
  expect((await connect('kiosk-1')).filter((kind) => DISRUPTIVE.test(kind))).toEqual([])
  const { resolved } = requireCluster(context, 'kiosk-1')
  const labels = context.state.hosts.get(resolved.seed).labels
  const target = { template: 'kiosks', revision: 1, host: resolved.seed, labels, plan: null }
  const { plan } = (await planTarget(context, { cluster: 'kiosk-1', target })) as StoredPlan
  expect(plan.spec).toEqual(requireCluster(context, 'kiosk-1').spec)
})
