// `drover coordinator restore` against hosts in folders, which run the real `drover-coordinator restore`.
import { existsSync, globSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HOST_COPY_LAYOUT } from '@drover/protocol'
import { type BackupManifest, backupPathOf } from '@drover/protocol/backups'
import { formatPublicKey, parseSelfSignedManifest, signManifest } from '@drover/protocol/node'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import type { Profile } from '../../../packages/cli/src/client/profile.ts'
import { restoreNewest } from '../../../packages/cli/src/coordinator/restore-newest.ts'
import { runExportCommand } from '../../../packages/coordinator/src/app/commands/export.ts'
import { runInitCommand } from '../../../packages/coordinator/src/app/commands/init.ts'
import { openDatabase } from '../../../packages/coordinator/src/app/startup/open-database.ts'
import { generateRecoveryKey } from '../../../packages/coordinator/src/backups/archives/archive-keys.ts'
import { readSetting, writeSetting } from '../../../packages/coordinator/src/store/settings.ts'
import { dataDirAt, readKeys } from '../../../packages/coordinator/src/system/data-dir.ts'
import { createFakeIo } from '../../kit/cli/fake-io.ts'
import {
  createFolderHost,
  createTestSession,
  type FolderHost,
  type HostFiles,
} from '../../kit/cli/folder-host.ts'
import { newManifestKeys, writeTestArchive } from '../../kit/coordinator/archives.ts'
import { freePort } from '../../kit/free-port.ts'

const { copies, command } = HOST_COPY_LAYOUT
const NOW = Date.UTC(2026, 0, 1)
const MARKER = 'join-token-pin/marker'
const MAIN = join(import.meta.dirname, '../../../packages/coordinator/src/main.ts')
const commandWith = (restore: string): HostFiles => ({
  [command]: `#!/bin/sh\n[ "$1" = restore ] || exec echo 0.15.0\n${restore}\n`,
})
const REAL = commandWith(
  `DROVER_HOME="$ROOT/home" exec '${process.execPath}' '${MAIN}' "$@" --from "$ROOT${copies}"`,
)
/** For tests of the choice, which don't need to start the coordinator's program. */
const STUB = commandWith('touch "$ROOT/home"')

type Backup = { manifest: BackupManifest; text: string; archive: Buffer }

const top = mkdtempSync(join(tmpdir(), 'drover-restore-'))
const lost = dataDirAt(join(top, 'lost'))

const readBackup = (path: string): Backup => ({
  ...parseSelfSignedManifest(readFileSync(path.replace('.tar.age', '.manifest'), 'utf8')),
  archive: readFileSync(path),
})

const exportBackup = async (marker: string, now: number): Promise<Backup> => {
  const { db, close } = await openDatabase(lost, { now })
  await writeSetting(db, { key: MARKER, value: marker })
  await close()
  await runExportCommand(join(top, marker), { dataDir: lost, now, version: '0.15.0', out: () => undefined })
  return readBackup(
    globSync(join(top, marker, '*/coordinator/*.tar.age'))
      .toSorted()
      .at(-1) ?? '',
  )
}

const address = `127.0.0.1:${String(await freePort())}`
const args = ['--advertise', address, '--listen', address, '--recovery-key-file', join(top, 'key')]
await runInitCommand(args, { dataDir: lost, now: NOW })
const keyText = readFileSync(join(top, 'key'), 'utf8')
const keys = await readKeys(lost)
const key = formatPublicKey(keys.signing.publicKey)
const profile: Profile = { version: 1, url: `https://${address}`, pin: keys.pin, key, token: '' }
const older = await exportBackup('older', NOW)
const newest = await exportBackup('newest', NOW + 60_000)
const ofCluster = readBackup((await writeTestArchive(top, keys, { at: NOW + 120_000 })).path)
afterAll(() => rmSync(top, { recursive: true }))

const pathOf = ({ manifest }: Backup): string => `${copies}/${backupPathOf(manifest)}`
const filesOf = (backup: Backup, archive: Uint8Array | null = backup.archive): HostFiles => ({
  [`${pathOf(backup)}.manifest`]: backup.text,
  ...(archive === null ? {} : { [`${pathOf(backup)}.tar.age`]: archive }),
})
const secretLine = (): string => /AGE-SECRET-KEY-\w+/.exec(keyText)?.[0] ?? ''
const isRestored = ({ folder }: FolderHost): boolean => existsSync(join(folder, 'home'))
const gotSecret = ({ received }: FolderHost): boolean => /AGE-SECRET|age-encryption/i.test(received.join(''))

type Options = { key?: string; profile?: null; isHostChosen?: boolean; typed?: string }

const restore = async (hosts: readonly FolderHost[], options: Options = {}) => {
  const { key = keyText, isHostChosen = false, typed = 'y' } = options
  const io = createFakeIo({ input: key, typed })
  const search = { hosts, profile: options.profile === null ? null : profile, isHostChosen }
  const advertise = [`https://${address}`]
  const { host, backup } = await restoreNewest(createTestSession(io), search, { advertise })
  return { host: host.label, backup, out: io.said.out }
}

describe('the recovery key', () => {
  it(
    'reaches no host, yet the coordinator and the backups of its clusters are restored',
    { timeout: 120_000 },
    async () => {
      const host = createFolderHost('two', {
        ...REAL,
        ...filesOf(older),
        ...filesOf(newest),
        ...filesOf(ofCluster),
      })
      expect(await restore([host], { key: secretLine() })).toMatchObject({ backup: newest.manifest.id })
      const home = dataDirAt(join(host.folder, 'home'))
      const { db, close } = await openDatabase(home, { now: NOW })
      onTestFinished(close)
      expect(await readSetting(db, MARKER)).toBe('newest')
      expect((await readKeys(home)).pin).toBe(profile.pin)
      expect(globSync(`${home.root}/**/${ofCluster.manifest.id}.tar.age`)).toHaveLength(1)
      expect(host.received.join('').toUpperCase()).not.toContain(secretLine())
      expect(readdirSync(host.folder + copies)).toEqual([newest.manifest.installation])
    },
  )

  it('is checked on this machine, and a wrong one sends nothing', async () => {
    const host = createFolderHost('two', { ...STUB, ...filesOf(newest) })
    const { text } = await generateRecoveryKey(newManifestKeys().signing.publicKey)
    await expect(restore([host], { key: text })).rejects.toThrow('this recovery key opens no backup on two')
    await expect(restore([host], { key: secretLine().slice(0, -1) })).rejects.toThrow('is mistyped')
    expect(gotSecret(host)).toBe(false)
  })

  it('opens an older backup if the newest needs another key', async () => {
    const { text } = signManifest({ ...newest.manifest, recipients: [] }, await readKeys(lost))
    const host = createFolderHost('two', { ...STUB, ...filesOf(older), ...filesOf({ ...newest, text }) })
    const { backup, out } = await restore([host])
    expect(backup).toBe(older.manifest.id)
    expect(out).toContain(`Skipping backup ${newest.manifest.id}: it needs another recovery key.`)
  })
})

describe('the choice of the host', () => {
  it('sends no secret to a host that the user declines, and prints the way past it', async () => {
    const host = createFolderHost('two', { ...STUB, ...filesOf(newest) })
    await expect(restore([host], { typed: 'n' })).rejects.toMatchObject({
      exitCode: 3,
      remedy: expect.stringMatching(/: drover coordinator restore --without two$/) as string,
    })
    expect(gotSecret(host)).toBe(false)
  })

  it.each([
    ['the profile', () => ({ key: secretLine() })],
    ["the recovery key's comment", () => ({ profile: null })],
  ])('ignores and reports a manifest that %s does not vouch for', async (_what, options) => {
    const { text } = signManifest({ ...older.manifest, epoch: 99 }, newManifestKeys())
    const forger = createFolderHost('forger', { ...STUB, ...filesOf({ ...older, text }) })
    const two = createFolderHost('two', { ...STUB, ...filesOf(newest) })
    const { host, out } = await restore([forger, two], options())
    expect(host).toBe('two')
    expect(out).toMatch(/Ignoring 1 manifest on forger: .* signed by another coordinator/)
    expect(gotSecret(forger)).toBe(false)
  })

  it('is left to the user if there is no key to verify manifests with', async () => {
    const host = createFolderHost('two', { ...STUB, ...filesOf(newest) })
    const options = { key: secretLine(), profile: null }
    await expect(restore([host], options)).rejects.toMatchObject({
      exitCode: 2,
      remedy: expect.stringContaining('name only one host') as string,
    })
    expect(await restore([host], { ...options, isHostChosen: true })).toMatchObject({ host: 'two' })
  })

  it.each([
    [
      'claims to reach the coordinator',
      { '/var/lib/drover/coordinator.json': '{"url":"https://old"}', '/usr/local/bin/curl': '#!/bin/sh\n' },
      3,
    ],
    ['claims a release that fails', commandWith('exit 1'), 1],
    ['claims to have no release', {}, 1],
  ])('prints the way past a host that %s', async (_what, files, exitCode) => {
    const liar = createFolderHost('liar', { ...files, ...filesOf(newest) })
    const two = createFolderHost('two', { ...STUB, ...filesOf(older) })
    await expect(restore([liar, two])).rejects.toMatchObject({
      exitCode,
      remedy: expect.stringMatching(/: drover coordinator restore --without liar$/) as string,
    })
  })
})

describe('a bad copy with a genuine manifest', () => {
  const flipped = (): Uint8Array => newest.archive.with(500, (newest.archive[500] ?? 0) ^ 1)

  it.each([
    ['damaged', flipped, 'is damaged'],
    ['truncated', () => newest.archive.subarray(0, 100), 'has 100 bytes instead of'],
    ['missing', () => null, 'is missing'],
    ['endless', () => null, 'is too long'],
  ])('is skipped for the next host if it is %s', async (what, archive, problem) => {
    const bad = createFolderHost('bad', { ...STUB, ...filesOf(newest, archive()) })
    if (what === 'endless') symlinkSync('/dev/zero', `${bad.folder}${pathOf(newest)}.tar.age`)
    const two = createFolderHost('two', { ...STUB, ...filesOf(newest) })
    const { backup, out } = await restore([bad, two])
    expect(backup).toBe(newest.manifest.id)
    expect(out).toContain(`Skipping the copy on bad: it ${problem}`)
    expect(isRestored(two)).toBe(true)
    expect(gotSecret(bad)).toBe(false)
  })

  it('leads to an older backup, on another host if one has it', async () => {
    const bad = createFolderHost('bad', { ...STUB, ...filesOf(older), ...filesOf(newest, flipped()) })
    const two = createFolderHost('two', { ...STUB, ...filesOf(older) })
    expect(await restore([bad, two])).toMatchObject({
      backup: older.manifest.id,
      out: expect.stringContaining("The newest backup can't be used. An older one is on two.") as string,
    })
    expect(await restore([bad])).toMatchObject({ host: 'bad', backup: older.manifest.id })
  })

  it('ends the restore only if there is no other', async () => {
    const bad = createFolderHost('bad', { ...STUB, ...filesOf(newest, flipped()) })
    await expect(restore([bad])).rejects.toThrow(/^no host .* has an intact backup/)
  })
})
