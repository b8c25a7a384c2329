import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { type Cluster, ClusterSchema, RunSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { outputOf } from './command.ts'
import { endOf, endsOf, EVERY_MINUTE, MINUTES, resultsOf, takesOf } from './drover/firings.ts'
import { journalsOf, killAgent, moment } from './drover/moments.ts'
import { list, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

describe.skipIf(skipOrFail())('scheduled snapshots on a systemd host', () => {
  let site: Site
  let one: Host
  let began = 0

  beforeAll(async () => {
    site = await openSite({ name: 'schedule', hosts: { one: 'server' } })
    one = site.lab.host('one')
    began = Date.now()
    await site.must(['apply', '-f', site.spec('home', EVERY_MINUTE), '--yes', '--wait'], {
      timeoutMs: 280_000,
    })
  })
  afterAll(() => site.close())

  const names = (): readonly string[] => readdirSync(join(one.root, 'var/lib/drover/snapshots'))
  const shown = async (): Promise<Cluster['schedules']> =>
    ClusterSchema.parse(JSON.parse(await site.must(['describe', 'cluster', 'home', '-o', 'json']))).schedules

  test('the schedule is installed with the cluster and shown by describe', async () => {
    const [run] = await list(site, 'runs', RunSchema)
    expect(run?.orders.map(({ kind, state }) => `${kind} ${state}`)).toContain('schedule.set done')
    const [schedule] = await until('the facts', async () => ((await shown()).length > 0 ? shown() : null))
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

  test('takes three snapshots, each exactly once, while the coordinator is down', async () => {
    await site.killCoordinator()
    const since = Date.now()
    await until('three firings', () => (endsOf(takesOf(one, since)).length >= 3 ? true : null), MINUTES)
    const three = takesOf(one, since).slice(0, 3)
    expect(endsOf(three)).toEqual(['DONE', 'DONE', 'DONE'])
    const made = resultsOf(three)
    expect(new Set(made.map(({ name }) => name)).size).toBe(3)
    expect(made.map(({ grade }) => grade)).toEqual(['consistent', 'consistent', 'consistent'])
    // Only two snapshots are retained, so the third replaced the first.
    await until('what is too old to go', () => (names().length === 2 ? true : null))
    expect(names()).toContain(made[2]?.name)
  })

  test('reports the results once the coordinator is back', async () => {
    await site.startCoordinator()
    const known = (): boolean =>
      journalsOf(one, began)
        .filter(({ records }) => records[0]?.type === 'FIRED')
        .slice(0, 3)
        .every(({ records }) => records.some(({ type }) => type === 'ACKED'))
    await until('the ends to be taken', () => (known() ? true : null))
    const [schedule] = await until('the facts', async () =>
      (await shown())[0]?.lastAt === null ? null : shown(),
    )
    expect(schedule?.lastAt).toBeGreaterThan(began)
    expect((schedule?.nextAt ?? 0) - (schedule?.lastAt ?? 0)).toBeGreaterThan(0)
  })

  describe('an interrupted scheduled snapshot', () => {
    const ended = (since: number, count: number): Promise<true> =>
      until(
        `${String(count)} firings`,
        () => (endsOf(takesOf(one, since)).length >= count ? true : null),
        MINUTES,
      )

    test.each([
      ['agent', 'FIRED', 'run'],
      ['agent', 'DONE', 'run'],
      ['child', 'CHECKED', 'run-step'],
    ] as const)('completes exactly once when the %s process is killed at %s', async (_name, type, victim) => {
      const since = Date.now()
      await moment({ host: one, kind: 'snapshot.take', type, since })
      killAgent(site.lab.name, one, victim)
      await ended(since, 2)
      const two = takesOf(one, since).slice(0, 2)
      expect(endsOf(two)).toEqual(['DONE', 'DONE'])
      expect(new Set(resultsOf(two).map(({ name }) => name)).size).toBe(2)
      for (const { records } of two)
        expect(records.filter((record) => record.type === 'FIRED' || record.type === 'DONE')).toHaveLength(2)
    })

    test('leaves no partial or duplicate snapshot after a power cut, and the next one succeeds', async () => {
      const since = Date.now()
      await moment({ host: one, kind: 'snapshot.take', type: 'APPLYING', since })
      await one.powerCut()
      await one.boot()
      await ended(since, 2)
      const [cut, next] = takesOf(one, since)
      expect(cut?.records.filter(({ type }) => type === 'FIRED')).toHaveLength(1)
      expect(next === undefined ? [] : resultsOf([next])).toMatchObject([{ grade: 'consistent' }])
      for (const name of readdirSync(join(one.root, 'var/lib/drover/snapshots')))
        expect(await one.must(`ls /var/lib/drover/snapshots/${name}`)).toBe('meta.json\nstate.db\n')
    })

    test('waits for a running order to finish and then succeeds', async () => {
      if (!site.k3s.isReal) await one.writeFile('/etc/k3s-double.json', JSON.stringify({ apiMs: 65_000 }))
      const began = Date.now()
      const applied = site.drover(
        [
          'apply',
          '-f',
          site.spec('changed', `${EVERY_MINUTE}options: { disable: [traefik] }\n`),
          '--yes',
          '--wait',
        ],
        { timeoutMs: 280_000 },
      )
      await moment({ host: one, kind: 'k3s.start', type: 'APPLYING', since: began })
      const since = Date.now()
      const isStarting = (): boolean =>
        journalsOf(one, began).some((journal) => journal.kind === 'k3s.start' && endOf(journal) === undefined)
      const early: string[] = []
      await until(
        'the start',
        () => {
          const begun = takesOf(one, since).filter(({ records }) => records.length > 1)
          if (!isStarting()) return true
          early.push(...begun.map(({ kind }) => kind))
          return null
        },
        MINUTES,
      )
      expect(early).toEqual([])
      outputOf(['drover apply'], await applied)
      await ended(since, 1)
      expect(resultsOf(takesOf(one, since).slice(0, 1))).toMatchObject([{ grade: 'consistent' }])
    })
  })

  test('deleting the cluster removes the schedule', async () => {
    await site.must(['delete', 'cluster', 'home', '--confirm', 'home', '--wait'], { timeoutMs: 200_000 })
    expect(await one.must('ls /var/lib/drover')).not.toContain('schedules')
  })
})
