import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, dirname } from 'node:path'
import { formatPublicKey } from '@drover/protocol/node'
import { isLaterTerm } from '@drover/protocol/wire'
import { newManifestKeys, writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { createMemoryLog } from '@drover/test/kit/coordinator/memory-log.ts'
import { freePort } from '@drover/test/kit/free-port.ts'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { generateRecoveryKey } from '../../backups/archives/archive-keys.ts'
import { start } from '../start.ts'
import { openDatabase } from '../startup/open-database.ts'
import { readSetting, writeSetting } from '../../store/settings.ts'
import { type DataDir, dataDirAt, readKeys, readSettings } from '../../system/data-dir.ts'
import { ARGUMENT_PARSERS } from './arguments.ts'
import { runExportCommand } from './export.ts'
import { runInitCommand } from './init.ts'
import { useFirstIntact, possiblyNewerThan } from './recovery/choose-backups.ts'
import { readLocalAgent } from './recovery/local-agent.ts'
import { restoreCoordinator } from './restore-coordinator.ts'
import { backupPathOf } from '@drover/protocol/backups'
import { unusable } from '../../backups/targets/target-store.ts'

const top = mkdtempSync(join(tmpdir(), 'drover-recover-'))
const old = dataDirAt(join(top, 'old'))
const work = join(top, 'work')
const home = dataDirAt(join(work, 'home'))
const source = join(work, 'source')
const keyFile = join(work, 'key')
const NOW = Date.UTC(2027, 0, 1)
const HOUR = 3_600_000
const run = { output: '', clock: NOW }

const withDatabase = async <T>(
  dataDir: DataDir,
  use: (db: Parameters<typeof readSetting>[0]) => Promise<T>,
): Promise<T> => {
  const { db, close } = await openDatabase(dataDir, { now: NOW })
  const result = await use(db)
  await close()
  return result
}
const setting = (key: string, dataDir = home) => withDatabase(dataDir, (db) => readSetting(db, key))

/** The backup `stale` is the latest by the clock, but comes from a coordinator that was replaced. */
beforeAll(async () => {
  const address = `127.0.0.1:${String(await freePort())}`
  const args = ['--advertise', `https://${address}`, '--listen', address]
  await runInitCommand([...args, '--recovery-key-file', join(top, 'key')], { dataDir: old, now: NOW })
  writeFileSync(old.removed, 'h-first\n')
  for (const [marker, epoch, hours] of [
    ['older', 5, 3],
    ['newest', 5, 2],
    ['stale', 4, 1],
  ] as const) {
    await withDatabase(old, async (db) => {
      await writeSetting(db, { key: 'join-token-pin/marker', value: marker })
      await writeSetting(db, { key: 'epoch', value: epoch })
    })
    const context = { dataDir: old, now: NOW - hours * HOUR, version: '0.5.0', out: () => undefined }
    await runExportCommand(join(top, 'source'), context)
  }
})
afterAll(() => rmSync(top, { recursive: true, force: true }))
beforeEach(() => {
  rmSync(work, { recursive: true, force: true })
  for (const name of ['source', 'key']) cpSync(join(top, name), join(work, name), { recursive: true })
  run.output = ''
})

const restore = async (words = ['--yes'], answer: string | null = null): Promise<number> => {
  const args = ARGUMENT_PARSERS.restore(['--key', keyFile, '--from', source, ...words])
  if ('file' in args) throw new Error('this is the other form')
  const out = (text: string): void => void (run.output += text)
  const ask = async () => answer
  return restoreCoordinator(args, {
    dataDir: home,
    now: (run.clock += 1000),
    release: work,
    env: {},
    agent: readLocalAgent(work),
    network: { addresses: [], resolve: async (host) => [host], sourceFor: async () => null },
    terminal: { out, ask, askSecret: ask, readInput: async () => new Uint8Array() },
  })
}

/** Returns the files of the coordinator's backups in the order `older`, `newest`, `stale`. */
const filesOf = (suffix: string) =>
  globSync(`${source}/*/coordinator/*${suffix}`).toSorted() as [string, string, string]
const flip = (file: string): void => {
  const bytes = readFileSync(file)
  writeFileSync(file, bytes.with(bytes.length >> 2, (bytes[bytes.length >> 2] ?? 0) ^ 1))
}
const write = (path: string, text: string): void => {
  mkdirSync(join(work, path, '..'), { recursive: true })
  writeFileSync(join(work, path), text)
}
const dataFiles = (): string[] => readdirSync(home.root).filter((name) => !name.endsWith('.lock'))
const keepOnlySecretLine = (): void => write('key', /AGE-\S+/.exec(readFileSync(keyFile, 'utf8'))?.[0] ?? '')

describe('restore from encrypted backups', () => {
  it('restores the newest backup of the latest epoch, with the same keys and a later term', async () => {
    expect(await restore(['--advertise', 'https://[fd00::5]:8443/'], 'y')).toBe(0)
    expect(run.output).toMatch(/taken +2 h ago[^]*address +https:\/\/\[fd00::5\]:8443 \(was https:\/\/127/)
    expect(await setting('join-token-pin/marker')).toBe('newest')
    expect(isLaterTerm(Number(await setting('epoch')), 5)).toBe(true)
    expect((await readKeys(home)).pin).toBe((await readKeys(old)).pin)
    expect(readSettings(home).listen).toEqual({ host: '::', port: readSettings(old).listen.port })
    expect(dataFiles()).not.toContain('RESTORE.txt')
  })

  it.each([
    ['truncated', () => truncateSync(filesOf('.age')[1], 5000), 'no archive of the size'],
    ['bit-flipped', () => flip(filesOf('.age')[1]), 'changed or truncated'],
    ['swapped', () => cpSync(filesOf('.age')[2], filesOf('.age')[1]), 'checksum'],
    ['described by a changed manifest', () => flip(filesOf('.manifest')[1]), "the backup's manifest"],
  ])('falls back to an older backup, and says why, if the newest is %s', async (_, damage, cause) => {
    damage()
    expect(await restore()).toBe(0)
    expect([await setting('join-token-pin/marker'), run.output]).toEqual([
      'older',
      expect.stringContaining(cause),
    ])
  })

  it('ignores a later backup that another coordinator encrypted to the same recovery key', async () => {
    const recipients = readFileSync(keyFile, 'utf8').match(/age1\w+/g) ?? []
    await writeTestArchive(source, newManifestKeys(), { cluster: null, epoch: 99, at: NOW, recipients })
    await restore()
    expect([await setting('join-token-pin/marker'), run.output]).toEqual([
      'newest',
      expect.stringContaining('another coord'),
    ])
  })

  it("brings each cluster's newest intact backup, but none of a cluster that was deleted", async () => {
    const keys = await readKeys(old)
    const add = (cluster: string, hours: number) =>
      writeTestArchive(source, keys, { cluster, at: NOW - hours * HOUR })
    const intact = await add('home', 1)
    const damaged = await add('home', 0.5)
    await Promise.all([add('home', 1.5), add('deleted', 9)])
    flip(damaged.path)
    await restore()
    expect(globSync('**/*.age', { cwd: home.snapshots })).toEqual([`home/${basename(intact.path)}`])
    expect(run.output).toContain(`Skipping backup ${damaged.manifest.id} of home`)
  })

  it("checks signatures with the local agent's key, and exceeds its epoch, if only the secret was kept", async () => {
    keepOnlySecretLine()
    const key = formatPublicKey((await readKeys(old)).signing.publicKey)
    const epoch = 3e15
    write('etc/drover/agent.json', JSON.stringify({ key }))
    write('var/lib/drover/fences.json', JSON.stringify({ epoch }))
    await restore()
    expect(isLaterTerm(Number(await setting('epoch')), epoch)).toBe(true)
  })

  it('lists the backups without writing anything, and restores the one that is named', async () => {
    await restore(['--list'])
    expect(existsSync(home.root)).toBe(false)
    const [, , older = ''] = run.output.split('\n')
    await restore(['--yes', '--backup', older.split(/ +/)[1] ?? ''])
    expect(await setting('join-token-pin/marker')).toBe('older')
  })

  it("skips a backup that the target can't deliver, and knows which unreadable files may be newer", async () => {
    const backup = { ...(await writeTestArchive(work, newManifestKeys())), read: async function* () {} }
    const archived = () => Promise.reject(unusable('it is archived'))
    const lines: string[] = []
    expect(await useFirstIntact([backup], archived, (line) => void lines.push(line))).toBeNull()
    expect(lines).toEqual([expect.stringContaining('it is archived')])
    const folder = `${dirname(backupPathOf(backup.manifest))}/`
    const paths = [`${folder}1960.manifest`, `${folder}2999.manifest`, folder, 'other/2999.manifest']
    const unreadable = paths.map((path) => ({ path, reason: '' }))
    expect(possiblyNewerThan(backup.manifest, unreadable)).toEqual(paths.slice(1, 3))
  })

  it("doesn't choose an older backup because the disk is full", async () => {
    const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
    const backup = { ...(await writeTestArchive(work, newManifestKeys())), read: async function* () {} }
    await expect(useFirstIntact([backup, backup], () => Promise.reject(full), String)).rejects.toBe(full)
  })
})

describe('restore from encrypted backups, on a machine that has data', () => {
  beforeEach(() => {
    for (const name of ['config.json', 'drover.db', 'keys/staged.key']) write(`home/${name}`, 'previous')
    write('home/removed', 'h-second\n')
  })
  const PREVIOUS = ['config.json', 'drover.db', 'keys', 'removed']
  const useKeyFor = async (coordinator: Uint8Array) =>
    write('key', (await generateRecoveryKey(coordinator)).text)

  it.each([
    ['a wrong key', async () => useKeyFor((await readKeys(old)).signing.publicKey), "doesn't open"],
    ["another coordinator's key", () => useKeyFor(newManifestKeys().signing.publicKey), 'has no backup'],
    ['a key that names no coordinator', keepOnlySecretLine, '--coordinator-key'],
    ['backups that are all damaged', () => filesOf('.age').forEach(flip), 'no backup of the coordinator is'],
    ['a missing folder', () => rmSync(source, { recursive: true }), 'there is no folder'],
  ])('refuses %s and changes nothing', async (_, prepare, cause) => {
    await Promise.resolve(prepare())
    await expect(restore()).rejects.toThrow(cause)
    expect(dataFiles()).toEqual(PREVIOUS)
  })

  it('changes nothing unless the user confirms', async () => {
    expect(await restore([], 'n')).toBe(1)
    await expect(restore([])).rejects.toThrow('--yes')
    expect(dataFiles()).toEqual(PREVIOUS)
  })

  it('completes an interrupted restore, keeps the previous data in one folder, and merges the removals', async () => {
    write('home/restoring/keys/kek', 'partial')
    mkdirSync(join(home.root, 'before-restore-unfinished'))
    for (const name of ['config.json', 'removed'])
      renameSync(join(home.root, name), join(home.root, 'before-restore-unfinished', name))
    await restore()
    expect(globSync(`${home.root}/before-*`).map((folder) => readdirSync(folder))).toEqual([PREVIOUS])
    expect([await setting('join-token-pin/marker'), existsSync(home.stagedSigning)]).toEqual([
      'newest',
      false,
    ])
    expect(readFileSync(home.removed, 'utf8')).toBe('h-first\nh-second\n')
  })

  it('refuses while the old coordinator answers, without stopping it, unless told to take over', async () => {
    const { log } = createMemoryLog()
    const running = await start({ dataDir: old, assetsFolder: work, version: '0.5.0', log })
    try {
      await expect(restore()).rejects.toThrow('the old coordinator is still running')
      expect([dataFiles(), running.context.state.recovery.superseded]).toEqual([PREVIOUS, null])
      expect(await restore(['--yes', '--take-over'])).toBe(0)
    } finally {
      await running.stop()
    }
  })
})

it('takes the recovery key as --recovery-key-file or --key, and --yes as -y', () => {
  const expected = ARGUMENT_PARSERS.restore(['--key', 'a', '--yes'])
  expect(ARGUMENT_PARSERS.restore(['--recovery-key-file', 'a', '-y'])).toEqual(expected)
  expect(expected).toMatchObject({ key: 'a', yes: true })
  expect(() => ARGUMENT_PARSERS.restore(['--recovery-key-file', 'a', '--key', 'b'])).toThrow('only one')
})
