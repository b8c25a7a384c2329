import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isConfigDropIn } from '../core/k3s/settings/startup.ts'

/** The files that k3s takes its settings from, in the order in which it reads them; some may not be there. */
export const settingsFiles = async (folder: string): Promise<readonly string[]> => {
  const dropIns = join(folder, 'config.yaml.d')
  const names = await readdir(dropIns).catch((): string[] => [])
  return [
    join(folder, 'config.yaml'),
    ...names
      .filter(isConfigDropIn)
      .toSorted()
      .map((name) => join(dropIns, name)),
  ]
}
