import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { AGENT_CAPABILITY } from '@drover/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { advanceRollouts } from '../../../packages/coordinator/src/automation/rollouts/advance-rollouts.ts'
import { TEMPLATE_TASK } from '../../../packages/coordinator/src/automation/templates/reconcile-targets.ts'
import { templateView } from '../../../packages/coordinator/src/automation/templates/template-view.ts'
import { reconcileCluster } from '../../../packages/coordinator/src/clusters/reconciler/reconcile-cluster.ts'
import { commit } from '../../../packages/coordinator/src/fleet/commit.ts'
import { requireHost } from '../../../packages/coordinator/src/fleet/state/host-name.ts'
import { plannerFactsOf } from '../../../packages/coordinator/src/fleet/state/planner-view.ts'
import { runTask } from '../../../packages/coordinator/src/fleet/task-runner.ts'
import { createTestClock } from '../../kit/coordinator/clock.ts'
import { startTestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { connectHost, makeScriptedHost, processOrders } from '../../kit/coordinator/scripted-host.ts'
import { unpackReleaseFixture } from '../released/unpack.ts'

it('the box that a rollout of 0.23.1 has postponed catches up, once its Drover agent is updated', async () => {
  const home = unpackReleaseFixture('.', 'coordinator-home-a269406f.tar.gz')
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  const clock = createTestClock(Date.UTC(2027, 0, 15))
  const coordinator = await startTestCoordinator({ root: join(home, 'coordinator'), clock })
  onTestFinished(() => coordinator.stop())
  const { context } = coordinator
  const readBox = async () =>
    (await templateView(context, 'shops')).boxes.find(({ host }) => host === 'box-3')
  expect(await readBox()).toMatchObject({ state: 'behind', revision: 1 })

  const row = requireHost(context.state, 'box-3')
  await context.withLock(() => commit(context, { hosts: [{ ...row, capability: AGENT_CAPABILITY }] }))
  const ip = row.inventory.sections.network?.defaultRoute?.source ?? ''
  const box = {
    ...makeScriptedHost({ name: row.name, ip }),
    id: row.id,
    facts: structuredClone(plannerFactsOf(row).own),
  }
  const nodes = structuredClone(row.facts?.value.cluster?.nodes ?? {})
  await connectHost(coordinator, box, nodes)
  for (let step = 0; step < 40; step += 1) {
    clock.advance(15_000)
    for (const manifest of Object.values(box.facts.manifests))
      Object.assign(manifest, { applied: true, ready: true })
    await processOrders(coordinator, box, nodes)
    await context.withLock(() => reconcileCluster(context, 'shop-3'))
    await advanceRollouts(context, new AbortController().signal)
    await runTask(context, TEMPLATE_TASK)
  }
  expect(await readBox()).toMatchObject({ state: 'current', revision: 2, reason: null })
  expect(context.state.rollouts.has((await templateView(context, 'shops')).rollout)).toBe(false)
})
