import { createHash } from 'node:crypto'
import { HOST_COPY_LAYOUT } from '@drover/protocol'
import { BackupManifestSchema } from '@drover/protocol/backups'
import { signManifest } from '@drover/protocol/node'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { createFolderHost as hostWith, createTestSession } from '@drover/test/kit/cli/folder-host.ts'
import { newManifestKeys } from '@drover/test/kit/coordinator/archives.ts'
import { expect, it } from 'vitest'
import type { SshHost } from '../up/check-hosts.ts'
import type { Release } from '../up/install-coordinator.ts'
import { chooseRestoreHost } from './choose-restore-host.ts'
import { findNewestBackup } from './find-backup.ts'

type Files = Readonly<Record<string, string>>

const backup = (createdAt = 2): Files => {
  const id = `20260101T00000${String(createdAt)}Z-aaaaaaaaaaaa`
  const manifest = {
    format: 1,
    id,
    installation: 'a'.repeat(16),
    epoch: 1,
    drover: '0.16.0',
    createdAt,
    bytes: 1,
    sha256: String(createdAt).repeat(64),
    recipients: [],
    cluster: null,
  }
  const { text } = signManifest(BackupManifestSchema.parse(manifest), newManifestKeys())
  return { [`${HOST_COPY_LAYOUT.copies}/a/coordinator/${id}.manifest`]: text }
}

const storedFiles = (version: string): Files => ({
  [`${HOST_COPY_LAYOUT.release}/VERSION`]: version,
  [`${HOST_COPY_LAYOUT.release}/SHA256SUMS`]: `${createHash('sha256').update(version).digest('hex')}  VERSION\n`,
})
const stored = (version: string): Files => ({
  ...storedFiles(version),
  [HOST_COPY_LAYOUT.command]: '#!/bin/sh\n[ "$1" = --help ]\n',
})
const installed = (version: string): Files => ({ [HOST_COPY_LAYOUT.command]: `#!/bin/sh\necho ${version}\n` })
const DAMAGE: Files = { [`${HOST_COPY_LAYOUT.release}/VERSION`]: '0.16.1' }
const PACKAGE: Files = { '/usr/lib/drover/PACKAGE': 'deb' }

const choose = async (hosts: readonly SshHost[], version: string | null = '0.16.0'): Promise<string> => {
  const session = createTestSession(createFakeIo())
  const own: Release | null =
    version === null ? null : { folder: '', version, entries: [], bytes: 1, arches: ['amd64'] }
  const found = await findNewestBackup(session, hosts, null)
  const { host, release } = chooseRestoreHost(found, own, 'drover coordinator restore')
  return `${host.label} ${release === null ? 'as it is' : `gets ${release.version}`}`
}

it.each([
  ['no release', {}, 'two gets 0.16.0'],
  ['the release, but not yet its command', storedFiles('0.16.0'), 'two gets 0.16.0'],
  ['a damaged release', { ...stored('0.16.0'), ...DAMAGE }, 'two gets 0.16.0'],
  ['a release that is older than the backup', stored('0.15.0'), 'two gets 0.16.0'],
  ['the complete release', stored('0.16.0'), 'two as it is'],
  ['an installed release', installed('0.17.0'), 'two as it is'],
  ['an older package', { ...installed('0.15.0'), ...PACKAGE }, 'two as it is'],
])('restores on a host with a backup and %s', async (_what, files, expected) => {
  expect(await choose([hostWith('two', { ...backup(), ...files })])).toBe(expected)
})

it('prefers a host with its own release, but never at the price of an older backup', async () => {
  const bare = hostWith('two', backup())
  expect(await choose([bare, hostWith('three', { ...backup(), ...stored('0.16.0') })])).toBe('three as it is')
  expect(await choose([bare, hostWith('three', { ...backup(1), ...stored('0.16.0') })])).toBe(
    'two gets 0.16.0',
  )
})

it.each([
  ['0.15.0', 'has only 0.15.0'],
  [null, 'has no release to send'],
])("names the version that is needed if the CLI's release is %s", async (version, cause) => {
  await expect(choose([hostWith('two', backup())], version)).rejects.toMatchObject({
    message: expect.stringMatching(
      `backup is on two, but .* needs 0.16.0, and this drover command ${cause}`,
    ) as string,
    remedy: expect.stringMatching(/Drover 0.16.0 or newer.*: drover coordinator restore$/) as string,
  })
})

it('passes over a host without room for the release, and says so if there is no other', async () => {
  const full = hostWith('two', backup(), 5)
  expect(await choose([full, hostWith('three', backup())])).toBe('three gets 0.16.0')
  await expect(choose([full])).rejects.toThrow(/can't be installed:\s+two has 5 MB free under \/opt/)
})

it('says that there is no backup only if there is none', async () => {
  await expect(choose([hostWith('two', stored('0.16.0'))])).rejects.toThrow(/^no host .* has a backup/)
})
