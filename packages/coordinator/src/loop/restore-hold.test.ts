import { join } from 'node:path'
import type { Recovery } from '@drover/protocol'
import type { HelloFacts } from '@drover/protocol/wire'
import { call } from '@drover/test/kit/coordinator/call.ts'
import { connectSite, runState, SMALL, step } from '@drover/test/kit/coordinator/drive.ts'
import {
  copyBackByHand,
  copyDatabase,
  restartWith,
  restoreBackup,
} from '@drover/test/kit/coordinator/restore-backup.ts'
import { connectHost, cutHost, tellFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { greetingOf } from '@drover/test/kit/wire/greeting.ts'
import { describe, expect, it, vi } from 'vitest'
import { commit } from '../commit.ts'
import { openSqlite } from '../store/sqlite/open.ts'
import { runTask } from '../tasks/runner.ts'

const world = useSite()
const api = (line: Parameters<typeof call>[1], body?: object, token = world.admin) =>
  call(world.coordinator, line, { token, ...(body && { body }) })
const report = async (): Promise<Recovery> => (await api('GET /api/v1/recovery')).json as Recovery
const confirm = (digest: string, token?: string) =>
  api('POST /api/v1/recovery/confirmation', { digest }, token)
const create = () => world.begin().then(() => world.until('done'))
const pass = async (seconds: number): Promise<void> => {
  for (let second = 0; second < seconds; second += 1) await step(world.coordinator, world.site)
}

/** Approves a deletion whose orders reach no host, takes a database backup, then cancels the run. */
const cancelledDeletion = async () => {
  await create()
  const run = await world.approve(
    await api('POST /api/v1/clusters/home/deletion', { confirm: 'home', without: [] }),
  )
  await world.coordinator.plan()
  expect(
    [...world.coordinator.context.world.orders.values()].filter(({ endedAt }) => endedAt === null),
  ).not.toEqual([])
  const [id, file] = [String(run.json['id']), await copyDatabase(world)]
  await api(`POST /api/v1/runs/${id}/cancel`)
  return { id, file, before: world.ledger() }
}

describe('a run that was open in the restored database backup', () => {
  it('is listed by restore, comes back paused without its orders, and continues only when resumed', async () => {
    const { id, file, before } = await cancelledDeletion()
    expect(await restoreBackup(world, file)).toContain(
      `${id} on home, approved by admin-person: comes back paused`,
    )
    await connectSite(world.coordinator, world.site)
    await pass(3)
    expect((await confirm((await report()).digest)).json).toMatchObject({ held: false, pausedRuns: [{ id }] })
    await pass(3)
    expect([runState(world.coordinator), world.ledger()]).toEqual(['paused', before])
    await api(`POST /api/v1/runs/${id}/resume`)
    await world.until('done')
    expect(world.coordinator.context.world.clusters.size).toBe(0)
  })

  it("is paused too when one of Drover's backup files is copied over the database by hand", async () => {
    const { file } = await cancelledDeletion()
    const [source, marked] = [await openSqlite(file, { now: 0 }), join(world.coordinator.root, 'hourly.db')]
    await source.backup(marked)
    await source.close()
    await copyBackByHand(world, marked)
    expect([runState(world.coordinator), (await report()).held]).toEqual(['paused', true])
  })
})

describe('an older data directory that was copied back by hand', () => {
  const greet = async (facts: Partial<HelloFacts>, index = 0): Promise<void> => {
    const { keys } = world.site.hosts[index] ?? world.site.hosts[0]
    await world.coordinator.decide.resume({
      ...greetingOf(keys, { facts: { ...keys.facts, ...facts } }),
      claimed: null,
    })
  }
  const journal = (count: number) => ({ journalHead: { count, hash: null } })

  it.each([
    ['a later epoch', { maxEpochSeen: 5 }, true],
    ['the epoch of this start', { maxEpochSeen: 2 }, true],
    ['more orders than were signed', { maxEpochSeen: 1, ...journal(99) }, false],
  ])('is detected when a host has seen %s', async (_, facts, needsPromotion) => {
    const { file, before } = await cancelledDeletion()
    await copyBackByHand(world, file)
    await greet(facts)
    await connectSite(world.coordinator, world.site)
    await pass(3)
    expect(await report()).toMatchObject({ held: true, detectedBy: 'node-1', needsPromotion })
    expect([runState(world.coordinator), world.ledger()]).toEqual(['paused', before])
  })

  it("isn't suspected after a plain restart, a reconnect or a recounted host journal", async () => {
    await create()
    await restartWith(world)
    await greet({ maxEpochSeen: 1, ...journal(world.site.hosts[0].ledger.length) })
    await greet({ maxEpochSeen: 2, ...journal(world.site.hosts[0].ledger.length) })
    await greet({ maxEpochSeen: 1, ...journal(1_790_000_000) }, 1)
    expect(await report()).toMatchObject({ held: false, since: null })
  })

  it("isn't suspected when a host returns after a confirmed restore, but is detected the next time", async () => {
    await create()
    await restoreBackup(world, await copyDatabase(world))
    await confirm((await report()).digest)
    await greet(journal(99))
    expect(await report()).toMatchObject({ held: false })
    await copyBackByHand(world, await copyDatabase(world))
    await greet(journal(100))
    expect(await report()).toMatchObject({ held: true, detectedBy: 'node-1' })
  })
})

describe('the hold after a database restore', () => {
  it('stops flagged tasks and shows a finding, across restarts, until an admin confirms', async () => {
    await create()
    await restoreBackup(world, await copyDatabase(world))
    await restartWith(world)
    await connectSite(world.coordinator, world.site)
    const run = vi.fn<() => Promise<void>>(async () => undefined)
    const state = async () => {
      await runTask(world.coordinator.context, {
        name: 'prune',
        summary: '',
        everyMs: 1,
        heldAfterRestore: true,
        run,
      })
      await pass(1)
      const texts = [await api('GET /api/v1/findings'), await api('GET /api/v1/live')].map(({ text }) => text)
      return [run.mock.calls.length, ...texts.map((text) => text.includes('finding.restore-unconfirmed'))]
    }
    const { digest } = await report()
    expect((await confirm(digest, await world.coordinator.token('operator'))).status).toBe(403)
    expect(await state()).toEqual([0, true, true])
    expect((await confirm(digest)).json).toMatchObject({ held: false, confirmed: { by: 'admin-person' } })
    expect(await state()).toEqual([1, false, false])
    await restartWith(world)
    expect((await report()).held).toBe(false)
  })

  it('lists how the hosts differ from the database, and refuses to confirm an outdated report', async () => {
    await create()
    const { context } = world.coordinator
    await commit(context, { hosts: [...context.world.hosts.values()] })
    const file = await copyDatabase(world)
    await world.approve(await world.forecast(`${SMALL}options: { disable: [traefik] }\n`))
    await world.until('done')
    await restoreBackup(world, file)
    const early = await report()
    expect(early).toMatchObject({ differences: [], unreported: ['node-1', 'node-2'] })
    await connectSite(world.coordinator, world.site)
    expect(await report()).toMatchObject({
      differences: [{ host: 'node-1', what: 'k3s settings' }],
      unreported: [],
    })
    expect([(await confirm(early.digest)).status, (await report()).held]).toEqual([409, true])
  })

  it('wipes a host that the backup lists as lost only after the confirmation', async () => {
    await create()
    const [{ context }, [server, worker]] = [world.coordinator, world.site.hosts]
    await cutHost(world.coordinator, worker)
    delete world.site.nodes['node-2']
    const clusters = [...context.world.clusters.values()].map((cluster) => ({
      ...cluster,
      settled: {
        ...cluster.settled,
        roles: { [server.id]: 'server' as const },
        lost: { [worker.id]: { role: 'agent' as const, at: 0 } },
      },
    }))
    await commit(context, { clusters })
    const before = world.ledger()
    await restoreBackup(world, await copyDatabase(world))
    await connectHost(world.coordinator, worker, world.site.nodes)
    await connectHost(world.coordinator, server, world.site.nodes)
    await tellFacts(world.coordinator, server, world.site.nodes)
    await pass(5)
    expect(world.ledger()).toEqual(before)
    await confirm((await report()).digest)
    await pass(5)
    expect(world.ledger()).toContain('node-2 k3s.uninstall')
  })
})
