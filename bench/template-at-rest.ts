import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { parseTemplate } from '@drover/protocol/templates'
import { templateView } from '../packages/coordinator/src/automation/templates/template-view.ts'
import { raisedTo } from '../packages/coordinator/src/core/templates/target.ts'
import { commit } from '../packages/coordinator/src/fleet/commit.ts'
import { createTestClock } from '../test/kit/coordinator/clock.ts'
import { startTestCoordinator } from '../test/kit/coordinator/coordinator.ts'
import type { BenchRow } from './row.ts'
import { freePort } from '../test/kit/free-port.ts'
import { cpuTimeMsOf, pidOf, stopProcess } from './process-stats.ts'
import { bundleCoordinator } from './sessions/bundled-coordinator.ts'
import { nextChildMessage } from './sessions/child-process.ts'
import type { CoordinatorEndpoint } from './sessions/messages.ts'
import { seedFleet } from './sessions/seed-fleet.ts'
import { simulateHosts } from './sessions/simulate-hosts.ts'

const BOXES = 3000
const SETTLE_MS = 60_000
/** Each task of a template runs at least once in this time. */
const MEASURE_MS = 120_000
const TEXT =
  'template: shops\nselect: { role: shop }\ncluster: ${host:name}\nk3s: { version: v1.36.2+k3s1 }\n'

/** Makes every cluster a box that is on its target. */
const addTemplate = async (root: string): Promise<void> => {
  const { template } = parseTemplate({ text: TEXT, files: {} })
  if (template === null) throw new Error("the template isn't valid")
  const { context, stop } = await startTestCoordinator({ root, clock: createTestClock(Date.now()) })
  const { hosts, clusters } = context.state
  const ref = { name: 'shops', revision: 1, secrets: {} }
  const current = { ...template, ...ref, version: 'v1.36.2+k3s1', channel: null }
  const target = {
    template: 'shops',
    revision: 1,
    labels: {},
    base: null,
    rollout: null,
    plan: null,
    isApplied: true,
  }
  await commit(context, {
    templates: [
      {
        name: 'shops',
        record: { current, proven: current, rollout: '', approvedBy: 'bench', approvedAt: 0 },
      },
    ],
    hosts: [...hosts.values()].map((host) => ({ ...host, labels: { ...host.labels, role: 'shop' } })),
    clusters: [...clusters.values()].map((row) => {
      const values = { '${host:name}': hosts.get(row.resolved.seed)?.name ?? '' }
      return { ...row, resolved: { ...row.resolved, template: { ...ref, values } } }
    }),
    targets: [...clusters.values()].map(({ name, resolved }) => ({
      cluster: name,
      target: raisedTo({ ...target, host: resolved.seed }),
    })),
  })
  const { counts } = await templateView(context, 'shops')
  await stop()
  if (counts.current !== BOXES) throw new Error(`not all boxes are current: ${JSON.stringify(counts)}`)
}

/** Compares the bundled coordinator's CPU at rest for the same clusters, without and with a template. */
export const measureTemplateAtRest = async (): Promise<readonly BenchRow[]> => {
  const { root, hosts } = await seedFleet(BOXES, { servers: 1, agents: 0 })
  const shipped = mkdtempSync(join(tmpdir(), 'drover-bench-'))
  const start = await bundleCoordinator(shipped)
  const port = await freePort()
  const measureCpu = async (): Promise<number> => {
    const coordinator = start({ root, uses: 1, port, hasBackups: true })
    const fleet = await simulateHosts(
      hosts,
      await nextChildMessage<CoordinatorEndpoint>(coordinator),
      () => undefined,
    )
    try {
      while (fleet.counts.open < BOXES) await wait(1_000)
      await wait(SETTLE_MS)
      const before = cpuTimeMsOf(pidOf(coordinator))
      await wait(MEASURE_MS)
      return (100 * (cpuTimeMsOf(pidOf(coordinator)) - before)) / MEASURE_MS
    } finally {
      await fleet.stop()
      await stopProcess(coordinator)
    }
  }
  try {
    const plain = await measureCpu()
    await addTemplate(root)
    const templated = await measureCpu()
    return [
      {
        name: `CPU at rest with 3,000 boxes on their target; ${plain.toFixed(1)} % without a template`,
        value: `${templated.toFixed(1)} %`,
        ratio: (templated / plain).toFixed(2),
        limit: '1.1 times',
        k3s: 'none: simulated hosts',
      },
    ]
  } finally {
    for (const folder of [root, shipped]) rmSync(folder, { recursive: true, force: true })
  }
}
