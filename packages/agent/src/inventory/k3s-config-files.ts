import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { isConfigDropIn } from '../core/k3s/settings/startup.ts'

/** Lists k3s's config files in the order that it reads them. Some may not exist. */
export const listK3sConfigFiles = async (folder: string): Promise<readonly string[]> => {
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
