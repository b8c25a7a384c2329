import { dirname, join } from 'node:path/posix'
import type { SourceFileMetrics } from './measure-file.ts'

type Imports = Pick<SourceFileMetrics, 'path' | 'localImports'>

/**
 * Returns the direct subfolder of `root` that contains a file, or null if the file is outside `root` or
 * directly in it.
 */
const folderIn = (root: string, path: string): string | null => {
  const [folder, ...rest] = path.startsWith(`${root}/`) ? path.slice(root.length + 1).split('/') : []
  return folder === undefined || rest.length === 0 ? null : folder
}

/** Lists the pairs of subfolders of `root` that import each other, as `a and b`. */
export const findMutualImports = (root: string, files: readonly Imports[]): readonly string[] => {
  const edges = new Set<string>()
  for (const { path, localImports } of files) {
    const from = folderIn(root, path)
    for (const local of localImports) {
      const to = folderIn(root, join(dirname(path), local))
      if (from !== null && to !== null && from !== to) edges.add(`${from} ${to}`)
    }
  }
  return [...edges].flatMap((edge) => {
    const [from = '', to = ''] = edge.split(' ')
    return from < to && edges.has(`${to} ${from}`) ? [`${from} and ${to}`] : []
  })
}
