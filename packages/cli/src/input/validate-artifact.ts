/**
 * A file passed to `drover artifacts import`: its declared kind and architecture, and its first bytes (512
 * are enough).
 */
export type ArtifactFile = {
  readonly kind: 'k3s' | 'images' | 'chart' | 'restic'
  readonly arch: 'amd64' | 'arm64'
  readonly name: string
  readonly size: number
  readonly head: Uint8Array
}

/** Machine numbers of the ELF header (e_machine). */
const ELF_MACHINES: Readonly<Record<number, 'amd64' | 'arm64'>> = { 0x3e: 'amd64', 0xb7: 'arm64' }
const ELF_MAGIC = [0x7f, 0x45, 0x4c, 0x46]
const SHEBANG = [0x23, 0x21]
const GZIP_MAGIC = [0x1f, 0x8b]
const BZIP2_MAGIC = [0x42, 0x5a, 0x68]
const ELF_HEADER_BYTES = 64

/** File extensions of the image archives that k3s loads and a spec may list. */
const ARCHIVE_EXTENSION = /\.(?:tar|tar\.gz|tar\.zst)$/
const ARCHIVE_MAGIC: readonly (readonly [offset: number, bytes: readonly number[]])[] = [
  [257, [0x75, 0x73, 0x74, 0x61, 0x72]],
  [0, GZIP_MAGIC],
  [0, [0x28, 0xb5, 0x2f, 0xfd]],
]

/**
 * Returns why a file doesn't match its declared kind or architecture, or null if it matches. This is checked
 * before the upload, because an import pins the file's hash for every cluster on that version.
 */
export const artifactFileError = (file: ArtifactFile): string | null => {
  if (file.size === 0) return 'it is empty'
  if (file.kind === 'chart')
    return startsWith(file.head, GZIP_MAGIC) ? null : "it isn't a .tgz, as helm pull writes one"
  if (file.kind === 'restic' && file.name.endsWith('.bz2'))
    return startsWith(file.head, BZIP2_MAGIC) ? null : "it isn't compressed with bzip2"
  return file.kind === 'images' ? imageArchiveError(file) : binaryError(file)
}

const binaryError = ({ head, arch, size }: ArtifactFile): string | null => {
  if (startsWith(head, SHEBANG)) return null
  if (!startsWith(head, ELF_MAGIC))
    return "it isn't a program (neither ELF nor a script); import image archives with --kind images"
  if (head.length < ELF_HEADER_BYTES) return 'it is incomplete'
  const view = new DataView(head.buffer, head.byteOffset, head.byteLength)
  const machine = ELF_MACHINES[view.getUint16(18, true)]
  if (machine === undefined) return 'it is a program, but for neither amd64 nor arm64'
  if (machine !== arch) return `it is a program for ${machine}, not for ${arch}: add --arch ${machine}`
  const end = Number(view.getBigUint64(40, true)) + view.getUint16(58, true) * view.getUint16(60, true)
  return end > size
    ? `it is incomplete: its header says ${String(end)} bytes, but it has ${String(size)}`
    : null
}

const imageArchiveError = ({ head, name }: ArtifactFile): string | null => {
  if (!ARCHIVE_EXTENSION.test(name))
    return 'k3s recognises archives by name: it has to end in .tar, .tar.gz or .tar.zst'
  return ARCHIVE_MAGIC.some(([offset, bytes]) => startsWith(head.subarray(offset), bytes))
    ? null
    : "it isn't an archive (tar, gzip or zstd)"
}

const startsWith = (bytes: Uint8Array, start: readonly number[]): boolean =>
  start.every((byte, index) => bytes[index] === byte)
