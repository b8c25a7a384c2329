import { join } from 'node:path'
import type { CoordinatorRecovery } from '@drover/protocol'
import type { HelloFacts } from '@drover/protocol/wire'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import {
  connectAllHosts,
  runStateOf,
  SMALL_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  replaceDatabaseManually,
  copyDatabaseManually,
  restartCoordinatorWith,
  restoreDatabaseBackup,
} from '@drover/test/kit/coordinator/restore-backup.ts'
import { connectHost, disconnectHost, reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { buildAuthenticatedHello } from '@drover/test/kit/wire/greeting.ts'
import { describe, expect, it, vi } from 'vitest'
import { commit } from './commit.ts'
import { openSqlite } from '../store/sqlite/open.ts'
import { runTask } from './task-runner.ts'

const fixture = useSite()
const api = (line: Parameters<typeof callApi>[1], body?: object, token = fixture.admin) =>
  callApi(fixture.coordinator, line, { token, ...(body && { body }) })
const report = async (): Promise<CoordinatorRecovery> =>
  (await api('GET /api/v1/recovery')).json as CoordinatorRecovery
const confirm = (digest: string, token?: string) =>
  api('POST /api/v1/recovery/confirmation', { digest }, token)
const create = () => fixture.startRun().then(() => fixture.until('done'))
const advanceSeconds = async (seconds: number): Promise<void> => {
  for (let second = 0; second < seconds; second += 1)
    await advanceOneSecond(fixture.coordinator, fixture.site)
}

/** Approves a cluster deletion whose steps reach no host, takes a database backup, then cancels the run. */
const cancelledDeletion = async () => {
  await create()
  const run = await fixture.approve(
    await api('POST /api/v1/clusters/home/deletion', { confirm: 'home', without: [] }),
  )
  await fixture.coordinator.plan()
  expect(
    [...fixture.coordinator.context.state.orders.values()].filter(({ endedAt }) => endedAt === null),
  ).not.toEqual([])
  const id = String(run.json['id'])
  const file = await copyDatabaseManually(fixture)
  await api(`POST /api/v1/runs/${id}/cancel`)
  return { id, file, before: fixture.ledger() }
}

describe('a run that was open in the restored database backup', () => {
  it('a run that was open in a restored database is paused, and sends no steps until it is resumed', async () => {
    const { id, file, before } = await cancelledDeletion()
    expect(await restoreDatabaseBackup(fixture, file)).toContain(
      `${id} on home, approved by admin-person: will be paused`,
    )
    await connectAllHosts(fixture.coordinator, fixture.site)
    await advanceSeconds(3)
    expect((await confirm((await report()).digest)).json).toMatchObject({ held: false, pausedRuns: [{ id }] })
    await advanceSeconds(3)
    expect([runStateOf(fixture.coordinator), fixture.ledger()]).toEqual(['paused', before])
    await api(`POST /api/v1/runs/${id}/resume`)
    await fixture.until('done')
    expect(fixture.coordinator.context.state.clusters.size).toBe(0)
  })

  it('an open run is paused when a Drover backup file is copied over the database by hand', async () => {
    const { file } = await cancelledDeletion()
    const source = await openSqlite(file, { now: 0 })
    const marked = join(fixture.coordinator.root, 'hourly.db')
    await source.backup(marked)
    await source.close()
    await replaceDatabaseManually(fixture, marked)
    expect([runStateOf(fixture.coordinator), (await report()).held]).toEqual(['paused', true])
  })
})

describe('an older data directory that was copied back by hand', () => {
  const greet = async (facts: Partial<HelloFacts>, index = 0): Promise<void> => {
    const { keys } = fixture.site.hosts[index] ?? fixture.site.hosts[0]
    await fixture.coordinator.decide.resume({
      ...buildAuthenticatedHello(keys, { facts: { ...keys.facts, ...facts } }),
      claimed: null,
    })
  }
  const journal = (count: number) => ({ journalHead: { count, hash: null } })

  it.each([
    ['a later epoch', { maxEpochSeen: 5 }, true],
    ['the epoch of this start', { maxEpochSeen: 2 }, true],
    ['more orders than were signed', { maxEpochSeen: 1, ...journal(99) }, false],
  ])('a manually restored database is detected when a host has seen %s', async (_, facts, needsPromotion) => {
    const { file, before } = await cancelledDeletion()
    await replaceDatabaseManually(fixture, file)
    await greet(facts)
    await connectAllHosts(fixture.coordinator, fixture.site)
    await advanceSeconds(3)
    expect(await report()).toMatchObject({ held: true, detectedBy: 'node-1', needsPromotion })
    expect([runStateOf(fixture.coordinator), fixture.ledger()]).toEqual(['paused', before])
  })

  it("a restart, a reconnect or an implausible journal count isn't mistaken for a database restore", async () => {
    await create()
    await restartCoordinatorWith(fixture)
    await greet({ maxEpochSeen: 1, ...journal(fixture.site.hosts[0].ledger.length) })
    await greet({ maxEpochSeen: 2, ...journal(fixture.site.hosts[0].ledger.length) })
    await greet({ maxEpochSeen: 1, ...journal(1_790_000_000) }, 1)
    expect(await report()).toMatchObject({ held: false, since: null })
  })

  it('a host that returns after a confirmed restore raises no alarm, but a second restore is detected', async () => {
    await create()
    await restoreDatabaseBackup(fixture, await copyDatabaseManually(fixture))
    await confirm((await report()).digest)
    await greet(journal(99))
    expect(await report()).toMatchObject({ held: false })
    await replaceDatabaseManually(fixture, await copyDatabaseManually(fixture))
    await greet(journal(100))
    expect(await report()).toMatchObject({ held: true, detectedBy: 'node-1' })
  })
})

describe('the hold after a database restore', () => {
  it('after a database restore, tasks such as pruning stay off across restarts until an admin confirms', async () => {
    await create()
    await restoreDatabaseBackup(fixture, await copyDatabaseManually(fixture))
    await restartCoordinatorWith(fixture)
    await connectAllHosts(fixture.coordinator, fixture.site)
    const run = vi.fn<() => Promise<void>>(async () => undefined)
    const state = async () => {
      await runTask(fixture.coordinator.context, {
        name: 'prune',
        summary: '',
        everyMs: 1,
        heldAfterRestore: true,
        run,
      })
      await advanceSeconds(1)
      const texts = [await api('GET /api/v1/findings'), await api('GET /api/v1/live')].map(({ text }) => text)
      return [run.mock.calls.length, ...texts.map((text) => text.includes('finding.restore-unconfirmed'))]
    }
    const { digest } = await report()
    expect((await confirm(digest, await fixture.coordinator.token('operator'))).status).toBe(403)
    expect(await state()).toEqual([0, true, true])
    expect((await confirm(digest)).json).toMatchObject({ held: false, confirmed: { by: 'admin-person' } })
    expect(await state()).toEqual([1, false, false])
    await restartCoordinatorWith(fixture)
    expect((await report()).held).toBe(false)
  })

  it("the recovery report lists how hosts differ from the database, and can't be confirmed once stale", async () => {
    await create()
    const { context } = fixture.coordinator
    await commit(context, { hosts: [...context.state.hosts.values()] })
    const file = await copyDatabaseManually(fixture)
    await fixture.approve(await fixture.forecast(`${SMALL_SPEC}options: { disable: [traefik] }\n`))
    await fixture.until('done')
    await restoreDatabaseBackup(fixture, file)
    const early = await report()
    expect(early).toMatchObject({ differences: [], unreported: ['node-1', 'node-2'] })
    await connectAllHosts(fixture.coordinator, fixture.site)
    expect(await report()).toMatchObject({
      differences: [{ host: 'node-1', what: 'k3s settings' }],
      unreported: [],
    })
    expect([(await confirm(early.digest)).status, (await report()).held]).toEqual([409, true])
  })

  it('a host that a restored database lists as lost is wiped only after an admin confirms the restore', async () => {
    await create()
    const { context } = fixture.coordinator
    const [server, worker] = fixture.site.hosts
    await disconnectHost(fixture.coordinator, worker)
    delete fixture.site.nodes['node-2']
    const clusters = [...context.state.clusters.values()].map((cluster) => ({
      ...cluster,
      resolved: {
        ...cluster.resolved,
        roles: { [server.id]: 'server' as const },
        lost: { [worker.id]: { role: 'agent' as const, at: 0 } },
      },
    }))
    await commit(context, { clusters })
    const before = fixture.ledger()
    await restoreDatabaseBackup(fixture, await copyDatabaseManually(fixture))
    await connectHost(fixture.coordinator, worker, fixture.site.nodes)
    await connectHost(fixture.coordinator, server, fixture.site.nodes)
    await reportFacts(fixture.coordinator, server, fixture.site.nodes)
    await advanceSeconds(5)
    expect(fixture.ledger()).toEqual(before)
    await confirm((await report()).digest)
    await advanceSeconds(5)
    expect(fixture.ledger()).toContain('node-2 k3s.uninstall')
  })
})
