import { isBelowFloor } from '@drover/protocol'
import { join } from 'node:path'
import { callApi } from './call-api.ts'
import { createTestClock } from './clock.ts'
import { startTestCoordinator, type TestCoordinator, type TestCoordinatorOptions } from './coordinator.ts'
import { type ScriptedFleet, SMALL_SPEC } from './drive.ts'
import { loadScriptedHosts, saveScriptedHosts } from './saved-site.ts'
import {
  executeNewOrders,
  connectHost,
  enrolHost,
  reportFacts,
  sendPendingStepResults,
} from './scripted-host.ts'
import { buildAuthenticatedHello } from '../wire/greeting.ts'

const START = 1_780_000_000_000
const RESTART_GAP_MS = 100_000

/**
 * Runs a full cluster lifecycle in a data directory: enrols two hosts, approves a plan, brings the cluster
 * up, reads its kubeconfig and deletes it. Resumes if an earlier process was killed midway. Returns the steps
 * that the hosts executed.
 */
export const runClusterLifecycle = async (
  root: string,
  onCommit?: TestCoordinatorOptions['onCommit'],
): Promise<string[]> => {
  const file = join(root, 'hosts.json')
  const { site, starts } = loadScriptedHosts(file)
  saveScriptedHosts(file, site, starts)
  const clock = createTestClock(START + starts * RESTART_GAP_MS)
  const coordinator = await startTestCoordinator({
    root,
    clock,
    ...(onCommit === undefined ? {} : { onCommit }),
  })
  const lifecycle: Lifecycle = {
    coordinator,
    site,
    save: () => saveScriptedHosts(file, site, starts),
    admin: await coordinator.token('admin'),
  }
  for (const host of site.hosts) await updateOldAgent(coordinator, host)
  for (const host of site.hosts)
    await (coordinator.context.state.hosts.has(host.id)
      ? connectHost(coordinator, host, site.nodes)
      : enrolHost(coordinator, host))
  if (!(await wasRequested(lifecycle, 'delete-cluster'))) {
    await bringUp(lifecycle)
    await readKubeconfig(lifecycle)
  }
  await deleteCluster(lifecycle)
  await coordinator.stop()
  return site.hosts.flatMap((host) => host.ledger.map((order) => `${host.name} ${order.kind}`))
}

/** An older release has stored its own Drover agents, which get no steps until they are updated. */
const updateOldAgent = async (
  { context, decide }: TestCoordinator,
  { id, keys }: ScriptedFleet['hosts'][number],
): Promise<void> => {
  const row = context.state.hosts.get(id)
  if (row !== undefined && isBelowFloor(row))
    await decide.resume({ ...buildAuthenticatedHello(keys), claimed: null })
}

type Lifecycle = {
  readonly coordinator: TestCoordinator
  readonly site: ScriptedFleet
  readonly save: () => void
  readonly admin: string
}

const step = async ({ coordinator, site, save }: Lifecycle): Promise<void> => {
  coordinator.clock.advance(1000)
  await coordinator.plan()
  for (const host of site.hosts) {
    executeNewOrders(coordinator, host, site.nodes)
    save()
    await sendPendingStepResults(coordinator, host)
    save()
    await reportFacts(coordinator, host, site.nodes)
  }
}

const until = async (lifecycle: Lifecycle, condition: () => Promise<boolean> | boolean): Promise<void> => {
  for (let second = 0; second < 60; second += 1) {
    if (await condition()) return
    await step(lifecycle)
  }
  throw new Error(
    `not so after 60 s: ${JSON.stringify(lifecycle.coordinator.lines.slice(-3), (_key, value: unknown) => (value instanceof Error ? value.stack : value))}`,
  )
}

const wasRequested = async (
  { coordinator }: Lifecycle,
  kind: 'kubeconfig' | 'delete-cluster',
): Promise<boolean> =>
  (await coordinator.context.db
    .selectFrom('request')
    .select('id')
    .where('kind', '=', kind)
    .executeTakeFirst()) !== undefined

const post = async (
  { coordinator, admin }: Lifecycle,
  line: `POST ${string}`,
  body: unknown,
): Promise<Readonly<Record<string, unknown>>> => {
  const answer = await callApi(coordinator, line, { token: admin, body })
  if (answer.status > 299) throw new Error(`${line}: ${answer.text}`)
  return answer.json
}

const approve = (lifecycle: Lifecycle, plan: Readonly<Record<string, unknown>>): Promise<unknown> =>
  post(lifecycle, `POST /api/v1/forecasts/${String(plan['id'])}/approve`, { hash: plan['hash'] })

const isDone = ({ coordinator }: Lifecycle): boolean =>
  coordinator.context.state.runs.get('home')?.state.kind === 'done'

const bringUp = async (lifecycle: Lifecycle): Promise<void> => {
  const { state } = lifecycle.coordinator.context
  if (!state.clusters.has('home'))
    await approve(
      lifecycle,
      await post(lifecycle, 'POST /api/v1/clusters/home/forecast', { spec: SMALL_SPEC }),
    )
  await until(lifecycle, () => isDone(lifecycle))
}

const readKubeconfig = async (lifecycle: Lifecycle): Promise<void> => {
  if (!(await wasRequested(lifecycle, 'kubeconfig')))
    await post(lifecycle, 'POST /api/v1/clusters/home/kubeconfig', { sealTo: `${'A'.repeat(42)}E` })
  const { db } = lifecycle.coordinator.context
  await until(
    lifecycle,
    async () =>
      (await db.selectFrom('request').select('answer').where('kind', '=', 'kubeconfig').executeTakeFirst())
        ?.answer === 'c2VhbGVk',
  )
}

const deleteCluster = async (lifecycle: Lifecycle): Promise<void> => {
  const { state } = lifecycle.coordinator.context
  if (state.clusters.has('home') && isDone(lifecycle))
    await approve(
      lifecycle,
      await post(lifecycle, 'POST /api/v1/clusters/home/deletion', { confirm: 'home' }),
    )
  await until(lifecycle, () => !state.clusters.has('home'))
}
