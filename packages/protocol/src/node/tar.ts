// `tar-stream` doesn't fit. It has no API for a single header, which release archives compress separately. It
// writes sizes from 8 GiB on in binary, which released versions can't restore, and it accepts an archive that
// was cut between two files.
export const TAR_BLOCK_BYTES = 512

/**
 * One file in a tar archive. `mode` holds the Unix permissions, `path` is at most 100 bytes, and a folder's
 * path ends in `/`.
 */
export interface TarEntry {
  readonly path: string
  readonly mode: number
  readonly content: Uint8Array
  /** The modification time in seconds since the epoch. */
  readonly mtime?: number
  /** The numeric user and group. */
  readonly owner?: number
}

/** The two empty blocks that end an archive. */
export const TAR_END = new Uint8Array(2 * TAR_BLOCK_BYTES)

/**
 * Encodes a ustar entry (POSIX 1003.1-1988) as a header and a padded body. The owner is 0:0 and the time is 0
 * by default, so the output is reproducible. The pieces can be compressed separately and concatenated,
 * because gzip and xz both read that as one stream.
 */
export const tarEntry = ({ content, ...file }: TarEntry): readonly [header: Uint8Array, body: Uint8Array] => {
  const size = content.byteLength
  return [tarHeader({ ...file, size }), Buffer.concat([content, tarPadding(size)])]
}

/** The zero bytes that follow a file of this size, up to the end of its last block. */
export const tarPadding = (size: number): Uint8Array =>
  new Uint8Array((TAR_BLOCK_BYTES - (size % TAR_BLOCK_BYTES)) % TAR_BLOCK_BYTES)

/** Encodes only the header of an entry, for content that is streamed. */
export const tarHeader = ({
  path,
  mode,
  size,
  mtime = 0,
  owner = 0,
}: Omit<TarEntry, 'content'> & { readonly size: number }): Uint8Array => {
  if (Buffer.byteLength(path) > 100) throw new Error(`${path}: longer than the 100 bytes of a ustar name`)
  const header = Buffer.alloc(TAR_BLOCK_BYTES)
  header.write(path, 0)
  header.write(octal(mode, 7), 100)
  header.write(octal(owner, 7), 108)
  header.write(octal(owner, 7), 116)
  // From 8 GiB on, the twelfth digit takes the place of the terminator, which GNU tar and bsdtar accept.
  header.write(octal(size, 11), 124)
  header.write(octal(mtime, 11), 136)
  header.write('        ', 148)
  header.write(path.endsWith('/') ? '5' : '0', 156)
  header.write('ustar\u000000', 257)
  if (owner === 0) for (const offset of [265, 297]) header.write('root', offset)
  header.write(`${octal(sum(header), 6)}\u0000 `, 148)
  return header
}

const octal = (value: number, digits: number): string => value.toString(8).padStart(digits, '0')

const sum = (bytes: Uint8Array): number => bytes.reduce((total, byte) => total + byte, 0)
