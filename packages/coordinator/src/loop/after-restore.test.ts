import { tokenPrint } from '@drover/protocol/node'
import type { HelloFacts } from '@drover/protocol/wire'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { connectSite, SMALL, step } from '@drover/test/kit/coordinator/drive.ts'
import { copyDatabase, restartWith, restoreBackup } from '@drover/test/kit/coordinator/restore-backup.ts'
import {
  carryOutNew,
  connectHost,
  cutHost,
  enrolHost,
  makeScriptedHost,
  newOrders,
  type ScriptedHost,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { greetingOf } from '@drover/test/kit/wire/greeting.ts'
import { describe, expect, it, vi } from 'vitest'
import { commit } from '../commit.ts'
import { readOrder } from '../store/orders.ts'
import { readSecret } from '../store/secrets.ts'
import { readFence } from '../store/settings.ts'
import { runTask } from '../tasks/runner.ts'
import { patchWorld } from '../world/patch-world.ts'
import { isHeldAfterRestore } from '../world/recovery.ts'
import { openOrders } from '../world/world.ts'
import { doAlone } from './do-alone.ts'
import { endOrders } from './end-orders.ts'
import { beginHold } from './restore-hold.ts'
import { askRotation } from './rotate.ts'

const CHANGED = `${SMALL}options: { disable: [traefik] }\n`
const world = useSite()
const post = (path: string, body: object) =>
  call(world.coordinator, `POST /api/v1/clusters/home/${path}`, { token: world.admin, body })
const carryOut = async (plan: ReturnType<typeof post>): Promise<void> => {
  expect(await world.approve(await plan)).toMatchObject({ status: 201 })
  await world.until('done')
  await step(world.coordinator, world.site)
}
const create = async (): Promise<void> => {
  await carryOut(world.forecast())
  const { db, keys } = world.coordinator.context
  world.site.hosts[0].snapshotToken = tokenPrint(await readSecret(db, 'cluster/home/server-token', keys.kek))
}
/**
 * Takes a database backup, runs `later`, then restores the backup, so that the database lacks those changes.
 */
const forget = async (later: () => Promise<void>): Promise<void> => {
  const file = await copyDatabase(world)
  await later()
  await restoreBackup(world, file)
  await connectSite(world.coordinator, world.site)
}
const isHeld = (): boolean => isHeldAfterRestore(world.coordinator.context.world)

describe('when the restored database predates a certificate rotation', () => {
  it.each(['certificates', 'ca'])(
    '`rotate %s` still gives every host new certificates',
    async (what) => {
      await create()
      await forget(() => carryOut(post('rotation', { what: 'certificates' })))
      await carryOut(post('rotation', { what }))
      expect(world.site.hosts.map(({ facts }) => facts.k3s?.certificates)).toEqual([2, 2])
    },
  )
})

describe('when the restored database predates a snapshot restore', () => {
  const restoreSnapshot = async (): Promise<void> => {
    await carryOut(post('restoration', { snapshot: null, without: [] }))
  }
  const createWithSnapshot = async (): Promise<void> => {
    await create()
    const [server] = world.site.hosts
    server.facts = { ...server.facts, snapshots: { first: { cluster: 'home', incarnation: 1 } } }
    await step(world.coordinator, world.site)
  }
  const incarnationsOf = async (work: () => Promise<void>): Promise<number[]> => {
    const before = world.site.hosts.map(({ ledger }) => ledger.length)
    await work()
    const orders = world.site.hosts.flatMap(({ ledger }, index) => ledger.slice(before[index]))
    return [...new Set(orders.filter(({ kind }) => kind !== 'snapshot.copy').map((one) => one.incarnation))]
  }

  it('refuses another snapshot restore, which would look already done, until the spec is applied again', async () => {
    await createWithSnapshot()
    await forget(restoreSnapshot)
    const refused = await post('restoration', { snapshot: null, without: [] })
    expect(refused.text).toContain('finding.restored-later')
    expect(await incarnationsOf(() => carryOut(world.forecast(CHANGED)))).toEqual([2])
    expect(await incarnationsOf(restoreSnapshot)).toEqual([3])
  })

  it('the cluster can still be released', async () => {
    await createWithSnapshot()
    await forget(restoreSnapshot)
    await cutHost(world.coordinator, world.site.hosts[1])
    const release = () => carryOut(post('deletion', { confirm: 'home', without: ['node-2'], release: true }))
    expect(await incarnationsOf(release)).toEqual([2])
    expect(world.coordinator.context.world.clusters.size).toBe(0)
  })

  it('takes the incarnation from the hosts when the database lacks the cluster too', async () => {
    await forget(() => createWithSnapshot().then(restoreSnapshot))
    const plan = await world.forecast()
    expect(plan.text).toContain('finding.tokens-kept')
    expect(await world.approve(plan)).toMatchObject({ status: 201 })
    expect(world.coordinator.context.world.clusters.get('home')?.settled.incarnation).toBe(2)
  })
})

it("keeps counting an unreachable server's abandoned restart across a database restore, and records its late result", async () => {
  await create()
  const [server] = world.site.hosts
  await world.approve(await world.forecast(CHANGED))
  const restart = () => newOrders(world.coordinator, server).find(({ kind }) => kind === 'k3s.start')
  for (let second = 0; second < 30 && restart() === undefined; second += 1) {
    await step(world.coordinator, world.site)
    await world.coordinator.plan()
  }
  const id = restart()?.id ?? 'none'
  carryOutNew(world.coordinator, server, world.site.nodes)
  await cutHost(world.coordinator, server)
  world.coordinator.clock.advance(1_800_000)
  await endOrders(world.coordinator.context)
  await restoreBackup(world, await copyDatabase(world))
  world.coordinator.clock.advance(1_800_000)
  await restartWith(world)
  expect(openOrders(world.coordinator.context.world, 'home')).toMatchObject([{ change: server.id }])
  await connectHost(world.coordinator, server, world.site.nodes)
  expect(await readOrder(world.coordinator.context.db, id)).toMatchObject({ state: { kind: 'done' } })
  expect(world.coordinator.context.world.runs.get('home')?.state.kind).toBe('paused')
})

describe('when a restore hold begins while a task is running', () => {
  const hold = () => beginHold(world.coordinator.context, { detectedBy: 'node-1', epochSeen: 0 })

  it('the task skips the remaining clusters', async () => {
    await world.begin()
    const { context } = world.coordinator
    const clusters = [...context.world.clusters.values()].map((cluster) => ({ ...cluster, name: 'lab' }))
    patchWorld(context.world, { clusters })
    const perCluster = vi.fn<() => Promise<void>>(hold)
    await runTask(context, { name: 'prune', summary: '', everyMs: 1, heldAfterRestore: true, perCluster })
    expect(perCluster).toHaveBeenCalledOnce()
  })

  it("a policy's plan isn't approved", async () => {
    await create()
    const { context } = world.coordinator
    const [cluster, run] = [context.world.clusters.get('home'), context.world.runs.get('home')]
    if (cluster === undefined) throw new Error('no cluster')
    const change = doAlone(context, cluster, {
      task: 'renew-certificates',
      by: 'policy',
      begun: { code: 'run.superseded', args: {} },
      plan: async () => {
        const made = await askRotation(context, cluster, { what: 'certificates', by: 'policy' })
        await hold()
        return made
      },
    })
    await expect(change).rejects.toThrow('drover recovery confirm')
    expect(context.world.runs.get('home')).toBe(run)
  })
})

describe('false alarms of a restored database', () => {
  const greet = ({ keys }: ScriptedHost, facts: Partial<HelloFacts> = {}) =>
    world.coordinator.decide.resume({
      ...greetingOf(keys, { facts: { ...keys.facts, ...facts } }),
      claimed: null,
    })

  const takeBack = (coordinator: typeof world.coordinator, { keys, id }: ScriptedHost) =>
    coordinator.decide.resume({ ...greetingOf(keys), claimed: { nodeId: id, nodePub: '', serial: 2, at: 1 } })

  it.each([
    ['enrolled', enrolHost],
    ['taken back', takeBack],
  ])('starts no restore hold after a restart when a host was %s with earlier orders in its journal', async (_, admit) => {
    const plain = makeScriptedHost({ name: 'used', ip: '10.0.0.19' })
    const facts = { ...plain.keys.facts, journalHead: { count: 3, hash: null } }
    const host = { ...plain, keys: { ...plain.keys, facts } }
    await admit(world.coordinator, host)
    const [{ context }, resource] = [world.coordinator, `host/${host.id}`]
    await commit(context, { fences: [{ resource, value: (await readFence(context.db, resource)) + 5 }] })
    await restartWith(world)
    await greet(host, { journalHead: { count: 8, hash: null } })
    expect(isHeld()).toBe(false)
  })

  it('starts no restore hold when a host reconnects after a full disk kept its first handshake from being stored', async () => {
    await restartWith(world)
    const [{ context }, [host]] = [world.coordinator, world.site.hosts]
    const transaction = vi.spyOn(context.db, 'transaction').mockImplementation(() => {
      throw Object.assign(new Error('database or disk is full'), { code: 'SQLITE_FULL' })
    })
    await greet(host, { maxEpochSeen: context.epoch - 1 })
    transaction.mockRestore()
    await greet(host, { maxEpochSeen: context.epoch })
    expect(isHeld()).toBe(false)
  })
})
