import { createHash } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  type ScheduledJobResponse,
  ScheduledJobResponseSchema,
  type SnapshotResponse,
  SnapshotResponseSchema,
} from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stdoutOrThrow } from './command.ts'
import {
  finalJournalRecordOf,
  finishedStepOutcomes,
  SNAPSHOT_EVERY_MINUTE_SPEC,
  SCHEDULE_POLL_OPTIONS,
  snapshotJournalsOf,
} from './drover/scheduled-snapshots.ts'
import { type StepJournal, readStepJournals, waitForJournalRecord } from './drover/journal-triggers.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

/** Makes k3s take over a minute to stop, so that a scheduled snapshot comes due during the restore. */
const SLOW_STOP = '[Service]\nExecStop=/bin/sleep 62\n'
const DROP_IN = '/etc/systemd/system/k3s.service.d'
const LONG_TIMEOUT = { timeoutMs: 280_000 }

const sha256Of = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')

describe.skipIf(skipOrFail())('a scheduled snapshot that comes due during a restore', () => {
  let site: Site
  let one: Host
  let kubeconfig = ''
  let manual = ''

  const kubectl = (...args: readonly string[]): Promise<string> => site.kubectl(kubeconfig, ...args)
  const snapshots = (): Promise<readonly SnapshotResponse[]> =>
    listResources(site, 'snapshots', SnapshotResponseSchema)
  const scheduledJobs = (): Promise<readonly ScheduledJobResponse[]> =>
    listResources(site, 'jobs', ScheduledJobResponseSchema)
  const restoreOf = (since: number): StepJournal | undefined =>
    readStepJournals(one, since).find(({ kind }) => kind === 'k3s.restore')
  const incarnationOf = ({ records: [first] }: StepJournal): number =>
    first?.type === 'FIRED' ? first.incarnation : 0

  beforeAll(async () => {
    site = await openSite({ name: 'firing-restore', hosts: { one: 'server' } })
    one = site.lab.host('one')
    await site.must(['apply', '-f', site.spec('home', SNAPSHOT_EVERY_MINUTE_SPEC), '--yes', '--wait'], {
      timeoutMs: 280_000,
    })
    kubeconfig = join(site.adminDir, 'home.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'home', '--admin-kubeconfig']), { mode: 0o600 })
    await kubectl('create', 'configmap', 'dear', '--from-literal=a=b', '-n', 'default')
    manual =
      /snapshot (manual-\S+) of/.exec(await site.must(['snapshot', 'create', 'home'], LONG_TIMEOUT))?.[1] ??
      ''
    await kubectl('delete', 'configmap', 'dear', '-n', 'default')
    await one.must(`mkdir -p ${DROP_IN}`)
    await one.writeFile(`${DROP_IN}/slow.conf`, SLOW_STOP)
    await one.must('systemctl daemon-reload')
  })
  afterAll(() => site.close())

  test('a snapshot due during a restore waits, then fails as outdated, and the next scheduled one succeeds', async () => {
    const since = Date.now()
    const restored = site.drover(
      ['restore', 'home', '--snapshot', manual, '--confirm', 'home', '--wait'],
      LONG_TIMEOUT,
    )
    await waitForJournalRecord({ host: one, kind: 'k3s.restore', type: 'APPLYING', since })
    const early: string[] = []
    await until(
      'the end of the restore',
      () => {
        const restore = restoreOf(since)
        if (restore !== undefined && finalJournalRecordOf(restore) !== undefined) return true
        const waiting = snapshotJournalsOf(one, restore?.at ?? since)
        early.push(...waiting.filter(({ records }) => records.length > 1).map(({ kind }) => kind))
        return null
      },
      SCHEDULE_POLL_OPTIONS,
    )
    expect(early).toEqual([])
    const jobsOfOldIncarnation = (): readonly StepJournal[] =>
      snapshotJournalsOf(one, restoreOf(since)?.at ?? since).filter((journal) => incarnationOf(journal) === 1)
    expect(jobsOfOldIncarnation().length).toBeGreaterThan(0)
    stdoutOrThrow(['drover restore'], await restored)
    const ended = await until(
      'the firings to end',
      () =>
        finishedStepOutcomes(jobsOfOldIncarnation()).length === jobsOfOldIncarnation().length
          ? jobsOfOldIncarnation()
          : null,
      SCHEDULE_POLL_OPTIONS,
    )
    expect(ended.map((journal) => finalJournalRecordOf(journal))).toMatchObject(
      ended.map(() => ({ type: 'FAILED', code: 'order.claim', undone: 'nothing-to-undo' })),
    )
    const good = await until(
      'a firing of the new life',
      () =>
        snapshotJournalsOf(one, since).find(
          (journal) => incarnationOf(journal) === 2 && finalJournalRecordOf(journal)?.type === 'DONE',
        ) ?? null,
      SCHEDULE_POLL_OPTIONS,
    )
    expect(finalJournalRecordOf(good)).toMatchObject({ result: { incarnation: 2 } })
  })

  test('a restore that overlaps a scheduled snapshot loses no restored data, old database or snapshot', async () => {
    expect(await kubectl('get', 'configmaps', '-n', 'default', '-o', 'name')).toContain('configmap/dear')
    expect(await one.must('ls -d /var/lib/rancher/k3s/server/db.before-2')).toContain('db.before-2')
    const all = await until(
      'the list',
      async () => {
        const listed = await snapshots()
        return listed.some(({ name }) => name === 'restored-2') &&
          listed.some(({ name, incarnation }) => name.startsWith('snapshot-') && incarnation === 2)
          ? listed
          : null
      },
      SCHEDULE_POLL_OPTIONS,
    )
    expect(all.map(({ name }) => name)).toContain(manual)
    for (const { name, sha256 } of all)
      expect(sha256Of(readFileSync(join(one.root, 'var/lib/drover/snapshots', name, 'state.db')))).toBe(
        sha256,
      )
  })

  test('a successful scheduled snapshot prunes old pre-upgrade snapshots and reports their names', async () => {
    const folder = '/var/lib/drover/snapshots'
    for (const minor of [31, 32, 33, 34]) {
      const name = `before-v1.${String(minor)}.0-1`
      await one.must(
        `cp -a ${folder}/${manual} ${folder}/${name}; sed -i 's/"${manual}"/"${name}"/; s/"at":[0-9]*/"at":${String(minor)}/' ${folder}/${name}/meta.json`,
      )
    }
    // Expect two `before-*` snapshots to remain: the limit is three, and the post-restore snapshot
    // `restored-2` counts toward it.
    await until(
      'the oldest to go',
      async () => ((await one.sh(`ls ${folder}/before-v1.31.0-1`)).code === 0 ? null : true),
      SCHEDULE_POLL_OPTIONS,
    )
    expect(await one.must(`ls -d ${folder}/before-* | wc -l`)).toBe('2\n')
    const tidy = await until(
      'its end',
      () =>
        readStepJournals(one, 0).find(
          ({ kind, records }) =>
            kind === 'snapshot.tidy' && finalJournalRecordOf({ records })?.type === 'DONE',
        ) ?? null,
    )
    expect(finalJournalRecordOf(tidy)).toMatchObject({
      result: { snapshots: ['before-v1.32.0-1', 'before-v1.31.0-1'], folders: [] },
    })
  })

  test('a failed scheduled snapshot is listed, and its warning clears after the next successful one', async () => {
    const listed = await until(
      'the firings',
      async () => {
        const all = await scheduledJobs()
        return all.some(({ state }) => state === 'failed') &&
          all.find(({ state }) => state !== 'due')?.state === 'done'
          ? all
          : null
      },
      SCHEDULE_POLL_OPTIONS,
    )
    expect(listed.find(({ state }) => state === 'failed')?.message).toContain('the order is for generation 1')
    expect(listed[0]).toMatchObject({ cluster: 'home', host: 'one', state: 'due', schedule: 'snapshot' })
    expect(await site.must(['describe', 'cluster', 'home'])).not.toContain("didn't take the snapshot")
  })
})
