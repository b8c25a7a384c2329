import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Store } from './serve.ts'

/** Keeps each value in a file of its own. */
export const openFolderStore = (folder: string): Store => {
  mkdirSync(folder, { recursive: true })
  return {
    put: (key, value) => writeFileSync(join(folder, key), value, { flush: true }),
    list: () =>
      Object.fromEntries(readdirSync(folder).map((key) => [key, readFileSync(join(folder, key), 'utf8')])),
  }
}
