import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { type ClusterResponse, ClusterResponseSchema, RunResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stdoutOrThrow } from './command.ts'
import {
  finalJournalRecordOf,
  finishedStepOutcomes,
  SNAPSHOT_EVERY_MINUTE_SPEC,
  SCHEDULE_POLL_OPTIONS,
  snapshotResultsOf,
  snapshotJournalsOf,
} from './drover/scheduled-snapshots.ts'
import { readStepJournals, killAgent, waitForJournalRecord } from './drover/journal-triggers.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

describe.skipIf(skipOrFail())('scheduled snapshots on a systemd host', () => {
  let site: Site
  let one: Host
  let startedAt = 0

  beforeAll(async () => {
    site = await openSite({ name: 'schedule', hosts: { one: 'server' } })
    one = site.lab.host('one')
    startedAt = Date.now()
    await site.must(['apply', '-f', site.spec('home', SNAPSHOT_EVERY_MINUTE_SPEC), '--yes', '--wait'], {
      timeoutMs: 280_000,
    })
  })
  afterAll(() => site.close())

  const names = (): readonly string[] => readdirSync(join(one.root, 'var/lib/drover/snapshots'))
  const schedules = async (): Promise<ClusterResponse['schedules']> =>
    ClusterResponseSchema.parse(JSON.parse(await site.must(['describe', 'cluster', 'home', '-o', 'json'])))
      .schedules

  test('the snapshot schedule is installed with the cluster and shown by `drover describe cluster`', async () => {
    const [run] = await listResources(site, 'runs', RunResponseSchema)
    expect(run?.orders.map(({ kind, state }) => `${kind} ${state}`)).toContain('schedule.set done')
    const [schedule] = await until('the facts', async () =>
      (await schedules()).length > 0 ? schedules() : null,
    )
    expect(schedule).toMatchObject({
      host: 'one',
      name: 'snapshot',
      cron: '* * * * *',
      timeZone: 'UTC',
      keep: 2,
    })
    expect(await site.must(['describe', 'cluster', 'home'])).toMatch(
      /Schedules\n.*\n +one +snapshot +\* \* \* \* \* UTC/,
    )
  })

  test('a server takes three scheduled snapshots, each exactly once, while the coordinator is down', async () => {
    await site.killCoordinator()
    const since = Date.now()
    await until(
      'three firings',
      () => (finishedStepOutcomes(snapshotJournalsOf(one, since)).length >= 3 ? true : null),
      SCHEDULE_POLL_OPTIONS,
    )
    const three = snapshotJournalsOf(one, since).slice(0, 3)
    expect(finishedStepOutcomes(three)).toEqual(['DONE', 'DONE', 'DONE'])
    const results = snapshotResultsOf(three)
    expect(new Set(results.map(({ name }) => name)).size).toBe(3)
    expect(results.map(({ grade }) => grade)).toEqual(['consistent', 'consistent', 'consistent'])
    // Only two snapshots are retained, so the third replaced the first.
    await until('what is too old to go', () => (names().length === 2 ? true : null))
    expect(names()).toContain(results[2]?.name)
  })

  test('a server reports the results of its scheduled snapshots once the coordinator is back', async () => {
    await site.startCoordinator()
    const areAcked = (): boolean =>
      readStepJournals(one, startedAt)
        .filter(({ records }) => records[0]?.type === 'FIRED')
        .slice(0, 3)
        .every(({ records }) => records.some(({ type }) => type === 'ACKED'))
    await until('the ends to be taken', () => (areAcked() ? true : null))
    const [schedule] = await until('the facts', async () =>
      (await schedules())[0]?.lastAt === null ? null : schedules(),
    )
    expect(schedule?.lastAt).toBeGreaterThan(startedAt)
    expect((schedule?.nextAt ?? 0) - (schedule?.lastAt ?? 0)).toBeGreaterThan(0)
  })

  describe('an interrupted scheduled snapshot', () => {
    const waitForJobs = (since: number, count: number): Promise<true> =>
      until(
        `${String(count)} firings`,
        () => (finishedStepOutcomes(snapshotJournalsOf(one, since)).length >= count ? true : null),
        SCHEDULE_POLL_OPTIONS,
      )

    test.each([
      ['agent', 'FIRED', 'run'],
      ['agent', 'DONE', 'run'],
      ['child', 'CHECKED', 'run-step'],
    ] as const)(
      'a scheduled snapshot completes once when the %s process is killed at journal record %s',
      async (_name, type, victim) => {
        const since = Date.now()
        await waitForJournalRecord({ host: one, kind: 'snapshot.take', type, since })
        killAgent(site.lab.name, one, victim)
        await waitForJobs(since, 2)
        const two = snapshotJournalsOf(one, since).slice(0, 2)
        expect(finishedStepOutcomes(two)).toEqual(['DONE', 'DONE'])
        expect(new Set(snapshotResultsOf(two).map(({ name }) => name)).size).toBe(2)
        for (const { records } of two)
          expect(records.filter((record) => record.type === 'FIRED' || record.type === 'DONE')).toHaveLength(
            2,
          )
      },
    )

    test('a power cut during a scheduled snapshot leaves no partial or duplicate one, and the next succeeds', async () => {
      const since = Date.now()
      await waitForJournalRecord({ host: one, kind: 'snapshot.take', type: 'APPLYING', since })
      await one.powerCut()
      await one.boot()
      await waitForJobs(since, 2)
      const [cut, next] = snapshotJournalsOf(one, since)
      expect(cut?.records.filter(({ type }) => type === 'FIRED')).toHaveLength(1)
      expect(next === undefined ? [] : snapshotResultsOf([next])).toMatchObject([{ grade: 'consistent' }])
      for (const name of readdirSync(join(one.root, 'var/lib/drover/snapshots')))
        expect(await one.must(`ls /var/lib/drover/snapshots/${name}`)).toBe('meta.json\nstate.db\n')
    })

    test('a scheduled snapshot waits for a step that is running on the host, and then succeeds', async () => {
      if (!site.k3s.isReal) await one.writeFile('/etc/k3s-double.json', JSON.stringify({ apiMs: 65_000 }))
      const startedAt = Date.now()
      const applied = site.drover(
        [
          'apply',
          '-f',
          site.spec('changed', `${SNAPSHOT_EVERY_MINUTE_SPEC}options: { disable: [traefik] }\n`),
          '--yes',
          '--wait',
        ],
        { timeoutMs: 280_000 },
      )
      await waitForJournalRecord({ host: one, kind: 'k3s.start', type: 'APPLYING', since: startedAt })
      const since = Date.now()
      const isStarting = (): boolean =>
        readStepJournals(one, startedAt).some(
          (journal) => journal.kind === 'k3s.start' && finalJournalRecordOf(journal) === undefined,
        )
      const early: string[] = []
      await until(
        'the start',
        () => {
          const begun = snapshotJournalsOf(one, since).filter(({ records }) => records.length > 1)
          if (!isStarting()) return true
          early.push(...begun.map(({ kind }) => kind))
          return null
        },
        SCHEDULE_POLL_OPTIONS,
      )
      expect(early).toEqual([])
      stdoutOrThrow(['drover apply'], await applied)
      await waitForJobs(since, 1)
      expect(snapshotResultsOf(snapshotJournalsOf(one, since).slice(0, 1))).toMatchObject([
        { grade: 'consistent' },
      ])
    })
  })

  test('deleting the cluster removes the schedule', async () => {
    await site.must(['delete', 'cluster', 'home', '--confirm', 'home', '--wait'], { timeoutMs: 200_000 })
    expect(await one.must('ls /var/lib/drover')).not.toContain('schedules')
  })
})
