// The keys, the `removed` list and the shared settings are stored in PostgreSQL under the key-encryption key.
// Commands and admins change them on any coordinator's disk, so they are synchronised in both directions.
import { hash, randomUUID } from 'node:crypto'
import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { DroverError } from '@drover/protocol'
import { decryptAtRest, encryptAtRest, parseJsonBytesAs, writeFileDurably } from '@drover/protocol/node'
import { openRevocations } from '../../fleet/revocations.ts'
import type { Db } from '../../store/db.ts'
import { readSmallSharedFiles, writeSmallSharedFiles } from '../../store/postgres/shared-file-rows.ts'
import {
  type DataDir,
  preservedSettings,
  readKeyEncryptionKey,
  readKeys,
  readSettings,
} from '../../system/data-dir.ts'

/**
 * `read` returns null for a missing file. Only an optional file can be deleted; any other missing file is
 * copied from the database again.
 */
type SmallFile = {
  readonly path: string
  readonly isOptional?: boolean
  readonly read: (home: DataDir) => string | null
  readonly write: (home: DataDir, text: string) => void
}

const keyFile = (name: string, isOptional = false): SmallFile => ({
  path: `keys/${name}`,
  isOptional,
  read: ({ keys }) => (existsSync(join(keys, name)) ? readFileSync(join(keys, name), 'utf8') : null),
  write: ({ keys }, text) => writeFileDurably(join(keys, name), text),
})

const SIGNING_KEY = keyFile('coordinator.key')

/** The shared files, with the keys in the order in which a key rotation writes them. */
const SMALL_FILES: readonly SmallFile[] = [
  keyFile('succession'),
  SIGNING_KEY,
  keyFile('next.key', true),
  keyFile('staged.key', true),
  keyFile('tls.key'),
  keyFile('tls.crt'),
  {
    // The list only grows, so that an older database readmits no removed host.
    path: 'removed',
    read: (home) => openRevocations(home).all().toSorted().join('\n'),
    write: (home, text) => openRevocations(home).add(text.split('\n').filter((id) => id !== '')),
  },
  {
    // The addresses aren't shared, because each machine has its own.
    path: 'config.json',
    read: (home) => JSON.stringify(preservedSettings(home)),
    write: (home, text) => {
      const { version, listen, advertise } = readSettings(home)
      const settings = { version, listen, advertise, ...(JSON.parse(text) as object) }
      writeFileDurably(home.settings, `${JSON.stringify(settings, null, 2)}\n`)
    },
  },
]

type Row = Awaited<ReturnType<typeof readSmallSharedFiles>>[number]
type Revisions = Readonly<Record<string, number>>

/** The revision of each file when it last matched the database. */
const readRevisions = ({ sharedRevisions: file }: DataDir): Revisions => {
  const read = existsSync(file)
    ? parseJsonBytesAs(z.record(z.string(), z.number()), readFileSync(file))
    : null
  return read?.ok === true ? read.value : {}
}

const saveRevisions = (home: DataDir, changed: Revisions): void => {
  if (Object.keys(changed).length > 0)
    writeFileDurably(home.sharedRevisions, `${JSON.stringify({ ...readRevisions(home), ...changed })}\n`)
}

const hashOf = (text: string | null): string => (text === null ? '' : hash('sha256', text))

export class WrongKekError extends DroverError {
  constructor(file: string) {
    super(
      'request.invalid',
      `${file} isn't the key-encryption key of the installation in this database.\nCopy /var/lib/drover-coordinator/keys/kek from the active coordinator, and check that the database's URL is the same as there.`,
    )
  }
}

const decrypt = async ({ path, data }: Row, kek: Uint8Array): Promise<Uint8Array | null> =>
  data === null ? null : decryptAtRest(new Uint8Array(data), `shared/${path}`, kek)

/** Returns `none` if the database holds no keys, and otherwise whether this key opens them. */
export const checkKek = async (db: Db, kek: Uint8Array): Promise<'none' | 'right' | 'wrong'> => {
  const [row] = await readSmallSharedFiles(db, [SIGNING_KEY.path])
  if (row === undefined) return 'none'
  return (await decrypt(row, kek)) === null ? 'wrong' : 'right'
}

const copyNewer = async (home: DataDir, rows: ReadonlyMap<string, Row>): Promise<void> => {
  const kek = readKeyEncryptionKey(home)
  const revisions = readRevisions(home)
  const copied: Record<string, number> = {}
  for (const file of SMALL_FILES) {
    const row = rows.get(file.path)
    const isLost = file.isOptional !== true && file.read(home) === null
    if (row === undefined || (row.revision <= (revisions[file.path] ?? 0) && !isLost)) continue
    const plain = await decrypt(row, kek)
    if (row.content === null) rmSync(join(home.root, file.path), { force: true })
    else if (plain === null) throw new WrongKekError(home.kek)
    else file.write(home, Buffer.from(plain).toString())
    copied[file.path] = row.revision
  }
  saveRevisions(home, copied)
}

const publishChanged = async (db: Db, home: DataDir, rows: ReadonlyMap<string, Row>): Promise<void> => {
  const changed = () =>
    SMALL_FILES.map(({ path, read }) => ({ path, text: read(home) })).filter(
      ({ path, text }) => hashOf(text) !== (rows.get(path)?.sha256 ?? ''),
    )
  if (changed().length === 0) return
  // The next two calls throw for a damaged file, which mustn't reach the other coordinators.
  readSettings(home)
  const { kek } = await readKeys(home)
  const files = changed().map(async ({ path, text }) => ({
    path,
    content: text === null ? null : randomUUID(),
    data: text === null ? null : Buffer.from(await encryptAtRest(Buffer.from(text), `shared/${path}`, kek)),
    size: Buffer.byteLength(text ?? ''),
    sha256: hashOf(text),
    modified_at: Date.now(),
  }))
  saveRevisions(home, await writeSmallSharedFiles(db, await Promise.all(files)))
}

/**
 * Copies the files that have changed in the database, then stores those that have changed here. Only the
 * holder of the lock may store the first keys, so that two new coordinators don't mix theirs.
 */
export const syncSmallFiles = async (db: Db, home: DataDir, role: 'active' | 'standby'): Promise<void> => {
  const paths = SMALL_FILES.map(({ path }) => path)
  const rows = new Map((await readSmallSharedFiles(db, paths)).map((row) => [row.path, row]))
  const signing = rows.get(SIGNING_KEY.path)
  if (signing === undefined && role === 'standby') return
  if (signing !== undefined && (await decrypt(signing, readKeyEncryptionKey(home))) === null)
    throw new WrongKekError(home.kek)
  await copyNewer(home, rows)
  await publishChanged(db, home, rows)
}
