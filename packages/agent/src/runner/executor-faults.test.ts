import { existsSync, lutimesSync, readdirSync, mkdirSync, rmSync } from 'node:fs'
import { DroverError, type OrderReport } from '@drover/protocol'
import {
  removeFakeHostDir,
  STEP_TEST_HOST_ID,
  fakeHostAt,
  createFakeHostDir,
  orderForCase,
  STEP_TEST_SECRETS,
} from '@drover/test/contracts/step/step-case.ts'
import { newOrderKeys, sealAndSign } from '@drover/test/kit/orders/sign-order.ts'
import { withHostOverrides } from '@drover/test/kit/fake-host/override-host.ts'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { HostWriter } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { openStaging } from '../host/staging-folders.ts'
import { createExecutor, type Executor } from './executor.ts'
import { readJournalHead } from './journal-head.ts'
import { journalFileName, openJournal, readJournal } from './journal.ts'
import type { Launcher } from './launcher.ts'
import { runJournaledOrder } from './run-journaled.ts'

const keys = newOrderKeys()
const install = orderForCase('binary.install')
const config = orderForCase('k3s.config')
type Fixture = { root: string; reports: OrderReport[]; troubles: string[]; open: Executor[] }
describe('executor fault handling', () => {
  let fixture: Fixture

  beforeEach(() => {
    fixture = { root: createFakeHostDir(), reports: [], troubles: [], open: [] }
  })
  afterEach(() => {
    vi.restoreAllMocks()
    for (const executor of fixture.open) executor.stop()
    removeFakeHostDir(fixture.root)
  })

  const inProcess: Launcher['start'] = async (id) => {
    await runJournaledOrder(id, {
      dir: `${fixture.root}.journal`,
      host: () => fakeHostAt(fixture.root),
      coordinatorKey: async () => keys.verify,
      sealKey: async () => keys.seal.secret,
    })
  }
  const launcher: Launcher = { start: inProcess, isRunning: async () => false }
  const executorOf = (
    change: { launcher?: Launcher; host?: HostWriter; hook?: () => void } = {},
  ): Executor => {
    const executor = createExecutor({
      dir: `${fixture.root}.journal`,
      host: fakeHostAt(fixture.root),
      hostId: STEP_TEST_HOST_ID,
      coordinatorKey: () => keys.verify,
      serverNow: () => 1000,
      launcher,
      onReport: (report) => fixture.reports.push(report),
      onWarning: (text) => fixture.troubles.push(text),
      pollIntervalMs: 1,
      ...change,
    })
    fixture.open.push(executor)
    return executor
  }
  const ended = (state: OrderReport['state']): Promise<void> =>
    vi.waitFor(() => expect(fixture.reports.at(-1)).toMatchObject({ state }), { timeout: 20_000 })
  const recordsOf = ({ id }: { id: typeof install.id }) =>
    readJournal(`${fixture.root}.journal/${journalFileName({ order: id, attempt: 1 })}`)

  it('a step delivered over two connections at once is written to the journal only once', async () => {
    const executor = executorOf()
    const signed = await sealAndSign(keys, install, STEP_TEST_SECRETS)
    await Promise.all([executor.submit(signed), executor.submit(signed)])
    await ended('done')
    expect(recordsOf(install).filter(({ type }) => type === 'RECEIVED')).toHaveLength(1)
    expect(await readJournalHead(fakeHostAt(fixture.root))).toMatchObject({ count: 1 })
  })

  it("an order that is sent again because it didn't reach the journal is counted once", async () => {
    const signed = await sealAndSign(keys, install, STEP_TEST_SECRETS)
    const hook = (): never => {
      throw new Error('killed')
    }
    await Promise.allSettled([executorOf({ hook }).submit(signed)])
    await executorOf().submit(signed)
    await ended('done')
    expect(await readJournalHead(fakeHostAt(fixture.root))).toMatchObject({ count: 1 })
  })

  it('the executor refuses a step with a disk space error, without throwing, when the disk is full', async () => {
    const full = Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
    const executor = executorOf({
      host: withHostOverrides(fakeHostAt(fixture.root), { files: { write: () => Promise.reject(full) } }),
    })
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    expect(fixture.reports).toMatchObject([{ order: install.id, state: 'refused', code: 'step.space' }])
    executor.acknowledge({ order: install.id, attempt: 1 })
    expect(executor.open()).toBe(0)
  })

  it("a refused step is journaled as one record, so that a crash can't leave it looking accepted", async () => {
    const executor = executorOf()
    await executor.submit(await sealAndSign(keys, { ...install, notAfter: 5 }, STEP_TEST_SECRETS))
    expect(recordsOf(install)).toMatchObject([{ type: 'REFUSED', code: 'order.expired' }])
    expect(executor.pending()).toMatchObject([{ state: 'refused' }])
  })

  it('the executor runs a resent step that was written to the journal but never queued', async () => {
    const executor = executorOf()
    const signed = await sealAndSign(keys, install, STEP_TEST_SECRETS)
    const journal = openJournal(`${fixture.root}.journal`, { order: install.id, attempt: 1 })
    journal.append({ type: 'RECEIVED', ...signed, at: 1 })
    journal.close()
    await executor.submit(signed)
    await ended('done')
    expect(recordsOf(install).map(({ type }) => type)).toContain('DONE')
  })

  it('retries when systemd fails to start a step, and reports the error', async () => {
    let refusals = 0
    const start: Launcher['start'] = (id, limit) => {
      if ((refusals += 1) > 7) return inProcess(id, limit)
      return Promise.reject(
        new DroverError('step.tool', 'systemd-run failed', { evidence: 'Failed to connect to bus' }),
      )
    }
    const executor = executorOf({ launcher: { ...launcher, start } })
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await ended('done')
    expect(fixture.reports[1]).toMatchObject({
      state: 'progress',
      detail: 'trying again: systemd-run failed: Failed to connect to bus',
    })
  })

  it('eventually fails an order that cannot be started, with the reason', async () => {
    const never: Launcher = { ...launcher, start: () => Promise.reject(new Error('no bus')) }
    await executorOf({ launcher: never }).submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await ended('failed')
    expect(fixture.reports.at(-1)).toMatchObject({
      code: 'step.indeterminate',
      message: "the step couldn't be started: no bus",
      undone: 'nothing-to-undo',
    })
  })

  it("steps keep their arrival order when the host's clock is set back between them", async () => {
    const executor = executorOf({ launcher: { ...launcher, start: () => new Promise(() => undefined) } })
    vi.spyOn(Date, 'now').mockReturnValueOnce(2_000_000_000_000).mockReturnValue(1000)
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await executor.submit(await sealAndSign(keys, config, STEP_TEST_SECRETS))
    expect([install, config].map((order) => recordsOf(order)[0])).toMatchObject([
      { at: 2_000_000_000_000 },
      { at: 2_000_000_000_001 },
    ])
  })

  it('the executor still runs steps after its journal directory is deleted', async () => {
    const executor = executorOf()
    rmSync(`${fixture.root}.journal`, { recursive: true })
    expect([executor.open(), executor.pending()]).toEqual([0, []])
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await ended('done')
    expect(recordsOf(install).length).toBeGreaterThan(1)
  })

  it('at startup, the executor deletes leftover rollback copies of finished steps only', async () => {
    const executor = executorOf()
    await executor.submit(await sealAndSign(keys, install, STEP_TEST_SECRETS))
    await ended('done')
    const [finished, open] = [install, config].map(({ id }) => `${fixture.root}/var/lib/drover/undo/${id}-1`)
    for (const folder of [finished ?? '', open ?? '']) mkdirSync(folder)
    executorOf().start()
    await vi.waitFor(() => expect(existsSync(finished ?? '')).toBe(false))
    expect(existsSync(open ?? '')).toBe(true)
  })

  it('the executor deletes the staging folder of a restore that nobody has continued', async () => {
    const links = `${fixture.root}/var/lib/drover/restores`
    await openStaging(fakeHostAt(fixture.root), absolutePath('/srv/.restore-1'))
    for (const name of readdirSync(links)) lutimesSync(`${links}/${name}`, 0, 0)
    executorOf().start()
    await vi.waitFor(() => expect(readdirSync(links)).toEqual([]))
    expect(readdirSync(`${fixture.root}/srv`)).toEqual([])
  })
})
