import { type Json, CAPABILITY_FLOOR } from '@drover/protocol'
import type { InspectionParams, Interruption, RunningJob } from '@drover/protocol/inspections'
import { beforeEach, describe, expect, it } from 'vitest'
import {
  enrolThreeServersAndWorker,
  runStateOf,
  SMALL_SPEC,
} from '../../../../../test/kit/coordinator/drive.ts'
import { enableInspections } from '../../../../../test/kit/coordinator/inspecting-host.ts'
import { maintenanceSiteOf } from '../../../../../test/kit/coordinator/maintenance-site.ts'
import {
  copyDatabaseManually,
  restartAsTakeover,
  restoreDatabaseBackup,
} from '../../../../../test/kit/coordinator/restore-backup.ts'
import { crashing } from '../../../../../test/kit/coordinator/use-health.ts'
import { useSite } from '../../../../../test/kit/coordinator/use-site.ts'
import { advanceRollouts } from '../../automation/rollouts/advance-rollouts.ts'
import { createVolumeTask } from '../../backups/tasks/volume-task.ts'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { OS_UPDATES_TASK } from '../../automation/policies/tasks.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { readWorkloads } from './read-workloads.ts'

const WEB = 'Deployment shop/web'
const flat = (text: string): string => text.replaceAll(/\s+/g, ' ')
const specWith = (agents: string): string =>
  `${SMALL_SPEC.replace(/^servers.*\n.*/m, `servers: { names: [node-1] }\nagents: { names: [${agents}] }`)}upgrade: { batch: 3 }\n`

describe('a server and three agents in one batch', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const volumeTask = createVolumeTask()
  let site: ReturnType<typeof maintenanceSiteOf>
  let cluster: {
    web: string[]
    late: string[]
    degraded: boolean
    rebuilding?: string[]
    items: Interruption[]
    jobs?: RunningJob[]
    error?: Error
  }

  let lastAsked: Json

  const answer = (topic: string, params: Json): Json | Error => {
    const { node, before } = params as InspectionParams<'late-workloads'>
    if (cluster.error) return cluster.error
    if (topic === 'interruptions') return { items: cluster.items, omitted: 0 }
    if (topic === 'running-jobs') return { items: cluster.jobs ?? [], omitted: 0 }
    if (topic === 'claims') return { claims: [], hasMore: false, hasStopped: false }
    if (topic === 'node-labels') return []
    const hasWeb = cluster.web.includes(node)
    if (topic === 'node-workloads')
      return {
        workloads: hasWeb ? [{ name: WEB, ready: 2, isDaemonSet: false }] : [],
        volumes: hasWeb ? [{ name: `shop/${node}`, isHealthy: true }] : [],
        containers: [],
        ...(cluster.rebuilding && { rebuilding: cluster.rebuilding }),
      }
    lastAsked = params
    return {
      workloads: before.workloads.flatMap(({ name }) =>
        cluster.late.includes(node) ? [{ name, problem: 'has 1 of 2' }] : [],
      ),
      volumes: before.volumes.flatMap(({ name }) =>
        cluster.degraded ? [{ name, problem: 'is degraded' }] : [],
      ),
    }
  }
  const pass = async (rounds: number, seconds = 5): Promise<void> => {
    for (let round = 0; round < rounds; round += 1) {
      await site.pass(seconds)
      const { hub, context } = fixture.coordinator
      for (const { id } of fixture.site.hosts)
        if (hub.session(id)?.hello.takes?.includes('cluster.inspect') !== true && hub.session(id))
          enableInspections(fixture.coordinator, id, answer)
      await readWorkloads(context)
      await runTask(context, volumeTask)
    }
  }
  const status = async (): Promise<string> => flat((await site.drover('status home')).out)

  beforeEach(async () => {
    await fixture.approve(await fixture.forecast(specWith('node-2, node-3, node-4')))
    await fixture.until('done')
    site = maintenanceSiteOf(fixture)
    cluster = { web: ['node-2', 'node-3'], late: [], degraded: false, items: [] }
    await pass(1)
  })

  it('late workloads hold the next host across a restart and stop the run; each skip covers one wait', async () => {
    Object.assign(cluster, { late: ['node-2'], degraded: true })
    await site.drover('reboot node-2 node-3 --yes')
    await pass(10)
    expect(site.log).toEqual(['drain node-2', 'reboot node-2', 'uncordon node-2'])
    const drain = fixture.site.hosts.flatMap(({ ledger }) => ledger).find(({ kind }) => kind === 'node.drain')
    expect(drain?.params).toMatchObject({ keepReady: { workloads: [WEB], seconds: 600 } })
    expect(await status()).toContain(`its workloads are not back yet: ${WEB} has 1 of 2`)

    await site.restartCoordinator(1200)
    await pass(3)
    expect(await status()).toContain(
      `the workloads of node-2 aren't back after 10 min, so run ${site.runId()} has stopped: ${WEB}`,
    )
    await site.drover(`retry ${site.runId()} --skip-wait`)
    await pass(3)
    expect(await status()).toContain("its Longhorn volumes aren't healthy yet: shop/node-2 is degraded")
    expect(site.log).not.toContain('drain node-3')

    Object.assign(cluster, { late: ['node-3'], degraded: false })
    await pass(10)
    expect([site.log.at(-1), runStateOf(fixture.coordinator)]).toEqual(['uncordon node-3', 'waiting'])
    cluster.late = []
    await pass(2)
    expect(runStateOf(fixture.coordinator)).toBe('done')
  })

  it("a change of role waits for the host's workloads once it has joined again, also for those that can run only there", async () => {
    cluster.late = ['node-2']
    const spec = specWith('node-4').replace('names: [node-1]', 'names: [node-1, node-2, node-3]')
    await fixture.approve(await fixture.forecast(spec))
    const roles = () => fixture.site.hosts.map(({ facts }) => facts.k3s?.role).slice(1, 3)
    const isAwaiting = async () => (await status()).includes(`its workloads are not back yet: ${WEB}`)
    for (let round = 0; round < 60 && !(await isAwaiting()); round += 1) await pass(1)
    expect([await isAwaiting(), roles()]).toEqual([true, ['server', 'agent']])
    expect(lastAsked).toMatchObject({ node: 'node-2', returns: true })
    cluster.late = []
    await pass(30)
    expect([roles(), runStateOf(fixture.coordinator)]).toEqual([['server', 'server'], 'done'])
  })

  const cycleOf = (node: string): string[] => ['drain', 'reboot', 'uncordon'].map((step) => `${step} ${node}`)

  it.each(['ends', 'is skipped'])(
    'a reboot without a drain waits for a rebuild until that %s',
    async (how) => {
      cluster.rebuilding = ['shop/data']
      await site.drover('reboot node-2 --no-drain --yes')
      await pass(6)
      expect([site.log, await status()]).toEqual([[], expect.stringContaining('shop/data is rebuilding')])
      if (how === 'ends') delete cluster.rebuilding
      else await site.drover(`retry ${site.runId()} --skip-wait`)
      await pass(8)
      expect([site.log, runStateOf(fixture.coordinator)]).toEqual([['reboot node-2'], 'done'])
    },
  )

  it('an automatic reboot stops at a workload that goes down on another host, but not at one that was down', async () => {
    const policy =
      "applicationHealth: true\nosUpdates: { reboot: if-needed }\nupgrade: { window: '00:00-23:59' }"
    await fixture.approve(
      await fixture.forecast(specWith('node-2, node-3, node-4').replace(/^upgrade.*/m, policy)),
    )
    await fixture.until('done')
    const [server, ...agents] = fixture.site.hosts
    server.applications = [crashing('shop/old')]
    for (const agent of agents.slice(0, 2)) {
      agent.facts = { ...agent.facts, rebootPending: { reasons: ['libc6 was updated'] } }
      agent.script = () => ((server.applications = [crashing('shop/old'), crashing('nas/films')]), null)
    }
    await pass(2)
    await runTask(fixture.coordinator.context, OS_UPDATES_TASK)
    await pass(40, 30)
    expect(site.log).toEqual(cycleOf('node-2'))
    expect(await status()).toContain('has stopped: Deployment nas/films has no ready pod')
    await site.drover(`retry ${site.runId()} --skip-wait`)
    await pass(10)
    expect(site.log).toEqual([...cycleOf('node-2'), ...cycleOf('node-3')])
  })

  const waitAfterNode2 = async (): Promise<void> => {
    cluster.late = ['node-2']
    await site.drover('reboot node-2 node-3 --yes')
    await pass(10)
    expect(site.log).toEqual(cycleOf('node-2'))
  }

  it('a run that is cancelled during the wait touches no other host, and leaves no cordon', async () => {
    await waitAfterNode2()
    expect(await site.drover(`cancel ${site.runId()}`)).toMatchObject({ code: 0 })
    cluster.late = []
    await pass(4)
    expect([runStateOf(fixture.coordinator), site.log, site.cordoned()]).toEqual([
      'cancelled',
      cycleOf('node-2'),
      [],
    ])
  })

  it.each([
    ['a database restore', async () => restoreDatabaseBackup(fixture, await copyDatabaseManually(fixture))],
    ['a takeover', () => restartAsTakeover(fixture)],
  ])('after %s during the wait, the resumed run goes on waiting', async (_what, recover) => {
    await waitAfterNode2()
    await recover()
    await pass(3)
    expect(await site.drover('recovery confirm --yes')).toMatchObject({ code: 0 })
    await site.drover(`resume ${site.runId()}`)
    await pass(4)
    expect([site.log, await status()]).toEqual([
      cycleOf('node-2'),
      expect.stringContaining(`${WEB} has 1 of 2`),
    ])
    cluster.late = []
    await pass(12)
    expect(site.log).toEqual([...cycleOf('node-2'), ...cycleOf('node-3')])
  })

  it("removing two hosts drains the second only when the first one's pods are ready elsewhere", async () => {
    const drains = (): string[] => site.log.filter((line) => line.startsWith('drain'))
    cluster.late = ['node-2', 'node-3']
    await fixture.approve(await fixture.forecast(specWith('node-4')))
    await pass(12)
    expect([drains().length, await status()]).toEqual([1, expect.stringContaining(`${WEB} has 1 of 2`)])
    cluster.late = []
    await pass(20)
    expect([drains().toSorted(), runStateOf(fixture.coordinator)]).toEqual([
      ['drain node-2', 'drain node-3'],
      'done',
    ])
  })

  it("a rollout's reboots wait for workloads too", async () => {
    Object.assign(cluster, { web: ['node-1', 'node-2'], late: ['node-1'] })
    await site.drover('reboot --all --yes --wave-wait 0')
    for (let round = 0; round < 14; round += 1) {
      await advanceRollouts(fixture.coordinator.context, new AbortController().signal)
      await pass(1)
    }
    expect([site.log, await status()]).toEqual([
      cycleOf('node-1'),
      expect.stringContaining(`${WEB} has 1 of 2`),
    ])
  })

  it("an OS update doesn't go on while a workload of an updated host is missing a pod", async () => {
    Object.assign(cluster, { web: ['node-1', 'node-2'], late: ['node-1'] })
    const updated = (): string[] => fixture.ledger().filter((line) => line.endsWith('packages.upgrade'))
    await site.drover('upgrade os home --install all --yes')
    await pass(8)
    expect(updated()).toEqual(['node-1 packages.upgrade'])
    cluster.late = []
    await pass(12)
    expect([updated().length, runStateOf(fixture.coordinator)]).toEqual([4, 'done'])
  })

  it('without a drain, only hosts that share no workload reboot together', async () => {
    site.stuck.add('node-2')
    await site.drover('reboot node-2 node-3 node-4 --no-drain --yes')
    await pass(5)
    expect(site.log.toSorted()).toEqual(['reboot node-2', 'reboot node-4'])
    expect(await status()).toContain(`node-3 shares ${WEB} with node-2`)
  })

  it('a failed inspection gives the plan a note, and stops the run before its first drain until it is skipped', async () => {
    cluster.error = new Error('the API is slow')
    expect(flat((await site.drover('reboot node-2 --yes')).out)).toContain(
      "the workloads of home couldn't be checked: on node-1, the API is slow",
    )
    await pass(8, 30)
    expect([site.log, await status()]).toEqual([
      [],
      expect.stringContaining("the workloads of node-2 in home can't be checked"),
    ])
    await site.drover(`retry ${site.runId()} --skip-wait`)
    await pass(12)
    expect([site.log.length, runStateOf(fixture.coordinator)]).toEqual([3, 'done'])
  })

  it("the plan lists the Jobs on its hosts, and warns of those that won't be retried", async () => {
    const job = { node: 'node-2', survivesEviction: true, survivesReboot: true }
    cluster.jobs = [
      { ...job, name: 'Job shop/report' },
      { ...job, name: 'Job shop/train', survivesReboot: false },
      { ...job, name: 'Job shop/import', survivesEviction: false, survivesReboot: false },
      { ...job, name: 'Job shop/other', node: 'node-3' },
    ]
    const plan = async (flags = ''): Promise<string> =>
      flat((await site.drover(`reboot node-2 --dry-run${flags}`)).out)
    const drained = await plan()
    expect(drained).toMatch(
      /WARNING these Jobs are running and won't be retried[^:]*: Job shop\/import \(on node-2\) /,
    )
    expect(drained).toContain('from the beginning: Job shop/report (on node-2), Job shop/train (on node-2)')
    expect(drained).not.toContain('shop/other')
    expect(await plan(' --no-drain')).toContain(
      'allow it: Job shop/import (on node-2), Job shop/train (on node-2)',
    )
  })

  it("the plan names what its hosts' drains or reboots interrupt, and is refused if the Drover agents can't wait", async () => {
    const item = { node: 'node-2', ready: 2, readyHere: 2, obstacle: null, budget: null, graceSeconds: null }
    cluster.items = [
      { ...item, name: WEB },
      { ...item, name: 'StatefulSet shop/db', readyHere: 1, budget: 'db' },
      { ...item, name: 'Deployment shop/other', node: 'node-3', obstacle: 'no-node' },
    ]
    const plan = async (flags = ''): Promise<string> =>
      flat((await site.drover(`reboot node-2 --dry-run${flags}`)).out)
    const drained = await plan()
    const undrained = await plan(' --no-drain')
    expect(drained).toContain('StatefulSet shop/db (on node-2, budget db)')
    expect(drained).not.toMatch(/shop\/(?:web|other)/)
    expect(undrained).toMatch(/WARNING these go down, .*: Deployment shop\/web \(on node-2\)/)
    expect(undrained).not.toContain('shop/db')

    await site.restartCoordinator()
    await site.pass()
    const { state } = fixture.coordinator.context
    applyChanges(state, {
      hosts: [...state.hosts.values()].map((row) => ({ ...row, capability: CAPABILITY_FLOOR - 1 })),
    })
    expect(await plan()).toContain('is older than 0.41.0')
  })
})
