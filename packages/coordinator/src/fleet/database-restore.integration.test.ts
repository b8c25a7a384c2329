import { serverTokenFingerprint } from '@drover/protocol/node'
import type { HelloFacts } from '@drover/protocol/wire'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { connectAllHosts, SMALL_SPEC, advanceOneSecond } from '@drover/test/kit/coordinator/drive.ts'
import {
  copyDatabaseManually,
  restartCoordinatorWith,
  restoreDatabaseBackup,
} from '@drover/test/kit/coordinator/restore-backup.ts'
import {
  executeNewOrders,
  connectHost,
  disconnectHost,
  enrolHost,
  makeScriptedHost,
  unstartedOrdersOf,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { buildAuthenticatedHello } from '@drover/test/kit/wire/greeting.ts'
import { describe, expect, it, vi } from 'vitest'
import { commit } from './commit.ts'
import { readOrder } from '../store/orders.ts'
import { readSecret } from '../store/secrets.ts'
import { readFence } from '../store/settings.ts'
import { runTask } from './task-runner.ts'
import { applyChanges } from './state/apply-changes.ts'
import { isDbRestoreUnconfirmed } from './state/recovery.ts'
import { openOrders } from '../clusters/open-orders.ts'
import { planAndAutoApprove } from '../automation/policies/auto-approve.ts'
import { expireOrders } from '../hosts/orders/expire-orders.ts'
import { pauseAfterDatabaseRestore } from './database-restore-hold.ts'
import { planRotation } from '../clusters/plan-rotation.ts'

const CHANGED = `${SMALL_SPEC}options: { disable: [traefik] }\n`
const fixture = useSite()
const post = (path: string, body: object) =>
  callApi(fixture.coordinator, `POST /api/v1/clusters/home/${path}`, { token: fixture.admin, body })
const approveAndRun = async (plan: ReturnType<typeof post>): Promise<void> => {
  expect(await fixture.approve(await plan)).toMatchObject({ status: 201 })
  await fixture.until('done')
  await advanceOneSecond(fixture.coordinator, fixture.site)
}
const create = async (): Promise<void> => {
  await approveAndRun(fixture.forecast())
  const { db, keys } = fixture.coordinator.context
  fixture.site.hosts[0].snapshotToken = serverTokenFingerprint(
    await readSecret(db, 'cluster/home/server-token', keys.kek),
  )
}
/** Takes a database backup, runs `later`, then restores the backup, so that the database lacks those changes. */
const loseChangesByRestore = async (later: () => Promise<void>): Promise<void> => {
  const file = await copyDatabaseManually(fixture)
  await later()
  await restoreDatabaseBackup(fixture, file)
  await connectAllHosts(fixture.coordinator, fixture.site)
}
const isHeld = (): boolean => isDbRestoreUnconfirmed(fixture.coordinator.context.state)

describe('when the restored database predates a certificate rotation', () => {
  it.each(['certificates', 'ca'])(
    "`rotate %s` renews every host's certificates even if the restored database missed a rotation",
    async (what) => {
      await create()
      await loseChangesByRestore(() => approveAndRun(post('rotation', { what: 'certificates' })))
      await approveAndRun(post('rotation', { what }))
      expect(fixture.site.hosts.map(({ facts }) => facts.k3s?.certificates)).toEqual([2, 2])
    },
  )
})

describe('when the restored database predates a snapshot restore', () => {
  const restoreSnapshot = async (): Promise<void> => {
    await approveAndRun(post('restoration', { snapshot: null, without: [] }))
  }
  const createWithSnapshot = async (): Promise<void> => {
    await create()
    const [server] = fixture.site.hosts
    server.facts = { ...server.facts, snapshots: { first: { cluster: 'home', incarnation: 1 } } }
    await advanceOneSecond(fixture.coordinator, fixture.site)
  }
  const incarnationsOf = async (work: () => Promise<void>): Promise<number[]> => {
    const before = fixture.site.hosts.map(({ ledger }) => ledger.length)
    await work()
    const orders = fixture.site.hosts.flatMap(({ ledger }, index) => ledger.slice(before[index]))
    return [...new Set(orders.filter(({ kind }) => kind !== 'snapshot.copy').map((one) => one.incarnation))]
  }

  it('if the database missed a snapshot restore, another is refused until the spec is applied again', async () => {
    await createWithSnapshot()
    await loseChangesByRestore(restoreSnapshot)
    const refused = await post('restoration', { snapshot: null, without: [] })
    expect(refused.text).toContain('finding.restored-later')
    expect(await incarnationsOf(() => approveAndRun(fixture.forecast(CHANGED)))).toEqual([2])
    expect(await incarnationsOf(restoreSnapshot)).toEqual([3])
  })

  it('Drover can stop managing a cluster even if the restored database missed its snapshot restore', async () => {
    await createWithSnapshot()
    await loseChangesByRestore(restoreSnapshot)
    await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
    const release = () =>
      approveAndRun(post('deletion', { confirm: 'home', without: ['node-2'], release: true }))
    expect(await incarnationsOf(release)).toEqual([2])
    expect(fixture.coordinator.context.state.clusters.size).toBe(0)
  })

  it('a cluster that the restored database lacks takes its restore counter from its hosts', async () => {
    await loseChangesByRestore(() => createWithSnapshot().then(restoreSnapshot))
    const plan = await fixture.forecast()
    expect(plan.text).toContain('finding.tokens-kept')
    expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
    expect(fixture.coordinator.context.state.clusters.get('home')?.resolved.incarnation).toBe(2)
  })
})

it("an unreachable server's k3s restart stays open across a database restore until its result arrives", async () => {
  await create()
  const [server] = fixture.site.hosts
  await fixture.approve(await fixture.forecast(CHANGED))
  const restart = () =>
    unstartedOrdersOf(fixture.coordinator, server).find(({ kind }) => kind === 'k3s.start')
  for (let second = 0; second < 30 && restart() === undefined; second += 1) {
    await advanceOneSecond(fixture.coordinator, fixture.site)
    await fixture.coordinator.plan()
  }
  const id = restart()?.id ?? 'none'
  executeNewOrders(fixture.coordinator, server, fixture.site.nodes)
  await disconnectHost(fixture.coordinator, server)
  fixture.coordinator.clock.advance(1_800_000)
  await expireOrders(fixture.coordinator.context)
  await restoreDatabaseBackup(fixture, await copyDatabaseManually(fixture))
  fixture.coordinator.clock.advance(1_800_000)
  await restartCoordinatorWith(fixture)
  expect(openOrders(fixture.coordinator.context.state, 'home')).toMatchObject([{ change: server.id }])
  await connectHost(fixture.coordinator, server, fixture.site.nodes)
  expect(await readOrder(fixture.coordinator.context.db, id)).toMatchObject({ state: { kind: 'done' } })
  expect(fixture.coordinator.context.state.runs.get('home')?.state.kind).toBe('paused')
})

describe('when a restore hold begins while a task is running', () => {
  const hold = () =>
    pauseAfterDatabaseRestore(fixture.coordinator.context, { detectedBy: 'node-1', epochSeen: 0 })

  it('a running task skips the remaining clusters once a database restore is detected', async () => {
    await fixture.startRun()
    const { context } = fixture.coordinator
    const clusters = [...context.state.clusters.values()].map((cluster) => ({ ...cluster, name: 'lab' }))
    applyChanges(context.state, { clusters })
    const perCluster = vi.fn<() => Promise<void>>(hold)
    await runTask(context, { name: 'prune', summary: '', everyMs: 1, heldAfterRestore: true, perCluster })
    expect(perCluster).toHaveBeenCalledOnce()
  })

  it("an automatic plan isn't approved if a database restore is detected while it is being created", async () => {
    await create()
    const { context } = fixture.coordinator
    const cluster = context.state.clusters.get('home')
    const run = context.state.runs.get('home')
    if (cluster === undefined) throw new Error('no cluster')
    const change = planAndAutoApprove(context, cluster, {
      task: 'renew-certificates',
      by: 'policy',
      startedMessage: { code: 'run.superseded', args: {} },
      plan: async () => {
        const plan = await planRotation(context, cluster, { what: 'certificates', by: 'policy' })
        await hold()
        return plan
      },
    })
    await expect(change).rejects.toThrow('drover recovery confirm')
    expect(context.state.runs.get('home')).toBe(run)
  })
})

describe('false alarms of a restored database', () => {
  const greet = ({ keys }: ScriptedHost, facts: Partial<HelloFacts> = {}) =>
    fixture.coordinator.decide.resume({
      ...buildAuthenticatedHello(keys, { facts: { ...keys.facts, ...facts } }),
      claimed: null,
    })

  const readmit = (coordinator: typeof fixture.coordinator, { keys, id }: ScriptedHost) =>
    coordinator.decide.resume({
      ...buildAuthenticatedHello(keys),
      claimed: { nodeId: id, nodePub: '', serial: 2, at: 1 },
    })

  it.each([
    ['enrolled', enrolHost],
    ['taken back', readmit],
  ])(
    "a host that was %s with a non-empty journal isn't mistaken for a database restore",
    async (_, admit) => {
      const plain = makeScriptedHost({ name: 'used', ip: '10.0.0.19' })
      const facts = { ...plain.keys.facts, journalHead: { count: 3, hash: null } }
      const host = { ...plain, keys: { ...plain.keys, facts } }
      await admit(fixture.coordinator, host)
      const { context } = fixture.coordinator
      const resource = `host/${host.id}`
      await commit(context, { fences: [{ resource, value: (await readFence(context.db, resource)) + 5 }] })
      await restartCoordinatorWith(fixture)
      await greet(host, { journalHead: { count: 8, hash: null } })
      expect(isHeld()).toBe(false)
    },
  )

  it("a handshake that wasn't stored because the disk was full doesn't look like a database restore", async () => {
    await restartCoordinatorWith(fixture)
    const { context } = fixture.coordinator
    const [host] = fixture.site.hosts
    const transaction = vi.spyOn(context.db, 'transaction').mockImplementation(() => {
      throw Object.assign(new Error('database or disk is full'), { code: 'SQLITE_FULL' })
    })
    await greet(host, { maxEpochSeen: context.epoch - 1 })
    transaction.mockRestore()
    await greet(host, { maxEpochSeen: context.epoch })
    expect(isHeld()).toBe(false)
  })
})
