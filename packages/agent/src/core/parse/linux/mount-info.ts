/** A mount from /proc/self/mountinfo. `options` combines the mount options and the superblock options. */
export type Mount = {
  readonly point: string
  readonly filesystem: string
  readonly options: readonly string[]
}

/**
 * Returns the mount that contains a path: the longest matching mount point, and the latest if several are
 * stacked. Returns null if none matches.
 */
export const findMountOfPath = (mountinfo: string, path: string): Mount | null => {
  const containing = mountinfo.split('\n').flatMap((line) => {
    const [left = '', right = ''] = line.split(' - ')
    const fields = left.split(' ')
    const [filesystem = '', , superOptions = ''] = right.split(' ')
    const point = unescapeOctal(fields[4] ?? '')
    const options = [...(fields[5] ?? '').split(','), ...superOptions.split(',')]
    return point !== '' && containsPath(point, path) ? [{ point, filesystem, options }] : []
  })
  const longest = containing.reduce((max, mount) => Math.max(max, mount.point.length), -1)
  return containing.findLast((mount) => mount.point.length === longest) ?? null
}

const containsPath = (point: string, path: string): boolean =>
  point === '/' || path === point || path.startsWith(`${point}/`)

/** Decodes the octal escapes that the kernel writes for white space in a path. */
export const unescapeOctal = (text: string): string =>
  text.replaceAll(/\\([0-7]{3})/g, (_, digits: string) => String.fromCodePoint(Number.parseInt(digits, 8)))
