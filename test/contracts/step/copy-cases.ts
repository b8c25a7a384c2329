import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { HOST_COPY_LAYOUT, textDigest } from '@drover/protocol'

const installation = '0123456789abcdef'
const OLD = `${installation}/coordinator/20260101T000000Z-aaaaaaaaaaaa`
const NEW = `${installation}/coordinator/20260102T000000Z-bbbbbbbbbbbb`
const CONTENT = 'an encrypted backup'
const FILE = { bytes: CONTENT.length, sha256: textDigest(CONTENT) }

/** Typical parameters of the steps for copies of backups. */
export const COPY_STEP_PARAMS = {
  'copies.store': {
    installation,
    add: { ...FILE, path: NEW, manifest: 'new manifest' },
    drop: [OLD],
    spare: [],
    budgetBytes: null,
  },
  'copies.read': { installation, manifests: [OLD], challenges: [{ path: OLD, nonce: 'nonce' }] },
  'archive.read': { ...FILE, path: OLD, reader: 'first' },
  'release.store': { installation, files: [{ ...FILE, name: 'assets/install.sh' }], budgetBytes: null },
} as const

export const COPY_STEP_PREREQUISITES = {
  'copies.store': [],
  'copies.read': [],
  'archive.read': [],
  'release.store': [],
} as const

const putOldCopy = (root: string): void => {
  const base = `${root}${HOST_COPY_LAYOUT.copies}/${OLD}`
  mkdirSync(dirname(base), { recursive: true })
  writeFileSync(`${base}.tar.age`, CONTENT)
  writeFileSync(`${base}.manifest`, 'old manifest')
}

export const COPY_STEP_SETUP = {
  'copies.store': putOldCopy,
  'copies.read': putOldCopy,
  'archive.read': putOldCopy,
}

export const fakeCopyDownload = (url: string): Uint8Array | null =>
  url.endsWith(`/backups/files/${FILE.sha256}`) ? new TextEncoder().encode(CONTENT) : null
