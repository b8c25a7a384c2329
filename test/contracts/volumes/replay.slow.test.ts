// Replays sequences of the volume model on a real coordinator, with the real steps and a real restic.
import { execFileSync } from 'node:child_process'
import { hash, randomBytes } from 'node:crypto'
import { globSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DroverError } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { updateRepository } from '../../../packages/coordinator/src/backups/volumes/open-repository.ts'
import { SMALL_SPEC } from '../../kit/coordinator/drive.ts'
import { fakeConfig, fakeKeyFileFor } from '../../kit/coordinator/fake-restic.ts'
import { restartCoordinatorWith } from '../../kit/coordinator/restore-backup.ts'
import { disconnectHost } from '../../kit/coordinator/scripted-host.ts'
import { passwordOfHome } from '../../kit/coordinator/volume-host.ts'
import { buildClaim, useVolumeSite } from '../../kit/coordinator/volume-site.ts'
import { findRestic } from '../../kit/restic.ts'
import {
  type Counts,
  DAY_MS,
  drawSequence,
  HOUR_MS,
  type VolumeEvent,
} from '../../kit/volume-model/events.ts'
import { STORAGE } from '../step/volume-cases.ts'
import { volumeStatesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'

const restic = findRestic()
const COUNT = Number(process.env['DROVER_MODEL_SEQUENCES'] ?? 50)
const ADDRESSES = { 'node-1': '10.0.0.11', 'node-2': '10.0.0.12' }

const site = useVolumeSite(restic)
const { fixture } = site
const initialFaults = () => ({
  local: 'node-1' as keyof typeof ADDRESSES,
  offline: new Set<string>(),
  copyFiles: Infinity,
  diskFiles: Infinity,
  recreations: 1,
})
const faults = initialFaults()

const context = () => fixture.coordinator.context
const volumes = () => [...volumeStatesOf(context().state).values()][0]
const folderOf = (claim: string) => `${site.roots['node-2']}${STORAGE}/${claim}`
const copiesOn = (host: string) => globSync(`${site.roots[host]}/var/lib/drover/volume-backups/*`)
const runRestic = (folder: string, ...args: readonly string[]) =>
  execFileSync(restic, ['-r', folder, '--no-cache', '--no-lock', ...args], {
    input: passwordOfHome(fixture.coordinator),
    stdio: 'pipe',
  })

/** Each file is named after its checksum, so that a restored one can be judged alone. */
const writeFile = (claim: string) => {
  const content = randomBytes(20_000)
  writeFileSync(join(folderOf(claim), hash('sha256', content)), content)
}
const removeFiles = (claim: string, kept: number) => {
  for (const name of readdirSync(folderOf(claim)).slice(kept)) rmSync(join(folderOf(claim), name))
}

const applyFaults = async () => {
  const { coordinator, site: scripted } = fixture
  const limit = volumes().storedFiles + faults.diskFiles
  Object.assign(context(), {
    location: { ...context().location, addresses: [ADDRESSES[faults.local]] },
    freeBytes: async () => (volumes().storedFiles >= limit ? 0 : 10 ** 15),
  })
  for (const host of scripted.hosts) {
    const isConnected = coordinator.hub.session(host.id) !== undefined
    if (faults.offline.has(host.name) && isConnected) await disconnectHost(coordinator, host)
  }
}

const restart = (meanwhile: () => unknown = () => undefined) =>
  site.restart(() => restartCoordinatorWith(fixture, meanwhile))

const settle = async () => {
  let quietRounds = 0
  const isQuiet = () =>
    volumes().work === null && [...volumes().copies.values()].every(({ isSyncing }) => !isSyncing)
  await site.runUntil(() => (quietRounds = isQuiet() ? quietRounds + 1 : 0) > 4)
}

const wait = async (ms: number) => {
  fixture.coordinator.clock.advance(ms)
  await settle()
}

const settingsFor = (counts: Counts | null) =>
  `volumeBackups: ${JSON.stringify(counts === null ? false : { ...counts, claims: [{ name: 'logs', mode: 'stop' }] })}`

type Handlers = { readonly [K in VolumeEvent['kind']]: (event: VolumeEvent & { kind: K }) => unknown }

const HANDLERS: Handlers = {
  wait: async ({ backups, gapMs }) => {
    for (let count = 0; count < backups; count += 1) await wait(gapMs)
  },
  jump: ({ ms }) => restart(() => fixture.coordinator.clock.advance(ms)),
  restart: () => restart(),
  write: ({ claim }) => {
    removeFiles(claim, 1)
    writeFile(claim)
  },
  empty: ({ claim }) => removeFiles(claim, 0),
  recreate: ({ claim }) => {
    faults.recreations += 1
    site.setClaim(buildClaim(claim, {}, String(faults.recreations)))
    removeFiles(claim, 0)
  },
  request: ({ claim }) =>
    site.api('POST /api/v1/clusters/home/volumes/backup', { claims: [`shop/${claim}`] }),
  burst: async ({ claim, requests }) => {
    for (let count = 0; count < requests; count += 1) {
      await HANDLERS.request({ kind: 'request', claim })
      await settle()
    }
  },
  shrink: async ({ claim, backups }) => {
    for (let count = 0; count < backups; count += 1) {
      removeFiles(claim, Math.max(1, readdirSync(folderOf(claim)).length - 1))
      await wait(6 * HOUR_MS)
    }
  },
  apply: async ({ counts, isCancelled }) => {
    fixture.admin = await fixture.coordinator.token('admin')
    const run = await fixture.approve(await fixture.forecast(SMALL_SPEC + settingsFor(counts)))
    if (isCancelled) await site.api(`POST /api/v1/runs/${String(run.json.id)}/cancel`)
  },
  // The real coordinator's limits have tests of their own, in hangs.integration.test.ts.
  hang: () => undefined,
  'retry-run': () => site.api(`POST /api/v1/runs/${context().state.runs.get('home').id}/retry`, {}),
  accept: ({ claim }) => site.api(`POST /api/v1/clusters/home/volumes/shop/${claim}/accept`),
  'toggle-host': ({ host }) => (faults.offline.delete(host) ? restart() : faults.offline.add(host)),
  'wipe-host': ({ host }) => copiesOn(host).forEach((folder) => rmSync(folder, { recursive: true })),
  'interrupt-copy': ({ files }) => (faults.copyFiles = files),
  'fill-disk': ({ files }) => (faults.diskFiles = files),
  'free-disk': () => (faults.diskFiles = Infinity),
  recover: ({ host, files }) => {
    const folder = site.repository()
    Object.assign(faults, { local: host, diskFiles: files ?? Infinity })
    faults.offline.delete(host)
    return restart(() => rmSync(folder, { recursive: true }))
  },
  'lose-pack': ({ pick }) => {
    const packs = globSync(`${site.repository()}/data/*/*`).toSorted()
    if (packs.length > 0) rmSync(packs[Math.floor(pick * packs.length)])
  },
  junk: () => {
    for (const folder of copiesOn('node-2'))
      for (const type of ['index', 'snapshots', 'keys', 'records']) {
        const junk = randomBytes(100)
        mkdirSync(join(folder, type), { recursive: true })
        writeFileSync(join(folder, type, hash('sha256', junk)), junk)
      }
  },
}

/** restic derives its own keys slowly on purpose, which would make each command take a second. */
const createCheapRepository = () => {
  const key = Buffer.from(fakeKeyFileFor(passwordOfHome(fixture.coordinator))).toString('base64')
  const stored = {
    name: 'home',
    config: fakeConfig().toString('base64'),
    key,
    holders: [],
    prunedAt: context().now(),
  }
  return updateRepository(context(), context().state.clusters.get('home').uid, () => stored)
}

/** Returns the size of a backup's files that have the checksum in their name. */
const restoredBytes = (folder: string, id: string): number => {
  const target = join(site.roots['node-1'], 'restored')
  rmSync(target, { recursive: true, force: true })
  runRestic(folder, 'restore', id, '--target', target)
  const contents = readdirSync(`${target}/volume`).map(
    (name) => [name, readFileSync(`${target}/volume/${name}`)] as const,
  )
  return contents.reduce(
    (sum, [name, content]) => sum + (hash('sha256', content) === name ? content.length : NaN),
    0,
  )
}

describe.skipIf(restic === null || process.getuid() !== 0)(
  'sequences of the model, with a real restic',
  () => {
    it.each(Array.from({ length: COUNT }, (_, index) => index + 1))(
      'after the sequence of seed %i, every listed backup restores from the coordinator and from its copy',
      async (seed) => {
        const { keep, keepDaily, events } = drawSequence(seed)
        Object.assign(faults, initialFaults())
        site.beforeCopiedFile = () => {
          faults.copyFiles -= 1
          if (faults.copyFiles >= 0) return
          faults.copyFiles = Infinity
          throw new DroverError('copy.unreached', 'the link broke')
        }
        site.setClaim(buildClaim('logs'))
        for (const claim of ['data', 'logs']) writeFile(claim)
        await site.apply('')
        await createCheapRepository()
        await applyFaults()
        await site.apply(settingsFor({ keep, keepDaily }))
        await settle()
        for (const event of events) {
          await (HANDLERS[event.kind] as (one: VolumeEvent) => unknown)(event)
          await applyFaults()
          await settle()
        }
        Object.assign(faults, { ...initialFaults(), local: faults.local })
        await restart()
        await applyFaults()
        fixture.admin = await fixture.coordinator.token('admin')
        await site.apply(settingsFor({ keep, keepDaily }))
        for (const ms of [2 * HOUR_MS, DAY_MS]) await wait(ms)
        const list = await site.list()
        expect([list.copies.map(({ current }) => current), volumes().maintenanceFailure]).toEqual([
          [true],
          undefined,
        ])
        expect(list.volumes.map(({ backups }) => backups.length > 0)).toEqual([true, true])
        const backups = list.volumes.flatMap((volume) => volume.backups)
        for (const folder of [site.repository(), ...copiesOn(list.copies[0].name)])
          expect(backups.map(({ id }) => restoredBytes(folder, id))).toEqual(
            backups.map(({ bytes }) => bytes),
          )
      },
    )
  },
)
