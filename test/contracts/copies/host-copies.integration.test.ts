import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { HOST_COPY_LAYOUT, type OrderReport, textDigest } from '@drover/protocol'
import { backupPathOf } from '@drover/protocol/backups'
import { expect, it, onTestFinished, vi } from 'vitest'
import { rememberDeletion } from '../../../packages/coordinator/src/backups/snapshots/deleted-backups.ts'
import { createTransferTicket } from '../../../packages/coordinator/src/hosts/orders/secrets/transfer-ticket.ts'
import { hostCopyStatusOf } from '../../../packages/coordinator/src/backups/host-copies/copy-status.ts'
import {
  type LocalArchive,
  locationsOfBackup,
  coordinatorArchivesOf,
} from '../../../packages/coordinator/src/backups/archives/local-archives.ts'
import { newManifestKeys, writeTestArchive } from '../../kit/coordinator/archives.ts'
import { callApi } from '../../kit/coordinator/call-api.ts'
import { advanceSecondsUntil, runStateOf, SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import {
  addCoordinatorBackup,
  copiesOn,
  type CopyHost,
  type HostCopySite,
  removeHostCopySite,
  restartWithoutBackups,
  runCopyOrders,
  startHostCopySite,
  syncCopies,
} from '../../kit/coordinator/host-copy-site.ts'
import { connectHost, disconnectHost } from '../../kit/coordinator/scripted-host.ts'

const MINUTE_MS = 60_000

const start = async (...args: Parameters<typeof startHostCopySite>) => {
  const site = await startHostCopySite(...args)
  onTestFinished(() => removeHostCopySite(site))
  const [one, two, three] = site.hosts as [CopyHost, CopyHost, CopyHost]
  return { site, one, two, three }
}

const addAndSync = async (...args: Parameters<typeof addCoordinatorBackup>): Promise<LocalArchive> => {
  const archive = await addCoordinatorBackup(...args)
  await syncCopies(args[0])
  return archive
}

const idsOf = (...archives: readonly LocalArchive[]): string[] => archives.map(({ manifest }) => manifest.id)

const fileOn = ({ root }: CopyHost, { manifest }: LocalArchive, suffix = '.tar.age'): string =>
  `${root}${HOST_COPY_LAYOUT.copies}/${backupPathOf(manifest)}${suffix}`

const countedOn = ({ coordinator }: HostCopySite, { manifest }: LocalArchive): string[] =>
  locationsOfBackup(coordinator.context.state, manifest.id)
    .map(({ name }) => name)
    .toSorted()

const locationOf = ({ coordinator }: HostCopySite, { id }: CopyHost) =>
  coordinator.context.state.backupLocations.get(`host/${id}`)

const set = async ({ coordinator }: HostCopySite, body: object, token?: string) =>
  callApi(coordinator, 'PUT /api/v1/backup-hosts', {
    token: token ?? (await coordinator.token('admin')),
    body,
  })

const readBack = async (site: HostCopySite, host: CopyHost, { manifest }: LocalArchive): Promise<Buffer> => {
  const location = locationOf(site, host)
  if (location === undefined) throw new Error('no location')
  const read = buffer(location.read(manifest, new AbortController().signal))
  read.catch(() => undefined)
  await vi.waitUntil(async () => (await runCopyOrders(site)) > 0, { timeout: 20_000, interval: 5 })
  return read
}

it('two hosts store the newest two backups, without events, and a restart moves nothing', async () => {
  const { site, one, two, three } = await start(3)
  const events: unknown[] = []
  site.coordinator.context.listen((event) => events.push(event))
  await addAndSync(site)
  const second = await addAndSync(site)
  const third = await addAndSync(site)
  expect(site.hosts.map(copiesOn)).toEqual([idsOf(second, third), idsOf(second, third), []])
  expect(readFileSync(fileOn(one, third))).toEqual(readFileSync(third.path))
  expect([countedOn(site, third), events]).toEqual([['node-1', 'node-2'], []])

  await restartWithoutBackups(site, [three])
  await addAndSync(site)
  expect(copiesOn(three)).toEqual([])
  await connectHost(site.coordinator, two)
  await syncCopies(site)
  expect(countedOn(site, third)).toEqual(['node-2'])
})

/** Starts the run that creates the cluster `home`, and returns its UID. */
const approveCluster = async ({ coordinator }: HostCopySite): Promise<string> => {
  const token = await coordinator.token('admin')
  const body = { spec: SMALL_SPEC }
  const { id, hash } = (await callApi(coordinator, 'POST /api/v1/clusters/home/forecast', { token, body }))
    .json
  await callApi(coordinator, `POST /api/v1/forecasts/${String(id)}/approve`, { token, body: { hash } })
  return coordinator.context.state.clusters.get('home')?.uid ?? ''
}

it("a cluster's backups go to its hosts once its run has ended, also without a recovery key", async () => {
  const { site, one, two } = await start(2)
  const { coordinator } = site
  const uid = await approveCluster(site)
  const archive = await addAndSync(site, { cluster: 'home', uid, recipients: [] })
  expect(site.hosts.flatMap(copiesOn)).toEqual([])
  const until = () => runStateOf(coordinator) === 'done'
  await advanceSecondsUntil(coordinator, { hosts: [one, two], nodes: {} }, { until })
  await syncCopies(site)
  // The command that followed the run is still checking the cluster.
  expect(hostCopyStatusOf(coordinator.context.state, `clusters/${uid}`).holders).toEqual([])
  coordinator.clock.advance(10_000)
  await syncCopies(site)
  expect(hostCopyStatusOf(coordinator.context.state, `clusters/${uid}`, archive)).toEqual({
    isPossible: true,
    holders: [two.id, one.id],
    missing: null,
  })
})

it('a host drops the copy that a re-encrypted one replaces, and that of a deleted snapshot', async () => {
  const { site, one, two } = await start(2)
  const { coordinator } = site
  const uid = await approveCluster(site)
  const until = () => runStateOf(coordinator) === 'done'
  await advanceSecondsUntil(coordinator, { hosts: [one, two], nodes: {} }, { until })
  coordinator.clock.advance(10_000)
  const older = await addAndSync(site, { cluster: 'home', uid })
  const same = { cluster: 'home', uid, name: 'b', at: coordinator.clock.now(), data: randomBytes(100) }
  const replaced = await addAndSync(site, { ...same, epoch: 0 })
  const coordinatorBackups = coordinatorArchivesOf(coordinator.context.state)
  coordinatorBackups.delete(replaced.manifest.id)
  const again = await addAndSync(site, same)
  expect(copiesOn(two)).toEqual(idsOf(older, again))
  coordinatorBackups.delete(again.manifest.id)
  await rememberDeletion(coordinator.context, { uid, name: 'b' })
  await syncCopies(site)
  expect(copiesOn(two)).toEqual(idsOf(older))
})

it("a backup of the coordinator that no recovery key opens isn't copied, and the status says so", async () => {
  const { site } = await start(1)
  const archive = await addAndSync(site, { recipients: [] })
  expect(site.hosts.flatMap(copiesOn)).toEqual([])
  expect(hostCopyStatusOf(site.coordinator.context.state, 'coordinator', archive)).toMatchObject({
    isPossible: true,
    missing: { code: 'copies.no-recovery-key' },
  })
})

it('a recovered coordinator reads back the copies that it lacks, and deletes none that it does not know', async () => {
  const { site, one } = await start(1)
  const archive = await addAndSync(site, { data: randomBytes(300_000) })
  const { keys, state } = site.coordinator.context
  const copies = one.root + HOST_COPY_LAYOUT.copies
  const { installation } = archive.manifest
  const unknown = await writeTestArchive(`${copies}/${installation}/clusters/home.1`, keys)
  const foreign = await writeTestArchive(`${copies}/${installation}/coordinator`, newManifestKeys(), {
    cluster: null,
  })
  coordinatorArchivesOf(state).clear()
  await restartWithoutBackups(site)
  await syncCopies(site)
  expect([...(locationOf(site, one)?.copies.keys() ?? [])].toSorted()).toEqual(idsOf(unknown, archive))
  expect((await readBack(site, one, archive)).equals(readFileSync(archive.path))).toBe(true)

  const newer = [await addAndSync(site), await addAndSync(site)]
  expect(copiesOn(one)).toEqual(idsOf(unknown, foreign, ...newer).toSorted())
})

it('a copy that is read back with other bytes fails the read, and is stored again', async () => {
  const { site, one } = await start(1)
  const archive = await addAndSync(site)
  writeFileSync(fileOn(one, archive), randomBytes(archive.manifest.bytes))
  await expect(readBack(site, one, archive)).rejects.toMatchObject({ code: 'copy.damaged' })
  await syncCopies(site)
  expect(countedOn(site, archive)).toEqual([])
  await syncCopies(site, 2 * MINUTE_MS)
  expect(readFileSync(fileOn(one, archive))).toEqual(readFileSync(archive.path))
  expect(locationOf(site, one)).toMatchObject({ error: null, copies: { size: 1 } })
})

it('a host that answers a challenge with the known checksum stops counting, and another takes over', async () => {
  const { site, one, three } = await start(3)
  const archive = await addAndSync(site)
  const proofs = { [backupPathOf(archive.manifest)]: archive.manifest.sha256 }
  one.tamper = (report) =>
    report.state === 'done' && 'proofs' in (report.result as object)
      ? { ...report, result: { ...(report.result as object), proofs } }
      : report
  await set(site, { exclude: ['node-3'] })
  await syncCopies(site, 11 * MINUTE_MS)
  await syncCopies(site, 2 * MINUTE_MS)
  expect(countedOn(site, archive)).toEqual(['node-2'])
  expect(locationOf(site, one)?.error).toContain(
    `node-1 doesn't have an intact copy of backup ${archive.manifest.id}`,
  )
  await set(site, { exclude: [] })
  await syncCopies(site)
  expect([countedOn(site, archive), copiesOn(three)]).toEqual([['node-2', 'node-3'], idsOf(archive)])
})

it.each(['.tar.age', '.manifest'])(
  'a copy whose %s file is truncated is noticed and stored again',
  async (suffix) => {
    const { site, one } = await start(1)
    const archive = await addAndSync(site)
    const before = readFileSync(fileOn(one, archive, suffix))
    writeFileSync(fileOn(one, archive, suffix), before.subarray(0, 100))
    await syncCopies(site)
    expect(readFileSync(fileOn(one, archive, suffix))).toEqual(before)
  },
)

it("an offline holder doesn't count, is replaced after a while, and loses its copies once they are elsewhere", async () => {
  const { site, one, three } = await start(3)
  const archive = await addAndSync(site)
  await disconnectHost(site.coordinator, one)
  await syncCopies(site, MINUTE_MS)
  expect([countedOn(site, archive), copiesOn(three)]).toEqual([['node-2'], []])
  expect(locationOf(site, one)?.error).toContain('node-1 is unreachable')
  await syncCopies(site, 15 * MINUTE_MS)
  await connectHost(site.coordinator, one)
  await syncCopies(site)
  expect([countedOn(site, archive), copiesOn(one)]).toEqual([['node-2', 'node-3'], []])
})

it('an excluded host keeps the only copy while its replacement refuses to store it', async () => {
  const { site, one, two } = await start(2)
  const refusal = { state: 'refused', code: 'order.policy', message: 'deny_types includes copies.store' }
  two.tamper = ({ order, attempt }) => ({ order, attempt, ...refusal }) as OrderReport
  const archive = await addAndSync(site)
  rmSync(two.root + HOST_COPY_LAYOUT.copies, { recursive: true })
  await set(site, { exclude: ['node-1'] })
  await syncCopies(site)
  expect(copiesOn(one)).toEqual(idsOf(archive))
  const token = await site.coordinator.token('viewer')
  expect((await callApi(site.coordinator, 'GET /api/v1/backup-hosts', { token })).json).toMatchObject({
    exclude: ['node-1'],
    missing: [
      { cluster: null, reason: expect.stringContaining('deny_types includes copies.store') as string },
    ],
  })
})

it('within a tight budget a replaced copy makes room, and the last copy never does', async () => {
  const { site, one } = await start(1)
  await set(site, { budgetBytes: 1_000_000 })
  const small = { data: randomBytes(400_000) }
  await addAndSync(site, small)
  const kept = [await addAndSync(site, small), await addAndSync(site, small)]
  expect(copiesOn(one)).toEqual(idsOf(...kept))
  await addAndSync(site, { data: randomBytes(700_000) })
  expect(copiesOn(one)).toEqual(idsOf(...kept))
  expect(locationOf(site, one)?.error).toContain('their budget is 1 MB')
})

it('the settings need an admin of all clusters and known hosts, and a ticket opens only its own file', async () => {
  const { site, one } = await start(1)
  const { coordinator } = site
  const statuses = [
    await set(site, { only: ['node-1'] }, await coordinator.token('admin', { cluster: 'home' })),
    await set(site, { only: ['nobody'] }),
    await set(site, { only: ['node-1'], exclude: ['node-1'] }),
  ].map(({ status }) => status)
  expect(statuses).toEqual([403, 404, 400])
  const other = await addCoordinatorBackup(site)
  const ordered = await addCoordinatorBackup(site)
  const [task] = site.tasks
  if (task !== undefined && 'run' in task) await task.run(coordinator.context, new AbortController().signal)
  const order = [...coordinator.context.state.orders.values()].find(({ host }) => host === one.id)
  const headers = {
    authorization: `Ticket ${createTransferTicket(coordinator.context.keys.kek, order?.id ?? '')}`,
  }
  const get = async ({ manifest }: LocalArchive) =>
    (await callApi(coordinator, `GET /backups/files/${manifest.sha256}`, { headers })).status
  expect([await get(ordered), await get(other)]).toEqual([200, 401])
})

it("a holder of the coordinator's backups gets its release once, and loses it with them", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-release-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const bundle = {
    arch: 'amd64',
    compression: 'gz',
    file: 'agent.tar.gz',
    size: 5,
    sha256: textDigest('agent'),
  }
  const files = {
    VERSION: '1.0.0',
    'coordinator.mjs': 'code',
    'install-coordinator.sh': 'script',
    'assets/install.sh': 'script',
    'assets/agent.tar.gz': 'agent',
    'assets/agent-bundles.json': JSON.stringify([bundle]),
  }
  for (const [name, text] of Object.entries({ ...files, node: 'large', 'data/keys/kek': 'secret' })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text)
  }
  const { site, one, two } = await start(2, { assetsFolder: join(folder, 'assets') })
  writeFileSync(two.root + HOST_COPY_LAYOUT.command, 'the real command')
  await addAndSync(site)
  // A new host is about to install k3s.
  expect(one.ledger.map(({ kind }) => kind)).not.toContain('release.store')
  site.coordinator.clock.advance(120_000)
  await addAndSync(site)
  await addAndSync(site)
  const orders = one.ledger.filter(({ kind }) => kind === 'release.store')
  const names = orders.map(({ params }) =>
    (params as { files: { name: string }[] }).files.map(({ name }) => name),
  )
  expect(names).toEqual([Object.keys(files).toSorted()])
  expect(readFileSync(`${one.root}${HOST_COPY_LAYOUT.release}/assets/agent.tar.gz`, 'utf8')).toBe('agent')
  expect(readFileSync(one.root + HOST_COPY_LAYOUT.command, 'utf8')).toContain('--for-restore')
  await set(site, { only: ['node-2'] })
  await syncCopies(site)
  expect(
    [HOST_COPY_LAYOUT.command, HOST_COPY_LAYOUT.releases].filter((path) => existsSync(one.root + path)),
  ).toEqual([])
  expect(readFileSync(two.root + HOST_COPY_LAYOUT.command, 'utf8')).toBe('the real command')
})
