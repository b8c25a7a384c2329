import { readdirSync } from 'node:fs'
import type { FakeK3sContext } from '../context.ts'

/** Logs an import of every archive in the images directory, as containerd would. Nothing is unpacked. */
export function importImages(context: FakeK3sContext): void {
  const archives = (): string[] => {
    try {
      return readdirSync(context.paths.images).filter((name) =>
        /\.(tar|tar\.gz|tgz|tar\.zst|tar\.lz4|tar\.bz2)$/.test(name),
      )
    } catch {
      return []
    }
  }
  for (const name of archives().sort()) {
    context.log('info', `Importing images from ${context.paths.images}/${name}`)
    context.log('info', `Imported 1 images from ${context.paths.images}/${name} in 51.955672ms`)
  }
}
