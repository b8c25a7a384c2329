import { HOST_COPY_LAYOUT } from '@drover/protocol'
import { type BackupManifest, BackupManifestSchema } from '@drover/protocol/backups'
import {
  findCoordinatorKeys,
  formatPublicKey,
  signKeyRotationRecord,
  signManifest,
  toBase64Url,
} from '@drover/protocol/node'
import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { createFolderHost, createTestSession } from '@drover/test/kit/cli/folder-host.ts'
import { newManifestKeys, writeTestArchive } from '@drover/test/kit/coordinator/archives.ts'
import { expect, it } from 'vitest'
import { findNewestBackup, type PinnedKeys } from './find-backup.ts'

type Keys = ReturnType<typeof newManifestKeys>

const rotate = (from: Keys): Keys => {
  const next = newManifestKeys()
  const record = {
    serial: from.succession.length + 1,
    key: toBase64Url(next.signing.publicKey),
    pin: `sha256//${'A'.repeat(43)}=`,
  }
  return { ...next, succession: [...from.succession, signKeyRotationRecord(record, from.signing)] }
}

const first = newManifestKeys()
const second = rotate(first)
const publicKeyOf = ({ signing }: Keys): string => formatPublicKey(signing.publicKey)

const manifestOf = (epoch: number, createdAt = 1): BackupManifest =>
  BackupManifestSchema.parse({
    format: 1,
    id: '20260101T000000Z-aaaaaaaaaaaa',
    installation: 'a'.repeat(16),
    epoch,
    drover: '0.16.0',
    createdAt,
    bytes: 1,
    sha256: `${String(epoch)}${String(createdAt)}`.padEnd(64, 'a'),
    recipients: [],
    cluster: null,
  })

const signed = (keys: Keys, epoch: number, createdAt = 1): string =>
  signManifest(manifestOf(epoch, createdAt), keys).text

const find = async (
  texts: Record<string, readonly string[]>,
  pinned: PinnedKeys = { key: publicKeyOf(first) },
) => {
  const pathOf = (at: number): string => `${HOST_COPY_LAYOUT.copies}/a/coordinator/${String(at)}.manifest`
  const hosts = Object.entries(texts).map(([label, files]) =>
    createFolderHost(label, Object.fromEntries(files.map((text, at) => [pathOf(at), text]))),
  )
  const io = createFakeIo()
  const newest = await findNewestBackup(createTestSession(io), hosts, pinned)
  const order = [newest, ...newest.older].map(({ holders }) => holders.map(({ host }) => host.label).join())
  return { order, out: io.said.out }
}

it('ranks by the epoch and then the time, and lists each holder once', async () => {
  const newest = signed(first, 2, 2)
  const texts = { stale: [signed(first, 1, 9)], older: [signed(first, 2)], a: [newest, newest], b: [newest] }
  expect((await find(texts)).order).toEqual(['a,b', 'older', 'stale'])
})

it('follows a rotation, and ranks what the replaced key has signed lower', async () => {
  const texts = { thief: [signed(first, 9)], two: [signed(second, 2)] }
  expect((await find(texts)).order).toEqual(['two', 'thief'])
})

it("prefers what both the profile and the recovery key vouch for to a thief's longer succession", async () => {
  const texts = { thief: [signed(rotate(rotate(first)), 9)], two: [signed(second, 2)] }
  const pinned = { key: publicKeyOf(first), fromRecoveryKey: findCoordinatorKeys(publicKeyOf(second)) }
  expect((await find(texts, pinned)).order).toEqual(['two', 'thief'])
})

it('reports the manifests that it ignores, and still uses the others on that host', async () => {
  const ofCluster = await writeTestArchive(createFolderHost('scratch', {}).folder, first)
  const changed = signed(first, 2).replace('"epoch":2', '"epoch":9')
  const unsigned = JSON.stringify(manifestOf(9))
  const { order, out } = await find({ two: [unsigned, '', changed, ofCluster.text, signed(first, 1)] })
  expect(order).toEqual(['two'])
  expect(out).toMatch(/Ignoring 2 manifests on two: .* is damaged/)
  expect(out).toMatch(/Ignoring 1 manifest on two: .* was changed after it was signed/)
  expect(out).toMatch(/Ignoring 1 manifest on two: it describes a backup of a cluster/)
})

it("accepts no manifest if the profile's key is unreadable", async () => {
  await expect(find({ two: [signed(first, 1)] }, { key: 'drvk1_' })).rejects.toThrow(
    /^no host .* has a backup/,
  )
})
