import {
  createReadStream,
  existsSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { formatMessage } from '@drover/protocol'
import { backupPathOf, type BackupStatus, type RetentionEntry } from '@drover/protocol/backups'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { planFindingsOf, useBackups } from '@drover/test/kit/coordinator/use-backups.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { convertBackups } from '../snapshots/convert-backups.ts'
import { deleteQueuedBackups } from '../snapshots/deletion-queue.ts'
import { createFetchTask } from '../snapshots/fetch-backups.ts'
import { pruneBackups } from '../snapshots/prune-backups.ts'
import { removeBackup } from '../snapshots/remove-backup.ts'
import { verifyBackups } from '../snapshots/verify-backups.ts'
import { runTask } from '../../fleet/task-runner.ts'
import type { OwnBackups } from './own-backups.ts'
import { listTargets } from '../catalog/backup-index.ts'
import { PRUNE_TARGETS, pruneTarget } from './prune-targets.ts'
import { publishTargetLocation } from './target-location.ts'
import { createUploadTask } from '../tasks/replicator.ts'

const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
const specWith = (rules: string): string => SMALL_SPEC.replace('snapshots: false', `snapshots: { ${rules} }`)
const fixture = useSite()
const { takeSnapshot, dropSnapshots, advanceSeconds, api } = useBackups(fixture)
const own = {} as {
  root: string
  upload: ReturnType<typeof createUploadTask>
  fetch: ReturnType<typeof createFetchTask>
}
const { signal } = new AbortController()

const context = () => fixture.coordinator.context
const addTarget = (name: string, last: number) => {
  mkdirSync(join(own.root, name))
  const retention = { last, daily: 0, weekly: 0, monthly: 0 }
  return api('POST /api/v1/backup-targets', { name, url: join(own.root, name), retention })
}
const copiesIn = (target: string) =>
  [...(context().state.backupLocations.get(`target/${target}`)?.copies.values() ?? [])].map(
    (one) => one.manifest,
  )
const namesIn = (target: string) =>
  copiesIn(target)
    .flatMap((one) => one.cluster?.snapshot.name ?? [])
    .toSorted()
const fileIn = (target: string, name: string): string => {
  const [path] = copiesIn(target)
    .filter((one) => one.cluster?.snapshot.name === name)
    .map(backupPathOf)
  return join(own.root, target, `${String(path)}.tar.age`)
}
const onDisk = () => [...context().state.backups.values()].map(({ snapshot }) => snapshot.name).toSorted()
const upload = async (): Promise<void> => {
  for (let round = 0; round < 4; round += 1) {
    await own.upload.run(context(), signal)
    for (const { name } of listTargets(context().state)) await own.upload.idle(name)
  }
}
const fetch = async (): Promise<void> => {
  await own.fetch.run(context(), signal)
  await own.fetch.idle()
}
const pruneDisk = async (): Promise<void> => {
  await verifyBackups(context(), signal)
  for (const cluster of context().state.clusters.values()) await pruneBackups(context(), cluster)
}
const pruneTargets = () => runTask(context(), PRUNE_TARGETS)
/** Makes backups that only the coordinator and the targets have. */
const backUp = async (names: readonly string[], gapMs = MINUTE_MS): Promise<void> => {
  for (const name of names) {
    fixture.coordinator.clock.advance(gapMs)
    takeSnapshot(name, [fixture.site.hosts[0]])
    await advanceSeconds(3)
    dropSnapshots(fixture.site.hosts[0], name)
    await advanceSeconds(1)
    await upload()
  }
}
const loseFromDisk = async (...names: readonly string[]): Promise<void> => {
  for (const backup of context().state.backups.values())
    if (names.includes(backup.snapshot.name)) await removeBackup(context(), backup, { why: 'lost' })
}
/** Changes neither size nor date, so that only reading the file shows it. */
const rot = (path: string): void => {
  const { atime, mtime } = statSync(path)
  writeFileSync(path, 'junk', { flag: 'r+' })
  utimesSync(path, atime, mtime)
}
const restore = (snapshot: string | null) => api('POST /api/v1/clusters/home/restoration', { snapshot })
const rows = ({ text }: { readonly text: string }) =>
  (JSON.parse(text) as RetentionEntry[]).map((one) =>
    [one.target ?? 'disk', one.snapshot, one.action, ...one.reasons].join(' '),
  )

beforeEach(async () => {
  Object.assign(own, {
    root: mkdtempSync(join(tmpdir(), 'drover-retention-')),
    upload: createUploadTask(),
    fetch: createFetchTask(),
  })
  await fixture.approve(await fixture.forecast(specWith('keep: 2, keepDaily: 0')))
  await fixture.until('done')
})
afterEach(() => rmSync(own.root, { recursive: true }))

describe('pruning', () => {
  it('a target is pruned only for copies that it still has, and nothing is uploaded again', async () => {
    await addTarget('nas', 1)
    await backUp(['a', 'b', 'c'])
    const first = fileIn('nas', 'a')
    rmSync(fileIn('nas', 'c'))
    context().state.recovery.restore = {
      since: 1,
      detectedBy: null,
      epochSeen: 0,
      hosts: {},
      confirmed: null,
    }
    await pruneTargets()
    expect([(await api('POST /api/v1/pruning', {})).status, existsSync(first)]).toEqual([409, true])
    context().state.recovery.restore = null
    await pruneTargets()
    expect([namesIn('nas'), existsSync(first)]).toEqual([['b'], false])
    await upload()
    await pruneTargets()
    await upload()
    expect([namesIn('nas'), onDisk()]).toEqual([['c'], ['a', 'b', 'c']])
  })

  it('a folder keeps its older copies until the newest one reads back intact', async () => {
    await addTarget('nas', 1)
    await backUp(['a', 'b'])
    rot(fileIn('nas', 'b'))
    await pruneTargets()
    expect(namesIn('nas')).toEqual(['a'])
    await upload()
    await pruneTargets()
    expect(namesIn('nas')).toEqual(['b'])
  })

  it('a coordinator that loses its database in the middle of pruning deletes nothing more', async () => {
    await addTarget('nas', 1)
    await backUp(['a', 'b', 'c'])
    const frozen = {
      ...context(),
      get db() {
        if (namesIn('nas').length < 3) throw new Error('the connection was lost')
        return context().db
      },
    }
    await expect(pruneTarget(frozen, 'nas', { signal })).rejects.toThrow('the connection was lost')
    expect(namesIn('nas')).toEqual(['b', 'c'])
  })

  it('a requested backup stays in a target until its snapshot is deleted, and is not fetched back then', async () => {
    await addTarget('nas', 1)
    const name = String((await api('POST /api/v1/clusters/home/snapshots')).json['id']).replace(
      'req',
      'manual',
    )
    await advanceSeconds(5)
    await backUp(['a'])
    await loseFromDisk(name)
    await pruneTargets()
    expect(namesIn('nas')).toEqual(['a', name])
    await advanceSeconds(1)
    await fixture.approve(await api(`POST /api/v1/clusters/home/snapshots/${name}/deletion`))
    await fixture.until('done')
    await advanceSeconds(2)
    await deleteQueuedBackups(context())
    expect((await restore(name)).status).toBe(404)
    await pruneTargets()
    expect(namesIn('nas')).toEqual(['a'])
  })

  it('a re-encrypted backup counts once, and replaces the old copy', async () => {
    await addTarget('nas', 2)
    await backUp(['a', 'b'])
    await api('POST /api/v1/recovery-keys')
    await convertBackups(context(), signal)
    await upload()
    expect(namesIn('nas')).toEqual(['a', 'a', 'b', 'b'])
    await pruneTargets()
    expect([namesIn('nas'), copiesIn('nas').map(({ recipients }) => recipients.length)]).toEqual([
      ['a', 'b'],
      [1, 1],
    ])
  })

  it('a locked copy is no failure, and is tried again after a day', async () => {
    await addTarget('nas', 1)
    await backUp(['a', 'b'])
    const [target] = JSON.parse((await api('GET /api/v1/backup-targets')).text) as [never]
    const copies = listTargets(context().state).flatMap((one) => [...one.copies.values()])
    const remove = vi.fn<OwnBackups['remove']>(async () => false)
    publishTargetLocation(context(), target, {
      unreadable: () => [],
      list: async () => copies,
      read: () => createReadStream(fileIn('nas', 'b')),
      remove,
    } as unknown as OwnBackups)
    expect(rows(await api('POST /api/v1/pruning', { target: 'nas' }))).toEqual([
      'nas b keep last',
      'nas a locked',
    ])
    await pruneTargets()
    expect(remove).toHaveBeenCalledTimes(1)
    fixture.coordinator.clock.advance(DAY_MS)
    await pruneTargets()
    expect([remove.mock.calls.length, context().state.tasks.get(PRUNE_TARGETS.name)?.lastError]).toEqual([
      2,
      null,
    ])
  })

  it("a preview changes nothing, the spec's rules apply, and a token prunes only its own cluster", async () => {
    expect(
      (await fixture.approve(await fixture.forecast(specWith('keep: 2, keepDaily: 0, keepMonthly: 3'))))
        .status,
    ).toBe(201)
    await fixture.until('done')
    await addTarget('nas', 1)
    await backUp(['a', 'b', 'c', 'd'], 40 * DAY_MS)
    expect(rows(await api('GET /api/v1/retention?cluster=home&target=nas&monthly=2'))).toEqual([
      'nas d keep last monthly',
      'nas c keep monthly',
      'nas b remove',
      'nas a remove',
    ])
    const as = async (cluster: string, line: Parameters<typeof callApi>[1]) =>
      callApi(fixture.coordinator, line, {
        token: await fixture.coordinator.token('admin', { cluster }),
        ...(line.startsWith('POST') ? { body: {} } : {}),
      })
    expect(rows(await as('other', 'GET /api/v1/retention'))).toEqual([])
    expect((await as('home', 'POST /api/v1/pruning')).status).toBe(403)
    expect(rows(await as('home', 'POST /api/v1/clusters/home/pruning')).join(', ')).toBe(
      'disk d keep last monthly, disk c keep last monthly, disk b keep monthly, disk a removed, nas d keep last, nas c removed, nas b removed, nas a removed',
    )
    for (const query of ['target=typo', 'cluster=typo'])
      expect((await api(`GET /api/v1/retention?${query}`)).status).toBe(404)
  })

  it('backups stay for seven days after a count is lowered, and indefinitely while snapshots are off', async () => {
    const apply = async (spec: string) => {
      fixture.admin = await fixture.coordinator.token('admin')
      const plan = await fixture.forecast(spec)
      await fixture.approve(plan)
      await fixture.until('done')
      return planFindingsOf(plan).flatMap(({ code, args }) =>
        code.endsWith('would-expire') ? args.count : [],
      )
    }
    const countAfter = async (days: number) => {
      fixture.coordinator.clock.advance(days * DAY_MS)
      await pruneDisk()
      return onDisk().length
    }
    await apply(specWith('keep: 12, keepDaily: 0'))
    await backUp(['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'])
    expect([await apply(SMALL_SPEC), await countAfter(60)]).toEqual([[], 10])
    expect([await apply(specWith('keep: 2, keepDaily: 0')), await countAfter(6)]).toEqual([
      ['8 snapshot backups'],
      10,
    ])
    expect(rows(await api('GET /api/v1/retention?cluster=home'))).toContain('disk a keep grace-period')
    expect(await countAfter(1)).toBe(2)
  })
})

describe('fetching', () => {
  beforeEach(async () => {
    await addTarget('nas', 8)
    await backUp(['a', 'b', 'c'])
    await pruneDisk()
  })

  it('--latest waits for the newest backup, which comes from the next target if one copy is bad', async () => {
    await addTarget('usb', 8)
    await upload()
    await loseFromDisk('c')
    rot(fileIn('nas', 'c'))
    expect((await restore(null)).json['code']).toBe('copy.fetching')
    await fetch()
    expect((await api('GET /api/v1/backup-fetches')).json).toMatchObject([
      { snapshot: 'c', state: 'done', from: 'usb' },
    ])
    expect(
      planFindingsOf(await restore(null))
        .map(formatMessage)
        .join(),
    ).toContain('snapshot c is')
  })

  it('only the newest backup is fetched unasked, and --latest names one that no copy is left of', async () => {
    await loseFromDisk('b', 'c')
    rot(fileIn('nas', 'c'))
    for (let round = 0; round < 3; round += 1) await fetch()
    expect(onDisk()).toEqual(['b'])
    expect(
      planFindingsOf(await restore(null))
        .map(formatMessage)
        .join(),
    ).toMatch(/skipped the newer snapshot c .* couldn't be fetched/)
  })

  it('--latest takes no older snapshot while a target is unmounted, and the fetch is retried later', async () => {
    await loseFromDisk('c')
    renameSync(join(own.root, 'nas'), join(own.root, 'away'))
    await fetch()
    expect((await api('GET /api/v1/backup-fetches')).text).toContain("isn't mounted")
    renameSync(join(own.root, 'away'), join(own.root, 'nas'))
    await fetch()
    expect(onDisk()).toEqual(['b'])
    fixture.coordinator.clock.advance(MINUTE_MS)
    expect((await restore(null)).json['code']).toBe('copy.fetching')
    await fetch()
    expect(onDisk()).toEqual(['b', 'c'])
  })

  it('an old backup is fetched by name, and is safe from pruning for a day', async () => {
    await backUp(['d'], 40 * DAY_MS)
    await pruneDisk()
    expect((await restore('a')).json).toMatchObject({ code: 'copy.fetching', subject: 'a' })
    await fetch()
    await pruneDisk()
    expect((await api('GET /api/v1/clusters/home/snapshots/a/manifest')).status).toBe(200)
    fixture.coordinator.clock.advance(DAY_MS)
    await fetch()
    await pruneDisk()
    expect((await api('GET /api/v1/clusters/home/snapshots/a/manifest')).json['code']).toBe('copy.fetching')
  })

  it('a deleted backup is not fetched back and leaves the target, but the last one is refused', async () => {
    const remove = async (name: string) =>
      (await api(`DELETE /api/v1/clusters/home/snapshots/${name}/copy`)).status
    expect([await remove('c'), await remove('a')]).toEqual([200, 200])
    await fetch()
    expect([onDisk(), (await restore('c')).status]).toEqual([['b'], 404])
    await loseFromDisk('b')
    expect(await remove('b')).toBe(409)
    await pruneTargets()
    expect(namesIn('nas')).toEqual(['b'])
  })
})

describe('a folder target', () => {
  // The coordinator's data must not be in /dev/shm, which stands for another disk.
  beforeAll(() => {
    vi.stubEnv('TMPDIR', '/var/tmp')
    return () => void vi.unstubAllEnvs()
  })
  const statusWith = async (url: string) => {
    await api('POST /api/v1/recovery-keys')
    await api('POST /api/v1/backup-targets', { name: 'nas', url })
    await backUp(['a'])
    expect(namesIn('nas')).toEqual(['a'])
    const [status] = JSON.parse((await api('GET /api/v1/backup-status?cluster=home')).text) as BackupStatus[]
    return { loses: status?.exposure?.site.loses, text: JSON.stringify(status?.summary) }
  }

  const ON_OWN_MACHINE = /target nas \(on the coordinator's machine\).*There is no off-site target/

  it("on the coordinator's own disk doesn't count as off-site", async () => {
    const { loses, text } = await statusWith(own.root)
    expect(loses).toBe('everything')
    expect(text).toMatch(ON_OWN_MACHINE)
  })

  it("on another file system of the coordinator's machine doesn't count as off-site", async () => {
    const url = mkdtempSync('/dev/shm/drover-target-')
    onTestFinished(() => rmSync(url, { recursive: true }))
    const { loses, text } = await statusWith(url)
    expect(loses).toBe('everything')
    expect(text).toMatch(ON_OWN_MACHINE)
  })

  it.each([
    ['nfs4', 'changes'],
    ['cifs', 'changes'],
    ['fuse.sshfs', 'changes'],
    ['fuseblk', 'everything'],
    ['fuse.mergerfs', 'everything'],
    ['virtiofs', 'everything'],
    [null, 'everything'],
  ])('on a mount of the type %s loses %s with the site', async (filesystem, expected) => {
    Object.assign(context(), { filesystemOf: async () => filesystem })
    const { loses, text } = await statusWith(own.root)
    expect([loses, text.includes('no off-site target')]).toEqual([expected, expected === 'everything'])
  })
})
