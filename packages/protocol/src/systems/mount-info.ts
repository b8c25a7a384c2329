/** A mount from /proc/self/mountinfo. `options` combines the mount options and the superblock options. */
type Mount = {
  readonly point: string
  readonly device: string
  /** The folder of the file system that is mounted. */
  readonly root: string
  readonly filesystem: string
  readonly options: readonly string[]
}

const parseMounts = (mountinfo: string): readonly Mount[] =>
  mountinfo.split('\n').flatMap((line) => {
    const [left = '', right = ''] = line.split(' - ')
    const [, , device = '', root = '', point = '', mountOptions = ''] = left.split(' ')
    const [filesystem = '', , superOptions = ''] = right.split(' ')
    const options = [...mountOptions.split(','), ...superOptions.split(',')]
    return point === ''
      ? []
      : [{ point: unescapeOctal(point), device, root: unescapeOctal(root), filesystem, options }]
  })

/**
 * Returns the mount that contains a path: the longest matching mount point, and the latest if several are
 * stacked. Returns null if none matches.
 */
export const findMountOfPath = (mountinfo: string, path: string): Mount | null => {
  const containing = parseMounts(mountinfo).filter(({ point }) => containsPath(point, path))
  const longest = containing.reduce((max, mount) => Math.max(max, mount.point.length), -1)
  return containing.findLast((mount) => mount.point.length === longest) ?? null
}

/** Returns where a process has one of the host's folders mounted, or a part of it. Takes both mountinfo files. */
export const findMountsOfFolder = (process: string, host: string, folder: string): readonly string[] => {
  const own = findMountOfPath(host, folder)
  if (own === null) return []
  const inFilesystem = `${own.root}/${folder.slice(own.point.length)}`
    .replaceAll(/\/+/g, '/')
    .replace(/(?<=.)\/$/, '')
  return parseMounts(process)
    .filter(({ device, root }) => device === own.device && containsPath(inFilesystem, root))
    .map(({ point }) => point)
}

const containsPath = (point: string, path: string): boolean =>
  point === '/' || path === point || path.startsWith(`${point}/`)

/** Decodes the octal escapes that the kernel writes for white space in a path. */
export const unescapeOctal = (text: string): string =>
  text.replaceAll(/\\([0-7]{3})/g, (_, digits: string) => String.fromCodePoint(Number.parseInt(digits, 8)))
