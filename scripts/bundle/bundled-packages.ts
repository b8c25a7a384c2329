import { resolve } from 'node:path'
import type { Metafile } from 'esbuild'

const PACKAGE_FOLDER = /^.*node_modules\/(?:@[^/]+\/)?[^/]+/

/**
 * Returns the folders of the npm packages that have code in a build's output. Packages that were imported but
 * removed as unused don't count. The build must have run in the current working directory.
 */
export const bundledPackagesOf = ({ outputs }: Metafile): readonly string[] => {
  const folders = Object.values(outputs)
    .flatMap(({ inputs }) => Object.entries(inputs))
    .filter(([, { bytesInOutput }]) => bytesInOutput > 0)
    .flatMap(([path]) => PACKAGE_FOLDER.exec(path) ?? [])
  return [...new Set(folders.map((folder) => resolve(folder)))]
}
